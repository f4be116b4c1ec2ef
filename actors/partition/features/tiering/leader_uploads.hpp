// A leadership's use of the object store. Connects a tier::archiver to the local log, the broker and the clients.
#pragma once

#include "actors/partition/features/tiering/tiered_log.hpp"
#include "actors/scheduler/deadline_timer.hpp"
#include "actors/tier/actor_store.hpp"
#include "runtime/tier/archiver.hpp"

#include <list>

namespace troupe {

class leader_uploads {
public:
  /// The node has an object store.
  leader_uploads(const partition_context& context, local_replica& replica, tiered_log& whole);
  leader_uploads(const leader_uploads&) = delete;
  leader_uploads& operator=(const leader_uploads&) = delete;
  ~leader_uploads();

  /// Until then, it only settles the partition's state with the store.
  void begin_leading() { is_leading_ = true; }
  /// The backup_loader does so meanwhile.
  void set_reports(bool reports) { reports_ = reports; }
  /// The actor gets a housekeep message when one of the archiver's verdicts changes.
  const tier::archiver& archiver() const { return archiver_; }
  void advance();
  void check_retention() { archiver_.check_retention(); }
  /// Answered once the metadata have the new start, which then holds for every later leader.
  void delete_records(const delete_records_request& request);
  void on_read(fetch_reply& reply);

private:
  struct reservation;

  tier::archiver_goal goal() const;
  std::string owned_source() const;
  void read(offset from, offset limit, std::size_t max_bytes, objects::completion<std::vector<bytes>> done);
  void reserve(std::size_t size_bytes, const objects::completion<std::shared_ptr<void>>& done);
  void answer_deletions();
  void publish_report();

  const partition_context& context_;
  local_replica& replica_;
  tiered_log& whole_;
  const tier_service& service_;
  actor_store store_;
  tier::tier_ports ports_;
  tier::archiver archiver_;
  std::list<std::shared_ptr<reservation>> queued_; ///< for upload memory
  objects::completion<std::vector<bytes>> reading_;
  std::uint64_t read_round_;
  std::vector<delete_records_request> deletions_;
  bool has_problem_ = false;
  bool is_leading_ = false;
  bool reports_ = true;
  std::array<bool, 4> verdicts_{};
  deadline_timer timer_{context_.self, [this] { advance(); }, [this] { return context_.now_ms(); }};
};

} // namespace troupe
