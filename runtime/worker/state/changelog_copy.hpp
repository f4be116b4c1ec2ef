// The stores of one instance as its changelog has them, up to an offset. An instance restores one before it starts, and
// a standby keeps one up to date. Pure.
//
//     position in a backend = next offset | when the copy was last complete | topic id
#pragma once

#include "runtime/worker/state/state_store.hpp"

#include <troupe/record_batch.hpp>

namespace troupe::worker {

/// Compaction drops a deletion after delete.retention.ms, so an older copy could miss one. A changelog must keep them
/// for twice this long, as it does by default.
constexpr std::int64_t changelog_copy_max_age_ms = 12 * 3'600'000;

class changelog_copy {
public:
  /// An empty one, in memory.
  changelog_copy(topic_id changelog, std::int64_t wall_ms) : changelog_(changelog), complete_at_ms_(wall_ms) {}
  ~changelog_copy();

  /// Continues the copy in the backend, or starts again if that is damaged, too old or of another topic.
  /// Errors as state_backends::open(), with a complete message.
  static result<std::unique_ptr<changelog_copy>> open(std::shared_ptr<state_backends> backends, instance_name name,
                                                      topic_id changelog, std::int64_t wall_ms);

  offset next() const noexcept { return next_; }
  std::size_t size_bytes() const noexcept { return stores_.size_bytes(); }
  bool is_on_disk() const noexcept { return backend_ != nullptr; }
  /// Why a copy on disk was started again; empty if it was not.
  const std::string& discarded_because() const noexcept { return discarded_because_; }
  bool is_usable(topic_id changelog, std::int64_t wall_ms) const;

  /// Error: malformed, with a complete message.
  result<void> apply(const client::record_batch& records);
  /// The changelog has nothing more for now.
  void reached_end(std::int64_t wall_ms);

  /// Moves the contents into an empty store.
  void hand_over(state_store& to) { to.adopt(stores_); }
  /// `stores` has the changelog's contents up to `next`, which is its end.
  void committed(state_store& stores, offset next, std::int64_t wall_ms);

  /// Of the backend, with a complete message. After corrupt, the copy is discarded when it is destroyed.
  std::optional<error> failure() const;
  /// It does not match the changelog: remove it from the backend when it is destroyed.
  void discard() { is_discarded_ = true; }

private:
  void persist(state_store& stores);

  topic_id changelog_;
  offset next_{0};
  std::int64_t complete_at_ms_;
  state_store stores_{0};
  std::shared_ptr<state_backends> backends_;
  std::shared_ptr<state_backend> backend_;
  instance_name name_;
  std::string discarded_because_;
  bool is_discarded_ = false;
};

} // namespace troupe::worker
