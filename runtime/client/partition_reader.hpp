// How one partition is read: where to begin, what to ask for next, what an answer means. Pure: numbers for time and for
// questions come in, what is to be handed out comes out.
//
//     locating --(offset found)--> reading --(nothing there)--> waiting --(woken)--> reading
//     reading  --(offset out of range)--> locating (reset), or stopped
//     reading  --(the log was truncated)--> reading from there, or stopped
//     reading  --(the leader names another replica)--> reading there (read_place)
//     any      --(seek)--> locating or reading;   any --(damage)--> stopped
#pragma once

#include "runtime/client/read_place.hpp"
#include "runtime/client/retry_pause.hpp"
#include "runtime/record/transaction_marker.hpp"
#include <troupe/consumer_options.hpp>
#include <troupe/record_batch.hpp>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace troupe::client {

/// In the order of the offsets.
using reader_item = std::variant<record_batch, partition_notice>;

class partition_reader {
public:
  enum class question : std::uint8_t { none, offset, records };

  struct fetch_plan {
    offset from;
    leader_epoch last_epoch; ///< of what was read before it; -1: not known
    std::uint32_t max_bytes;
    std::uint32_t wake_below_bytes;
    std::optional<node_id> replica; ///< whom to ask; nothing: the leader
    bool says_rack;
  };
  struct fetch_answer {
    std::uint64_t number = 0;
    error what;
    offset high_watermark = no_offset;
    std::vector<bytes> batches{};
    std::size_t size_bytes = 0;
    leader_epoch diverging_epoch = no_leader_epoch; ///< see fetch_reply
    offset diverging_end = no_offset;
    std::optional<node_id> nearest{};
    std::vector<record::aborted_transaction> aborted{};
  };
  struct offset_answer {
    std::uint64_t number = 0;
    error what;
    offset found = no_offset;
    leader_epoch epoch = no_leader_epoch;
  };

  partition_reader(std::string topic, partition_id partition, start_point from, const consumer_options& options);

  /// What is to be asked now.
  question next_question(std::int64_t now_ms) const noexcept;
  /// Asks for the offset of this timestamp (or one of list_offset's constants).
  std::int64_t ask_offset(std::uint64_t number, std::int64_t now_ms);
  fetch_plan ask_records(std::uint64_t number, std::int64_t now_ms);

  /// Answers to other questions than the latest are passed over.
  void take(offset_answer answer, std::int64_t now_ms);
  void take(fetch_answer answer, std::int64_t now_ms);
  /// There is more for whoever asked this.
  void woken(std::uint64_t number) noexcept;

  /// Whoever was asked is gone, or has got another epoch. False: there is nobody to ask for now.
  void leader_changed(bool is_reachable, leader_epoch epoch = no_leader_epoch) noexcept;
  /// There is no way any more to the replica that is read, or it is not in sync.
  void replica_lost(std::int64_t now_ms) noexcept;
  /// It is another topic of the same name: the offset means nothing there.
  void topic_changed() noexcept;
  void seek(start_point to);
  void pause(bool paused) noexcept { is_paused_ = paused; }
  /// What nobody has been handed yet is read again. False: it stays.
  bool drop_ahead();
  bool is_paused() const noexcept { return is_paused_ || is_held_; }
  /// A pause for a rebalance, independent of the user's.
  void hold(bool held) noexcept { is_held_ = held; }
  /// Until the next seek.
  void stop(error why, offset behind_it = no_offset);

  std::optional<std::int64_t> due_at_ms() const noexcept;
  void expire(std::int64_t now_ms);

  bool has_items() const noexcept { return !items_.empty() && !is_paused(); }
  const reader_item& front() const noexcept { return items_.front(); }
  reader_item take_item();

  const std::string& topic() const noexcept { return topic_; }
  partition_id partition() const noexcept { return partition_; }
  std::size_t queued_bytes() const noexcept { return queued_bytes_; }
  /// The latest that it knows to have begun: a leader of an earlier one has been deposed (KIP-320).
  leader_epoch current_epoch() const noexcept { return std::max(leader_epoch_, last_epoch_); }
  /// Why nothing comes, if something stands in the way; else empty.
  std::string_view hindrance() const noexcept;
  /// From which it is read; nothing: the leader.
  std::optional<node_id> replica() const noexcept { return place_.replica(); }
  /// True while an answer with records is expected.
  bool is_fetching() const noexcept { return asked_ == question::records; }
  /// Where the next item begins; no_offset: not known yet.
  offset handed() const noexcept { return handed_; }
  offset high_watermark() const noexcept { return high_watermark_; }

private:
  enum class state : std::uint8_t { locating, reading, waiting, stopped };

  void begin(start_point from);
  void locate(std::int64_t timestamp);
  bool needs_end_before_search() const noexcept;
  void out_of_range(const error& why);
  void back_off(errc why, std::int64_t now_ms);
  bool may_be_repaired(errc code, std::int64_t now_ms) noexcept;
  void accept(fetch_answer answer, std::int64_t now_ms);
  void truncated(const fetch_answer& answer, std::int64_t now_ms);
  void drop_items_from(offset end);
  void tell_end();
  void notice(partition_notice::kind what, offset from, offset next, error why = {});
  bool is_late(std::int64_t now_ms) const noexcept { return patient_until_ms_ && now_ms >= *patient_until_ms_; }
  void calm() noexcept;

  const consumer_options* options_;
  std::string topic_;
  partition_id partition_;
  state state_ = state::locating;
  std::int64_t wanted_timestamp_ = 0;           ///< while locating
  bool is_reset_ = false;                       ///< locating because the offset was out of range
  offset position_ = no_offset;                 ///< of the next fetch
  leader_epoch last_epoch_ = no_leader_epoch;   ///< of what lies before it
  leader_epoch leader_epoch_ = no_leader_epoch; ///< the latest that the metadata have shown
  std::optional<offset_answer> end_before_search_;
  read_place place_;
  offset handed_ = no_offset;
  offset high_watermark_ = no_offset;
  bool is_reachable_ = false;
  bool is_paused_ = false;
  bool is_held_ = false;
  bool told_end_ = false;
  question asked_ = question::none;
  std::uint64_t number_ = 0; ///< of the latest question
  std::int64_t asked_at_ms_ = 0;
  std::optional<std::int64_t>
      patient_until_ms_;      ///< till when less than fetch_min_bytes is not taken; nothing: from the next question on
  bool has_a_little_ = false; ///< waiting, and there is less than fetch_min_bytes
  std::optional<std::int64_t> retry_at_ms_;   ///< nothing: nothing failed
  std::optional<std::int64_t> damaged_at_ms_; ///< since then it is being waited for a repair
  retry_pause pause_;
  errc refusal_ = errc::none; ///< the latest, since the last good answer
  std::deque<reader_item> items_;
  std::size_t queued_bytes_ = 0;
};

} // namespace troupe::client
