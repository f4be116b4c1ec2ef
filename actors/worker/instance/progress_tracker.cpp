#include "actors/worker/instance/progress_tracker.hpp"

#include "runtime/metadata/metadata_version.hpp"
#include "runtime/worker/calls/call_ids.hpp"
#include "runtime/worker/placement/homes.hpp"
#include "runtime/worker/progress/actor_graph.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

// The pauses between surveys. The shortest one that anything needs applies.
/// For records or a timer that wait only for the ends of the instance's own partitions.
constexpr std::int64_t short_survey_pause_ms = 10;
/// For records that wait for the commits of other instances, which come no faster.
constexpr std::int64_t commit_survey_pause_ms = 40;
/// For a timer that waits for such commits, or for a backlog.
constexpr std::int64_t timer_survey_pause_ms = 100;
/// For the rounds of the watermark.
constexpr std::int64_t event_survey_pause_ms = 200;
/// For idleness and expiry, and for records that have waited long.
constexpr std::int64_t long_survey_pause_ms = 500;
/// For a shared watermark while all instances are idle. They announce any activity, so this only covers a lost message.
constexpr std::int64_t idle_survey_pause_ms = 10'000;
/// The pause of a waiting intake is the time that it has waited, divided by this.
constexpr std::int64_t intake_backoff_divisor = 4;
/// After a scan has failed, timers wait for their rounds for this long.
constexpr std::int64_t failed_scan_pause_ms = 60'000;
/// After the round of an import, timers wait for scanned records only this long, because imports may never pause.
constexpr std::int64_t scanned_import_wait_ms = 1'000;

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
    if (mark.dropped_epoch == restart_epoch) // `troupe actor restart` begins the count again
      all.dropped_late_records = std::max(all.dropped_late_records, mark.dropped_late_records);
  }
  return all;
}

/// By context::report_progress().
std::optional<wall_instant> source_reached(const call_state& state) {
  if (state.reached_ms == 0)
    return std::nullopt;
  return wall_instant{state.reached_ms};
}

} // namespace

progress_tracker::progress_tracker(caf::event_based_actor* self, const instance_settings& instance, intake* lanes,
                                   owner events)
    : self_(self), instance_(instance), lanes_(lanes), owner_(std::move(events)), timer_(self, owner_.wake),
      core_(instance.partitions, metadata::repartition_topic(instance.actor->definition.name),
            instance.actor->definition.wait_for_upstream) {}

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
  // Without state, an entity may be rebuilding it from the partitions that its keys had before their topic grew.
  if (instance_.actor->has_lanes() && (state.stores.size_bytes() == 0 || has_forwarded(state.stores)))
    lanes_->await_peers(peer_wait::from_start);
}

void progress_tracker::enter_rescale_stage(std::optional<std::int32_t> stage) {
  rescale_stage_ = stage;
  if (survey_)
    survey_->records.reset();
  core_.forget_intake_rounds();
  lanes_->forget_rounds();
  lanes_->await_peers(peer_wait::from_start);
}

void progress_tracker::follow_graph() {
  const auto& actor = *instance_.actor;
  const auto graph = actor.actors ? actor.actors->graph() : nullptr;
  if (graph == graph_.lock())
    return;
  graph_ = graph;
  topics_.reset();
  const auto upstream = graph->upstream_of(actor.definition.name);
  surroundings_.has_upstream = !upstream.empty();
  surroundings_.has_source = std::ranges::any_of(upstream, [](const auto* one) { return one->inputs.empty(); });
  surroundings_.has_stamping_upstream = std::ranges::any_of(upstream, &actor_graph::actor::stamps_with_input_time);
  has_downstream_ = !graph->downstream_of(actor.definition.name).empty();
  if (lanes_ == nullptr || !actor.definition.wait_for_upstream)
    return;
  // The instances of an earlier actor interleave their outputs, so the intake looks ahead in the inputs that they
  // write.
  std::set<std::uint8_t> written;
  for (std::uint8_t rank = 0; const auto& topic : actor.definition.inputs) {
    if (std::ranges::any_of(upstream, [&](const auto* one) { return std::ranges::count(one->outputs, topic) > 0; }))
      written.insert(rank);
    ++rank;
  }
  for (const auto& input : instance_.partitions)
    lanes_->partition(input).set_interleaved(written);
}

