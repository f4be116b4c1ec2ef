// ApiVersions, DescribeCluster and FindSchemaRegistry: what a client asks before it begins.
#include "actors/kafka/access/permissions.hpp"
#include "actors/kafka/handlers/cluster_facts.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "runtime/metadata/features.hpp"
#include "runtime/wire/api_versions.hpp"
#include "runtime/wire/describe_cluster.hpp"
#include "runtime/wire/error_code.hpp"
#include "runtime/wire/find_schema_registry.hpp"

namespace troupe::kafka {

namespace {

wire::api_versions_response supported_versions() {
  wire::api_versions_response response;
  for (auto apis : {wire::catalog(), wire::extensions()})
    for (auto& api : apis)
      response.api_keys.push_back({static_cast<std::int16_t>(api.key), api.advertised_min, api.max});
  return response;
}

void add_features(const metadata::metadata_image& image, wire::api_version version, wire::api_versions_response& to) {
  constexpr wire::api_version level_zero_since = 4; // older Java clients reject a range that starts at 0
  to.finalized_features_epoch = static_cast<std::int64_t>(image.version().value());
  for (auto& [feature, range] : metadata::supported_features()) {
    if (range.min > 0 || version >= level_zero_since)
      to.supported_features.push_back({feature, range.min, range.max});
    if (auto level = metadata::level_of(image.features(), feature); level > 0)
      to.finalized_features.push_back({feature, level, level});
  }
}

/// The detail names a directory, so it needs the same permission as DescribeLogDirs.
void add_sickness(const operation_context& context, const metadata::broker& broker,
                  wire::describe_cluster_response::describe_cluster_broker& to) {
  if (context.view.isolated && broker.node == context.environment.options->self) {
    to.sickness_cause = "isolated";
    to.sickness = "it is isolated from the controllers, so its metadata may be stale";
    return;
  }
  auto sickness = context.environment.health->sickness_of(broker, context.environment.options->self);
  if (!sickness)
    return;
  if (!permissions{context, wire::api_key::describe_cluster}.has(acl_operation::describe, acl_resource::cluster))
    sickness.detail.clear();
  to.sickness_cause = metadata::cause_name(sickness.cause);
  to.sickness = metadata::sickness_text(sickness);
}

/// Answers in version 0, which every client can read (KIP-511).
class version_refusal final : public operation {
public:
  bool done() const override { return true; }
  void write(const wire::request_header& request, std::vector<char>& out) override {
    auto response = supported_versions();
    response.error_code = wire::number(wire::error_code::unsupported_version);
    wire::append_response(request.correlation_id, 0, response, out);
  }
};

} // namespace

result<operation_ptr> handle_api_versions(const operation_context& context, const wire::request_header& header,
                                          const bytes& body) {
  if (!wire::info(header.key).knows(header.version))
    return std::make_unique<version_refusal>();
  auto request = wire::decode<wire::api_versions_request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  wire::api_versions_response refusal;
  if (request->cluster_id.has_value() != (request->node_id != -1))
    refusal.error_code = wire::number(wire::error_code::invalid_request);
  else if (request->cluster_id
           && (request->cluster_id != context.view.image->cluster_id()
               || node_id{request->node_id} != context.environment.options->self))
    refusal.error_code = wire::number(wire::error_code::rebootstrap_required);
  if (refusal.error_code != 0)
    return answer(std::move(refusal));
  auto response = supported_versions();
  add_features(*context.view.image, header.version, response);
  return answer(std::move(response));
}

result<operation_ptr> handle_describe_cluster(const operation_context& context, const wire::request_header& header,
                                              const bytes& body) {
  auto request = wire::decode<wire::describe_cluster_request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  wire::describe_cluster_response response;
  if (request->endpoint_type != 1) {
    response.error_code = wire::number(request->endpoint_type == 2 ? wire::error_code::mismatched_endpoint_type
                                                                   : wire::error_code::unsupported_endpoint_type);
    response.error_message = "only the broker endpoint type is supported";
    return answer(std::move(response));
  }
  response.cluster_id = context.view.image->cluster_id();
  response.controller_id = live_brokers{context}.controller(context.environment.options->self);
  context.view.image->for_each_broker([&](const metadata::broker& b) {
    auto* e = b.find_endpoint(context.environment.options->listener_name);
    if (!e || (b.fenced && !request->include_fenced_brokers))
      return;
    response.brokers.push_back({b.node.value(), e->host, e->port, b.rack, b.fenced});
    if (request->include_sickness)
      add_sickness(context, b, response.brokers.back());
  });
  if (request->include_cluster_authorized_operations)
    response.cluster_authorized_operations = permissions{context, header.key}.operations(acl_resource::cluster);
  return answer(std::move(response));
}

result<operation_ptr> handle_find_schema_registry(const operation_context& context, const wire::request_header& header,
                                                  const bytes& body) {
  if (auto request = wire::decode<wire::find_schema_registry_request>(body, header.version); !request)
    return fail(std::move(request));
  const auto& options = *context.environment.options;
  return answer(wire::find_schema_registry_response{0, options.schema_registry_url, options.has_schema_registry});
}

} // namespace troupe::kafka
