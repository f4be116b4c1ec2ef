// The internal route by which a broker asks whether a schema belongs to a topic: the request, and its handler.
#include "runtime/base/strings.hpp"
#include "runtime/registry/id_validator.hpp"
#include "runtime/registry/schema_loader.hpp"
#include "runtime/schema/framing.hpp"

namespace troupe::registry {

namespace {

using metadata::subject_strategy;

std::string check_response(std::string_view problem, bool depends_on_message = false) {
  return to_text({{"is_valid", problem.empty()}, {"message", problem}, {"depends_on_message", depends_on_message}});
}

bool is_live_in(const registry_state& state, const stored_version& schema, const std::string& subject) {
  auto found = false;
  auto visit = [&](const stored_version& version) {
    found = found || (version.subject == subject && !version.is_deleted);
    return !found;
  };
  state.for_each_with_id(schema.id, visit);
  return found;
}

} // namespace

request claim_request(std::string_view topic, const schema_claim& claim) {
  auto selector = claim.schema.size() == schema::guid_bytes
                      ? schema::guid_text(claim.schema)
                      : std::to_string(load_be<std::int32_t>(claim.schema.data()));
  return {"GET",
          {"internal", "check", std::move(selector)},
          {{"topic", std::string{topic}},
           {"field", claim.is_key ? "key" : "value"},
           {"strategy", std::to_string(static_cast<int>(claim.strategy))},
           {"message", claim.message.value_or("")}}};
}

route_result check_id(route_call& call) {
  if (!call.rules.is_internal)
    return refuse(api_code::no_route, "This route is only for brokers");
  auto id = strings::to_number<std::int32_t>(call.selector);
  const auto* found =
      id ? call.state.find_id(*id) : call.state.find_guid(parse_digest(call.selector).value_or(digest{}));
  const std::string field{call.argument("field")};
  auto label = "the " + field + "'s schema " + (id ? "id " : "GUID ") + std::string{call.selector};
  if (!found)
    return check_response(label + " is not in the schema registry");
  auto strategy =
      static_cast<subject_strategy>(strings::to_number<std::int32_t>(call.argument("strategy")).value_or(0));
  // The producer may not be allowed to read this schema, so no refusal names its record or its subjects.
  auto suffix = field;
  if (strategy != subject_strategy::topic_name) {
    auto parsed = schema_loader{call.state}.load(*found);
    if (!parsed)
      return check_response(label + " cannot be parsed, so it has no record name");
    suffix = (*parsed)->record_name(call.argument("message"));
  }
  auto subject =
      strategy == subject_strategy::record_name ? suffix : std::string{call.argument("topic")} + '-' + suffix;
  auto shown = strategy == subject_strategy::topic_name ? cited(subject) : "that its record name gives";
  return check_response(
      is_live_in(call.state, *found, subject) ? "" : label + " is not registered under the subject " + shown,
      strategy != subject_strategy::topic_name && found->content->type == "PROTOBUF");
}

} // namespace troupe::registry
