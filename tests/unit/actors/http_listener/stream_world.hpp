// A model of what surrounds a stream_hub: a topic, the consumers that a node opens on it, and clients that check each
// event as they get it.
#pragma once

#include "actors/http_listener/stream_hub.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/client/open_batches.hpp"
#include "runtime/record/builder.hpp"

#include <array>
#include <stdexcept>

namespace troupe::test {

constexpr std::size_t model_partitions = 2;
using model_offsets = std::array<std::int64_t, model_partitions>;

inline partition_id model_partition(std::size_t index) { return partition_id{static_cast<std::int32_t>(index)}; }

inline void require_rule(bool holds, const std::string& what) {
  if (!holds)
    throw std::logic_error{what};
}

struct model_topic {
  model_offsets starts{};
  model_offsets ends{};
  std::size_t value_bytes = 10;
  std::int64_t batch_records = 20;
  /// Of partition 0: the first offset of each leader epoch. Empty: its records have none.
  std::map<std::int32_t, std::int64_t> epoch_starts{};

  leader_epoch epoch_at(std::size_t partition, std::int64_t at) const {
    auto found = no_leader_epoch;
    for (const auto& [epoch, start] : epoch_starts)
      if (partition == 0 && start <= at)
        found = leader_epoch{epoch};
    return found;
  }

  /// Where the records of that epoch and earlier ones end.
  std::int64_t end_of(std::size_t partition, leader_epoch epoch) const {
    const auto later = epoch_starts.upper_bound(epoch.value());
    return partition == 0 && later != epoch_starts.end() ? later->second : ends[partition];
  }

  /// A new leader continues partition 0 at that offset.
  void elect(std::int32_t epoch, std::int64_t start) {
    std::erase_if(epoch_starts, [start](const auto& one) { return one.second >= start; });
    epoch_starts[epoch] = start;
    ends[0] = start;
  }

  static std::string key_at(std::int64_t at) { return at % 2 != 0 ? "odd" : "even"; }
};

/// How a node sees a partition's leader.
struct model_leader {
  bool hangs = false;
  std::optional<std::int64_t> stale_end{}; ///< it has been deposed, and its log ends here
  std::int64_t hangs_below = 0;            ///< as when the object store is down
  std::optional<std::int64_t> corrupt_at{};
};

class model_node {
public:
  using notice_kind = client::partition_notice::kind;

  struct consumer {
    http_listener::stream_position next;
    bool may_deliver = true;
    std::array<bool, model_partitions> has_told_end{};
  };

  explicit model_node(const model_topic& topic, std::size_t limit_bytes = 64 * limits::mib)
      : hub(limit_bytes), topic_(topic) {}

  std::array<model_leader, model_partitions> leaders{};
  bool is_ready = true;
  std::size_t fetched_bytes = 0;
  std::map<http_listener::consumer_id, consumer> consumers;
  http_listener::stream_hub hub;

  http_listener::stream_hub::stream_id open(http_listener::stream_request request) {
    request.open = [this](http_listener::consumer_id id, const http_listener::stream_position& position) {
      consumers[id] = {position};
      return std::shared_ptr<void>{nullptr, [this, id](void*) { consumers.erase(id); }};
    };
    request.is_allowed = [this] { return is_ready; };
    return hub.add(std::move(request));
  }

  /// One fetch of each consumer.
  void fetch(std::size_t partition) {
    for (const auto& [id, copy] : std::map{consumers})
      if (copy.may_deliver)
        fetch(id, partition);
  }

private:
  /// As partition_reader with auto_offset_reset=earliest. The hub may destroy the consumer during a delivery.
  void fetch(http_listener::consumer_id id, std::size_t partition) {
    auto& one = consumers.at(id);
    const auto& leader = leaders[partition];
    const auto which = model_partition(partition);
    const auto first = one.next.at(which).value();
    const auto log_end = leader.stale_end.value_or(topic_.ends[partition]);
    if (leader.hangs || first < leader.hangs_below)
      return;
    if (first == leader.corrupt_at)
      return hub.deliver(id, {notice_kind::stopped, "t", which, offset{first}, no_offset, {errc::corrupt, "a\n\nb"}});
    const auto last_epoch = one.next.point(which).epoch;
    if (const auto common = topic_.end_of(partition, last_epoch); last_epoch != no_leader_epoch && common < first) {
      const auto epoch = topic_.epoch_at(partition, common - 1);
      one.next.set(which, {offset{common}, epoch});
      return hub.deliver(id, {notice_kind::truncated, "t", which, offset{first}, offset{common}, {}, epoch});
    }
    if (first < topic_.starts[partition] || first > log_end) {
      const offset start{topic_.starts[partition]};
      one.next.set(which, {start});
      return hub.deliver(id, {notice_kind::reset, "t", which, offset{first}, start});
    }
    if (first == log_end) {
      if (!std::exchange(one.has_told_end[partition], true))
        hub.deliver(id, {notice_kind::end_of_partition, "t", which, offset{first}, offset{first}, {}, last_epoch});
      return;
    }
    const auto epoch = topic_.epoch_at(partition, first);
    auto end = std::min({log_end, first + topic_.batch_records, topic_.end_of(partition, epoch)});
    if (leader.corrupt_at > first)
      end = std::min(end, *leader.corrupt_at);
    record::batch_options options;
    options.base_offset = offset{first};
    options.epoch = epoch;
    record::batch_builder builder{options};
    const std::string value(topic_.value_bytes, 'x');
    for (auto at = first; at < end; ++at)
      require_rule(builder.add(timestamp_ms{1}, model_topic::key_at(at), value, {}).has_value(),
                   "a batch is too large");
    one.next.set(which, {offset{end}, epoch});
    one.may_deliver = false;
    one.has_told_end[partition] = false;
    auto batch = client::open_batches("t", which, offset{first}, {builder.build()}, false).batches.at(0);
    fetched_bytes += batch.size_bytes();
    hub.deliver(id, std::move(batch), [&flag = one.may_deliver] { flag = true; });
  }

