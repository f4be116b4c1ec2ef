// One leadership's work with the object store: uploads, retention and the changes of a partition's tier_state.
//
//   data objects and pages -> manifest -> commit in the metadata log -> head -> removal of what was dropped
//
// Nothing counts before its commit shows in the metadata. A step that fails is dropped and planned again from there.
// The succession comes first, and decides when the partition may lead.
//
// The rewrite of a large backup pauses between its objects, so that new records can extend the old copy in time.
#pragma once

#include "runtime/base/random.hpp"
#include "runtime/metadata/commands.hpp"
#include "runtime/storage/log/partition_log.hpp"
#include "runtime/tier/borrower.hpp"
#include "runtime/tier/manifest_draft.hpp"
#include "runtime/tier/succession.hpp"
#include "runtime/tier/sweeper.hpp"
#include "runtime/tier/upload_schedule.hpp"

namespace troupe::tier {

/// Completions run as those of tier_ports::store do.
struct archiver_ports {
  /// Whole batches from the one that contains `from`, at least one, that end at or below `limit`.
  std::function<void(offset from, offset limit, std::size_t max_bytes, objects::completion<std::vector<bytes>>)> read;
  memory_port reserve; ///< an upload and a copy may wait at the same time
  std::function<void(metadata::tier_commit)> commit;
  borrower::commit_port commit_borrowing;
};

struct archiver_start {
  topic_partition name;
  std::string folder;
  leader_epoch epoch;
  std::uint64_t seed = 0;
};

/// What the topic and the node ask for at the moment.
struct archiver_goal {
  metadata::tier_kind kind = metadata::tier_kind::none;
  bool uploads = true;
  bool is_compacted = true;   ///< matters only for a backup
  std::string owned_source{}; ///< the folder of the topic whose objects it removes too; empty: none
  storage::retention_limits retention{};
  offset stable_end{0};   ///< durable, committed and free of open transactions
  offset start{0};        ///< DeleteRecords asks for it
  bool is_urgent = false; ///< the disk needs the space
  bool is_held = false;   ///< the store may not be the one that the other brokers use
  bool is_eager = false;  ///< uploads do not wait for the interval
  bool is_leading = true; ///< false: the log is still being prepared, and takes no appends
  metadata::writer_token writer = no_writer;
  bool may_remove = true; ///< no other writer is known
  bool owns_store = true;
  bool is_detached = false;
  bool was_never_attached = false;
};

class archiver {
public:
  /// `log` outlives it.
  archiver(const tier_ports& ports, archiver_ports partition, const storage::partition_log& log, archiver_start start);

  /// Takes the next step. To be called after any change, and at due_ms().
  void advance(const metadata::shared_tier_state& committed, const archiver_goal& goal);
  std::int64_t due_ms() const;
  bool may_lead() const { return succession_.may_lead(); }
  bool refuses_writes() const { return succession_.refuses_writes(); }
  /// Whether the manifest is known, or is not worth waiting for any longer.
  bool has_tried_manifest() const;
  /// Applies retention once, as soon as the manifest is known.
  void check_retention() { is_retention_due_ = true; }

  /// The committed one; null until it is loaded.
  manifest_ptr known_manifest() const { return manifest_key_ == state_->manifest ? manifest_ : nullptr; }
  /// The records below it can be found without the metadata.
  offset head_end() const { return head_.is_tiered() ? head_.end : offset{0}; }
  /// The store lacks it. For a backup, known_manifest() is an empty one then.
  bool is_manifest_lost() const { return is_manifest_lost_; }
  /// Until then, compaction should leave the records alone that the backup lacks, or they must wait for a long rewrite.
  std::int64_t compaction_delay_end_ms() const;
  partition_report report() const;

private:
  struct proposal {
    metadata::tier_state state;
    std::uint64_t previous = 0;
    manifest_ptr content{}; ///< null: it keeps the manifest
    std::vector<std::string> dropped{};
  };
  /// A draft on its way to the store. It ends with the step that fails.
  struct upload;
  using upload_ptr = std::shared_ptr<upload>;

  void settle_proposal();
  void send_commit();
  void take_step();
  void propose(metadata::tier_state state, manifest_ptr content = {}, std::vector<std::string> dropped = {});
  void change_kind();
  bool is_tiering_backup() const;
  bool awaits_backup() const;
  bool can_tier_backup() const;
  void skip_sequences();
  bool is_ready_to_write() const {
    return goal_.is_leading && !goal_.is_held && goal_.owns_store && succession_.is_settled();
  }
  bool has_head() const;
  bool is_restorable() const;
  bool may_sweep() const;
  void watch_other_heads();
  void load_committed_manifest();
  void follow_source(const objects::completion<manifest>& done);
  void write_head();
  void note_start(offset start);
  bool defers_trimming() const;
  void apply_retention();
  void apply_retention_without_store();
  bool is_restored() const;
  bool is_backup_usable() const;
  bool needs_rewrite() const;
  bool needs_trimming() const;
  bool may_upload() const;
  bool is_upload_due() const;
  bool are_records_due() const;
  bool should_pause(const upload& work) const;
  std::uint64_t next_sequence() const { return std::max(state_->sequence + 1, rewrite_sequence_); }
  void note_upload();
  upload_ptr new_upload(bool with_data);
  void begin_upload(bool with_data);
  void pause_rewrite(upload_ptr work);
  void rebase_rewrite(const metadata::tier_state& extended);
  void drop_outdated_rewrite();
  void resume_rewrite();
  void continue_upload(const upload_ptr& work);
  void read_more(const upload_ptr& work);
  void put_object(const upload_ptr& work);
  object_id next_id(const upload& work);

  const tier_ports& ports_;
  archiver_ports partition_;
  const storage::partition_log& log_;
  archiver_start start_;
  random_source random_;
  metadata::shared_tier_state state_;
  archiver_goal goal_;
  offset wanted_start_{0};
  offset repaired_end_{0};                 ///< a repair has left the records below it to be uploaded again
  offset requested_start_{0};              ///< by DeleteRecords
  std::optional<std::int64_t> trim_at_ms_; ///< until then, a raised start waits for an upload to take it along
  manifest_ptr manifest_;
  std::string manifest_key_;
  bool is_manifest_lost_ = false;
  metadata::tier_state head_; ///< the last one written or found
  bool has_sought_head_ = false;
  std::int64_t watch_at_ms_ = 0;
  bool is_retention_due_ = false;
  bool may_leave_objects_ = false; ///< an upload has begun since the last commit
  std::optional<proposal> proposal_;
  std::optional<std::pair<std::uint64_t, offset>> sent_; ///< the sequence and start in the last commit
  std::int64_t resend_at_ms_ = 0;
  std::int64_t rewrite_at_ms_ = 0;
  std::uint64_t rewrite_sequence_ = 0; ///< of the last rewrite; if that failed, its objects go once a commit reaches it
  offset rewritten_end_{0};            ///< how far the last rewrite has come
  upload_ptr paused_rewrite_;
  std::int64_t urgent_at_ms_ = 0;
  upload_schedule schedule_;
  step_pacer pacer_{ports_};
  other_heads others_{ports_.store, start_.folder, state_};
  succession succession_;
  sweeper sweeper_;
  borrower borrower_;
};

} // namespace troupe::tier
