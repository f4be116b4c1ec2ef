#include "actors/worker/instance/progress_tracker.hpp"

#include "runtime/worker/calls/call_ids.hpp"
#include "runtime/worker/placement/homes.hpp"
#include "runtime/worker/progress/actor_graph.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

/// The marks of all inputs of an instance are the same, except for those that it has just got.
time_mark joined_marks(const client::offset_map& committed, std::int64_t restart_epoch) {
  time_mark all;
  for (const auto& [input, position] : committed) {
    const auto mark = parse_input_mark(position.metadata).time;
    for (const auto time : {&time_mark::latest, &time_mark::leap, &time_mark::lone_while, &time_mark::closed_until,
                            &time_mark::close_request, &time_mark::cycling_since, &time_mark::output_floor})
      all.*time = std::max(all.*time, mark.*time);
    all.has_record_events |= mark.has_record_events;
    all.is_shared |= mark.is_shared;
    all.turns = std::max(all.turns, mark.turns);
    if (mark.dropped_epoch == restart_epoch) // `troupe actor restart` begins the count again
      all.dropped_late_records = std::max(all.dropped_late_records, mark.dropped_late_records);
  }
  return all;
}

progress_settings progress_settings_of(const instance_settings& instance) {
  const auto& actor = instance.actor->definition;
  return {.own = instance.partitions,
          .repartition_topic = metadata::repartition_topic(actor.name),
          .waits_for_upstream = actor.wait_for_upstream,
          .max_wait_ms = actor.wait_limit_ms(),
          .commit_interval_ms = actor.commit_interval_ms};
}

instance_role role_of(const placed_settings& actor) {
  return {.has_repartition_topic = actor.has_repartition_topic(),
          .has_lanes = actor.has_lanes(),
          .repartitions = actor.repartitions(),
          .is_on_node = actor.node.has_value()};
}

/// By context::report_progress().
std::optional<wall_instant> source_reached(const call_state& state) {
  if (state.reached_ms == 0)
    return std::nullopt;
  return wall_instant{state.reached_ms};
}

/// Such a source is awaited before its first report too, because it may fail to start until it can read.
std::optional<wall_instant> awaited_progress(const call_state& state, const handler_traits& traits) {
  constexpr wall_instant nothing_read{1};
  const auto will_report = traits.reads_files || traits.reports_progress;
  return will_report ? source_reached(state).value_or(nothing_read) : source_reached(state);
}

} // namespace

progress_tracker::progress_tracker(caf::event_based_actor* self, const instance_settings& instance, intake* lanes,
                                   owner events)
    : self_(self), instance_(instance), lanes_(lanes), owner_(std::move(events)), timer_(self, owner_.wake),
      core_(progress_settings_of(instance), role_of(*instance.actor), lanes, now()) {}

void progress_tracker::start(const client::offset_map& committed, call_state& state) {
  core_.move_to(committed);
  follow_graph();
  first_positions_ = committed;
  const auto& actor = instance_.actor->definition;
  const auto found = joined_marks(committed, actor.restart_epoch);
  state.time().outputs.load(found);
  if (instance_.actor->has_changelog() && instance_.image && !actor.inputs.empty()) {
    committed_ = found;
    state.event_time().load(committed_);
  }
  instance_.history->status->update([this](instance_status& status) {
    status.dropped_late_records =
        std::max(status.dropped_late_records, static_cast<std::uint64_t>(committed_.dropped_late_records));
  });
  if (!instance_.actor->has_lanes())
    return;
  // Without state, an entity may be rebuilding it from the partitions that its keys had before their topic grew.
  if (state.stores.size_bytes() == 0)
    lanes_->await_peers(peer_wait::from_start);
  if (has_forwarded(state.stores))
    lanes_->await_peers(peer_wait::always);
}

