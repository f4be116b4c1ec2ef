#include "actors/kafka/server/kafka_metrics.hpp"

#include "actors/kafka/server/session.hpp"

namespace troupe::kafka {

namespace {

using metrics::family_kind;

double as_number(std::size_t value) { return static_cast<double>(value); }

template <class Array, class Value>
void collect_by_api(metrics::sink& to, const Array& apis, std::string_view name, family_kind kind,
                    std::string_view help, Value value) {
  if (!to.family(name, kind, help))
    return;
  for (auto table : {wire::catalog(), wire::extensions()})
    for (auto& info : table) {
      auto& counted = apis[kafka_metrics::slot_of(info.key)];
      // What nobody asks for is no line.
      if (counted.requests.value() > 0)
        to.sample({{"api", info.name}}, value(counted));
    }
}

} // namespace

const std::shared_ptr<kafka_metrics>& kafka_metrics::unwatched() {
  static const auto nobody = std::make_shared<kafka_metrics>();
  return nobody;
}

void kafka_metrics::collect(const byte_budget& budget, metrics::sink& to) const {
  auto count = [](const metrics::counter& counter) { return static_cast<double>(counter.value()); };
  collect_by_api(to, apis_, "troupe_kafka_requests_total", family_kind::counter,
                 "Requests received from Kafka clients.", [&](auto& api) { return count(api.requests); });
  collect_by_api(to, apis_, "troupe_kafka_received_bytes_total", family_kind::counter, "Request bytes received.",
                 [&](auto& api) { return count(api.received_bytes); });
  collect_by_api(to, apis_, "troupe_kafka_sent_bytes_total", family_kind::counter, "Response bytes sent.",
                 [&](auto& api) { return count(api.sent_bytes); });
  collect_by_api(
      to, apis_, "troupe_kafka_request_duration_seconds", family_kind::histogram,
      "Time from receiving a complete request to completing its response. For Fetch, includes the wait for data.",
      [](auto& api) { return api.duration.values(); });
  to.counter("troupe_kafka_requests_refused_total", "Invalid requests that caused their connection to be closed.",
             count(requests_refused));
  to.gauge("troupe_kafka_connections", "Open connections of Kafka clients.", as_number(connections->size()));
  to.counter("troupe_kafka_connections_accepted_total", "Connections that were accepted.", count(connections_accepted));
  to.counter("troupe_kafka_connections_refused_total", "Connections refused because the connection limit was reached.",
             count(connections_refused));
  to.counter("troupe_kafka_authentications_total",
             "Logins by SASL or client certificate, including re-authentications.", count(authentications));
  to.counter("troupe_kafka_authentication_failures_total", "Connections closed because TLS or SASL failed.",
             count(authentication_failures));
  to.gauge("troupe_kafka_logins_waiting", "Connections whose TLS handshake or SASL exchange waits for a login thread.",
           static_cast<double>(logins_waiting.value()));
  to.counter("troupe_kafka_connection_wakeups_total", "Times that new metadata or a timeout check woke a connection.",
             count(connection_wakeups));
  to.counter("troupe_kafka_requests_throttled_total", "Times that a client quota muted a connection.",
             count(requests_throttled));
  to.gauge("troupe_kafka_waiting_request_bytes", "Bytes of in-flight requests.",
           as_number(budget.used.load(std::memory_order_relaxed)));
  to.gauge("troupe_kafka_waiting_request_limit_bytes",
           "Limit on in-flight request bytes; above it, reading from connections pauses.", as_number(budget.limit));
  to.gauge("troupe_kafka_unsent_bytes", "Response bytes buffered for clients.",
           as_number(budget.unsent.load(std::memory_order_relaxed)));
  to.gauge("troupe_kafka_unsent_limit_bytes", "Limit on buffered response bytes; above it, fetches return less data.",
           as_number(budget.unsent_limit));
}

} // namespace troupe::kafka
