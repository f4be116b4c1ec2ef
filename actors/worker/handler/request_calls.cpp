// The address of a caller that waits for a deferred reply is a sequence of sized() fields:
//
//     ask = "" | id        reply-to = topic | for each header: name | "" for null, or '=' and the value
#include "actors/worker/handler/request_calls.hpp"

#include "actors/worker/any_thread/topology_view.hpp"
#include "actors/worker/handler/arrival.hpp"
#include "actors/worker/handler/instance_time.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/metadata_version.hpp"
#include "runtime/worker/asks/replies.hpp"
#include "runtime/worker/asks/reply_errors.hpp"
#include "runtime/worker/asks/requests.hpp"

#include <troupe/handler.hpp>

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

constexpr std::size_t reply_address_max_bytes = 8 * limits::kib;
/// The tells that follow a deferred reply bring commits forward for this long, so that a cycle of them stops doing so.
constexpr std::int64_t awaited_chain_ms = 30'000;

/// Above this size of all replies, the oldest ones that were delivered are dropped before they expire.
constexpr std::int64_t replies_kept_bytes = 32 * limits::mib;

/// A call waits while the callers have yet to read this much. The replies of those that have gone expire.
/// This holds for every kind of store, because replies do not make an automatic one move to the disk.
void require_reply_room(call_state& state) {
  const auto limit_bytes = std::max(state.settings.definition.store_max_bytes, 2 * replies_kept_bytes);
  if (std::cmp_greater(state.stores.table(reply_table).size_bytes(), limit_bytes))
    throw retry_later{"the callers have yet to read " + std::to_string(limit_bytes) + " bytes of replies"};
}

/// `cause` is the record that is being handled, as its topic has it, or null. If a reset has repeated it, no caller
/// will read the reply, so that counts as delivered.
void answer_ask(call_state& state, const message* cause, std::string_view id, stored_reply reply) {
  require_stored(state.stores, store_reply(state.stores, id, reply, state.wall_ms()));
  state.has_new_replies = true;
  if (cause != nullptr && is_repeated_by_reset(state.settings, *cause))
    note_delivered_reply(state, id);
}

/// admit_request() has checked the room for the reply to the current record, but not for this one.
void answer_deferred_ask(call_state& state, std::string_view id, stored_reply reply) {
  require_reply_room(state);
  answer_ask(state, state.stored_record, id, reply);
}

std::int64_t awaited_until_ms(const message& input) {
  return strings::to_number<std::int64_t>(input.header(awaited_header).value_or("")).value_or(0);
}

/// A record that waits here holds up the progress, so the keys that have expired by the clock make room for it.
void require_request_room(call_state& state) {
  const auto limit_bytes = static_cast<std::size_t>(state.settings.definition.store_limit_bytes());
  auto& requests = state.stores.table(request_table);
  auto is_full = [&] { return requests.size_bytes() / request_bytes_factor >= limit_bytes; };
  while (is_full() && is_reached(state.time().tables.request_due(), expiry_now(state)))
    requests.erase(std::string{requests.earliest().value_or(state_row{}).key});
  if (is_full())
    throw_overloaded(state, "the idempotency keys and deferred replies take " + std::to_string(request_bytes_factor)
                                + " times store_max_bytes: raise it, or shorten idempotency_retention");
}

std::int64_t digest_of(const message& input) {
  return request_digest(input.header(type_header).value_or(""), input.value());
}

/// Until the upgrade is finalized, a node of 0.9.0 may take the instance over. It knows no callers and no `replies`.
bool may_return_to_0_9(const call_settings& settings) {
  const auto catalog = settings.actors ? settings.actors->topics() : nullptr;
  return catalog && catalog->image->level() < metadata::metadata_level::recorded_owners;
}

/// A tell is a record in the first input, and may repeat an ask, or be repeated by one. Any other row is its own twin.
std::string twin_row(const call_settings& settings, const std::string& row) {
  const auto& inputs = settings.definition.inputs;
  const auto first = inputs.empty() ? "" : inputs.front();
  if (row.ends_with('\n'))
    return row + first;
  return row.ends_with('\n' + first) ? row.substr(0, row.size() - first.size()) : row;
}

struct attempt_row {
  std::string key;
  bool is_shared = false; ///< it names no caller or no scope, so another value in it may be another sender's
};

