// Charges one step of a request to its client's quotas. The step lasts from construction to the charge.
#pragma once

#include "actors/kafka/server/dispatch_table.hpp"
#include "runtime/metadata/security_types.hpp"

namespace troupe::kafka {

class request_meter {
public:
  /// Costs nothing while the cluster has no quotas. The arguments outlive the meter.
  request_meter(const operation_context& context, const wire::request_header& header);

  /// Caps a Fetch response, so that the pause after it stays well below the client's timeouts.
  std::int64_t fetch_max_bytes() const;

  /// Returns the throttle time in milliseconds.
  std::int32_t charge_request(std::size_t size_bytes) const;
  /// The same for a response of `size_bytes` that starts at `frame`, into which it also writes the time.
  std::int32_t charge_response(char* frame, std::size_t size_bytes) const;

private:
  std::int32_t charge(metadata::quota_type type, double amount) const;
  std::int32_t charge_time() const;
  std::string_view client_id() const { return header_.client_id ? *header_.client_id : std::string_view{}; }

  operation_context context_;
  const wire::request_header& header_;
  quota_class class_ = quota_class::exempt;
  std::int64_t begun_ns_ = 0;
};

} // namespace troupe::kafka