  const model_topic& topic_;
};

/// Reads as a browser does: an event counts once it is complete, and a new connection resumes with the last id. It
/// throws std::logic_error for a record that is not the next one, unless a `reset` has announced that.
class model_client {
public:
  model_client(const model_topic& topic, model_offsets start) : topic_(topic), wanted_(start) {
    http_listener::append_event_id({{}, {{offset{start[0]}}, {offset{start[1]}}}}, last_id);
  }

  std::uint64_t source = 1;
  std::optional<std::string> key;
  http_listener::event_style style = http_listener::event_style::plain;

  std::string last_id;
  std::string last_event;
  std::size_t records = 0;
  std::size_t rewinds = 0;
  std::size_t piece_bytes = 0; ///< of the last piece, which a connection holds until the client has taken it
  bool is_woken = true;        ///< it has not been told to wait, or has been woken since
  bool has_ended = false;

  model_node* node() const { return node_; }

  void connect(model_node& to) {
    disconnect();
    node_ = &to;
    id_ = to.open({source, http_listener::parse_event_id(last_id).value(), key, style, {}, {}});
    is_woken = true;
    has_ended = false;
  }

  void disconnect() {
    if (node_ != nullptr)
      node_->hub.remove(id_);
    node_ = nullptr;
    text_.clear();
    piece_bytes = 0;
  }

  /// Up to that many pieces.
  void read(int pieces = 1) {
    for (; pieces > 0 && node_ != nullptr && is_woken && !has_ended; --pieces) {
      const auto piece = node_->hub.next(id_);
      piece_bytes = piece.size();
      if (piece.empty()) {
        is_woken = false;
        has_ended = !node_->hub.await(id_, [this] { is_woken = true; });
      }
      const auto known = text_.empty() ? 0 : text_.size() - 1;
      text_ += piece;
      for (auto end = text_.find("\n\n", known); end != std::string::npos; end = text_.find("\n\n")) {
        last_event = text_.substr(0, end + 2);
        text_.erase(0, end + 2);
        on_event();
      }
    }
  }

  bool has_all() const { return next_wanted(0) >= topic_.ends[0] && next_wanted(1) >= topic_.ends[1]; }

private:
  std::int64_t next_wanted(std::size_t partition) const {
    const auto at = wanted_[partition];
    return key && *key != model_topic::key_at(at) ? at + 1 : at;
  }

  std::int64_t number(const std::string& name) const {
    return std::stoll(last_event.substr(last_event.find('"' + name + "\":") + name.size() + 3, 20));
  }

  void on_event() {
    std::string_view name;
    std::string_view data;
    for (const auto line : strings::split(last_event, '\n'))
      if (line.starts_with("id: "))
        last_id = line.substr(4);
      else if (line.starts_with("event: "))
        name = line.substr(7);
      else if (line.starts_with("data: "))
        data = line.substr(6);
    if (name == "reset")
      on_reset(static_cast<std::size_t>(number("partition")));
    else if (name.empty() && !data.empty())
      on_record(static_cast<std::size_t>(number("partition")), data);
  }

  void on_reset(std::size_t partition) {
    const auto from = number("from");
    const auto to = number("to");
    require_rule(from >= wanted_[partition] && from <= next_wanted(partition), "a reset from elsewhere: " + last_event);
    require_rule(to < from || to <= topic_.starts[partition], "a reset skips records that exist: " + last_event);
    rewinds += to < from ? 1 : 0;
    wanted_[partition] = to;
  }

  void on_record(std::size_t partition, std::string_view data) {
    const auto at = number("offset");
    require_rule(at == next_wanted(partition),
                 "got offset " + std::to_string(at) + " instead of " + std::to_string(next_wanted(partition)));
    require_rule(data.ends_with('"' + std::string(topic_.value_bytes, 'x') + R"(","headers":[]})"), "a damaged value");
    wanted_[partition] = at + 1;
    ++records;
  }

  const model_topic& topic_;
  model_offsets wanted_;
  model_node* node_ = nullptr;
  http_listener::stream_hub::stream_id id_ = 0;
  std::string text_; ///< of an incomplete event
};

} // namespace troupe::test