bool progress_tracker::is_input_in_order(const call_state& state) {
  const auto& actor = *instance_.actor;
  const auto has_unmerged_forwarding = actor.has_repartition_topic() && !state.settings.merges_forwarded;
  const auto graph = actor.actors ? actor.actors->graph() : nullptr;
  // With time_of(), the partitions are not merged by their timestamps.
  if (!graph || !state.takes_timers || has_unmerged_forwarding || actor.type.traits().has_time_of)
    return false;
  if (const auto topics = actor.actors->topics(); topics && topics != topics_.lock()) {
    topics_ = topics;
    reads_in_order_ = graph->reads_in_order(actor.definition.name,
                                            [&](const std::string& topic) { return topics->partitions_of(topic); });
  }
  const auto can_scan = !is_frozen_ && (!scan_failed_ || now() - *scan_failed_ >= failed_scan_pause_ms);
  return reads_in_order_ && !surroundings_.has_gap && can_scan;
}

/// The rounds so far have not seen an import, whose timers they seem to cover. Its answers may not be handled yet.
wall_bound progress_tracker::cleared_timers(call_state& state) {
  auto& time = state.time();
  const auto& reached = core_.reached().timers;
  if (std::exchange(time.has_imported_record, false) && time.is_input_in_order)
    if (const auto due = time.tables.timer_due(); due && reached.until() && *due < *reached.until() - backlog_age_ms)
      import_found_ = wall_now(state);
  if (import_found_) {
    import_found_ = std::min(*import_found_, wall_now(state)); // the clock may have been set back
    if (!reached.covers(*import_found_ + 1))
      return {};
    // A step that has ended for a scan may have handled an order of the next import, but not yet its answer.
    import_round_ended_ = import_round_ended_.value_or(now());
    const auto is_within_scan = time.awaits_scan || time.order != nullptr;
    if (is_within_scan && now() - *import_round_ended_ < scanned_import_wait_ms)
      return {};
    import_found_.reset();
    import_round_ended_.reset();
  }
  return reached;
}

void progress_tracker::follow_scan(instance_time& time) {
  if (scanned_) {
    time.order = std::move(scanned_);
    time.awaits_scan = false;
  }
  if (!time.is_input_in_order) {
    time.order = nullptr;
    time.awaits_scan = false;
  }
  if (time.awaits_scan && !std::exchange(is_scanning_, true))
    start_scan(time);
}

/// Live timers await the other instances only if the records do, so that one that has failed or rarely commits holds up
/// no other. The answers of a backlog may be the first records that are forwarded.
bool progress_tracker::scan_awaits_peers(instance_time& time) const {
  if (!instance_.actor->has_lanes())
    return false;
  // A scan that waits for commits can itself make a timer one interval late, which must not cause the next such wait.
  const auto live_age_max_ms = backlog_age_ms + instance_.actor->definition.commit_interval_ms;
  return lanes_->awaits_peers() || is_reached(time.tables.timer_due(), surroundings_.now - live_age_max_ms);
}

void progress_tracker::start_scan(instance_time& time) {
  input_scan_settings scan{.instance = instance_,
                           .partitions = {},
                           .order = time.order ? std::move(time.order) : std::make_shared<input_order>(),
                           .parent = caf::actor{self_},
                           .awaits_peers = scan_awaits_peers(time)};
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
  is_scanning_ = false;
  if (result.error.empty()) {
    scanned_ = std::move(result.order);
  } else {
    scan_failed_ = now();
    warn("the timers of a backlog wait for its end, because the scan of its timestamps has failed: " + result.error);
  }
  owner_.wake();
}

