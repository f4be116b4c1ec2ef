#include "actors/worker/handler/dead_letters.hpp"

#include "actors/worker/any_thread/failed_topic_access.hpp"
#include "actors/worker/any_thread/topology_view.hpp"
#include "actors/worker/handler/arrival.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/metadata_version.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/worker/asks/replies.hpp"
#include "runtime/worker/asks/requests.hpp"
#include "runtime/worker/calls/call_rows.hpp"
#include "runtime/worker/failures/incarnations.hpp"
#include "runtime/worker/failures/replayed_letter.hpp"
#include "runtime/worker/time/window_table.hpp"

#include <troupe/handler.hpp>
#include <troupe/task.hpp>

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

constexpr std::string_view deletions_header = "troupe.deletions";
/// Unlike the other headers of a letter, it stays on the copy that a replay sends.
constexpr std::string_view late_header = "troupe.late";
constexpr std::int64_t undecodable_log_interval_ms = 10'000;

struct dead_letter {
  diagnostic subject; ///< for the log
  outgoing_message record;
  std::vector<std::pair<std::string_view, std::string>> origin;
  bool is_for_own_key = true;
  const message* input = nullptr; ///< null: it is for the current timer, window or result
};

/// It gets a new timestamp, so that retention counts from the failure.
client::new_record finished_letter(call_state& state, dead_letter letter, const failed_record& failure) {
  const auto& definition = state.settings.definition;
  // These rows leave half of their table to the idempotency keys.
  if (const auto key = letter.record.key;
      key && state.settings.is_entity && letter.is_for_own_key
      && std::cmp_less(state.stores.table(request_table).size_bytes() / (request_bytes_factor / 2),
                       definition.store_limit_bytes())) {
    const auto count = deletions_of(state.stores, *key).value_or(0);
    store_deletions(state.stores, *key, count, state.wall_ms());
    letter.origin.emplace_back(deletions_header, std::to_string(count));
  }
  letter.origin.insert(letter.origin.end(), {{"troupe.group", definition.name},
                                             {"troupe.attempts", std::to_string(failure.attempts)},
                                             {"troupe.error", failure.error}});
  if (definition.incarnation != unrecorded_incarnation)
    letter.origin.emplace_back(incarnation_header, std::to_string(definition.incarnation));
  letter.record.timestamp = no_timestamp.value();
  for (const auto& [name, value] : letter.origin)
    letter.record.headers.push_back({name, value});
  auto record = to_record(letter.record);
  if (letter.input != nullptr)
    state.causes.mark_letter(state, *letter.input, record);
  else
    state.causes.mark(state, record);
  return record;
}

/// Its request is done, so with its idempotency key a replay would pass for a retry.
void send_as_late(call_state& state, dead_letter letter, const std::string& error) {
  std::erase_if(letter.record.headers,
                [](const auto& one) { return one.key == idempotency_header || one.key == late_header; });
  letter.origin.emplace_back(late_header, "true");
  state.outputs.add_own_letter(metadata::letter_topic(state.settings.definition),
                               finished_letter(state, std::move(letter), {1, error}));
}

void require_failed_topic(const call_settings& settings, std::string_view subject) {
  if (!settings.definition.uses_failed_topic() || !settings.failed_topic)
    return;
  const auto topic = metadata::letter_topic(settings.definition);
  const auto catalog = settings.actors ? settings.actors->topics() : nullptr;
  const auto* stored = catalog ? catalog->image->find_topic(topic) : nullptr;
  if (stored != nullptr && metadata::is_owned(*stored))
    return;
  const auto obstacle = settings.failed_topic->obstacle(catalog != nullptr);
  if (!obstacle)
    return;
  const auto why = fmt::format("{} waits for topic '{}': {}", subject, topic, *obstacle);
  if (*obstacle == failed_topic_access::being_created)
    throw outage{why};
  throw needs_operator{why};
}

bool send_letter(call_state& state, dead_letter letter, const failed_record& failure, bool has_topic) {
  const auto& definition = state.settings.definition;
  if (!has_topic) {
    spdlog::warn("actor {}: dropping {}", definition.name,
                 (letter.subject + state.quoting("", ": " + failure.error)).summary());
    return false;
  }
  require_failed_topic(state.settings, "a skipped or refused record");
  state.outputs.add(metadata::letter_topic(definition), finished_letter(state, std::move(letter), failure));
  return true;
}

dead_letter letter_of(const call_state& state, const message& input) {
  const auto original = as_input(state.settings, input);
  auto copy = whole_copy(original);
  if (original.topic() != input.topic())
    copy.headers.push_back({repartitioned_from_header, original.topic()});
  dead_letter letter{fmt::format("{}-{} offset {}", input.topic(), input.partition(), input.offset()),
                     std::move(copy),
                     {{"troupe.origin.topic", std::string{input.topic()}},
                      {"troupe.origin.partition", std::to_string(input.partition())},
                      {"troupe.origin.offset", std::to_string(input.offset())},
                      {"troupe.origin.timestamp", std::to_string(input.timestamp())}},
                     !input.header(ask_header) && !must_repartition(state.settings, input)
                         && !is_foreign(state.settings, input.key()),
                     &input};
  const auto catalog = state.settings.actors ? state.settings.actors->topics() : nullptr;
  if (const auto* source = catalog ? catalog->image->find_topic(original.topic()) : nullptr)
    letter.origin.emplace_back(input_id_header, source->id.to_string());
  return letter;
}

/// A node of 0.9.0 would take the replay of such a letter for a result.
bool can_replay_responses(const call_settings& settings) {
  const auto catalog = settings.actors ? settings.actors->topics() : nullptr;
  return !catalog || catalog->image->level() >= metadata::metadata_level::response_letters;
}

