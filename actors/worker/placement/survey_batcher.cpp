#include "actors/worker/placement/survey_batcher.hpp"

#include "actors/supervision/supervisor.hpp"
#include "runtime/worker/progress/actor_graph.hpp"

namespace troupe::worker {

namespace {

/// Shared surveys pause for a millisecond for each so many partitions, which bounds their share of the CPU.
constexpr std::size_t surveyed_partitions_per_ms = 8;

} // namespace

void survey_batcher::request(const survey_query& query) {
  next_.has_upstream |= query.has_upstream;
  next_.finds_transactions |= query.finds_transactions;
  waiting_.push_back(caf::actor_cast<caf::actor>(self_->current_sender()));
  if (!is_busy_)
    start_next();
}

void survey_batcher::start_next() {
  is_busy_ = !waiting_.empty();
  if (!is_busy_)
    return;
  next_.graph = next_.has_upstream ? actor_.actors->graph() : nullptr;
  if (next_.graph && !as_node_ && !next_.graph->upstream_of(actor_.definition.name).empty())
    as_node_ = actor_.connect_as_node();
  next_.as_node = as_node_;
  take_survey(self_, actor_, image_, std::exchange(next_, {}),
              [this, served = std::exchange(waiting_, {})](const survey_ptr& survey) {
                for (const auto& instance : served)
                  self_->send(instance, survey);
                next_.is_retry = survey->lacks_commits;
                supervision::run_after(self_,
                                       std::chrono::milliseconds{survey->cuts.size() / surveyed_partitions_per_ms},
                                       [this] { start_next(); });
              });
}

} // namespace troupe::worker
