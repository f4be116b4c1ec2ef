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

void survey_batcher::follow(view_ptr view) {
  view_ = std::move(view);
  if (!is_busy_)
    start_next();
}

void survey_batcher::start_next() {
  auto topics = topic_scope::none();
  next_.graph = next_.has_upstream ? actor_.actors->graph() : nullptr;
  for (const auto* one : next_.graph ? next_.graph->upstream_of(actor_.definition.name) : actor_graph::actor_list{}) {
    topics.add(topic_scope::of(one->inputs));
    topics.names->insert(metadata::repartition_topic(one->name));
  }
  if (!subscribed_.includes(topics)) {
    subscribed_.add(topics);
    self_->send(actor_.cluster->views, view_subscription{caf::actor_cast<view_subscriber>(self_), topics});
  }
  // Without the metadata of all those topics, follow() starts the survey once they have arrived.
  is_busy_ = !waiting_.empty() && view_->covers(topics);
  if (!is_busy_)
    return;
  take_survey(self_, actor_, view_->image, std::exchange(next_, {}),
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
