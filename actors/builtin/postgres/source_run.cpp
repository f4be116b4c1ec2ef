#include "actors/builtin/postgres/source_run.hpp"

#include "actors/builtin/postgres/source_catalog.hpp"
#include "actors/builtin/postgres/source_output.hpp"
#include "actors/builtin/script_access.hpp"
#include "actors/worker/any_thread/topology_view.hpp"
#include "actors/worker/handler/call_state.hpp"
#include "runtime/base/strings.hpp"

#include <troupe/handler.hpp>

namespace troupe::builtin {

namespace {

constexpr std::int64_t source_tick_ms = 1'000;
constexpr std::int64_t source_check_ms = 10'000;
/// A slot that takes longer than this to create is shown as a problem.
constexpr std::int64_t slot_patience_ms = 5'000;
/// The pause between two polls is a tenth of the time for which nothing has arrived, within these bounds.
constexpr std::int64_t source_pause_min_ms = 2;
constexpr std::int64_t source_pause_max_ms = 100;

std::int64_t source_clock_ms(const context& in) { return detail::script_access::state_of(in).monotonic_ms(); }

postgres_source_options valid_source_options(const context& in) {
  option_reader read{in.options()};
  postgres_source_options options{read, in.outputs()};
  read.require_valid();
  return options;
}

std::string slot_name_of(const context& in) {
  const auto& actors = detail::script_access::state_of(in).settings.actors;
  const auto topics = actors ? actors->topics() : nullptr;
  if (!topics || topics->image->cluster_id().empty())
    throw outage{"this node does not know the cluster's id yet"};
  return postgres::slot_name(topics->image->cluster_id(), in.name());
}

} // namespace

source_run::source_run(context& in, const node_permissions& node)
    : options_(valid_source_options(in)), store_(in), slot_name_(slot_name_of(in)),
      database_(options_.access, node, slot_name_, in), server_(database_.identify(store_.source.timeline)) {}

std::chrono::milliseconds source_run::poll(context& in) {
  if (stop_)
    throw needs_operator{*stop_};
  const auto now_ms = source_clock_ms(in);
  try {
    if (phase_ >= phase::creating_slot && now_ms - last_check_ms_ >= source_check_ms)
      check(in);
    if (const auto before = phase_; advance(in)) {
      last_work_ms_ = now_ms;
      if (phase_ != before)
        phase_began_ms_ = now_ms;
      return {};
    }
  } catch (const source_stop& stop) {
    stop_ = stop.why;
    return {};
  }
  return std::chrono::milliseconds{std::clamp((now_ms - last_work_ms_) / 10, source_pause_min_ms, source_pause_max_ms)};
}

bool source_run::advance(context& in) {
  if (phase_ >= phase::creating_slot && source_clock_ms(in) - last_tick_ms_ >= source_tick_ms)
    tick(in);
  switch (phase_) {
  case phase::created:
    claim(in);
    return true;
  case phase::claiming:
    return false;
  case phase::claimed:
    take_over(in);
    return true;
  case phase::creating_slot:
    return finish_creating_slot(in);
  case phase::copying:
    if (!snapshot_->is_done())
      return snapshot_->poll(in);
    start_streaming(in);
    return true;
  case phase::streaming:
    const auto has_worked = stream_->poll(in);
    report_progress(in);
    return has_worked;
  }
  return false;
}

/// What it sees before a commit of its own belongs to its predecessors: a successor would make that commit fail.
void source_run::claim(context& in) {
  auto& state = store_.source;
  std::vector<std::string> removed;
  for (const auto& [topic, table] : store_.tables)
    if (std::ranges::count(options_.tables, topic, &postgres::wanted_table::topic) == 0)
      removed.push_back(topic);
  for (const auto& topic : removed) {
    store_.tables.erase(topic);
    store_.save_table(in, topic);
  }
  if (state.position)
    if (const auto problem = check_server(server_, state, store_.tables))
      throw needs_operator{*problem};
  check(in);
  rivals_ = database_.find_rivals(own_slots());
  if (state.slot != slot_name_)
    leftover_slot_ = database_.describe_slot(slot_name_);
  state.system_id = server_.system_id;
  state.timeline = server_.timeline;
  ++state.claims;
  store_.save(in);
  phase_ = phase::claiming;
}

void source_run::take_over(context& in) {
  auto& state = store_.source;
  database_.terminate(rivals_);
  if (leftover_slot_.exists)
    database_.drop_unchanged_slot(leftover_slot_);
  if (!state.position) {
    database_.start_creating_slot(slot_name_);
    phase_ = phase::creating_slot;
    return;
  }
  if (state.slot != slot_name_) { // a new actor may take the former name, and with it that slot
    database_.copy_slot(state.slot, slot_name_);
    state.former_slot = std::exchange(state.slot, slot_name_);
    store_.save(in);
  }
  start_reading(in);
}

bool source_run::finish_creating_slot(context& in) {
  const auto created = database_.replication().poll_result();
  if (!created)
    return false;
  committed_ = lsn_in(*created, 1);
  store_.source.slot = slot_name_;
  store_.source.position = {.commit = committed_};
  store_.save(in);
  in.log("has created the replication slot " + slot_name_);
  start_reading(in);
  return true;
}

void source_run::start_reading(context& in) {
  if (tables_to_copy(options_, store_).empty())
    return start_streaming(in);
  snapshot_.emplace(database_, options_, store_);
  phase_ = phase::copying;
}

void source_run::start_streaming(context& in) {
  snapshot_.reset();
  check_tables(in);
  stream_.emplace(database_, options_, store_, catalog_, [this](context& later) { check_tables(later); });
  check_slot(); // only now can nothing else move it
  phase_ = phase::streaming;
  tick(in);
}

void source_run::committed(context& in) {
  auto& state = store_.source;
  if (state.position)
    committed_ = state.position->commit;
  if (phase_ == phase::claiming)
    phase_ = phase::claimed;
  if (phase_ >= phase::claimed && !state.former_slot.empty()) {
    database_.drop_slot(std::exchange(state.former_slot, {}));
    store_.save(in);
  }
}

void source_run::retire() {
  const auto& state = store_.source;
  if (state.position && server_.system_id != state.system_id)
    throw needs_operator{"its replication slot " + state.slot + " is on another server than " + options_.access.url};
  database_.terminate(database_.find_rivals(own_slots()));
  for (const auto& slot : own_slots())
    database_.drop_slot(slot);
}

std::vector<std::string> source_run::own_slots() const {
  std::vector<std::string> slots{slot_name_, store_.source.slot, store_.source.former_slot};
  std::erase(slots, "");
  return slots;
}

void source_run::check(context& in) {
  last_check_ms_ = source_clock_ms(in);
  check_slot();
  check_tables(in);
  is_retention_limited_ = database_.is_retention_limited();
}

void source_run::check_slot() {
  const auto& state = store_.source;
  slot_ = database_.describe_slot(state.position ? state.slot : slot_name_);
  if (state.position)
    if (const auto problem = postgres::check_slot(slot_, *state.position))
      throw needs_operator{*problem};
}

void source_run::check_tables(context& in) {
  catalog_ = read_source_catalog(database_.queries(), options_.publication, options_.tables);
  const auto problems = postgres::check_tables(catalog_, store_.tables);
  for (const auto& topic : problems.gaps) {
    store_.tables.at(topic).has_gap = true;
    store_.save_table(in, topic);
  }
  if (problems.needs_operator)
    throw source_stop{strings::join(problems.messages, "; ")};
  if (!problems.messages.empty())
    throw outage{strings::join(problems.messages, "; ")};
}

void source_run::tick(context& in) {
  last_tick_ms_ = source_clock_ms(in);
  const auto wall_ms = in.now();
  const auto wal_end = database_.wal_end();
  if (!awaited_wal_)
    awaited_wal_ = {.end = wal_end, .wall_ms = wall_ms};
  if (stream_)
    stream_->tick(in, committed_);
  if (const auto& position = store_.source.position) {
    in.report_gauge("lag_bytes",
                    postgres::bytes_between(stream_ ? stream_->complete_until() : position->commit, wal_end));
    in.report_gauge("retained_wal_bytes", slot_.retained_bytes(wal_end));
  }
  in.report_gauge("tables_to_copy", std::ssize(tables_to_copy(options_, store_)));
  auto warnings = slot_warnings(slot_, wal_end, is_retention_limited_);
  const auto awaits_transactions = phase_ == phase::creating_slot || (snapshot_ && snapshot_->awaits_transactions());
  if (awaits_transactions && last_tick_ms_ - phase_began_ms_ >= slot_patience_ms)
    warnings.emplace_back(
        "the snapshot waits until the open transactions end; to find them, run: SELECT pid, xact_start "
        "FROM pg_stat_activity WHERE backend_xid IS NOT NULL");
  in.report_problem(strings::join(warnings, "; "));
}

void source_run::report_progress(context& in) {
  if (!awaited_wal_ || stream_->complete_until() < awaited_wal_->end)
    return;
  in.report_progress(awaited_wal_->wall_ms);
  awaited_wal_.reset();
}

} // namespace troupe::builtin