void progress_tracker::follow_graph() {
  const auto& actor = *instance_.actor;
  const auto graph = actor.actors ? actor.actors->graph() : nullptr;
  const auto topics = graph ? actor.actors->topics() : nullptr;
  if (!graph || (graph == graph_.lock() && topics == topics_.lock()))
    return;
  graph_ = graph;
  topics_ = topics;
  auto partitions_of = [&](const std::string& topic) { return topics ? topics->partitions_of(topic) : 0; };
  reads_in_order_ = topics && graph->reads_in_order(actor.definition.name, partitions_of);
  const auto upstream = graph->upstream_of(actor.definition.name);
  core_.follow_upstream(
      {.has_actor = !upstream.empty(),
       .has_source = std::ranges::any_of(upstream, [](const auto* one) { return one->inputs.empty(); }),
       .has_delay = std::ranges::any_of(upstream, &actor_graph::actor::is_delay),
       .has_stamping = std::ranges::any_of(upstream, &actor_graph::actor::stamps_with_input_time)});
  if (lanes_ == nullptr || !actor.definition.wait_for_upstream)
    return;
  // The instances of an earlier actor interleave their outputs, so the intake looks ahead in the inputs that they
  // write. It does so nowhere else, because a straggler takes the records before it along.
  std::set<std::uint8_t> written;
  for (std::uint8_t rank = 0; const auto& topic : actor.definition.inputs) {
    auto writes_topic = [&](const auto* one) { return std::ranges::count(one->outputs, topic) > 0; };
    if (std::ranges::any_of(upstream, writes_topic) && graph->is_interleaved(topic, partitions_of))
      written.insert(rank);
    ++rank;
  }
  for (const auto& input : instance_.partitions)
    lanes_->partition(input).set_interleaved(written);
}

bool progress_tracker::is_input_in_order(const call_state& state) {
  const auto& actor = *instance_.actor;
  const auto has_unmerged_forwarding = actor.has_repartition_topic() && !state.settings.merges_forwarded;
  // With time_of(), the partitions are not merged by their timestamps.
  if (!state.takes_timers || has_unmerged_forwarding || actor.type.traits().has_time_of)
    return false;
  return reads_in_order_ && !is_frozen_;
}

void progress_tracker::start_scan(std::shared_ptr<input_order> order, bool includes_peers) {
  input_scan_settings scan{.instance = instance_,
                           .partitions = {},
                           .order = std::move(order),
                           .parent = caf::actor{self_},
                           .includes_peers = includes_peers};
  for (const auto& input : instance_.partitions) {
    auto& [settings, position] = scan.partitions[input];
    if (lanes_ != nullptr) {
      const auto& partition = lanes_->partition(input);
      settings = partition.settings();
      position.next = partition.position().next;
      position.metadata = to_metadata({.lanes = partition.lanes_ahead_of(position.next)});
    } else {
      settings.input = input;
      position.next = (owner_.positions.contains(input) ? owner_.positions : first_positions_).at(input).next;
    }
  }
  spawn_input_scan(self_->system(), std::move(scan));
}

void progress_tracker::add(input_scanned result) {
  if (result.what == input_scanned::outcome::failed)
    warn("the timers of a backlog wait for its end, because the scan of its timestamps has failed: " + result.error);
  core_.add_scan(std::move(result), now());
  owner_.wake();
}

void progress_tracker::update(call_state& state) {
  follow_graph();
  if (instance_.actor->definition.inputs.empty()) {
    // The first report makes later actors wait for the source. From then on, they ask it for its progress.
    if (!committed_.source_reached && source_reached(state))
      owner_.publish();
    return;
  }
  auto& time = state.time();
  auto effects = core_.update({.now = now(),
                               .wall_now = wall_now(state),
                               .positions = owner_.positions,
                               .tables = time.tables,
                               .event_time = time.event_time,
                               .limits = time,
                               .takes_timers = state.takes_timers,
                               .takes_windows = state.takes_windows,
                               .is_input_in_order = is_input_in_order(state)});
  if (effects.scan)
    start_scan(std::move(effects.scan), effects.scan_includes_peers);
  if (effects.has_news)
    owner_.publish();
}

// --- the instance's own progress ---

std::optional<wall_instant> progress_tracker::held_since(call_state& state) const {
  auto& tables = state.time().tables;
  const auto timer_lead_ms = instance_.actor->type.traits().timer_lead.count();
  const auto oldest = earlier_of(oldest_row(tables, timer_lead_ms), oldest_attempt(tables));
  if (!oldest)
    return std::nullopt;
  return storable(*oldest);
}

time_mark progress_tracker::marks(call_state& state) {
  const auto& actor = *instance_.actor;
  auto mark = state.event_time().marks();
  mark.dropped_late_records = static_cast<std::int64_t>(instance_.history->status->get().dropped_late_records);
  if (mark.dropped_late_records > 0) {
    mark.dropped_epoch = actor.definition.restart_epoch;
    if (committed_.dropped_late_records == 0)
      warn("it has dropped late records: raise `grace`, or set late_records = \"keep\"");
  }
  mark.source_reached = awaited_progress(state, actor.type.traits());
  mark.held_since = held_since(state);
  if (mark.held_since) { // the time of an ordered call does not go back with the clock
    const wall_instant last_ordered_call{static_cast<std::int64_t>(state.call_ids.sequence >> call_counter_bits)};
    mark.committed_at = std::max(wall_now(state), last_ordered_call);
  }
  mark.is_direct = !actor.has_repartition_topic() && instance_.image
                   && instance_.image()->find_topic(metadata::repartition_topic(actor.definition.name)) != nullptr;
  state.time().outputs.store(mark, steady_now(state));
  committed_ = mark;
  return mark;
}

