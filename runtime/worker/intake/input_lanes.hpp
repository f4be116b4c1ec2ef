// Divides one partition into lanes, each of which is handled in order and at its own pace. Pure.
//
// An input has a lane of the instance's own records, and one of those that it forwards, so forwarding never waits for
// handling. The repartition partition has a lane for each input partition, so that the intake can merge them by time.
//
// The committed offset is that of the slowest lane, and input_mark::lanes has those of the others. A lane that is full
// drops its records while the reader goes on for another lane. The reader later goes back for them.
#pragma once

#include "runtime/worker/intake/input_slice.hpp"
#include "runtime/worker/intake/record_origin.hpp"
#include "runtime/worker/time/clocks.hpp"

#include <deque>

namespace troupe::worker {

using lane_offsets = std::map<std::int64_t, std::int64_t>;

/// The id of an input's forwarding lane says which records it has, so it keeps its meaning after a rescale or a rename.
/// The other lane's id is one less.
constexpr std::int64_t lane_of_foreign_keys(std::int32_t homes) { return 4 * std::int64_t{homes} + 1; }
std::int64_t lane_of_all_but_asks(std::string_view actor);

/// Whether a commit with these lanes covers a record of the repartition topic.
bool is_handled_ahead(const lane_offsets& lanes, const client::received_record& forwarded);

/// Whether a commit of an input's partition, with these lanes, covers its record: it was handled or forwarded.
bool is_covered_by_lanes(const lane_offsets& lanes, partition_id partition, const client::received_record& record);

/// The metadata of a commit, for a partition that has lost its records from `end` on.
std::string with_lanes_up_to(const std::string& metadata, offset end);

struct lane_settings {
  client::named_partition input;
  std::uint8_t rank = 0; ///< as record_origin::input
  bool is_repartition = false;
  std::int64_t forwarding_lane = 0; ///< 0: the partition is not divided
  bool has_time_of = false;
  std::size_t partitions = 1; ///< of the instance, which share its memory
};

/// The records of one lane that are read and not yet handled.
class input_lane {
public:
  struct item {
    std::int64_t offset = 0;
    event_instant time{}; ///< by which it is merged; before the epoch if it goes first
    record_origin origin{};
    /// If the record is far ahead of its neighbours, `time` is that of the next one, and this is the difference.
    std::int64_t lowered_by_ms = 0;
    bool is_ask = false;
    bool is_awaited = false;     ///< by a caller
    bool is_adjacent = false;    ///< to the previous item, in one batch
    bool is_interleaved = false; ///< its input has the outputs of several instances or calls, in any order
    bool is_fast = false;        ///< its own time is well ahead of the clock
    bool is_ahead = false;       ///< it is fast, and no punctual record of its lane has followed it yet
  };

  input_lane(std::int64_t lane_id, offset first) : id(lane_id), read(first) {}

  /// It has no time until add_time().
  void add(const client::record_batch& batch, const client::record_batch::iterator& at, const item& next);
  /// The items that are not taken.
  std::size_t size() const noexcept { return items_.size() - taken_; }
  const item& operator[](std::size_t index) const { return items_[taken_ + index]; }
  std::size_t size_bytes() const noexcept { return pinned_bytes_ + size() * sizeof(item); }
  /// The next `count` items, which are adjacent.
  input_slice take(std::size_t count);
  /// The taken items before `next` are handled.
  void handled(offset next);
  /// All of its records before this offset are handled.
  offset position() const { return items_.empty() ? read : offset{items_.front().offset}; }
  /// Forgets the items that are not taken, so that they are read again.
  void drop();

  /// Whether the item has its final time, which depends on its successor.
  bool is_timed(std::size_t index) const {
    return timed_ >= (may_hide_earlier() ? items_.size() : std::min(items_.size(), taken_ + index + 2));
  }
  /// Whether its next record may hide earlier ones, because it is interleaved or ahead of the clock. It then counts as
  /// early as those.
  bool may_hide_earlier() const {
    return !items_.empty() && (items_.back().is_interleaved || (size() > 0 && items_[taken_].is_ahead));
  }
  std::vector<input_slice> untimed() const;
  /// For the first item that has none. Without a time, it goes first. `now` is when it was read, if known.
  void add_time(std::optional<event_instant> given, std::optional<wall_instant> now);

