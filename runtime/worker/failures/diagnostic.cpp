#include "runtime/worker/failures/diagnostic.hpp"

#include "runtime/base/secrets.hpp"
#include "runtime/base/text.hpp"

#include <utility>

namespace troupe::worker {

diagnostic::diagnostic(std::string text) : summary_(without_credentials(std::move(text))), full_(summary_) {}

diagnostic::diagnostic(std::string summary, std::string quotation)
    : summary_(without_credentials(std::move(summary))), full_(without_credentials(std::move(quotation))) {}

std::string diagnostic::summary() const {
  if (!has_record_text())
    return summary_;
  return summary_ + " (`troupe actor describe` shows more to users who may read the input)";
}

diagnostic diagnostic::shortened(std::size_t max_bytes) const {
  return {printable(summary_.substr(0, max_bytes)), printable(full_.substr(0, max_bytes))};
}

void set_last_error(instance_status& status, const diagnostic& error) {
  status.last_error = error.summary();
  status.quoted.last_error = error.has_record_text() ? error.with_record_text() : "";
}

void set_call_error(instance_status& status, const diagnostic& error) {
  status.call_error = error.summary();
  status.quoted.call_error = error.has_record_text() ? error.with_record_text() : "";
}

void reveal_record_text(instance_status& status) {
  auto quoted = std::exchange(status.quoted, {});
  if (!quoted.last_error.empty())
    status.last_error = std::move(quoted.last_error);
  if (!quoted.call_error.empty())
    status.call_error = std::move(quoted.call_error);
}

std::vector<node_report> with_record_text(std::vector<node_report> reports) {
  for (auto& report : reports)
    for (auto& status : report.instances)
      reveal_record_text(status);
  return reports;
}

} // namespace troupe::worker