dead_letter letter_of(call_state& state, const due_row& due) {
  const auto& settings = state.settings;
  dead_letter letter{state.describe_row(due), {.key = due.owner()}, {}, !is_foreign(settings, due.owner())};
  auto& origin = letter.origin;
  origin.emplace_back("troupe.origin.instance", std::to_string(settings.instance));
  if (due.is_result()) {
    letter.record = result_record(due);
    if (state.letter_of_result != nullptr && can_replay_responses(settings))
      letter.record = state.letter_of_result(std::move(letter.record));
    if (letter.record.timestamp >= 0)
      origin.emplace_back("troupe.origin.timestamp", std::to_string(letter.record.timestamp));
    origin.emplace_back("troupe.origin.topic",
                        settings.definition.inputs.empty() ? "" : settings.definition.inputs.front());
  } else if (due.is_window()) {
    const auto row = parse_window({due.key, due.value});
    letter.record.value = row.value;
    origin.emplace_back("troupe.origin.window", due.table->name().substr(window_table_prefix.size()));
    origin.emplace_back("troupe.origin.window.start", std::to_string(row.start_ms));
    origin.emplace_back("troupe.origin.window.end", std::to_string(row.end_ms));
  } else {
    origin.emplace_back("troupe.origin.timer", std::to_string(due.due_ms()));
    if (!due.timer().name.empty())
      origin.emplace_back("troupe.origin.timer.name", due.timer().name);
    if (due.domain == time_domain::event)
      origin.emplace_back("troupe.origin.timer.event", "true");
  }
  return letter;
}

} // namespace

bool give_up(call_state& state, const message& input, const failed_record& failure) {
  return send_letter(state, letter_of(state, input), failure, !state.settings.definition.dead_letter_topic.empty());
}

bool skip_record(call_state& state, const message& input, const failed_record& failure) {
  return send_letter(state, letter_of(state, input), failure, state.settings.definition.may_have_letters());
}

bool refuse_record(call_state& state, const message& input, const failed_record& failure) try {
  return skip_record(state, input, failure);
} catch (const needs_operator&) {
  return give_up(state, input, failure);
}

bool give_up(call_state& state, const due_row& due, const failed_record& failure) {
  return send_letter(state, letter_of(state, due), failure, state.settings.definition.may_have_letters());
}

void send_own_letter(call_state& state, const message& input, std::string error) {
  state.outputs.add_own_letter(state.settings.definition.dead_letter_topic,
                               finished_letter(state, letter_of(state, input), {1, std::move(error)}));
}

void send_own_letter(call_state& state, const outgoing_message& record, std::string_view error,
                     std::string_view origin_topic) {
  require_failed_topic(state.settings, "a cancelled record");
  const auto& actor = state.settings.definition;
  if (origin_topic.empty() && !actor.inputs.empty())
    origin_topic = actor.inputs.front();
  outgoing_message letter{record.key, record.value, record.headers};
  const auto timestamp = std::to_string(record.timestamp);
  letter.headers.insert(letter.headers.end(), {{"troupe.origin.topic", origin_topic},
                                               {"troupe.origin.timestamp", timestamp},
                                               {"troupe.group", actor.name},
                                               {"troupe.error", error}});
  const auto incarnation = std::to_string(actor.incarnation);
  if (actor.incarnation != unrecorded_incarnation)
    letter.headers.push_back({incarnation_header, incarnation});
  auto sent = to_record(letter);
  state.causes.mark(state, sent);
  state.outputs.add_own_letter(metadata::letter_topic(actor), std::move(sent));
}

void keep_late_record(call_state& state, const message& input, std::string error) {
  require_failed_topic(state.settings, "a late record");
  const auto is_for_row = state.progress.timer != 0;
  if (state.is_replay || (state.record != nullptr && !is_for_row))
    state.lateness = std::move(error); // one letter, however many windows have found it late
  else if (is_for_row && state.held_row.is_result())
    send_as_late(state, letter_of(state, state.held_row), error);
  else // the handler has kept the record from an earlier call
    send_as_late(state, letter_of(state, input), error);
}

void send_late_letter(call_state& state, const message& read) {
  const auto error = std::exchange(state.lateness, {});
  if (!error)
    return;
  if (state.is_replay && read.header(late_header)) // the other effects of this record have been accepted before
    state.roll_back();
  send_as_late(state, letter_of(state, read), *error);
}

void undecodable_log::add(const diagnostic& subject, const diagnostic& error) {
  ++count_;
  latest_ = subject + ": " + error;
}

void undecodable_log::report(call_state& state) {
  if (count_ == 0 || !state.warning.empty() || state.monotonic_ms() < quiet_until_ms_)
    return;
  const auto& topic = state.settings.definition.dead_letter_topic;
  if (topic.empty())
    state.warning = fmt::format("{} {} failed; the latest: ", count_, count_ == 1 ? "ask" : "asks") + latest_;
  else
    state.warning = fmt::format("{} {} to the dead-letter topic '{}'; the latest: ", count_,
                                count_ == 1 ? "record went" : "records went", topic)
                    + latest_;
  count_ = 0;
  quiet_until_ms_ = state.monotonic_ms() + undecodable_log_interval_ms;
}

outgoing_message result_record(const due_row& due) {
  const auto [key, id] = split_sized(due.key);
  const auto result = parse_result(due.value);
  outgoing_message record{key, result.value, {{call_header, id}}};
  if (!result.type.empty())
    record.headers.push_back({type_header, result.type});
  return record;
}

bool is_for_deleted_entity(call_state& state, const message& input) {
  const auto before = strings::to_number<std::int64_t>(input.header(deletions_header).value_or(""));
  return before && before < deletions_of(state.stores, input.key());
}

} // namespace troupe::worker
