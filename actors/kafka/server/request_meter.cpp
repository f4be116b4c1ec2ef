#include "actors/kafka/server/request_meter.hpp"

#include "actors/kafka/server/authenticator.hpp"
#include "actors/kafka/server/session.hpp"
#include "actors/security/node_security.hpp"
#include "runtime/base/cursor.hpp"
#include "runtime/metadata/security_image.hpp"

namespace troupe::kafka {

request_meter::request_meter(const operation_context& context, const wire::request_header& header)
    : context_(context), header_(header) {
  const auto& node = context.environment;
  if (!node.security || context.view.image->security().quotas().empty()
      || (node.sasl && !node.sasl->is_authenticated()))
    return;
  if (const auto* row = find_api_row(header.key))
    class_ = row->quota;
  begun_ns_ = node.clock->monotonic_ns();
}

std::int64_t request_meter::fetch_max_bytes() const {
  constexpr double seconds_per_response = 0.5;
  if (class_ != quota_class::fetch)
    return INT32_MAX;
  auto rate = security::node_security::quota(context_.view.image->security(), metadata::quota_type::consumer_byte_rate,
                                             context_.environment.principal, client_id());
  return rate ? static_cast<std::int64_t>(std::clamp<double>(*rate * seconds_per_response, 1, INT32_MAX)) : INT32_MAX;
}

std::int32_t request_meter::charge_request(std::size_t size_bytes) const {
  if (class_ != quota_class::produce)
    return charge_time();
  return std::max(charge_time(), charge(metadata::quota_type::producer_byte_rate, static_cast<double>(size_bytes)));
}

std::int32_t request_meter::charge_response(char* frame, std::size_t size_bytes) const {
  charge_time(); // delays the next request
  if (class_ != quota_class::fetch || size_bytes == 0)
    return 0;
  auto throttle_ms = charge(metadata::quota_type::consumer_byte_rate, static_cast<double>(size_bytes));
  auto tags_bytes = wire::is_flexible(header_.key, header_.version) ? 1U : 0U;
  store_be(frame + wire::frame_size_bytes + sizeof header_.correlation_id + tags_bytes,
           std::max(throttle_ms, header_.throttle_time_ms));
  return throttle_ms;
}

std::int32_t request_meter::charge(metadata::quota_type type, double amount) const {
  const auto& node = context_.environment;
  return node.security->charge(context_.view.image->security(), type, node.principal, client_id(), amount);
}

std::int32_t request_meter::charge_time() const {
  if (class_ == quota_class::exempt)
    return 0;
  return charge(metadata::quota_type::request_percentage,
                static_cast<double>(context_.environment.clock->monotonic_ns() - begun_ns_));
}

} // namespace troupe::kafka