void progress_tracker::update(call_state& state) {
  follow_graph();
  if (!instance_.actor->definition.inputs.empty()) {
    auto& time = state.time();
    is_shared_ = time.event_time.is_shared();
    exchanges_records_ = is_shared_ || instance_.actor->repartitions();
    core_.move_to(owner_.positions);
    // The first record that another instance forwards must not find the watermark ahead of it.
    if (lanes_ != nullptr && (state.takes_windows || time.tables.watermark()))
      lanes_->await_peers(peer_wait::always);
    // The answer that a timer of the backlog awaits may be the first record that is forwarded.
    if (lanes_ != nullptr && state.takes_timers && !std::exchange(has_seen_timers_, true))
      lanes_->await_peers(peer_wait::from_start);
    time.timers_cleared = cleared_timers(state);
    time.input_handled = core_.reached().handled;
    surroundings_.now = wall_now(state);
    surroundings_.has_gap = rescale_stage_ || core_.has_gap() || (lanes_ != nullptr && lanes_->has_overdue());
    time.is_input_in_order = is_input_in_order(state);
    follow_scan(time);
    wanted_ = time.event_time.update(core_.reached(), surroundings_);
  }
  if (has_news(state))
    owner_.publish();
}

// --- the instance's own progress ---

std::optional<wall_instant> progress_tracker::held_since(call_state& state) const {
  auto& tables = state.time().tables;
  const auto timer_lead_ms = instance_.actor->type.traits().timer_lead.count();
  const auto oldest = earlier_of(oldest_row(tables, timer_lead_ms), oldest_attempt(tables, wall_now(state)));
  if (!oldest)
    return std::nullopt;
  return storable(*oldest);
}

bool progress_tracker::has_source_news(const call_state& state) const {
  // The first report makes later actors wait for the source. From then on, they ask it for its progress.
  return instance_.actor->definition.inputs.empty() && !committed_.source_reached && source_reached(state).has_value();
}

bool progress_tracker::has_news(call_state& state) {
  if (has_source_news(state) || state.event_time().has_news())
    return true;
  // Work that keeps failing stops counting without a change of the stores, which would bring a commit anyway.
  const auto is_awaited = has_downstream_ && committed_.held_since;
  return is_awaited && !state.stores.has_changes() && held_since(state) != committed_.held_since;
}

time_mark progress_tracker::marks(call_state& state) {
  const auto& actor = *instance_.actor;
  auto mark = state.event_time().marks();
  mark.dropped_late_records = static_cast<std::int64_t>(instance_.history->status->get().dropped_late_records);
  if (mark.dropped_late_records > 0) {
    mark.dropped_epoch = actor.definition.restart_epoch;
    if (committed_.dropped_late_records == 0)
      warn("it has dropped late records: raise `grace`, or name a `late` topic");
  }
  mark.source_reached = source_reached(state);
  mark.held_since = held_since(state);
  if (mark.held_since) { // the time of an ordered call does not go back with the clock
    const wall_instant last_ordered_call{static_cast<std::int64_t>(state.call_ids.sequence >> call_counter_bits)};
    mark.committed_at = std::max(wall_now(state), last_ordered_call);
  }
  mark.is_direct = !actor.has_repartition_topic() && instance_.image
                   && instance_.image()->find_topic(metadata::repartition_topic(actor.definition.name)) != nullptr;
  // The instance's own image is a client's, which has no level.
  const auto catalog = actor.actors ? actor.actors->topics() : nullptr;
  if (catalog && catalog->image->level() >= metadata::metadata_level::stored_time_floor)
    state.time().outputs.store(mark);
  committed_ = mark;
  return mark;
}

