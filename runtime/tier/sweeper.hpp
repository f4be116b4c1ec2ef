// Removes the objects that a partition's own history has abandoned, unless another head needs them or a restored
// copy borrows from their folder. Its listings also show which objects the store has lost.
//
// Whether an object can still be committed follows from its key and from one committed state. So even a leader that has
// been deposed and does not know it removes nothing that its successor needs.
#pragma once

#include "runtime/tier/other_heads.hpp"
#include "runtime/tier/tier_ports.hpp"

#include <deque>

namespace troupe::tier {

class sweeper {
public:
  sweeper(const tier_ports& ports, other_heads& others, topic_partition name, std::string folder, leader_epoch epoch)
      : ports_(ports), others_(others), name_(name), folder_(std::move(folder)), epoch_(epoch),
        search_at_ms_(ports.now_ms() + ports.options.grace_ms()) {}

  /// A commit has dropped its reference to `key`.
  void discard(std::string key);
  /// Objects may have been left behind.
  void search_soon();
  /// Forgets all orphans, because a manifest that this leader has not written may list some of them again.
  void start_over();
  /// The folder of the topic in another cluster whose objects a restored partition removes too. Empty: there is none.
  void set_owned_source(const std::string& folder);

  /// While it may not, its searches only look for lost objects.
  void set_may_remove(bool may_remove);

  /// Only with a state that has a `head`, so that a restore never follows one to a removed object.
  void advance(const metadata::tier_state& state, const std::string& head, const manifest_ptr& listed);
  std::int64_t due_ms() const;
  /// Objects that were written for this sequence will never be committed.
  void await_sequence(std::uint64_t sequence) { awaited_sequence_ = std::max(awaited_sequence_, sequence); }
  /// Those, and objects of older leader epochs, become orphans once a commit reaches this sequence without them. 0:
  /// there are none.
  std::uint64_t awaited_sequence() const { return awaited_sequence_; }
  std::string problem() const;

private:
  struct search;
  struct garbage {
    std::string key;
    std::int64_t due_ms = 0;
  };

  bool may_remove_from(const std::string& key) const;
  std::int64_t removal_ms() const;
  void remove_due();
  void search_now();
  bool puts_off_search(const metadata::tier_state& state);
  void spare_lent_folders();
  void watch_lent_folders();
  void load_references(const std::shared_ptr<search>& current, std::size_t index);
  /// Like step_pacer::then(), but a failure ends the search.
  template <class T, class Next>
  objects::completion<T> search_step(Next next);
  void list_folder(const std::shared_ptr<search>& current, std::size_t index);
  bool is_orphan(const search& current, const std::string& folder, const std::string& key) const;
  void note_uncommitted(const metadata::tier_state& state, const std::string& key);

  const tier_ports& ports_;
  other_heads& others_;
  topic_partition name_;
  std::string folder_;
  leader_epoch epoch_;
  std::string owned_source_;
  std::int64_t search_at_ms_;
  bool is_search_requested_ = false;             ///< as opposed to being due only by time
  bool has_idle_turn_ = false;                   ///< `search_at_ms_` is one of the node's turns for idle backups
  std::optional<std::string> searched_manifest_; ///< at the last search
  bool owes_search_ = false;                     ///< one has begun and not succeeded
  std::optional<std::int64_t> removed_at_ms_;    ///< of the last attempt
  std::shared_ptr<const void> search_permit_;
  std::int64_t permit_retry_ms_ = 0;
  int failed_removals_ = 0;
  bool may_remove_ = false;
  bool has_spared_orphans_ = false;
  std::ptrdiff_t missing_objects_ = 0; ///< at the last search
  bool is_search_outdated_ = false;
  std::uint64_t awaited_sequence_ = 0;
  std::deque<garbage> garbage_;
  std::set<std::string>
      lent_folders_; ///< their orphans have been spared, and are searched for when they are free again
  step_pacer pacer_{ports_};
};

} // namespace troupe::tier
