// Gives up what a key has received.
#pragma once

#include "actors/worker/handler/call_state.hpp"

namespace troupe::worker {

/// These run on the handler's thread. Without a dead-letter topic they only log a warning, and return false.
bool give_up(call_state& state, const message& input, const failed_record& failure);
/// Nobody is told of a record that is no ask, or of a row. So these two also use NAME-failed, and throw retry_later
/// while that cannot be written.
bool skip_record(call_state& state, const message& input, const failed_record& failure);
bool give_up(call_state& state, const due_row& due, const failed_record& failure);
/// As skip_record(), for a record whose sender is at fault. It is dropped if only an operator could provide
/// NAME-failed, or any sender could stop the actor.
bool refuse_record(call_state& state, const message& input, const failed_record& failure);

/// For context::dead_letter(). The actor must have a dead-letter topic.
void send_own_letter(call_state& state, const message& input, std::string error);
/// For a record that the handler has stored or made. The actor may also use NAME-failed; it then throws as
/// skip_record().
void send_own_letter(call_state& state, const outgoing_message& record, std::string_view error,
                     std::string_view origin_topic);

/// For a record that the handler has found late. Throws retry_later while its letter cannot be written.
void keep_late_record(call_state& state, const message& input, std::string error);
/// Before the call for a record is accepted. `read` is that record as its topic has it.
void send_late_letter(call_state& state, const message& read);

/// The result of a call, as its key gets it. It refers to the row.
outgoing_message result_record(const due_row& due);

/// Whether the entity of a replayed letter was deleted after that letter was written.
bool is_for_deleted_entity(call_state& state, const message& input);

/// Counts the records that became dead letters without a failure of the handler.
class undecodable_log {
public:
  void add(const diagnostic& subject, const diagnostic& error);
  /// Sets the warning of the step that ends, unless the last one is recent.
  void report(call_state& state);

private:
  std::uint64_t count_ = 0;
  diagnostic latest_;
  std::int64_t quiet_until_ms_ = INT64_MIN;
};

} // namespace troupe::worker
