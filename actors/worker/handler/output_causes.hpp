// Gives each output the headers troupe.cause and troupe.repeat; see runtime/worker/causes/cause.hpp. It runs on the
// handler's thread.
//
// An output has the cause of the call that sends it. A timer or a durable call stores that of the call that made it:
//
//     stored cause = reason [NUL the value of troupe.repeat]
#pragma once

#include "runtime/worker/causes/cause.hpp"

#include <troupe/message.hpp>
#include <troupe/new_record.hpp>

namespace troupe::worker {

class call_state;
struct call_settings;

class output_causes {
public:
  /// Before each step. Outside a node, and until the upgrade is finalized, outputs get no cause: a node of 0.9.0 would
  /// pass the header on as if it were a user's.
  void follow(const call_settings& settings);

  /// For an output of the current call. It replaces a cause that the handler has copied from another record.
  void mark(const call_state& call, client::new_record& output);
  /// For the dead letter of `input`, which is as its topic has it.
  void mark_letter(const call_state& call, const message& input, client::new_record& letter);

  /// For a timer or a durable call that the current call makes. Empty if there is nothing to store.
  std::string to_store(const call_state& call, cause_kind kind) const;

private:
  void add_cause(client::new_record& output);

  bool is_finalized_ = false;
  std::size_t author_bytes_ = 0; ///< of the actor and its version at the start of `text_`; 0: it names no causes
  std::string text_;             ///< the latest header, whose memory the next one uses
};

/// The stored cause of a timer, without the mark of a repair that it was still pending at.
std::string cause_of_timer(std::string_view stored, std::int64_t due_ms);
/// The stored cause of a dead letter or a forwarded timer, which have taken it from their row.
std::string cause_in_headers(const message& carrier);

} // namespace troupe::worker
