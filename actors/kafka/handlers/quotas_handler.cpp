// DescribeClientQuotas and AlterClientQuotas (KIP-546).
#include "actors/kafka/handlers/security_operation.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "runtime/net/address.hpp"
#include "runtime/security/wire_conversion.hpp"

#include <set>

namespace troupe::kafka {

namespace {

constexpr std::int8_t match_exact_name = 0;
constexpr std::int8_t match_any_name = 2;

result<void> normalize_quota_filter(wire::describe_client_quotas_request& filter) {
  std::vector<wire::quota_entity_part> types;
  for (auto& component : filter.components) {
    if (component.match_type < match_exact_name || component.match_type > match_any_name
        || component.match.has_value() != (component.match_type == match_exact_name))
      return fail(errc::invalid_request, "match type 0 needs a name, and types 1 and 2 must not have one");
    if (component.entity_type == "ip" && component.match)
      component.match = net::canonical_ip(*component.match).value_or(*component.match);
    types.push_back({component.entity_type});
  }
  return security::entity_from_wire(types).transform([](const auto&) {});
}

bool selects_entity(const wire::describe_client_quotas_request& filter,
                    const std::vector<wire::quota_entity_part>& entity) {
  std::size_t matches = 0;
  for (const auto& component : filter.components)
    for (const auto& part : entity)
      if (part.entity_type == component.entity_type
          && (component.match_type == match_any_name || part.entity_name == component.match))
        ++matches;
  return matches == filter.components.size() && (!filter.strict || matches == entity.size());
}

result<std::vector<metadata::quota_record>> quota_records_of(const wire::quota_alteration& entry,
                                                             std::set<metadata::quota_entity>& seen) {
  auto entity = security::entity_from_wire(entry.entity);
  if (!entity)
    return fail(std::move(entity));
  if (!seen.insert(*entity).second)
    return fail(errc::invalid_request, "the entity appears twice in the request");
  std::vector<metadata::quota_record> records;
  for (const auto& change : entry.ops) {
    auto next = security::parse_quota_type(change.key).and_then([&](metadata::quota_type type) {
      return security::normalize({*entity, type, change.remove ? std::nullopt : std::optional{change.value}});
    });
    if (!next)
      return fail(std::move(next));
    if (std::any_of(records.begin(), records.end(), [&](auto& other) { return other.type == next->type; }))
      return fail(errc::invalid_request, change.key + " appears twice");
    records.push_back(std::move(*next));
  }
  return records;
}

class alter_quotas_operation final
    : public security_operation<wire::alter_client_quotas_response, &wire::alter_client_quotas_response::entries> {
public:
  void start(const operation_context& context, const wire::alter_client_quotas_request& request) {
    metadata::alter_security change;
    std::set<metadata::quota_entity> seen;
    for (const auto& entry : request.entries) {
      results().push_back({.entity = entry.entity});
      if (auto records = quota_records_of(entry, seen); !records)
        report_error(results().back(), records.error());
      else if (!request.validate_only)
        change.quotas.insert(change.quotas.end(), records->begin(), records->end());
    }
    submit(context, std::move(change));
  }
};

} // namespace

result<operation_ptr> handle_describe_client_quotas(const operation_context& context,
                                                    const wire::request_header& header, const bytes& body) {
  auto request = wire::decode<wire::describe_client_quotas_request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  wire::describe_client_quotas_response response;
  if (auto valid = normalize_quota_filter(*request); !valid) {
    report_error(response, valid.error());
    return answer(std::move(response));
  }
  if (request->include_traffic) {
    auto& traffic = response.traffic.emplace();
    for (const auto& [names, one] : context.environment.metrics->connections->totals())
      traffic.push_back({names.first, names.second, one.connections, one.requests, one.received_bytes, one.sent_bytes});
  }
  response.entries.emplace();
  context.view.image->security().quotas().for_each([&](const metadata::quota_entity& entity, const auto& values) {
    wire::quota_entry entry{security::entity_to_wire(entity)};
    if (!selects_entity(*request, entry.entity))
      return;
    for (const auto& [type, value] : values)
      entry.values.push_back({std::string{security::quota_name(type)}, value});
    response.entries->push_back(std::move(entry));
  });
  return answer(std::move(response));
}

result<operation_ptr> handle_alter_client_quotas(const operation_context& context, const wire::request_header& header,
                                                 const bytes& body) {
  return begin<alter_quotas_operation, wire::alter_client_quotas_request>(context, header, body);
}

} // namespace troupe::kafka
