// The out-of-line parts of the headers that handlers use.
#include "actors/worker/handler/caf_turn.hpp"
#include "actors/worker/handler/dead_letters.hpp"
#include "actors/worker/handler/instance_time.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/worker/asks/replies.hpp"
#include "runtime/worker/asks/state_read.hpp"
#include "runtime/worker/failures/replayed_letter.hpp"
#include "runtime/worker/state/run_id.hpp"

#include <troupe/application.hpp>

#include <spdlog/spdlog.h>

#include <algorithm>

namespace troupe {

namespace {

constexpr std::size_t quoted_data_max_bytes = 40;
constexpr std::size_t problem_max_bytes = 1'000;
constexpr std::size_t gauges_max = 16;
constexpr std::size_t gauge_name_max_bytes = 64;
constexpr std::string_view tracestate_header = "tracestate";

/// Only in a catch block.
std::string caught_text() {
  try {
    throw;
  } catch (const std::exception& thrown) {
    return thrown.what();
  } catch (...) {
    return "the codec threw an exception that is not a std::exception";
  }
}

context::timer_id add_timer(worker::call_state& state, std::chrono::milliseconds delay, std::int64_t period_ms,
                            context::timer_action action) {
  if (state.timers.size() >= worker::timers_max)
    worker::throw_instance_fault<std::length_error>(state.stores, "an instance may have at most "
                                                                      + std::to_string(worker::timers_max) + " timers");
  // The timers of a CAF actor run in its host, between the actor's turns.
  auto run = [&state, cause = state.causes.to_store(state, worker::cause_kind::timer),
              action = std::move(action)](context& in) {
    const auto was_between_turns = state.progress.is_between_turns.exchange(false);
    state.stored_cause = worker::cause_of_timer(cause, state.wall_ms());
    action(in);
    state.progress.is_between_turns = was_between_turns;
  };
  return state.timers.add(state.monotonic_ms() + delay.count(), period_ms, std::move(run));
}

/// A handler may keep a store for its later calls, so any open one will do.
void require_any_turn(const worker::call_state* state) {
  if (state != nullptr && state->progress.is_between_turns)
    worker::reject_late_use(*state);
}

/// A backend that has failed finds nothing, which a handler must not take for an answer.
void require_backend(worker::state_store& stores) {
  if (auto problem = stores.backend() ? stores.backend()->failure() : std::nullopt)
    worker::throw_instance_fault<std::runtime_error>(stores, problem->message());
}

/// Like detail::reject_use(), for a text with something that the handler may have taken from its record. Users who may
/// not read that record see only `summary`.
template <class Exception = std::logic_error>
[[noreturn]] void reject_quoting(worker::call_state& state, std::string summary, const std::string& why) {
  state.stores.note_fault({.error = why, .summary = std::move(summary)});
  throw Exception{why};
}

void require_right_to_send(worker::call_state& state) {
  if (state.follows_commit)
    worker::throw_instance_fault<std::logic_error>(state.stores, "committed() may not send: use flush() or a timer");
}

void require_dead_letter_topic(worker::call_state& state, std::string_view error) {
  require_right_to_send(state);
  if (!state.settings.definition.dead_letter_topic.empty())
    return;
  const std::string need = "the actor needs a dead_letter_topic for a record that has failed";
  reject_quoting(state, need, need + ": " + printable(error));
}

void require_output(worker::call_state& state, std::string_view topic) {
  require_right_to_send(state);
  const auto& outputs = state.settings.definition.outputs;
  if (outputs.empty()) {
    if (auto problem = metadata::check_topic_name(topic); problem != errc::none)
      throw std::invalid_argument{problem.message()};
  } else if (std::ranges::find(outputs, topic) == outputs.end()) {
    reject_quoting<std::invalid_argument>(state, "the handler sends to a topic that is not among its outputs",
                                          "topic '" + std::string{topic} + "' is not among the actor's outputs");
  }
}

/// A record that has a trace of its own keeps it.
void pass_trace(const message& cause, client::new_record& effect) {
  auto is_set = [&](std::string_view name) {
    return std::ranges::count(effect.headers, name, &client::new_header::key) > 0;
  };
  if (!cause.header(traceparent_header) || is_set(traceparent_header))
    return;
  for (const auto name : {traceparent_header, tracestate_header})
    if (const auto value = cause.header(name); value && !is_set(name))
      effect.headers.push_back({std::string{name}, bytes::copy_of(*value)});
}

void write_log(const worker::call_state& state, const worker::caf_turn* turn, spdlog::level::level_enum level,
               std::string_view text) {
  spdlog::log(level, "actor {}: instance {}{}: {}", state.settings.definition.name, state.settings.instance,
              (turn == nullptr || turn->is_open()) && state.record != nullptr ? " at " + state.record_name() : "",
              printable(text));
}

/// Only in a catch block. `what` names the store or table.
worker::instance_fault unreadable_fault(const std::string& what, std::string_view key) {
  return {.error = caught_text(),
          .context = what + " for key '" + std::string{key.substr(0, quoted_data_max_bytes)} + "': ",
          .summary = what};
}

void set_verdict(worker::call_state& state, client::acknowledge_type type) {
  if (!state.verdict)
    worker::throw_instance_fault<std::logic_error>(state.stores,
                                                   "only the handler of a queue's record can release or reject it");
  state.verdict = type;
}

} // namespace

decode_error::decode_error(std::string_view expected, std::string_view data, std::string_view reason)
    : std::runtime_error("cannot decode '" + printable(data.substr(0, quoted_data_max_bytes))
                         + (data.size() > quoted_data_max_bytes ? "...' as " : "' as ") + std::string{expected}
                         + (reason.empty() ? "" : ": ") + std::string{reason}),
      expected_(expected) {}

std::optional<std::string_view> message::header(std::string_view name) const {
  if (record_.raw_headers.find(name) == std::string_view::npos) // saves decoding them
    return std::nullopt;
  std::optional<std::string_view> last;
  for (const auto& one : headers())
    if (one.key == name)
      last = one.value;
  return last;
}

application& application::add(std::string name, handler_type type) {
  if (name.empty() || types_.contains(name))
    throw std::invalid_argument{"the actor type name '" + name + "' is empty or already added"};
  type.tasks_.insert(tasks_.begin(), tasks_.end());
  types_.emplace(std::move(name), std::move(type));
  return *this;
}

void detail::reject_use(const context& in, const std::string& why) {
  worker::throw_instance_fault<std::logic_error>(in.state_->stores, why);
}

void context::require_turn() const {
  if (turn_ && !turn_->is_argument(*this))
    require_any_turn(state_.get());
  else if (turn_ && !turn_->is_open())
    worker::reject_late_use(*state_);
}

// --- stores ---

const std::string* detail::byte_store::find(std::string_view key) const {
  require_any_turn(call_);
  const auto* found = table_->find(key);
  if (!found)
    require_backend(table_->store());
  return found;
}

std::vector<std::string> detail::byte_store::keys() const {
  require_any_turn(call_);
  return table_->sorted_keys();
}
std::size_t detail::byte_store::size() const { return table_->size(); }

void detail::byte_store::set(std::string_view key, std::optional<std::string_view> value,
                             const std::optional<put_options>& options) {
  require_any_turn(call_);
  std::optional<std::int64_t> expires_at_ms;
  if (options && options->ttl) {
    if (!call_)
      throw std::logic_error{"only a store from context::store() can expire entries"};
    expires_at_ms = call_->wall_ms() + worker::bounded_delay(*options->ttl).count();
  }
  worker::require_stored(table_->store(), options ? table_->put(key, value, expires_at_ms) : table_->set(key, value));
}

void detail::byte_store::scan(key_kind kind, std::optional<std::string_view> from, std::optional<std::string_view> to,
                              std::string_view prefix, const visitor& visit) const {
  require_any_turn(call_);
  const auto order = kind == key_kind::bytes     ? worker::key_order::bytes
                     : kind == key_kind::integer ? worker::key_order::integer
                                                 : worker::key_order::real;
  std::string current; // the visitor may erase the row
  for (auto row = table_->first_from(order, from); row; row = table_->first_after(order, current)) {
    current = row->key;
    if ((to && !worker::is_before(order, current, *to)) || !current.starts_with(prefix) || !visit(current, row->value))
      return;
  }
  require_backend(table_->store());
}

void detail::byte_store::note_unreadable(std::string_view key) const {
  table_->store().note_fault(unreadable_fault("store '" + table_->name() + "' has an unreadable entry", key));
}

void detail::byte_store::refuse_unreadable(std::string_view key, const std::exception& why) const {
  throw std::invalid_argument{"store '" + table_->name() + "': the new value for key '"
                              + printable(key.substr(0, quoted_data_max_bytes))
                              + "' could not be read back: " + why.what()};
}

bool detail::byte_store::is_migrating() const { return call_ != nullptr && call_->is_migrating; }

detail::byte_store detail::entity_rows::of(context& in) {
  return byte_store{in.store_table(worker::default_store), in.state_.get()};
}

bool context::has_stores() const { return state_->settings.has_stores; }

std::shared_ptr<void>& context::store_slot(std::string_view name, const std::type_info& type) {
  require_turn();
  for (auto& one : state_->typed_stores)
    if (one.name == name && *one.type == type)
      return one.object;
  state_->typed_stores.push_back({std::string{name}, &type, nullptr});
  return state_->typed_stores.back().object;
}

void context::require_stores() const {
  require_turn();
  if (state_->settings.definition.is_queue())
    detail::reject_use(*this, "a queue worker has no stores, because any worker may get any key");
  if (!state_->settings.has_stores)
    detail::reject_use(*this, "a consumer or a stateless actor type has no stores: use an [[actor]] or cluster::run()");
}

worker::state_table& context::store_table(std::string_view name) {
  require_stores();
  if (name.find(worker::state_name_separator) != std::string_view::npos)
    reject_quoting<std::invalid_argument>(*state_, "the name of a store contains '/'",
                                          "the store name '" + std::string{name} + "' contains '/'");
  return state_->stores.table(name);
}

// --- tables ---

detail::byte_table context::shared(std::string_view topic) {
  for (const auto& one : state_->settings.tables)
    if (one->topic() == topic)
      return {*one, *state_};
  reject_quoting(*state_, "the handler looks up a topic that is not among the actor's tables",
                 "topic '" + printable(topic) + "' is not among the actor's tables");
}

std::optional<std::string> detail::byte_table::find(std::string_view key) const {
  auto found = table_->get(key);
  if (!found)
    worker::throw_instance_fault<std::length_error>(call_->stores, found.error().detail);
  return std::move(*found);
}

std::size_t detail::byte_table::size() const { return table_->size(); }

detail::record_site detail::byte_table::site(bool is_key) const {
  return {call_->settings.schemas, table_->topic(), is_key};
}

void detail::byte_table::note_unreadable(std::string_view key) const {
  call_->stores.note_fault(unreadable_fault("table '" + table_->topic() + "' has an unreadable value", key));
}

// --- records ---

detail::record_site context::site(std::string_view topic, bool is_key) const {
  require_turn();
  require_output(*state_, topic); // before a schema is registered for it
  return {state_->settings.schemas, topic, is_key};
}

void context::send(std::string_view topic, const outgoing_message& what) {
  require_turn();
  require_output(*state_, topic);
  auto record = worker::to_record(what);
  if (state_->record != nullptr)
    pass_trace(*state_->record, record);
  // If an output with this header came back to the input, other actors would skip it as a replay.
  std::erase_if(record.headers, [](const client::new_header& one) { return worker::addresses_replay(one.key); });
  state_->causes.mark(*state_, record);
  state_->time().outputs.apply(*state_, topic, record);
  if (state_->record != nullptr)
    state_->event_time().note_output(worker::event_instant{record.timestamp.value()});
  if (state_->outputs.size_bytes() + client::credit_cost_bytes(record) > worker::call_output_max_bytes)
    worker::throw_instance_fault<std::length_error>(
        state_->stores, "one call of a handler may send at most 64 MiB: continue in a timer");
  state_->outputs.add(topic, std::move(record));
}

bool context::has_dead_letter_topic() const { return !state_->settings.definition.dead_letter_topic.empty(); }

void context::dead_letter(const outgoing_message& record, std::string_view error, std::string_view origin_topic) {
  require_turn();
  require_dead_letter_topic(*state_, error);
  worker::send_own_letter(*state_, record, error, origin_topic);
}

void context::dead_letter(const message& record, std::string_view error) {
  require_turn();
  require_dead_letter_topic(*state_, error);
  worker::send_own_letter(*state_, record, std::string{error});
}

std::string context::input_of(std::string_view actor) const {
  require_turn();
  if (!state_->settings.actors)
    detail::reject_use(*this, "only an [[actor]] can tell another one: send() to its input instead");
  auto topic = state_->settings.actors->input_of(actor);
  if (!topic)
    reject_quoting(*state_, "the handler tells an actor that does not exist or has no input",
                   "cannot tell actor '" + printable(actor) + "': it does not exist or has no input");
  return *topic;
}

std::pair<std::string_view, std::string_view> context::sender() const {
  const auto address = input().header(worker::sender_header).value_or("");
  const auto space = address.find(' ');
  if (space == std::string_view::npos)
    throw std::invalid_argument{"tell_sender(): no actor has told this record"};
  const auto topic = address.substr(0, space);
  if (std::ranges::count(outputs(), topic) > 0) { // any client can write the header
    const auto& actors = state_->settings.actors;
    if (!actors || actors->is_first_input(topic))
      return {topic, address.substr(space + 1)};
    warn("tell_sender() sends nothing for " + state_->record_name() + ": topic '" + std::string{topic}
         + "' is not the first input of an actor");
    return {};
  }
  const auto why = "tell_sender(): topic '" + printable(topic) + "' is not among the actor's outputs";
  if (state_->settings.actors && state_->settings.actors->is_first_input(topic))
    worker::throw_instance_fault<std::invalid_argument>(state_->stores, why);
  throw std::invalid_argument{why};
}

void context::tell_encoded(std::string_view topic, std::string_view key, std::string_view value,
                           std::string_view type) {
  if (topic.empty()) // sender() has refused it
    return;
  const auto& inputs = state_->settings.definition.inputs;
  const auto address = state_->key && !inputs.empty() ? (inputs.front() + ' ').append(*state_->key) : "";
  const auto awaited = state_->awaited_until_ms > 0 ? std::to_string(state_->awaited_until_ms) : "";
  outgoing_message told{
      key, value, {{type_header, type}, {worker::sender_header, address}, {worker::awaited_header, awaited}}};
  std::erase_if(told.headers, [](const auto& header) { return header.value->empty(); });
  send(topic, told);
  if (!is_exactly_once() && !std::exchange(state_->has_told, true))
    warn("its tells can repeat after a failure: set guarantee = \"exactly-once\"");
}

std::string_view context::key() const {
  require_turn();
  if (!state_->key)
    throw std::logic_error{"the current call has no key"};
  return *state_->key;
}

const message& context::input() const {
  require_turn();
  if (state_->record == nullptr)
    throw std::logic_error{"the current call has no record"};
  return *state_->record;
}

const message& context::stored_input() const {
  const auto& handled = input();
  return state_->stored_record != nullptr ? *state_->stored_record : handled;
}

void context::log(std::string_view text) const { write_log(*state_, turn_.get(), spdlog::level::info, text); }
void context::warn(std::string_view text) const { write_log(*state_, turn_.get(), spdlog::level::warn, text); }

void context::report_problem(std::string_view text) {
  require_turn();
  state_->problem = printable(text.substr(0, problem_max_bytes));
}

void context::report_gauge(std::string_view name, std::int64_t value) {
  require_turn();
  if (name.empty() || name.size() > gauge_name_max_bytes
      || name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") != name.npos)
    detail::reject_use(*this, "the name of a gauge must have 1 to 64 lower-case letters, digits or underscores");
  const std::string key{name};
  if (state_->gauges.size() == gauges_max && !state_->gauges.contains(key))
    detail::reject_use(*this, "an instance may have at most " + std::to_string(gauges_max) + " gauges");
  state_->gauges[key] = value;
  state_->has_new_gauges = true;
}

void detail::reject_message_type(const message& input, std::initializer_list<std::string_view> known) {
  const auto type = input.header(type_header);
  const auto hint = "the actor takes " + strings::join(known, ", ");
  if (type)
    throw decode_error{"a type of message", *type, hint};
  throw decode_error{"a message", input.value(), "it names no type, by --type or the header troupe.type; " + hint};
}

void context::commit(const message& handled) {
  require_turn();
  if (!state_->settings.commits_manually)
    detail::reject_use(*this, "context::commit() needs a group consumer with commit_policy::manual");
  client::named_partition input{std::string{handled.topic()}, partition_id{handled.partition()}};
  state_->tentative_commits[std::move(input)] = {offset{handled.offset() + 1}};
}

void context::commit_now() {
  require_turn();
  state_->wants_commit = true;
}

std::optional<std::int64_t> context::committed_offset(std::string_view topic, std::int32_t partition) const {
  require_turn();
  const auto found = state_->committed_offsets.find({std::string{topic}, partition_id{partition}});
  return found != state_->committed_offsets.end() ? std::optional{found->second.next.value()} : std::nullopt;
}

void context::stop() {
  require_turn();
  state_->wants_stop = true;
}
void context::release() {
  require_turn();
  set_verdict(*state_, client::acknowledge_type::release);
}
void context::reject() {
  require_turn();
  set_verdict(*state_, client::acknowledge_type::reject);
}
void context::renew() { ++state_->progress.calls; } // the timeout counts from the last progress

// --- timers ---

context::timer_id context::after(std::chrono::milliseconds delay, timer_action action) {
  require_turn();
  return add_timer(*state_, worker::bounded_delay(delay), 0, std::move(action));
}

context::timer_id context::every(std::chrono::milliseconds period, timer_action action) {
  require_turn();
  if (period.count() <= 0)
    throw std::invalid_argument{"the period of a timer must be at least 1 ms"};
  period = worker::bounded_delay(period);
  return add_timer(*state_, period, period.count(), std::move(action));
}

void context::cancel(timer_id timer) {
  require_turn();
  state_->timers.cancel(timer);
}
std::int64_t context::now() const { return state_->wall_ms(); }

// --- the definition ---

const std::string& context::name() const { return state_->settings.definition.name; }
std::int32_t context::instance() const { return state_->settings.instance; }
std::string context::run_id() const {
  require_stores();
  auto id = worker::find_run_id(state_->stores);
  if (!id)
    detail::reject_use(*this, "run_id() needs `static constexpr bool acts_exactly_once = true` in the handler");
  return std::move(*id);
}
bool context::is_exactly_once() const {
  return state_->settings.definition.guarantee == metadata::actor_guarantee::exactly_once;
}
bool context::passes_time_on() const { return worker::passes_time_on(state_->settings); }
const std::vector<std::string>& context::outputs() const { return state_->settings.definition.outputs; }
const metadata::actor_configs& context::options() const { return state_->settings.definition.options; }

void context::note_unreadable_option(std::string_view key) const {
  const auto subject = "option '" + std::string{key} + "': ";
  state_->stores.note_fault({.error = caught_text(), .context = subject, .summary = subject + caught_text()});
}

} // namespace troupe
