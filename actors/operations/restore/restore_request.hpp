// Reads the store and the cluster, and plans a restore between them.
#pragma once

#include "actors/operations/restore/restore_steps.hpp"
#include "actors/operations/tier/cluster_store.hpp"

namespace troupe::operations {

struct planned_restore {
  restore_plan plan;
  std::optional<restore_target> target;
  std::vector<std::string> foreseen{}; ///< see rehearse_restore()

  /// For a restore that is not carried out.
  restore_plan as_foreseen() const {
    auto all = plan;
    all.problems.insert(all.problems.end(), foreseen.begin(), foreseen.end());
    return all;
  }
};

result<void> check_restore_choices(const restore_choices& choices);
/// A dry run needs no cluster. For `intact`, see read_restore_source().
result<planned_restore> make_restore_plan(const restore_choices& given, bool is_dry_run, const opened_store& store,
                                          admin_client& admin, std::set<std::string>& intact, progress_sink&& shown);
/// Fails if a topic of the `confirmed` plan now has another source, because that was deleted and created again.
result<void> check_same_sources(const restore_plan& confirmed, const restore_plan& plan);
/// Those of the plan and of the outcome.
std::vector<std::string> restore_problems(const restore_plan& plan, const restore_outcome* outcome);

} // namespace troupe::operations