  std::int64_t id;
  offset read;               ///< it has got all its records before this offset
  bool is_receiving = false; ///< from the current batch

private:
  struct piece {
    client::record_batch batch;
    client::record_batch::iterator head; ///< at or before its next item
    std::size_t items = 0;
  };

  std::deque<item> items_;
  std::deque<piece> pieces_;
  std::size_t taken_ = 0;
  std::size_t timed_ = 0;
  std::size_t pinned_bytes_ = 0;
  event_instant second_last_ = event_epoch; ///< of the timed items
};

class input_lanes {
public:
  explicit input_lanes(lane_settings settings);

  const lane_settings& settings() const noexcept { return settings_; }
  std::deque<input_lane>& lanes() noexcept { return lanes_; }
  const std::deque<input_lane>& lanes() const noexcept { return lanes_; }
  bool is_forwarding(const input_lane& lane) const { return has_forwarding_lane() && &lane == &lanes_.back(); }

  /// The ranks of the inputs whose records are interleaved.
  void set_interleaved(std::set<std::uint8_t> ranks) { interleaved_ = std::move(ranks); }
  void resume(const client::group_offset& committed);
  /// The partition seems to end at a cut of a rescale. Up to that of the first stage, it is divided as before.
  void set_limit(std::optional<offset> limit, bool is_first_stage);
  void add(const client::record_batch& batch, std::optional<wall_instant> now = {});
  void add_end(offset next);
  /// The reader has gone back to `next`.
  void truncate(offset next);

  /// How far the partition has been read.
  offset front() const noexcept { return front_; }
  /// Whether each lane that is not forwarded has a record waiting, or has none before `end`. One that may hide
  /// earlier records must be half full instead.
  bool has_heads(std::optional<offset> end) const;
  bool has_read() const noexcept { return has_read_; }
  /// Whether the reader has found nothing after front().
  bool is_at_end() const noexcept { return is_at_end_ || is_reached(limit_, front_); }
  bool has_caught_up_once() const { return first_end_ && position().next >= *first_end_; }
  client::group_offset position() const;
  /// To commit with the offset `next`.
  lane_offsets lanes_ahead_of(offset next) const;

  /// What the reader should do, if that has changed. With `is_awaited`, the intake cannot go on for now.
  std::optional<flow_change> regulate(steady_instant now, bool is_awaited);
  /// When to call regulate() again.
  std::optional<steady_instant> due_at() const;
  /// After a flow_change that needs a confirmation.
  void confirm_pause() { reader_state_ = reader_state::drained; }

private:
  /// reading <-> paused; either -> draining -> drained -> reading, at any offset
  enum class reader_state : std::uint8_t { reading, paused, draining, drained };

  bool has_forwarding_lane() const { return settings_.forwarding_lane != 0 && !settings_.is_repartition; }
  bool is_full(const input_lane& lane, std::size_t factor = 1) const;
  bool can_extend_front() const;
  bool is_handled(const client::received_record& record) const;
  input_lane& lane_of(const client::received_record& record, const record_origin& origin);
  void move_reader(offset next);
  std::optional<offset> next_to_read(steady_instant now, bool is_awaited);

  lane_settings settings_;
  std::deque<input_lane> lanes_;
  std::set<std::uint8_t> interleaved_;
  lane_offsets committed_lanes_;
  client::group_offset batch_end_; ///< of the latest batch, for its leader epoch
  offset front_{0};
  offset reader_{0}; ///< where its next batch begins
  std::optional<offset> limit_;
  std::optional<offset> first_end_;
  reader_state reader_state_ = reader_state::reading;
  std::size_t refilled_ = 0;                       ///< the lane for which the reader has last gone back
  std::optional<steady_instant> look_ahead_until_; ///< of the latest time that it has read ahead
  bool is_looking_ahead_ = false;
  bool is_at_end_ = false;
  bool has_read_ = false;
};

} // namespace troupe::worker
