// What a replica decides when a part of its log has rotted on disk: which other replica to ask for it, and whether what
// comes is what was there. Pure; one repair at a time.
//
//   idle    -> asking    a read ran into rot, and somebody can be asked
//   asking  -> asking    who was asked cannot help, or does not answer: the next one
//   asking  -> asking    the copy is only measured first: the next piece of it
//   asking  -> patching  the batches came
//   patching -> asking   the next piece of a long range
//   asking  -> resting   nobody can help
//   patching -> idle     they are in their place; or -> resting
//   any     -> idle      the log is cut: what was read is not there any more
//
// Replicas have the same bytes at an offset of an epoch (KIP-101), so that an answer fits if its batches carry the
// epochs that this log knows, and are as long as the hole.
#pragma once

#include "runtime/base/types.hpp"
#include "runtime/replication/follower_core.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

namespace troupe::replication {

/// What cannot be read: whole batches.
struct lost_range {
  offset from;
  offset end; ///< behind the last record
  std::uint64_t size_bytes = 0;
  /// Compaction may have removed aborted records here. Only the size of the whole range shows that a copy lacks them
  /// too.
  bool needs_whole_copy = false;
  /// Replicas may have compacted it differently, so no part of a copy is written until its size is known to fit.
  bool may_differ = false;
  std::uint64_t position = 0; ///< in the segment file
};

/// To be sent; `late` is to be called timeout_ms() from now.
struct repair_question {
  node_id to;
  std::uint64_t round = 0;
};

class repair_core {
public:
  static constexpr std::int64_t answer_max_ms = 2'000;
  static constexpr std::int64_t pause_ms = 1'000; ///< after nobody could help
  using question = std::optional<repair_question>;

  /// `whom`: in the order in which they are asked. Nothing if a repair is under way, or one has failed just now.
  question found(const lost_range& what, std::vector<node_id> whom, std::int64_t now_ms);
  bool expects(node_id from, std::uint64_t round) const;
  /// Who was asked cannot help, or has sent what does not fit.
  question refused(std::int64_t now_ms);
  /// Nothing if the answer to that round is not waited for any more.
  question late(std::uint64_t round, std::int64_t now_ms);
  /// How many bytes behind the begin of the range the batches belong; nothing if they do not. They may be the first
  /// ones of what was lost, or the last ones. `epoch_at`: what the log knows.
  std::optional<std::uint64_t> place(std::span<const batch_extent> batches, std::uint64_t size_bytes,
                                     const std::function<leader_epoch(offset)>& epoch_at) const;
  /// For batches without a place: adds them to the size of this replica's copy, and asks for the next ones. If the
  /// whole copy turns out to fit, it is requested again, to be placed. Nothing if it does not fit: call refused().
  question measure(std::span<const batch_extent> batches, std::uint64_t size_bytes,
                   const std::function<leader_epoch(offset)>& epoch_at);
  /// `next` and `size_bytes` describe a first piece, after which patched() asks for the rest.
  void patching(offset next = no_offset, std::uint64_t size_bytes = 0);
  /// The outcome of the patch of that round.
  question patched(std::uint64_t round, bool done, std::int64_t now_ms);
  /// The log is another one.
  void forget() { state_ = state::idle; }

  /// How long to wait for a response: answer_max_ms, plus the time to transfer a large batch.
  std::int64_t timeout_ms() const;
  const lost_range& range() const { return range_; }
  /// Where the next request starts.
  offset wanted_from() const { return measured_ ? measured_->end : range_.from; }
  bool is_idle() const { return state_ == state::idle; }
  std::uint64_t round() const { return round_; }

private:
  enum class state : std::uint8_t { idle, asking, patching };

  question ask_next(std::int64_t now_ms);
  void rest(std::int64_t now_ms);

  state state_ = state::idle;
  lost_range range_;
  std::optional<lost_range> measured_; ///< of the copy, so far
  bool is_measured_ = false;           ///< the copy of the node that is asked fits
  bool has_rest_ = false;              ///< behind the piece that is being written
  std::vector<node_id> whom_;          ///< the last one is asked next
  node_id asked_;
  std::uint64_t round_ = 0;
  std::int64_t rests_until_ms_ = 0;
};

} // namespace troupe::replication
