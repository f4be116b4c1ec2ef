#include "actors/mirror/source_probe.hpp"

#include "runtime/mirror/source_access.hpp"

namespace troupe::mirror {

namespace {

constexpr client::request_options probe_options{5'000};
constexpr std::size_t cluster_id_max_bytes = 100;

wire::api_versions_request versions_request() { return {"troupe-link", "1"}; }

} // namespace

source_probe::source_probe(caf::actor_addr owner, const link_environment& environment,
                           const metadata::link_settings& settings, completion done)
    : source_(std::move(owner), environment), subject_("broker " + std::to_string(environment.self.value())
                                                       + " cannot use the source " + settings.source + ": "),
      has_login_(!settings.source_config.empty()), done_(std::move(done)) {
  source_.set_source(settings);
  source_.ask<wire::api_versions_response>({}, versions_request(), probe_options, [this](const auto& response) {
    if (auto usable = response.and_then(check_source_version); !usable)
      return refuse(usable.error());
    found_.has_legacy_batches = may_have_legacy_batches(*response);
    read_metadata();
  });
}

void source_probe::read_metadata() {
  wire::metadata_request no_topics;
  no_topics.topics.emplace();
  source_.ask<wire::metadata_response>({}, no_topics, probe_options, [this](const auto& response) {
    if (!response)
      return refuse(response.error());
    found_.cluster_id = response->cluster_id.value_or("");
    if (found_.cluster_id.empty() || found_.cluster_id.size() > cluster_id_max_bytes || response->brokers.empty())
      return refuse({errc::malformed, "it reports no valid cluster id or no broker"});
    reach_brokers(*response);
  });
}

/// One broker may be down, but if none can be reached, their advertised addresses are not valid here.
void source_probe::reach_brokers(const wire::metadata_response& cluster) {
  source_.learn_brokers(cluster);
  untried_ = cluster.brokers.size();
  for (const auto& broker : cluster.brokers)
    source_.ask<wire::api_versions_response>(
        client::destination::broker(node_id{broker.node_id}), versions_request(), probe_options,
        [this](const auto& response) {
          if (response)
            std::exchange(done_, {})(found_);
          else if (--untried_ == 0)
            refuse(
                {errc::malformed, "none of the brokers that it advertises can be reached: " + response.error().detail});
        });
}

void source_probe::refuse(const error& why) {
  auto text = subject_ + (why.detail.empty() ? why.message() : why.detail);
  if (why == errc::timed_out && !has_login_)
    text += "; if it needs TLS or SASL, name a properties file with --source-config";
  std::exchange(done_, {})(fail(errc::invalid_config, std::move(text)));
}

} // namespace troupe::mirror
