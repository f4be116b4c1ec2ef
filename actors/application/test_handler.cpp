#include <troupe/test_handler.hpp>

#include "actors/application/local_caf_handler.hpp"
#include "actors/worker/handler/record_steps.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/topology/actor_defaults.hpp"
#include "runtime/worker/asks/replies.hpp"
#include "runtime/worker/calls/call_rows.hpp"
#include "runtime/worker/state/run_id.hpp"

#include <spdlog/spdlog.h>

namespace troupe::testing {

namespace {

/// Of the commits that committed() or retire() causes in a row. On a node they would go on forever.
constexpr int commits_in_a_row_max = 100;
constexpr std::uint64_t test_run_id = 0x7e57;

struct stepped_clock final : clock_port {
  explicit stepped_clock(std::int64_t wall_ms) : start_ms(wall_ms) {}
  timestamp_ms wall() const override { return timestamp_ms{start_ms + elapsed_ms}; }
  std::int64_t monotonic_ns() const override { return elapsed_ms * ns_per_ms; }

  std::int64_t start_ms;
  std::int64_t elapsed_ms = 0;
};

using test_tables = std::map<std::string, std::shared_ptr<worker::shared_table>, std::less<>>;

/// What the call state refers to.
struct stepped_world {
  stepped_clock clock_;
  test_tables tables_{};
};

/// Also creates the `tables` of the definition.
worker::call_settings test_call_settings(const handler_type& type, actor_definition definition,
                                         const test_handler_options& options, const clock_port& clock,
                                         test_tables& tables) {
  if (definition.name.empty())
    definition.name = "tested";
  if (definition.inputs.empty())
    definition.inputs = {definition.name};
  definition = topology::with_defaults(std::move(definition), {.traits = type.traits()});
  definition.guarantee = actor_guarantee::exactly_once; // nothing can repeat here
  worker::actor_directory::inputs_by_actor inputs{{definition.name, definition.inputs.front()}};
  for (const auto& actor : options.actors)
    if (!actor.inputs.empty())
      inputs.emplace(actor.name, actor.inputs.front());
  for (const auto& output : definition.outputs)
    inputs.emplace(output, output);
  const auto directory = std::make_shared<worker::actor_directory>();
  directory->set(std::move(inputs));
  const auto graph = std::make_shared<worker::actor_graph>();
  for (const auto& actor : options.actors) {
    const auto traits = options.traits.find(actor.name);
    const auto is_known = traits != options.traits.end();
    graph->add(worker::graph_actor_of(actor, is_known ? std::optional{traits->second} : std::nullopt));
  }
  directory->set_graph(graph);
  worker::call_settings settings{std::move(definition), 0, &clock, !type.is_stateless()};
  settings.actors = directory;
  settings.is_entity = type.traits().is_entity;
  settings.passes_time_on = type.traits().passes_time_on;
  if (settings.repartitions = type.traits().repartitions; settings.repartitions)
    settings.definition.inputs.push_back(metadata::repartition_topic(settings.definition.name));
  settings.homes = type.traits().is_keyed() ? 1 : 0;
  settings.merges_forwarded = !type.traits().ignores_order;
  settings.idempotency_ms = worker::bounded_delay(type.traits().idempotency_retention).count();
  for (const auto& topic : settings.definition.tables)
    settings.tables.push_back(tables[topic] = std::make_shared<worker::shared_table>(topic, SIZE_MAX));
  return settings;
}

} // namespace

/// A node's instance whose input is always at its end. Time passes for it whenever the test looks at its results.
class test_handler::parts final : stepped_world, worker::record_steps {
public:
  parts(const handler_type& type, const actor_definition& definition, const test_handler_options& options)
      : stepped_world{stepped_clock{options.start_ms}},
        record_steps(
            std::make_shared<worker::call_state>(test_call_settings(type, definition, options, clock_, tables_)),
            type.traits()),
        type_(type), is_source_(definition.inputs.empty()), is_import_(options.is_import),
        has_other_actors_(!options.actors.empty()) {
    if (type.traits().acts_exactly_once)
      worker::require_stored(state_.stores, worker::ensure_run_id(state_.stores, test_run_id));
    create_handler();
    state_.event_time().load({});
    adopt();
    begin_step();
    end_round({});
    run([this] { call([this] { handler_->start(context_); }); });
  }

  void restart() {
    replace_handler();
    run([this] { call([this] { handler_->start(context_); }); });
  }