pending_work progress_tracker::report(call_state& state) {
  auto& time = state.time();
  pending_work work{.now = wall_now(state),
                    .held_since = oldest_row(time.tables, 0),
                    .latest = time.event_time.latest(),
                    .idle_due = time.event_time.idle_due(),
                    .is_shared = time.event_time.is_shared(),
                    .settled = time.event_time.settled()};
  // A source that is starting may yet report its progress. One that has started without a report is not awaited.
  const auto has_started = state.progress.calls > 0;
  if (source_reached(state) || !has_started)
    work.source_reached = wall_bound{source_reached(state)};
  if (const auto status = instance_.history->status->get(); status.open_calls > 0)
    work.held_since = earlier_of(work.held_since, std::optional{wall_instant{status.oldest_call_ms}});
  if (time.tables.event_due()) // while it is not settled, anything may yet close
    work.open_from = work.settled.covers_nothing() ? event_epoch : time.event_time.closed_until() + 1;
  time.event_time.request_round(work.now); // the caller waits until `settled` has passed that
  return work;
}

// --- surveys ---

void progress_tracker::request_survey(urgency need) {
  auto pause_ms = long_survey_pause_ms;
  if (need == urgency::soon)
    pause_ms = exchanges_records_ || core_.is_behind() ? timer_survey_pause_ms : short_survey_pause_ms;
  requested_pause_ms_ = std::min(requested_pause_ms_.value_or(pause_ms), pause_ms);
}

void progress_tracker::follow_others() {
  others_active_ = now();
  if (wanted_.follows_others)
    poll();
}

/// Empty if the watermark needs no survey.
std::optional<std::int64_t> progress_tracker::event_pause_ms() const {
  if (wanted_.is_wanted)
    return event_survey_pause_ms;
  if (!wanted_.follows_others)
    return std::nullopt;
  // Only the instances on nodes announce their activity, and what they have handled is committed after a while.
  const auto& actor = *instance_.actor;
  const auto committed_by = others_active_ + actor.definition.commit_interval_ms + idle_survey_pause_ms / 2;
  return actor.node && surveyed_ > committed_by ? idle_survey_pause_ms : event_survey_pause_ms;
}

/// Empty if the intake needs no survey. The longer it has waited, the less often it asks.
std::optional<std::int64_t> progress_tracker::intake_pause_ms() const {
  if (!core_.has_intake_round() && (lanes_ == nullptr || !lanes_->wants_round()))
    return std::nullopt;
  std::int64_t shortest_ms = 0; // for a caller that waits
  if (!lanes_->is_urgent())
    shortest_ms = lanes_->is_round_shared() ? commit_survey_pause_ms : short_survey_pause_ms;
  if (!core_.has_intake_round())
    return shortest_ms;
  const auto backoff_ms = 1 + (*surveyed_ - intake_moved_) / intake_backoff_divisor;
  return std::clamp(backoff_ms, shortest_ms, long_survey_pause_ms);
}

void progress_tracker::poll() {
  if (obstacle_display::may_wait(waiters()))
    status_timer_.set((now() + obstacle_interval_ms).value());
  if (survey_ || is_frozen_)
    return;
  const auto pause_ms = earlier_of(requested_pause_ms_, earlier_of(event_pause_ms(), intake_pause_ms()));
  if (!pause_ms)
    return;
  if (surveyed_ && now() < *surveyed_ + *pause_ms)
    timer_.set((*surveyed_ + *pause_ms).value());
  else
    start_survey();
}

void progress_tracker::start_survey() {
  const auto& actor = *instance_.actor;
  round_start start{.began = wall_instant{actor.wall_ms()}, .rescale_stage = rescale_stage_};
  // A round through the upstream costs more requests, so it begins only when there is a time to take effect.
  if (wanted_.is_wanted || (wanted_.follows_others && !surroundings_.has_upstream))
    start.times = shared_times{.latest = wanted_.latest};
  // The first round always awaits the others, because forwarding may have begun while the instance was not running.
  const auto is_first_round = core_.reached().timers.covers_nothing();
  start.awaits_peers = actor.has_repartition_topic()
                       && (exchanges_records_ || lanes_->awaits_peers() || is_first_round || import_found_);
  if (lanes_ != nullptr && lanes_->wants_round())
    start.records = lanes_->begin_round();
  if (!core_.has_intake_round())
    intake_moved_ = now();
  survey_ = start;

  const auto awaits_upstream = start.times || core_.has_event_round() || actor.definition.wait_for_upstream;
  survey_query query{.has_upstream = surroundings_.has_upstream && awaits_upstream,
                     .finds_transactions = core_.is_stuck()};
  // A survey that reads commits is the same for all instances, so their placed actor takes one for them together.
  if (start.awaits_peers || query.has_upstream || core_.needs_shared_survey()) {
    if (const auto parent = caf::actor_cast<caf::actor>(instance_.parent))
      self_->send(parent, std::move(query));
    return;
  }
  query.own = instance_.partitions;
  take_survey(self_, actor, instance_.image(), std::move(query),
              [this](const survey_ptr& found) { self_->send(self_, found); });
}

