// A consumer of one topic and a window of what it has delivered, which any number of streams read. It owns no actor and
// no clock.
//
// A leader's refusal does not enter the window at once. One that has been deposed calls valid offsets out of range, and
// a denial may concern only the user as whom the consumer runs. So the reader closes its consumer, and has another one
// ask again after each tick. It believes the refusal once that has lasted longer than a node takes to learn of a new
// leader, or to notice that it is cut off and end its streams.
#pragma once

#include "actors/http_listener/stream_position.hpp"

#include <troupe/record_batch.hpp>

#include <deque>
#include <functional>
#include <set>

namespace troupe::http_listener {

/// The lines of an event besides its id, which are the same for every stream.
using event_lines = std::shared_ptr<const std::string>;

struct window_item {
  enum class kind : std::uint8_t {
    records, ///< there may be none: it then only moves the position to `next`
    skip,    ///< the records before `next` are gone
    rewind,  ///< the records from `next` on are lost, and others may take their offsets
    stop,    ///< the partition cannot be read at `next`
  };

  kind what = kind::records;
  partition_id partition;
  offset next;
  leader_epoch epoch = no_leader_epoch; ///< as in partition_point
  partition_point before{};             ///< where the reader was
  client::record_batch records{};
  std::string error{};               ///< of a stop
  std::vector<event_lines> events{}; ///< by the record's index, as far as they are kept
  std::size_t event_bytes = 0;       ///< of `events`
  std::int64_t round = 0;            ///< of the hub, when it arrived

  partition_point after() const noexcept { return {next, epoch}; }
  /// Whether the item suggests that the reader and a stream at this position have read different logs. Only a consumer
  /// that starts at the stream's own position learns from the leader where they diverge.
  bool disagrees_with(const stream_position& stream) const noexcept;
};

class stream_reader {
public:
  static constexpr int refusals_to_believe = 15;

  explicit stream_reader(const stream_position& start) : position_(start), entry_position_(start) {}

  /// It runs until it is destroyed, and must start at position().
  void set_consumer(std::shared_ptr<void> consumer) { consumer_ = std::move(consumer); }
  void close_consumer();
  bool needs_consumer() const noexcept { return !consumer_ && !has_stopped_; }

  /// These return whether the window has a new last item. `acknowledge` asks the consumer for its next batch.
  bool take(client::record_batch records, std::function<void()> acknowledge, std::int64_t round);
  bool take(const client::partition_notice& notice, std::int64_t round);
  /// A stream has reached the end of the window.
  void ask_for_more();
  /// Once a second, after the questions about progress below.
  void tick();

  /// Items are numbered from 0, and the window has those from first_item() up to end_item().
  std::uint64_t first_item() const noexcept { return first_item_; }
  std::uint64_t end_item() const noexcept { return first_item_ + window_.size(); }
  const window_item& item(std::uint64_t number) const { return window_.at(number - first_item_); }
  void drop_first_item();
  /// The event for a record of that item, which is the one at `index`. With `is_shared`, it is kept for other streams.
  event_lines event_of(std::uint64_t number, std::size_t index, const client::received_record& record, bool is_shared);

  /// At the end of the window.
  const stream_position& position() const noexcept { return position_; }
  /// Whether a stream at this position misses nothing if it reads from entry_item() on.
  bool covers(const stream_position& wanted) const noexcept;
  std::uint64_t entry_item() const noexcept { return entry_item_; }

  /// A leader has recently refused its consumer.
  bool is_refused() const noexcept { return refusals_ > 0; }
  /// Since the last tick.
  bool has_moved_in(partition_id partition) const { return moved_.contains(partition); }
  bool has_reached_end_of(partition_id partition) const { return at_end_.contains(partition); }

  /// In the window: the items with their records, and the events that are kept.
  std::size_t record_bytes() const noexcept { return record_bytes_; }
  std::size_t event_bytes() const noexcept { return event_bytes_; }

private:
  bool believes_refusal();
  void append(window_item item);

  std::optional<std::shared_ptr<void>> consumer_; ///< the pointer may be null, and own only a deleter
  std::function<void()> acknowledge_;
  std::deque<window_item> window_;
  std::uint64_t first_item_ = 0;
  stream_position position_;
  /// At least first_item_, and after any rewind, since a new stream must not get records that are known to be lost.
  std::uint64_t entry_item_ = 0;
  stream_position entry_position_; ///< before entry_item_
  std::size_t record_bytes_ = 0;
  std::size_t event_bytes_ = 0;
  std::set<partition_id> moved_;
  std::set<partition_id> at_end_;
  int refusals_ = 0; ///< in a row, each of another consumer
  int ticks_since_refusal_ = 0;
  bool has_stopped_ = false;
};

} // namespace troupe::http_listener