  void retire() {
    replace_handler();
    auto is_done = false;
    for (int round = 0; !is_done; ++round) {
      if (round == commits_in_a_row_max)
        throw std::logic_error{"retire() keeps returning false"};
      run([&] { call([&] { is_done = handler_->retire(context_); }); });
      flush();
    }
  }

  void handle(std::string_view topic, const outgoing_message& record) {
    const auto batch = to_batch(topic, worker::to_record(record));
    ++next_offset_;
    if (const auto table = tables_.find(topic); table != tables_.end()) {
      (void)table->second->apply(batch); // it has no limit
      if (std::ranges::count(state_.settings.definition.inputs, topic) == 0)
        return;
    }
    handle(worker::batch_cursor{batch});
    flush();
  }

  std::optional<std::string> send(outgoing_message record, bool wants_reply) {
    const auto& definition = state_.settings.definition;
    const auto id = strings::zero_padded(std::to_string(next_offset_), worker::ask_id_bytes);
    const auto header = worker::ask_header_value(id, definition.name);
    if (wants_reply) {
      record.headers.push_back({worker::ask_header, header});
      settle();
    }
    handle(definition.inputs.front(), record);
    const auto reply = worker::find_reply(state_.stores, id);
    if (wants_reply && !reply)
      open_asks_.push_back(id);
    return reply ? std::optional{std::string{reply->text}} : std::nullopt;
  }

  void advance(std::chrono::milliseconds time) {
    settle();
    const auto end_ms = clock_.elapsed_ms + time.count();
    if (actor_ != nullptr)
      fire(true); // the turns that a source has asked for without a delay
    while (clock_.elapsed_ms < end_ms) {
      auto due_ms = std::min(end_ms, state_.timers.next_due_ms().value_or(end_ms));
      if (const auto stored =
              worker::earlier_of(time_.tables.timer_due(), time_.tables.expiry_due(time_.input_handled)))
        due_ms = std::min(due_ms, stored->value() - clock_.start_ms);
      if (const auto delay = actor_ != nullptr ? actor_->next_delay() : std::nullopt)
        due_ms = std::min(due_ms, clock_.elapsed_ms + delay->count());
      const std::chrono::milliseconds step{std::max<std::int64_t>(1, due_ms - clock_.elapsed_ms)};
      clock_.elapsed_ms += step.count();
      if (actor_ != nullptr)
        run([&] { actor_->advance(step); });
      fire(true);
    }
    flush();
  }

  void set_clock(std::int64_t wall_ms) { clock_.elapsed_ms = wall_ms - clock_.start_ms; }
  std::optional<std::int64_t> next_timer_ms() { return worker::to_ms(time_.tables.timer_due()); }

  std::optional<text_pair> fire_next_timer() {
    std::optional<text_pair> failure;
    step_ = {.request = {.what = worker::step_kind::timers}};
    state_.progress.should_yield = true;
    const auto give_up = [&](const char* error) {
      failure.emplace(time_.tables.take_due(wall_now(state_)).value().owner(), error);
      state_.stores.accept();
    };
    try {
      run([this] { fire_timers(); });
    } catch (const std::exception& thrown) {
      give_up(thrown.what());
    } catch (...) {
      give_up("the handler threw an exception that is not a std::exception");
    }
    state_.progress.should_yield = false;
    return failure;
  }

  std::vector<text_pair> take_stored_replies() {
    std::vector<text_pair> replies;
    for (const auto& id : keys(worker::reply_table)) {
      replies.emplace_back(id, worker::find_reply(state_.stores, id).value().text);
      state_.stores.table(worker::reply_table).erase(id);
    }
    state_.stores.accept();
    return replies;
  }

  void close_windows() {
    // No record follows, so the request names a time, which also closes the windows that are ahead of the clock.
    state_.event_time().request_closing(worker::end_of_event_time - 1);
    end_round({.settled = wall_now(state_)});
    fire(false);
    flush();
  }

  /// As a node after a quiet second: a round ends, and a leap is judged.
  void settle() {
    if (is_import_ || !std::exchange(has_new_records_, false) || !time_.tables.watermark())
      return;
    constexpr worker::wall_instant after_any_quiet{INT64_MAX / 2};
    for (int round = 0; round < 2; ++round)
      end_round({.settled = after_any_quiet, .latest = time_.event_time.latest()});
    if (state_.event_time().is_behind()) {
      fire(false);
      flush();
    }
  }

  std::vector<std::string> stores() const { return state_.stores.table_names(); }
  std::vector<std::string> keys(std::string_view store) const { return state_.stores.table(store).sorted_keys(); }

