// The out-of-line parts of durable calls.
#include "actors/worker/handler/request_calls.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/worker/calls/call_ids.hpp"
#include "runtime/worker/calls/call_rows.hpp"

#include <troupe/application.hpp>

namespace troupe {

namespace {

std::string type_or_text(std::string_view type) { return std::string{type.empty() ? "text or a number" : type}; }

/// Empty if the handler can make the call and take its result.
std::string mistake_in_call(const handler_type& type, std::string_view task, std::string_view argument_type) {
  const auto subject = "cannot call task '" + printable(task) + "': ";
  const auto found = type.tasks().find(task);
  if (found == type.tasks().end())
    return subject + "the program has no such task; add it with application::add_task()";
  if (found->second.argument_type != argument_type)
    return subject + "it takes " + type_or_text(found->second.argument_type) + ", not " + type_or_text(argument_type);
  for (const auto outcome : {found->second.result_type, detail::message_name<call_failed>()})
    if (!type.traits().takes(outcome))
      return subject + "its outcome can be " + type_or_text(outcome) + ", which is not in the handler's `messages`";
  return {};
}

/// A small node lowers the limits only for records that can wait.
void require_room_for_call(worker::call_state& state, const worker::state_table& calls) {
  const auto& progress = state.progress;
  if (calls.size() == 0)
    state.first_caller = progress.calls;
  const auto is_alone = state.first_caller == progress.calls.load();
  const auto is_large = calls.size() >= worker::open_calls_max || calls.size_bytes() >= worker::open_calls_max_bytes;
  if (is_alone && is_large)
    throw std::length_error{"this record alone makes too many open calls: the limit is "
                            + std::to_string(worker::open_calls_max) + " calls or 64 MiB"};
  const auto is_full =
      progress.open_calls_max == SIZE_MAX // no task_runner has set it
          ? is_large
          : calls.size() >= progress.open_calls_max || calls.size_bytes() >= progress.open_calls_max_bytes;
  if (is_full && !is_alone && (is_large || !progress.is_ask))
    worker::throw_overloaded(state, "the instance has too many open calls: " + std::to_string(calls.size())
                                        + " calls with " + std::to_string(calls.size_bytes() >> 20) + " MiB");
}

} // namespace

application& application::add_defined_task(std::string name, detail::task_definition task) {
  const auto subject = "task '" + printable(name) + "': ";
  const auto& options = task.options;
  if (metadata::check_topic_name(name) != errc::none || tasks_.contains(name))
    throw std::invalid_argument{subject + "a name must be new, and consist of letters, digits, '.', '_' and '-'"};
  if (options.concurrency < 1 || options.concurrency > handler_concurrency_max)
    throw std::invalid_argument{subject + "concurrency must be 1 to 1,024"};
  if (options.rate != 0 && !(options.rate >= 1e-6))
    throw std::invalid_argument{subject + "rate must be 0, or at least 0.000001 attempts per second"};
  for (const auto time : {options.timeout, options.backoff, options.backoff_max})
    if (time.count() < 1 || time > worker::timer_delay_max)
      throw std::invalid_argument{subject + "timeout and backoff must be between 1 ms and 100 years"};
  for (auto& [type_name, type] : types_)
    type.tasks_.emplace(name, task);
  tasks_.emplace(std::move(name), std::move(task));
  return *this;
}

std::string context::call_encoded(std::string_view task, std::string_view argument, std::string_view type,
                                  const call_options& options) {
  auto& calls = store_table(worker::call_table);
  if (state_->type != nullptr)
    if (const auto mistake = mistake_in_call(*state_->type, task, type); !mistake.empty())
      detail::reject_use(*this, mistake);
  const auto caller = state_->record != nullptr && !state_->key ? std::string_view{} : key();
  if (argument.size() + caller.size() > worker::call_value_max_bytes)
    throw std::length_error{"a call's argument of " + std::to_string(argument.size()) + " bytes exceeds the limit of "
                            + std::to_string(worker::call_value_max_bytes)};
  require_room_for_call(*state_, calls);
  auto& ids = state_->call_ids;
  auto id = options.is_ordered ? worker::ordered_call_id(ids, ids.sequence, now()) : worker::unordered_call_id(ids);
  // Results are delivered by made_ms, so that of ordered calls must not go back with the clock.
  const worker::open_call made{
      .made_ms = options.is_ordered ? static_cast<std::int64_t>(ids.sequence >> worker::call_counter_bits) : now(),
      .deadline_ms = now() + worker::bounded_delay(options.deadline).count(),
      .task = std::string{task},
      .argument = std::string{argument},
      .returns_argument = state_->type != nullptr && state_->type->tasks().find(task)->second.options.returns_argument,
      .cause = state_->causes.to_store(*state_, worker::cause_kind::call)};
  worker::require_stored(state_->stores, calls.set(worker::sized(caller, id), encode_call(made)));
  state_->has_new_replies = true;
  return id;
}

void context::delete_entity() {
  if (!state_->settings.is_entity)
    detail::reject_use(*this, "only an entity can call delete_entity()");
  key(); // throws if the call has none
  state_->deletes_entity = true;
}

bool detail::entity_rows::is_deleted(const context& in) { return in.state_->deletes_entity; }

void detail::entity_rows::erase(context& in, std::string_view key) { of(in).set(key, std::nullopt); }

} // namespace troupe
