#include "runtime/storage/segment/write_queue.hpp"

namespace troupe::storage {

void write_queue::add(file& target, std::uint64_t position, std::string_view head, std::span<const bytes> batches,
                      result<void>& outcome) {
  auto begin = buffer_.size();
  auto enqueue = [&] {
    buffer_.pad();
    writes_.push_back({&target, position, begin, buffer_.size() - begin, &outcome});
    position += writes_.back().size;
    if (buffer_.size() == capacity_)
      submit();
    begin = buffer_.size();
  };
  auto append = [&](std::string_view rest) {
    while (outcome && !rest.empty()) {
      auto part = rest.substr(0, capacity_ - buffer_.size());
      buffer_.append(part);
      rest.remove_prefix(part.size());
      if (buffer_.size() == capacity_)
        enqueue();
    }
  };
  append(head);
  for (auto& batch : batches)
    append(batch.view());
  if (buffer_.size() > begin)
    enqueue();
}

void write_queue::submit() {
  scheduler_.run_all(writes_.size(), [this](std::size_t i) {
    auto& write = writes_[i];
    *write.outcome = write.target->write_at(write.position, buffer_.view().substr(write.begin, write.size));
  });
  writes_.clear();
  buffer_.clear();
}

} // namespace troupe::storage
