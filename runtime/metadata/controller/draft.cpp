#include "runtime/metadata/controller/draft.hpp"

#include "runtime/base/cursor.hpp"
#include <troupe/check.hpp>

#include <utility>

namespace troupe::metadata {

void draft::add(std::vector<record> more) {
  if (more.empty())
    return;
  auto next = apply(image_, more, image_->version());
  CHECK(next.has_value(), "the controller contradicts itself");
  image_ = std::move(next->image);
  std::ranges::move(more, std::back_inserter(records_));
}

void draft::discard() {
  image_ = base_;
  records_.clear();
  deletions_.clear();
}

void draft::count_hint(const error& what) {
  if (what.code == errc::invalid_config && hints_left_ > 0)
    --hints_left_;
}

void partition_round::make_room(const topic_partition& tp) {
  if (changed_.contains(tp))
    finish();
  changed_.insert(tp);
}

void partition_round::finish() {
  into_.add(std::exchange(changes_, {}));
  changed_.clear();
}

error subject_control::check_broker(node_id node, broker_epoch epoch) const {
  auto* known = image().find_broker(node);
  if (!known)
    return {errc::unknown_broker, std::to_string(node.value())};
  if (known->epoch != epoch)
    return {errc::stale_broker_epoch, "broker " + std::to_string(node.value()) + " has epoch "
                                          + std::to_string(known->epoch.value()) + ", not "
                                          + std::to_string(epoch.value())};
  return {};
}

topic_id subject_control::random_topic_id() {
  for (;;) {
    topic_id id;
    for (std::size_t i = 0; i < id.bytes.size(); i += 8)
      store_be(reinterpret_cast<char*>(id.bytes.data()) + i, draft_.random().next());
    id.bytes[6] = static_cast<std::uint8_t>((id.bytes[6] & 0x0f) | 0x40); // RFC 9562, version 4: never 0 or 1,
    id.bytes[8] = static_cast<std::uint8_t>((id.bytes[8] & 0x3f) | 0x80); // which Kafka reserves
    // A command line takes an argument with a leading dash for an option.
    if (id.to_string().front() != '-' && !image().find_topic(id))
      return id;
  }
}

} // namespace troupe::metadata
