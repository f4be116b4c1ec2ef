// The admin client's requests, deadlines and retries.

#include "runtime/client/broker_errors.hpp"

#include <algorithm>
#include <troupe/admin.hpp>
#include <troupe/kafka_request.hpp>

namespace troupe {

namespace {

/// Longer timeouts would overflow a clock's nanoseconds.
constexpr std::int64_t admin_timeout_max_ms = INT32_MAX;

} // namespace

std::string kafka_error_text(std::int16_t code, const std::optional<std::string>& message) {
  return client::broker_error(code, message).detail;
}

result<void> kafka_result(std::int16_t code, const std::optional<std::string>& message) {
  if (code == 0)
    return {};
  return std::unexpected<error>{client::broker_error(code, message)};
}

std::int32_t admin_client_options::wire_timeout_ms() const {
  return static_cast<std::int32_t>(std::min(timeout_ms - timeout_ms / 10, admin_timeout_max_ms));
}

admin_client::admin_client(const cluster_access& cluster, admin_client_options options)
    : cluster_(std::make_shared<cluster_access>(cluster)), options_(options) {
  options_.timeout_ms = std::clamp<std::int64_t>(options.timeout_ms, 1, admin_timeout_max_ms);
  options_.retry_backoff_ms = std::clamp<std::int64_t>(options.retry_backoff_ms, 1, options_.timeout_ms);
}

result<admin_client::raw_response> admin_client::exchange(std::int32_t broker, wire::api_key api,
                                                          wire::api_version max_version, encoder encode) {
  auto timeout_ms = options_.timeout_ms;
  if (deadline_ms_)
    timeout_ms = std::max<std::int64_t>(*deadline_ms_ - client::monotonic_ms(cluster_->system()), 1);
  auto to = broker == any_broker ? client::destination::any_broker() : client::destination::broker(node_id{broker});
  client::awaited<result<client::detail::encoded_response>> pending;
  client::detail::submit(cluster_->requests,
                         {to, {timeout_ms, max_version}, api, std::move(encode), [pending](auto response) {
                            pending.set(std::move(response));
                          }});
  auto response = pending.wait(*cluster_, std::chrono::milliseconds{timeout_ms} + std::chrono::seconds{1});
  if (!response)
    return fail(errc::timed_out, std::string{wire::info(api).name} + " timed out");
  if (!*response) {
    const auto& problem = response->error();
    return fail(problem.code, problem.detail.empty() ? problem.message() : problem.detail);
  }
  has_connected_ = true;
  return raw_response{(*response)->version, std::move((*response)->body)};
}

result<void> admin_client::retry(const std::function<result<void>()>& attempt) {
  if (deadline_ms_)
    return attempt();
  auto now_ms = [this] { return client::monotonic_ms(cluster_->system()); };
  const auto start_ms = now_ms();
  deadline_ms_ = start_ms + options_.timeout_ms;
  auto last = attempt();
  while (!last && client::is_transient(last.error().code)) {
    auto is_bootstrapping = !has_connected_ && options_.bootstrap_wait_ms;
    if (is_bootstrapping ? now_ms() - start_ms >= *options_.bootstrap_wait_ms
                         : now_ms() + options_.retry_backoff_ms >= *deadline_ms_)
      break;
    client::sleep_for(*cluster_, std::chrono::milliseconds{options_.retry_backoff_ms});
    if (is_bootstrapping)
      deadline_ms_ = now_ms() + options_.timeout_ms;
    auto next = attempt();
    // An attempt that the deadline cuts short must not hide the cause.
    if (!next && next.error() == errc::timed_out && last.error() != errc::timed_out)
      next.error().detail += "; before that: " + last.error().detail;
    last = std::move(next);
  }
  deadline_ms_.reset();
  return last;
}

} // namespace troupe
