// Copies the objects that a restored partition borrows into its own folder, oldest first.
//
// It walks through the manifest beside the uploads, with at most one page in memory, and gathers its copies in batches.
// The archiver commits a finished batch with its next manifest. A walk that has copied something is followed by another
// one, so what remains borrowed is always the result of a walk that changed nothing.
//
// A batch's objects carry a sequence well ahead of the state's, and its commit jumps to that sequence. Uploads can
// therefore commit meanwhile without making those objects orphans.
#pragma once

#include "runtime/base/random.hpp"
#include "runtime/tier/borrowed_folders.hpp"
#include "runtime/tier/object_transfer.hpp"
#include "runtime/tier/sweeper.hpp"

namespace troupe::tier {

/// Which borrowed objects are copied. A walk only notes the others.
enum class copy_scope : std::uint8_t {
  own_cluster,
  everything,
};

struct copy_batch {
  struct replacement {
    part original;
    part copy;
  };

  std::uint64_t sequence = 0;              ///< of its commit, and in the keys of its objects
  std::vector<replacement> replacements{}; ///< of the manifest's parts
};

/// What a walk has left in other folders.
struct copy_remainder {
  folder_set folders{};
  offset end{0};                                 ///< of the last such object
  std::vector<std::pair<offset, offset>> lost{}; ///< the ranges whose objects are missing or damaged
  std::string damage{};                          ///< the error of the first one
};

class object_copier {
public:
  /// `orphans` is told of the objects that are not committed.
  object_copier(const tier_ports& ports, memory_port reserve, sweeper& orphans, std::string folder, leader_epoch epoch,
                std::uint64_t seed);

  /// Takes the next step. `listed` is the manifest of `state`. If the state has records, that lies in the partition's
  /// own folder.
  void advance(const metadata::shared_tier_state& state, const manifest_ptr& listed, copy_scope scope);
  /// Drops the walk and its batch. The next call of advance() begins at the start.
  void stop();
  std::int64_t due_ms() const;

  /// Null unless a batch waits for its commit on top of `state`.
  const copy_batch* finished_batch(const metadata::tier_state& state) const;
  /// Null until a walk has ended without copying anything.
  const copy_remainder* remainder() const { return remainder_ ? &*remainder_ : nullptr; }
  std::uint64_t uncopied_bytes() const;
  const std::string& problem() const { return pacer_.problem(); }

private:
  struct walk;
  struct open_page;
  using walk_ptr = std::shared_ptr<walk>;

  bool is_remainder_outdated() const;
  void settle_batch();
  void take_step();
  bool is_to_be_copied(const part& one) const;
  bool is_batch_full() const;
  bool has_permit();
  void load_page_of_walk(const part& entry);
  void visit_object(const part& object);
  void check_source(const part& object);
  void transfer(const walk_ptr& current, const part& object);
  void note_lost(walk& current, const part& one, const error& why) const;
  void begin_batch(walk& current);
  void leave_page();
  void end_walk();
  part own_copy_of(const part& original);

  const tier_ports& ports_;
  memory_port reserve_;
  sweeper& orphans_;
  std::string folder_;
  leader_epoch epoch_;
  random_source random_;

  metadata::shared_tier_state state_;
  manifest_ptr listed_;
  copy_scope scope_ = copy_scope::own_cluster;
  walk_ptr walk_; ///< a step that ends finds another one here if its walk has been dropped
  std::optional<copy_remainder> remainder_;
  std::int64_t retry_lost_at_ms_ = 0;
  bool store_refuses_copies_ = false;
  int refused_permits_ = 0; ///< in a row
  std::int64_t permit_at_ms_ = 0;
  step_pacer pacer_{ports_};
};

} // namespace troupe::tier
