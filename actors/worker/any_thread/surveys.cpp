#include "actors/worker/any_thread/surveys.hpp"

#include "actors/worker/any_thread/actor_topics.hpp"
#include "actors/worker/any_thread/topology_view.hpp"
#include "runtime/worker/progress/actor_graph.hpp"

namespace troupe::worker {

namespace {

using group_commits = result<client::offset_map>;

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
    // time_mark::lone_while and the leap, of the instance that has found its leap lone last.
    std::pair<std::optional<event_instant>, std::optional<event_instant>> lone;
    for (const auto& input : inputs) {
      auto& cuts = found_.cuts[input];
      if (!commits || !commits->contains(input) || input.topic == repartition)
        continue;
      auto mark = parse_input_mark(commits->at(input).metadata);
      const auto lane = forwarding_lane_of(actor_, former_homes_of(mark.cuts).value_or(homes));
      const auto forwarded = std::max(commits->at(input).next.value(), mark.lanes[lane]);
      found_.ends.gauges[input].done = forwarded;
      activity[input.partition] += forwarded;
      found_.times.latest = std::max(found_.times.latest, mark.latest_event_time());
      lone = std::max(lone, {mark.time.lone_while, mark.time.leap});
      cuts = std::move(mark.cuts);
    }
    const auto [lone_while, leap] = lone;
    if (lone_while && lone_while >= found_.times.latest) // no time has moved since
      found_.times.lone_leap = leap;
    for (const auto& input : inputs)
      found_.ends.gauges[input].activity = activity[input.partition];
    // A rescale cuts only the partitions of the replay topic that have a commit. Its stages do not await the others.
    if (std::ranges::any_of(found_.cuts, [](const auto& one) { return !one.second.empty(); }))
      std::erase_if(found_.cuts,
                    [this](const auto& one) { return one.first.topic == actor_.replay_topic && one.second.empty(); });
  }

  void read_upstream() {
    began_ = wall_instant{actor_.wall_ms()};
    if (query_.has_upstream) {
      upstream_ = query_.graph->upstream_of(actor_.definition.name);
      std::erase_if(upstream_, [](const auto* one) { return one->is_queue; });
    }
    if (upstream_.empty())
      return read_ends();
    cluster_ = query_.as_node;
    image_ = actor_.actors->topics()->image;
    for (const auto* one : upstream_) {
      auto& view = views_[one->name];
      view = {.name = one->name, .inputs = all_partitions_of(*image_, one->inputs), .is_paused = one->is_paused};
      if (const auto topic = metadata::repartition_topic(one->name); image_->find_topic(topic) != nullptr)
        view.repartition = all_partitions_of(*image_, {&topic, 1});
      listed_.insert(view.inputs.begin(), view.inputs.end());
      listed_.insert(view.repartition.begin(), view.repartition.end());
    }
    for (auto& [name, view] : views_)
      list_commits(
          self_, *cluster_, name, query_.is_retry,
          [run = shared_from_this(), one = &view](const group_commits& commits) { run->add_upstream(*one, commits); });
  }

  /// An idle source commits nothing, and may never have, so it is asked how far it is.
  void add_upstream(actor_view& view, const group_commits& commits) {
    if (commits)
      view.commits = *commits;
    view.work = committed_work(view, began_);
    if (!view.inputs.empty() || view.is_paused || !view.work)
      return end_upstream_read();
    if (!view.work->empty() && view.work->begin()->second.source_reached.covers(began_))
      return end_upstream_read();
    ask_source(self_, *cluster_, view.name, [run = shared_from_this(), &view](const result<pending_work>& live) {
      if (live)
        view.work = work_by_instance{{{}, {.now = live->now, .source_reached = live->source_reached}}};
      run->end_upstream_read();
    });
  }

  void end_upstream_read() {
    if (++read_actors_ == views_.size())
      read_ends();
  }

  void read_ends() {
    list_ends(self_, *cluster_, *image_, {listed_}, [run = shared_from_this()](const partition_offsets& ends) {
      run->ends_.ends = ends;
      list_ends(run->self_, *run->cluster_, *run->image_,
                {run->query_.finds_transactions ? run->listed_ : client::partition_set{}, true},
                [run](const partition_offsets& stable_ends) { run->finish(stable_ends); });
    });
  }

  void finish(const partition_offsets& stable_ends) {
    ends_.stable_ends = stable_ends;
    for (auto& [input, gauge] : found_.ends.gauges)
      ends_.set_goal(input, gauge);
    if (query_.has_upstream)
      found_.upstream = upstream_stages();
    done_(std::make_shared<const input_survey>(std::move(found_)));
  }

  /// All sources share the first stage. The windows of an actor in the same cycle wait for this one, so they are not
  /// awaited.
  std::vector<progress_stage> upstream_stages() {
    std::vector<progress_stage> stages(1, {progress_stage::kind::sources});
    const auto downstream = query_.graph->downstream_of(actor_.definition.name);
    auto is_missing = [this](const std::string& topic) { return image_->find_topic(topic) == nullptr; };
    for (const auto* one : upstream_) {
      if (std::ranges::any_of(one->inputs, is_missing)) {
        found_.skipped_actor = one->name;
        continue;
      }
      const auto& view = views_.at(one->name);
      found_.lacks_commits |= !view.commits;
      if (view.commits)
        add_turn_marks(found_.turns, one->name, *view.commits);
      for (auto& stage : stages_of(view, ends_)) {
        stage.is_in_cycle = std::ranges::count(downstream, one) > 0;
        stage.is_delay = one->is_delay && stage.what == progress_stage::kind::calls;
        if (stage.what == progress_stage::kind::sources)
          stages.front().gauges.merge(stage.gauges);
        else if (!one->inputs.empty() && (stage.what != progress_stage::kind::windows || !stage.is_in_cycle))
          stages.push_back(std::move(stage));
      }
    }
    return stages;
  }

  caf::event_based_actor* self_;
  const placed_settings& actor_;
  // Both become the node's once the survey reaches the actors upstream.
  std::shared_ptr<const cluster_access> cluster_ = actor_.cluster;
  metadata::image_ptr image_;
  survey_query query_;
  std::function<void(const survey_ptr&)> done_;
  actor_graph::actor_list upstream_;
  std::map<std::string, actor_view> views_;
  std::size_t read_actors_ = 0;
  client::partition_set listed_;
  listed_ends ends_;
  wall_instant began_; ///< to read the upstream
  input_survey found_;
};

} // namespace

void take_survey(caf::event_based_actor* self, const placed_settings& actor, metadata::image_ptr image,
                 survey_query query, std::function<void(const survey_ptr&)> done) {
  std::make_shared<survey_run>(self, actor, std::move(image), std::move(query), std::move(done))->start();
}

} // namespace troupe::worker