  std::optional<std::string> find(std::string_view store, std::string_view key) const {
    const auto* value = state_.stores.table(store).find(key);
    return value != nullptr ? std::optional{*value} : std::nullopt;
  }

  std::vector<made_call> calls() const {
    std::vector<made_call> all;
    for (auto& rows = state_.stores.table(worker::call_table); const auto& row_key : rows.sorted_keys()) {
      const auto [key, id] = worker::split_sized(row_key);
      const auto call = worker::parse_call(*rows.find(row_key));
      all.push_back({std::string{id}, std::string{key}, call.task, call.argument});
    }
    return all;
  }

  void complete(const worker::call_outcome& outcome) {
    if (!find(worker::call_table, outcome.row_key))
      throw std::invalid_argument{"the call has already ended"};
    state_.outcomes.push_back(outcome);
    has_new_records_ = true;
    fire(false);
    flush();
  }

  std::vector<message> take_sent(const std::string& output) {
    const auto& definition = state_.settings.definition;
    if (output == metadata::letter_topic(definition)
        || (has_other_actors_ && std::ranges::count(definition.outputs, output) > 0))
      return std::exchange(sent_[output], {});
    if (!definition.outputs.empty() && !state_.settings.actors->input_of(output))
      throw std::invalid_argument{"'" + output + "' is not among the handler's outputs"};
    return std::exchange(sent_[state_.settings.actors->input_of(output).value_or(output)], {});
  }
  std::vector<std::string> take_replies() { return std::exchange(replies_, {}); }

private:
  client::record_batch to_batch(std::string_view topic, client::new_record record) const {
    if (record.timestamp == no_timestamp)
      record.timestamp = clock_.wall();
    return client::make_batch(std::string{topic}, partition_id{0}, offset{next_offset_}, {std::move(record)}).value();
  }
  message to_message(std::string_view topic, client::new_record record) const {
    return worker::batch_cursor{to_batch(topic, std::move(record))}.current();
  }

  void send_dead_letter(const message& /*input*/, const worker::failed_record& failure) override {
    throw std::invalid_argument{failure.error};
  }

  /// Also handles what the record forwards to this instance.
  void handle(worker::batch_cursor cursor) {
    has_new_records_ = true;
    for (step_ = {.request = {.what = worker::step_kind::records}, .cursor = std::move(cursor)};
         !step_.cursor->is_at_end();)
      run([this] { handle_records(); });
    if (state_.settings.repartitions)
      for (const auto& one : std::exchange(sent_[state_.settings.definition.inputs.back()], {}))
        handle(worker::batch_cursor{to_batch(one.topic(), worker::to_record(worker::whole_copy(one)))});
  }

  void fire(bool is_input_idle) {
    for (auto calls = UINT64_MAX;
         std::exchange(calls, state_.progress.calls) != state_.progress.calls || step_.result.needs_commit;) {
      step_ = {.request = {.what = worker::step_kind::timers, .is_input_idle = is_input_idle}};
      run([this] { fire_timers(); });
    }
  }

  void create_handler() {
    actor_ = nullptr;
    handler_.reset();
    handler_ = type_.create();
    const auto* spawning = dynamic_cast<detail::spawning_handler*>(handler_.get());
    if (spawning == nullptr)
      return;
    const auto pass_time = [this](std::chrono::milliseconds time) { clock_.elapsed_ms += time.count(); };
    const auto actor = std::make_shared<local_caf_handler>(
        state_, local_caf_handler::settings{.spawn = spawning->spawn, .is_source = is_source_, .on_wait = pass_time});
    actor_ = actor.get();
    handler_ = actor;
  }

  bool take_turn() override { return actor_ != nullptr && actor_->take_turn(context_); }

  /// On another thread, while this one waits in its signal handler.
  void log_crash(const worker::crash_report& report) const {
    const auto* record = state_.record;
    const auto place =
        record != nullptr ? fmt::format("at {} offset {}", record->topic(), record->offset()) : "outside a record";
    spdlog::error("actor {} crashed the process with signal {} {}", state_.settings.definition.name, report->signal,
                  place);
  }

  void replace_handler() {
    state_.timers = {};
    create_handler();
    adopt();
  }

  /// And commits. What committed() changes is flushed and committed too.
  void flush() {
    for (int round = 0; round < commits_in_a_row_max; ++round) {
      run([this] { call([this] { handler_->flush(context_); }); });
      if (!handler_->has_committed())
        return;
      state_.stores.take_changes([](std::string_view, std::optional<std::string_view>) {});
      run([this] { tell_commit(); });
      if (!state_.stores.has_changes())
        return;
    }
  }