/// Where an earlier attempt may be stored, beginning with the row in which a first attempt is stored.
std::vector<attempt_row> attempt_rows(const call_settings& settings, const std::string& row) {
  if (may_return_to_0_9(settings))
    return {{without_scope(row)}};
  std::vector<attempt_row> rows{{row}};
  const auto twin = twin_row(settings, row);
  for (auto& other : std::to_array<attempt_row>(
           {{twin}, {without_caller(row), true}, {without_caller(twin), true}, {without_scope(row), true}}))
    if (!std::ranges::contains(rows, other.key, &attempt_row::key))
      rows.push_back(std::move(other));
  return rows;
}

/// The row of an earlier attempt of the current record, or else the one for this attempt.
std::pair<std::string, std::optional<stored_request>> find_attempt(call_state& state, const std::string& row) {
  auto rows = attempt_rows(state.settings, row);
  for (auto& [key, is_shared] : rows)
    if (auto found = find_request(state.stores, key);
        found && (!is_shared || found->digest == digest_of(*state.record)))
      return {std::move(key), std::move(found)};
  return {std::move(rows.front().key), std::nullopt};
}

/// The header is part of the record's text, so the warning repeats it only if the definition has that name too.
void warn_of_refused_reply(call_state& state, std::string_view topic) {
  const auto& actor = state.settings.definition;
  const auto named = std::ranges::count(actor.outputs, topic) > 0 ? "topic '" + std::string{topic} + "'" : "a topic";
  auto text = "the reply to " + state.record_name() + " is not sent: its reply-to header names " + named
              + ", which is not among the actor's `replies`";
  if (state.warning.empty() && !actor.is_queue())
    state.warning = std::move(text);
  else
    spdlog::warn("actor {}: {}", actor.name, text);
}

/// A refused topic does not fail the record, or any writer of the input could block the actor with a header.
std::optional<std::string_view> reply_topic(call_state& state) {
  const auto topic = state.record->header(reply_to_header);
  if (!topic || state.record->header(repeat_header)) // its sender has had the reply to the original
    return std::nullopt;
  if (!takes_replies(state, *topic)) {
    warn_of_refused_reply(state, *topic);
    return std::nullopt;
  }
  if (state.settings.definition.replies.empty() && !state.sends_replies_to_outputs)
    state.warn_once("it replies to topic '" + std::string{*topic}
                    + "', which must be listed in its `replies` once the upgrade is finalized");
  return topic;
}

outgoing_message reply_to(const message& input) {
  auto answer = input.forwarded();
  answer.timestamp = no_timestamp.value();
  std::erase_if(answer.headers, [](const auto& header) { return header.key == reply_to_header; });
  return answer;
}

/// Empty if the sender of the current record does not wait.
std::string reply_address(call_state& state) {
  if (const auto id = ask_id(state, *state.record))
    return sized("", sized(*id));
  const auto topic = reply_topic(state);
  if (!topic)
    return {};
  auto address = sized(*topic);
  for (const auto& [name, value] : reply_to(*state.record).headers)
    address += sized(name, sized(value ? std::string{"="}.append(*value) : ""));
  if (address.size() > reply_address_max_bytes)
    throw std::length_error{"a record with reply-to whose reply is deferred may have 8 KiB of headers"};
  return address;
}

void answer_at(call_state& state, context& in, std::string_view address, const outgoing_message& reply) {
  const auto fields = split_all_sized(address);
  if (fields.size() == 2 && fields[0].empty())
    return answer_deferred_ask(state, fields[1], {reply.value.value_or("")});
  auto answer = reply;
  for (std::size_t i = 1; i + 1 < fields.size(); i += 2)
    answer.headers.push_back(
        {fields[i], fields[i + 1].empty() ? std::nullopt : std::optional{fields[i + 1].substr(1)}});
  if (!fields.empty())
    in.send(fields[0], answer);
}

/// A row that is too large is the fault of its record.
void keep_request(call_state& state, std::string_view key, const stored_request& request) {
  const auto stored = store_request(state.stores, key, request, state.wall_ms() + state.settings.idempotency_ms);
  if (!stored && stored.error() == errc::too_large)
    throw std::length_error{"the key and the reply are too large to keep: " + stored.error().detail};
  require_stored(state.stores, stored);
}

void defer(call_state& state, std::string key, stored_request request) {
  if (auto address = reply_address(state); !address.empty()) {
    request.callers.push_back(std::move(address));
    state.awaited_until_ms = state.wall_ms() + awaited_chain_ms;
    state.has_new_replies = true;
  }
  keep_request(state, key, request);
  state.deferred = std::move(key);
  state.has_replied = true;
}

