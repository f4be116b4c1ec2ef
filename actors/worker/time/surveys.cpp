#include "actors/worker/time/surveys.hpp"

#include "actors/supervision/supervisor.hpp"
#include "actors/worker/intake/rescale_gate.hpp"
#include "actors/worker/placement/actor_topics.hpp"
#include "runtime/worker/commit/crash_mark.hpp"
#include "runtime/worker/time/actor_graph.hpp"

namespace troupe::worker {

namespace {

/// Shared surveys pause for a millisecond for each so many partitions, which bounds their share of the CPU.
constexpr std::size_t surveyed_partitions_per_ms = 8;

using group_commits = result<client::offset_map>;

/// A source that is starting may yet report its progress. One that has started without a report is not awaited.
progress_gauge source_gauge(const group_commits& commits, std::int64_t wall_ms) {
  if (!commits || commits->empty())
    return {wall_ms};
  const auto& position = commits->begin()->second;
  const auto mark = parse_crash_mark(position.metadata);
  return {wall_ms, mark.reached > 0 || mark.starts > 0 ? mark.reached : wall_ms, position.next.value()};
}

/// Each instance has closed the windows that the latest event time makes due.
progress_stage closing_stage(const std::string& actor, const group_commits& commits) {
  progress_stage stage{progress_stage::kind::upstream, actor};
  if (!commits)
    stage.gauges.try_emplace({actor, partition_id{0}});
  std::map<client::named_partition, crash_mark> marks;
  std::int64_t latest_ms = 0;
  for (const auto& [input, position] : commits.value_or(client::offset_map{}))
    latest_ms = std::max(latest_ms, (marks[input] = parse_crash_mark(position.metadata)).seen);
  const auto is_shared = std::ranges::any_of(marks, [](const auto& one) { return one.second.shared != 0; });
  for (const auto& [input, mark] : marks)
    if (mark.close > 0 || (is_shared && mark.unread != 0)) // a rescale may have given windows to a new instance
      stage.gauges.try_emplace(input);
    else if (mark.closed > 0)
      stage.gauges[input] = {mark.shared != 0 ? latest_ms : mark.seen, mark.closed};
  for (const auto& [input, mark] : marks)
    if (mark.open_end > 0)
      stage.open_ms.insert({mark.open_start, mark.open_end});
  return stage;
}

/// Own commits -> those of the upstream -> ends -> stable ends. Each read thus includes what the earlier ones imply.
class survey_run : public std::enable_shared_from_this<survey_run> {
public:
  survey_run(caf::event_based_actor* self, const placed_settings& actor, metadata::image_ptr image, survey_query query,
             std::function<void(const survey_ptr&)> done)
      : self_(self), actor_(actor), image_(std::move(image)), query_(std::move(query)), done_(std::move(done)) {}

  void start() {
    found_.is_shared = !query_.own;
    const auto inputs = query_.own ? *query_.own : all_partitions_of(*image_, actor_.definition.inputs);
    listed_ = all_partitions_of(*image_, actor_.definition.tables);
    listed_.insert(inputs.begin(), inputs.end());
    for (const auto& one : listed_)
      found_.ends.gauges.try_emplace(one);
    if (query_.own)
      return read_ends();
    list_commits(self_, *actor_.cluster, actor_.definition.name, query_.is_retry,
                 [run = shared_from_this(), inputs](const group_commits& commits) {
                   run->add_instances(inputs, commits);
                   run->read_upstream();
                 });
  }

private:
  void add_instances(const client::partition_set& inputs, const group_commits& commits) {
    found_.lacks_commits = !commits;
    const auto repartition = metadata::repartition_topic(actor_.definition.name);
    const auto homes = partition_count(*image_, repartition);
    std::map<partition_id, std::int64_t> activity; // an input that awaits its turn is not blocked
    for (const auto& input : inputs) {
      auto& cuts = found_.cuts[input];
      if (!commits || !commits->contains(input) || input.topic == repartition)
        continue;
      auto mark = parse_crash_mark(commits->at(input).metadata);
      const auto lane = forwarding_lane_of(actor_, former_homes_of(mark.cuts).value_or(homes));
      activity[input.partition] +=
          found_.ends.gauges[input].done.emplace(std::max(commits->at(input).next.value(), mark.lanes[lane]));
      found_.event_ms = std::max({found_.event_ms, mark.seen, mark.time});
      cuts = std::move(mark.cuts);
    }
    for (const auto& input : inputs)
      found_.ends.gauges[input].activity = activity[input.partition];
  }

  void read_upstream() {
    wall_ms_ = actor_.wall_ms();
    if (query_.has_upstream) {
      graph_ = actor_.actors->graph();
      upstream_ = graph_->upstream_of(actor_.definition.name);
      std::erase_if(upstream_, [](const auto* one) { return one->is_queue; });
    }
    if (upstream_.empty())
      return read_ends();
    for (const auto* one : upstream_) {
      listed_.merge(all_partitions_of(*image_, one->inputs));
      listed_.merge(all_partitions_of(*image_, repartition_of(*one)));
      list_commits(self_, *actor_.cluster, one->name, query_.is_retry,
                   [run = shared_from_this(), one](const group_commits& commits) {
                     run->commits_.emplace(one->name, commits);
                     if (run->commits_.size() == run->upstream_.size())
                       run->read_ends();
                   });
    }
  }