own_progress progress_tracker::own_progress_in(const input_survey& survey) {
  const auto status = instance_.history->status->get();
  // Records that await their turn are not blocked, so that wait counts as activity.
  if (lanes_ != nullptr && lanes_->is_waiting() && !status.blocked_at)
    ++waiting_surveys_;
  own_progress own{.activity = static_cast<std::int64_t>(status.handled) + waiting_surveys_,
                   .peer_patience_ms = (exchanges_records_ ? timer_patience_ms : merge_patience_ms)
                                       + instance_.actor->definition.commit_interval_ms};
  for (const auto& table : instance_.tables)
    for (const auto& [listed, gauge] : survey.ends.gauges)
      if (listed.topic == table->topic())
        own.tables[listed] = table->next(listed.partition).value_or(offset{0});
  return own;
}

void progress_tracker::add(const input_survey& survey) {
  if (is_frozen_ || !survey_)
    return;
  auto start = std::move(*survey_);
  survey_.reset();
  surveyed_ = now();
  requested_pause_ms_.reset();
  if (is_shared_ && start.awaits_peers) { // the round also notes what the other instances have committed
    auto& peers = surroundings_.peers;
    peers.latest = std::max(peers.latest, survey.times.latest);
    peers.lone_leap = survey.times.lone_leap;
    if (start.times)
      start.times = shared_times{std::max(start.times->latest, peers.latest), peers.lone_leap};
  }
  if (!surroundings_.has_upstream)
    core_.forget_upstream();
  core_.move_to(owner_.positions);
  if (auto ended = core_.add(start, survey, own_progress_in(survey), *surveyed_)) {
    lanes_->add_barrier(std::move(*ended), core_.ends(), *surveyed_);
    intake_moved_ = *surveyed_;
  }
  for (const auto& text : core_.take_warnings())
    warn(text);
  if (!survey.hidden_actor.empty() && survey.hidden_actor != hidden_actor_)
    warn_of_hidden_actor(survey.hidden_actor);
  else if (survey.hidden_actor.empty() && survey.upstream && !hidden_actor_.empty())
    forget_hidden_actor();
  owner_.wake();
}

// --- the status ---

void progress_tracker::warn(const std::string& text) const {
  spdlog::warn("actor {}: instance {}: {}", instance_.actor->definition.name, instance_.number, text);
}

void progress_tracker::warn_of_hidden_actor(const std::string& name) {
  hidden_actor_ = name;
  const auto text = "its windows do not wait for actor '" + name
                    + "': it needs the ACL Describe on that group and its topics, which must exist";
  warn(text);
  instance_.history->status->update([&](instance_status& status) {
    set_last_error(status, text);
    status.problem = text;
  });
}

void progress_tracker::forget_hidden_actor() {
  hidden_actor_.clear();
  instance_.history->status->update([](instance_status& status) { status.problem.clear(); });
}

void progress_tracker::show_obstacle() {
  const auto looked_at = now();
  if (obstacles_.look(waiters(), looked_at, wall_instant{instance_.actor->wall_ms()}))
    status_timer_.set((looked_at + obstacle_interval_ms).value());
}

} // namespace troupe::worker