bool complete(call_state& state, context& in, std::string_view key, std::string_view reply) {
  const auto request = find_request(state.stores, key);
  if (!request || !request->is_pending)
    return false;
  for (const auto& address : request->callers)
    answer_at(state, in, address, {.key = split_sized(key).text, .value = reply});
  if (is_idempotent(key))
    keep_request(state, key, {.digest = request->digest, .reply = std::string{reply}});
  else
    state.stores.table(request_table).erase(key);
  return true;
}

void check_reply_size(std::string_view value) {
  if (value.size() > reply_max_bytes)
    throw std::length_error{"a reply of " + std::to_string(value.size()) + " bytes exceeds the limit of "
                            + std::to_string(reply_max_bytes)};
}

/// Whatever is not hexadecimal names no request.
std::string request_key_of(const pending_reply& pending) {
  std::string key;
  for (std::size_t i = 0; i + 1 < pending.id.size(); i += 2) {
    unsigned byte = 0;
    std::from_chars(&pending.id[i], &pending.id[i] + 2, byte, 16);
    key += static_cast<char>(byte);
  }
  return key;
}

} // namespace

std::optional<std::string_view> ask_id(const call_state& state, const message& input) {
  auto header = state.settings.has_stores ? input.header(ask_header) : std::nullopt;
  return header ? ask_id_of(*header, state.settings.definition.name) : std::nullopt;
}

bool is_awaited(const call_state& state, const message& input) {
  return ask_id(state, input) || awaited_until_ms(input) > state.wall_ms();
}

bool is_or_was_ask(const call_state& state, const message& input) {
  const auto& settings = state.settings;
  const auto header = input.header(ask_header).value_or("");
  return ask_id(state, input)
         || (header.size() > ask_id_bytes && settings.has_stores && settings.actors
             && input.topic() == settings.definition.inputs.front()
             && !settings.actors->input_of(header.substr(ask_id_bytes + 1)));
}

std::string idempotency_key_under(const call_settings& settings, const message& input, std::string_view key) {
  const auto id = input.header(idempotency_header).value_or("");
  const auto is_rekeyed = !id.empty() && input.key() != key;
  return is_rekeyed && !may_return_to_0_9(settings) ? with_former_key(id, input.key()) : std::string{id};
}

std::string request_row_of(const call_settings& settings, const message& input, const message& stored) {
  if (!settings.has_stores || input.header(idempotency_header).value_or("").empty())
    return "";
  const auto is_ask = ask_id_of(input.header(ask_header).value_or(""), settings.definition.name).has_value();
  const auto id = with_input(idempotency_key_under(settings, stored, input.key()), is_ask ? "" : input.topic());
  return idempotent_request_key(input.key(), input.header(caller_header).value_or(""), id);
}

bool may_be_repeat(call_state& state, const std::string& row) {
  return std::ranges::any_of(attempt_rows(state.settings, row), [&](const attempt_row& one) {
    return state.stores.table(request_table).find(one.key) != nullptr;
  });
}

/// The sender chooses the topic, so it must not reach one for which only the actor has the permission.
bool takes_replies(const call_state& state, std::string_view topic) {
  const auto& actor = state.settings.definition;
  if (!actor.replies.empty())
    return std::ranges::count(actor.replies, topic) > 0;
  return std::ranges::count(actor.outputs, topic) > 0
         && (state.sends_replies_to_outputs || may_return_to_0_9(state.settings));
}

void throw_overloaded(const call_state& state, const std::string& why) {
  if (state.progress.is_ask)
    throw request_refused{std::string{overloaded_prefix} + why};
  throw retry_later{why};
}

request_kind admit_request(call_state& state, context& in) {
  const auto& input = *state.record;
  if (input.headers().empty())
    return request_kind::fresh;
  if (ask_id(state, input)) // whether it will be answered, refused or failed
    require_reply_room(state);
  if (const auto until_ms = awaited_until_ms(input); until_ms > 0 && until_ms > state.wall_ms()) {
    state.awaited_until_ms = std::min(until_ms, state.wall_ms() + awaited_chain_ms);
    state.has_new_replies = true;
  }
  if (state.settings.actors && !state.settings.has_stores && input.header(idempotency_header))
    state.warn_once("it has no stores, so it handles a record with a repeated idempotency key again");
  const auto row = request_row_of(state.settings, input, *state.stored_record);
  if (row.empty())
    return request_kind::fresh;
  auto [key, earlier] = find_attempt(state, row);
  if (!earlier) {
    require_request_room(state);
    state.idempotent_key = std::move(key);
    return request_kind::fresh;
  }
  if (earlier->digest != digest_of(input))
    return request_kind::conflicting;
  if (earlier->is_pending)
    defer(state, std::move(key), std::move(*earlier));
  else
    in.reply(earlier->reply);
  return request_kind::repeated;
}

