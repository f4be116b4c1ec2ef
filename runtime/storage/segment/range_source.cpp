#include "runtime/storage/segment/range_source.hpp"

#include <troupe/check.hpp>

#include <algorithm>

namespace troupe::storage {

namespace {

/// Beyond the likely end, each step adds this fraction of what has been loaded. That bounds what is read in vain.
constexpr std::uint64_t speculation_divisor = 16;
constexpr std::uint64_t steps_per_buffer_max = 8;

} // namespace

result<bytes> range_source::range(std::uint64_t position, std::size_t size) {
  CHECK(position <= this->size() && size <= this->size() - position, "nothing is read beyond a segment's end");
  if (position < begin_ || position + size > end_)
    if (auto loaded = load(position, size); !loaded)
      return fail(std::move(loaded));
  return buffer_.slice(position - begin_, size);
}

bool range_source::agrees_with(const index_entry& entry) {
  if (entry.position == 0)
    return true;
  if (entry.position + limits::batch_header_size_bytes > size())
    return false;
  auto header = range(entry.position, sizeof(std::int64_t));
  return !header || offset{load_be<std::int64_t>(header->data())} == entry.base;
}

result<void> range_source::load(std::uint64_t position, std::size_t size) {
  const auto unit = log_.is_direct() ? block_size_bytes : 1;
  auto needed_end = position + size;
  position -= position % unit;
  auto with_next_header = [&](std::uint64_t end) {
    return (std::min(std::max(end, needed_end) + limits::batch_header_size_bytes, this->size()) + unit - 1) / unit
           * unit;
  };
  auto guess = std::max(likely_end_, needed_end + loaded_bytes_ / speculation_divisor);
  if (needed_end <= possible_end_)
    guess = std::min(guess, possible_end_);
  auto end = with_next_header(std::min(guess, position + step_bytes_));
  end_ -= end_ % unit; // a direct read that has met the end of the file
  auto continues = position >= begin_ && position <= end_;
  if (!continues || needed_end > begin_ + buffer_.size()) {
    auto buffer_end = with_next_header(std::min(possible_end_, position + steps_per_buffer_max * step_bytes_));
    auto next = bytes::allocate(std::max(end, buffer_end) - position);
    end_ = position + (continues ? buffer_.view().copy(next.mutable_data(), end_ - position, position - begin_) : 0);
    begin_ = position;
    buffer_ = std::move(next);
  }
  end = std::min(end, begin_ + buffer_.size());
  auto* to = buffer_.mutable_data() + (end_ - begin_);
  auto got = log_.is_direct() ? read_directly(end_, to, end - end_) : log_.read_at(end_, to, end - end_);
  if (!got)
    return fail(std::move(got));
  loaded_bytes_ += *got;
  read_bytes_ += *got;
  end_ += *got;
  if (end_ < needed_end)
    return fail(errc::corrupt, log_.path() + " ends at " + std::to_string(log_.size().value_or(end_))
                                   + ", it should have " + std::to_string(this->size()) + " bytes");
  return {};
}

// The heap's pages are scattered, so a read of 1 MiB into them has 256 pieces, which fill the queue of a virtual disk.
// Into a huge page it has one. The copy costs less than that, and a slow consumer then holds no huge page.
result<std::size_t> range_source::read_directly(std::uint64_t position, char* to, std::size_t size) {
  CHECK(staging_.capacity() > 0, "a direct read has a staging buffer");
  std::size_t done = 0;
  while (done < size) {
    auto wanted = std::min(size - done, staging_.capacity());
    auto got = log_.read_at(position + done, staging_.data(), wanted);
    if (!got)
      return got;
    std::copy_n(staging_.data(), *got, to + done);
    done += *got;
    if (*got < wanted)
      break;
  }
  return done;
}

std::uint64_t estimated_bytes(const segment_extent& extent, offset from, offset limit) {
  auto records = std::min(limit, extent.end) - std::max(from, extent.base);
  if (records <= 0)
    return 0;
  auto share = static_cast<double>(records) / static_cast<double>(extent.end - extent.base);
  return static_cast<std::uint64_t>(share * static_cast<double>(extent.size_bytes));
}

} // namespace troupe::storage
