// What the status of a response means for a record of an `http` actor.
#pragma once

#include "actors/builtin/http_record.hpp"
#include "actors/builtin/option_reader.hpp"

#include <troupe/task.hpp>

namespace troupe::builtin {

class http_statuses {
public:
  explicit http_statuses(option_reader& read);

  /// For a status other than 2xx. Nothing if the service has refused the record without any effect.
  std::optional<service_failure> failure_of(int status, const posted_record& posted) const;

private:
  std::map<std::string, bool> is_retried_; ///< by "404" or "4xx", from retry_on and fail_on
};

} // namespace troupe::builtin