  std::vector<std::string> repartition_of(const actor_graph::actor& one) const {
    const auto topic = metadata::repartition_topic(one.name);
    return std::vector(image_->find_topic(topic) != nullptr ? 1 : 0, topic);
  }

  void read_ends() {
    list_ends(self_, *actor_.cluster, *image_, {listed_}, [run = shared_from_this()](const partition_offsets& ends) {
      run->ends_ = ends;
      list_ends(run->self_, *run->actor_.cluster, *run->image_,
                {run->query_.finds_transactions ? run->listed_ : client::partition_set{}, true},
                [run](const partition_offsets& stable_ends) { run->finish(stable_ends); });
    });
  }

  void finish(const partition_offsets& stable_ends) {
    stable_ends_ = stable_ends;
    set_goals(found_.ends);
    if (query_.has_upstream)
      found_.upstream = upstream_stages();
    done_(std::make_shared<const input_survey>(std::move(found_)));
  }

  void set_goals(progress_stage& stage) const {
    for (auto& [input, gauge] : stage.gauges) {
      gauge.goal = ends_.contains(input) ? ends_.at(input).value() : unknown_goal;
      gauge.stable_goal =
          stable_ends_.contains(input) && ends_.contains(input) ? stable_ends_.at(input).value() : unknown_goal;
    }
  }

  progress_stage reading_stage(const std::string& actor, const std::vector<std::string>& topics) const {
    progress_stage stage{progress_stage::kind::upstream, actor};
    const auto& commits = commits_.at(actor);
    for (const auto& input : all_partitions_of(*image_, topics))
      if (auto& gauge = stage.gauges[input]; commits)
        gauge.done = commits->contains(input) ? commits->at(input).next.value() : 0;
    set_goals(stage);
    return stage;
  }

  /// The windows of an actor in the same cycle wait for this one, so they are not awaited.
  std::vector<progress_stage> upstream_stages() {
    std::vector<progress_stage> stages(1, {progress_stage::kind::sources});
    const auto downstream = graph_->downstream_of(actor_.definition.name);
    auto is_hidden = [this](const std::string& topic) { return image_->find_topic(topic) == nullptr; };
    for (const auto* one : upstream_) {
      auto commits = commits_.at(one->name);
      if ((!commits && commits.error() == errc::permission_denied) || std::ranges::any_of(one->inputs, is_hidden)) {
        found_.hidden_actor = one->name;
        continue;
      }
      found_.lacks_commits |= !commits;
      if (one->inputs.empty()) {
        stages.front().gauges[{one->name, partition_id{0}}] = source_gauge(commits, wall_ms_);
        continue;
      }
      stages.push_back(reading_stage(one->name, one->inputs));
      stages.push_back(reading_stage(one->name, repartition_of(*one)));
      if (commits) // those of former inputs no longer change
        std::erase_if(*commits,
                      [one](const auto& commit) { return std::ranges::count(one->inputs, commit.first.topic) == 0; });
      if (std::ranges::count(downstream, one) == 0)
        stages.push_back(closing_stage(one->name, commits));
    }
    return stages;
  }

  caf::event_based_actor* self_;
  const placed_settings& actor_;
  metadata::image_ptr image_;
  survey_query query_;
  std::function<void(const survey_ptr&)> done_;
  std::shared_ptr<const actor_graph> graph_;
  actor_graph::actor_list upstream_;
  std::map<std::string, group_commits> commits_;
  client::partition_set listed_;
  partition_offsets ends_;
  partition_offsets stable_ends_;
  std::int64_t wall_ms_ = 0;
  input_survey found_;
};

} // namespace

std::int64_t forwarding_lane_of(const placed_settings& actor, std::int32_t homes) {
  return actor.repartitions() ? lane_of_all_but_asks(actor.definition.name) : lane_of_foreign_keys(homes);
}

void take_survey(caf::event_based_actor* self, const placed_settings& actor, metadata::image_ptr image,
                 survey_query query, std::function<void(const survey_ptr&)> done) {
  std::make_shared<survey_run>(self, actor, std::move(image), std::move(query), std::move(done))->start();
}

void survey_batcher::request(const survey_query& query) {
  next_.has_upstream |= query.has_upstream;
  next_.finds_transactions |= query.finds_transactions;
  waiting_.push_back(caf::actor_cast<caf::actor>(self_->current_sender()));
  if (!is_busy_)
    start_next();
}

void survey_batcher::start_next() {
  if (is_busy_ = !waiting_.empty(); !is_busy_)
    return;
  take_survey(self_, actor_, image_(), std::exchange(next_, {}),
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