pending_work progress_tracker::report(call_state& state) {
  auto& time = state.time();
  const auto now = wall_now(state);
  const auto windows = time.event_time.report_and_settle(now);
  pending_work work{.now = now,
                    .held_since = oldest_row(time.tables, 0),
                    .latest = time.event_time.latest(),
                    .open_from = windows.open_from,
                    .idle_due = windows.idle_due,
                    .is_shared = time.event_time.is_shared(),
                    .settled = windows.settled,
                    .awaits_newer_record =
                        time.has_default_idle && windows.open_from && !time.tables.shortest_idle_ms()};
  // A source that is starting may yet report its progress. One that has started without a report is not awaited.
  const auto has_started = state.progress.calls > 0;
  if (const auto reached = awaited_progress(state, instance_.actor->type.traits()); reached || !has_started)
    work.source_reached = wall_bound{reached};
  if (const auto status = instance_.history->status->get(); status.open_calls > 0)
    work.held_since = earlier_of(work.held_since, std::optional{wall_instant{status.oldest_call_ms}});
  return work;
}

// --- surveys ---

void progress_tracker::follow_others() {
  if (core_.note_others_active(now()))
    poll();
}

void progress_tracker::poll() {
  if (obstacle_display::may_wait(core_.waiters()))
    status_timer_.set((now() + obstacle_interval_ms).value());
  const auto polled_at = now();
  const auto due = is_frozen_ ? std::nullopt : core_.survey_due(polled_at);
  if (is_reached(due, polled_at))
    start_survey();
  else if (due)
    timer_.set(due->value());
}

void progress_tracker::start_survey() {
  const auto plan = core_.begin_survey(now(), wall_instant{instance_.actor->wall_ms()});
  survey_query query{.has_upstream = plan.has_upstream, .finds_transactions = plan.finds_transactions};
  if (plan.is_shared) { // their placed actor takes one for all instances together
    if (const auto parent = caf::actor_cast<caf::actor>(instance_.parent))
      self_->send(parent, std::move(query));
    return;
  }
  query.own = instance_.partitions;
  take_survey(self_, *instance_.actor, instance_.image(), std::move(query),
              [this](const survey_ptr& found) { self_->send(self_, found); });
}

void progress_tracker::add(const input_survey& survey) {
  if (is_frozen_)
    return;
  const auto status = instance_.history->status->get();
  progress_core::survey_end end{
      .now = now(), .handled = static_cast<std::int64_t>(status.handled), .is_blocked = status.blocked_at.has_value()};
  for (const auto& table : instance_.tables)
    for (const auto& [listed, gauge] : survey.ends.gauges)
      if (listed.topic == table->topic())
        end.tables[listed] = table->next(listed.partition).value_or(offset{0});
  core_.move_to(owner_.positions);
  for (const auto& text : core_.end_survey(survey, end))
    warn(text);
  if (!survey.skipped_actor.empty() && survey.skipped_actor != skipped_actor_)
    warn_of_skipped_actor(survey.skipped_actor);
  else if (survey.skipped_actor.empty() && survey.upstream && !skipped_actor_.empty())
    forget_skipped_actor();
  owner_.wake();
}

// --- the status ---

void progress_tracker::warn(const std::string& text) const {
  spdlog::warn("actor {}: instance {}: {}", instance_.actor->definition.name, instance_.number, text);
}

void progress_tracker::warn_of_skipped_actor(const std::string& name) {
  skipped_actor_ = name;
  const auto text = "it does not wait for actor '" + name + "', because an input of that actor does not exist";
  warn(text);
  instance_.history->status->update([&](instance_status& status) {
    set_last_error(status, text);
    status.problem = text;
  });
}

void progress_tracker::forget_skipped_actor() {
  skipped_actor_.clear();
  instance_.history->status->update([](instance_status& status) { status.problem.clear(); });
}

void progress_tracker::show_obstacle() {
  const auto looked_at = now();
  if (obstacles_.look(core_.waiters(), looked_at, wall_instant{instance_.actor->wall_ms()}))
    status_timer_.set((looked_at + obstacle_interval_ms).value());
}

} // namespace troupe::worker