  void end_round(worker::progress_times reached) {
    reached.handled = worker::wall_bound::unlimited();
    state_.event_time().update(reached, {.now = wall_now(state_), .has_gap = is_import_});
  }

  void run(const std::function<void()>& part) {
    std::optional<worker::crash_guard> guard;
    if (!worker::crash_guard::is_active())
      guard.emplace([this](const worker::crash_report& report) { log_crash(report); });
    try {
      part();
    } catch (...) {
      state_.roll_back();
      collect();
      throw;
    }
    state_.event_time().end_step(wall_now(state_));
    collect();
  }

  void collect() {
    state_.wants_commit = false; // each record is followed by a commit anyway
    for (auto& [topic, outputs] : state_.outputs.take())
      for (auto& record : outputs.records)
        sent_[topic].push_back(to_message(topic, std::move(record)));
    std::erase_if(open_asks_, [this](const std::string& id) {
      const auto reply = worker::find_reply(state_.stores, id);
      if (reply)
        replies_.emplace_back(reply->text);
      return reply.has_value();
    });
  }

  worker::instance_time& time_ = state_.time();
  handler_type type_;
  local_caf_handler* actor_ = nullptr; ///< `handler_`, if that is a CAF actor
  bool is_source_;                     ///< the definition was given without inputs
  bool is_import_;
  bool has_new_records_ = false; ///< since settle()
  bool has_other_actors_;        ///< then `outputs` are topics, even if an actor has the same name
  std::int64_t next_offset_ = 0;
  std::map<std::string, std::vector<message>> sent_;
  std::vector<std::string> open_asks_;
  std::vector<std::string> replies_;
};

test_handler::test_handler(const handler_type& type, actor_definition definition)
    : test_handler(type, std::move(definition), {}) {}
test_handler::test_handler(const handler_type& type, actor_definition definition, const test_handler_options& options)
    : parts_(std::make_unique<parts>(type, definition, options)) {}
test_handler::test_handler(test_handler&& other) noexcept = default;
test_handler::~test_handler() = default;

void test_handler::handle(std::string_view topic, const outgoing_message& record) { parts_->handle(topic, record); }
std::vector<std::string> test_handler::replies() {
  parts_->settle();
  return parts_->take_replies();
}
std::vector<message> test_handler::sent(const std::string& output) {
  parts_->settle();
  return parts_->take_sent(output);
}
void test_handler::advance(std::chrono::milliseconds time) { parts_->advance(time); }
void test_handler::restart() { parts_->restart(); }
void test_handler::retire() { parts_->retire(); }
void test_handler::close_windows() { parts_->close_windows(); }
void test_handler::set_clock(std::int64_t wall_ms) { parts_->set_clock(wall_ms); }
std::optional<std::int64_t> test_handler::next_timer_ms() const { return parts_->next_timer_ms(); }
std::optional<test_handler::text_pair> test_handler::fire_next_timer() { return parts_->fire_next_timer(); }
std::vector<test_handler::text_pair> test_handler::take_stored_replies() { return parts_->take_stored_replies(); }
std::vector<std::string> test_handler::stores() const {
  parts_->settle();
  return parts_->stores();
}
std::vector<std::string> test_handler::keys(std::string_view store) const {
  parts_->settle();
  return parts_->keys(store);
}

std::optional<std::string> test_handler::send(std::string_view key, std::string_view value, std::string_view type,
                                              const ask_options& options, bool wants_reply) {
  const auto headers = detail::headers_for(options, type);
  outgoing_message record{key, value};
  for (const auto& [name, text] : headers)
    record.headers.push_back({name, text});
  return parts_->send(std::move(record), wants_reply);
}

void test_handler::send_from(const std::string& actor, const std::string& key, outgoing_message record,
                             std::string_view type) {
  const auto address = actor + ' ' + key;
  record.headers.push_back({worker::sender_header, address});
  if (!type.empty())
    record.headers.push_back({type_header, type});
  parts_->send(std::move(record), false);
}

std::vector<made_call> test_handler::calls() const {
  parts_->settle();
  return parts_->calls();
}

void test_handler::complete_encoded(const made_call& call,
                                    std::pair<std::string_view, std::string_view> type_and_value) {
  parts_->complete(
      {worker::sized(call.key, call.id), std::string{type_and_value.first}, std::string{type_and_value.second}});
}

std::optional<std::string> test_handler::find(std::string_view store, std::string_view key) const {
  parts_->settle();
  return parts_->find(store, key);
}

} // namespace troupe::testing
