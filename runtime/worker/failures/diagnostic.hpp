// An error or a warning about an actor, which keeps the text of records apart from what any operator may see. Pure.
//
// The text of a handler's own error counts as a record's, because it may quote a key, a value or a header. Logs,
// events and `troupe status` get only the summary. Neither text has the user or the query of a URL.
#pragma once

#include "runtime/worker/placement/report.hpp"

namespace troupe::worker {

class diagnostic {
public:
  diagnostic() = default;
  /// For Troupe's own words. They may name a topic, a partition, an offset and a field.
  diagnostic(std::string text);
  diagnostic(const char* text) : diagnostic(std::string{text}) {}
  /// `summary` says what `quotation` says, without any text of a record.
  diagnostic(std::string summary, std::string quotation);

  bool empty() const noexcept { return summary_.empty(); }
  bool has_record_text() const noexcept { return summary_ != full_; }
  /// If it leaves something out, it ends with where to find that.
  std::string summary() const;
  /// Only for users who may read the actor's input.
  const std::string& with_record_text() const noexcept { return full_; }

  /// One printable line for each text, made from its first `max_bytes`.
  diagnostic shortened(std::size_t max_bytes) const;

  friend diagnostic operator+(const diagnostic& first, const diagnostic& second) {
    return {first.summary_ + second.summary_, first.full_ + second.full_};
  }

private:
  std::string summary_;
  std::string full_;
};

void set_last_error(instance_status& status, const diagnostic& error);
void set_call_error(instance_status& status, const diagnostic& error);

/// Replaces the summaries in a status by the quoted errors that it has.
void reveal_record_text(instance_status& status);
std::vector<node_report> with_record_text(std::vector<node_report> reports);

} // namespace troupe::worker