std::string conflict_error(const message& input) {
  const auto qualified = input.header(idempotency_header).value_or("");
  const auto key = qualified.substr(0, std::min(qualified.find('\n'), idempotency_key_max_bytes));
  return "the idempotency key '" + printable(key) + "' was used with another value";
}

void finish_request(call_state& state) {
  if (!state.record || !state.deferred.empty())
    return;
  if (state.progress.is_ask.load(std::memory_order_relaxed))
    answer_ask(state, state.stored_record, *ask_id(state, *state.record), {state.reply});
  if (!state.idempotent_key.empty())
    keep_request(state, state.idempotent_key, {.digest = digest_of(*state.record), .reply = state.reply});
}

void note_delivered_reply(call_state& state, std::string_view id) {
  auto& delivered = state.delivered_replies;
  while (!delivered.empty() && !find_reply(state.stores, delivered.front())) // it has expired
    delivered.pop_front();
  delivered.emplace_back(id);
}

void drop_delivered_replies(call_state& state) {
  auto& delivered = state.delivered_replies;
  if (delivered.empty())
    return;
  auto& replies = state.stores.table(reply_table);
  while (!delivered.empty() && std::cmp_greater(replies.size_bytes(), replies_kept_bytes)) {
    replies.erase(delivered.front());
    delivered.pop_front();
  }
}

void fail_request(call_state& state, const message& input, std::string_view error) {
  if (auto id = ask_id(state, input))
    answer_ask(state, &input, *id, {error, true});
}

} // namespace troupe::worker

namespace troupe {

bool detail::awaits_reply(const context& in) {
  const auto& state = *in.state_;
  if (state.record == nullptr || state.has_replied)
    return false;
  return state.progress.is_ask || state.record->header(worker::reply_to_header) || !state.idempotent_key.empty();
}

void context::reply_encoded(std::string_view value) {
  state_->has_replied = true;
  worker::check_reply_size(value);
  if (state_->record == nullptr)
    return;
  if (!state_->deferred.empty())
    return void(worker::complete(*state_, *this, state_->deferred, value));
  state_->reply = value;
  if (const auto topic = state_->progress.is_ask ? std::nullopt : worker::reply_topic(*state_)) {
    auto answer = worker::reply_to(*state_->record);
    answer.value = value;
    send(*topic, answer);
  }
}

pending_reply context::reply_later() {
  require_stores();
  const auto& record = input();
  if (state_->deferred.empty()) {
    auto key = state_->idempotent_key;
    if (key.empty() && worker::reply_address(*state_).empty())
      return {};
    if (const auto id = worker::ask_id(*state_, record); key.empty())
      key = worker::single_request_key(record.key(), id ? std::string{*id} : state_->record_name());
    worker::require_request_room(*state_);
    worker::defer(*state_, std::move(key), {.digest = worker::digest_of(record), .is_pending = true});
  }
  return {strings::hex(state_->deferred)};
}

bool context::fail_reply(const pending_reply& to, std::string_view error) {
  worker::check_reply_size(error);
  if (!to)
    return false;
  require_stores();
  const auto key = worker::request_key_of(to);
  const auto request = worker::find_request(state_->stores, key);
  if (!request || !request->is_pending)
    return false;
  for (const auto& address : request->callers)
    if (const auto fields = worker::split_all_sized(address); fields.size() == 2 && fields[0].empty())
      worker::answer_deferred_ask(*state_, fields[1], {error, true});
  state_->stores.table(worker::request_table).erase(key);
  return true;
}

bool context::reply_encoded(const pending_reply& to, std::string_view value) {
  worker::check_reply_size(value);
  if (!to)
    return false;
  require_stores();
  const auto key = worker::request_key_of(to);
  if (worker::complete(*state_, *this, key, value))
    return true;
  warn("no caller awaits this reply: it was given already, is older than idempotency_retention, or belongs to another "
       "instance");
  return false;
}

} // namespace troupe
