#include "runtime/registry/registry.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/registry/route_call.hpp"
#include <troupe/check.hpp>

namespace troupe::registry {

namespace {

constexpr std::size_t subject_max_bytes = 1024;

struct route {
  std::string_view method;
  std::string_view pattern; ///< S is the subject, and N a version, an id or a GUID
  route_result (*handle)(route_call&);
  std::optional<acl_operation> needs{}; ///< on the subject, or else on the cluster; nothing: the handler checks
};

constexpr auto describe = acl_operation::describe;
constexpr auto configure = acl_operation::alter_configs;

route_result get_cluster_id(route_call& call) {
  const json clusters{{"kafka-cluster", call.rules.cluster_id}, {"schema-registry-cluster", "schema-registry"}};
  return to_text({{"id", ""}, {"scope", {{"path", json::array()}, {"clusters", clusters}}}});
}

/// With `permission` and `subject`, it also checks that permission for a dry run. Other registries ignore both.
route_result list_types(route_call& call) {
  static const std::map<std::string_view, acl_operation> operations{
      {"register", acl_operation::write}, {"delete", acl_operation::remove}, {"configure", configure}};
  const auto wanted = operations.find(call.argument("permission"));
  auto check = [&](const std::string& subject) { return call.require(wanted->second, subject); };
  const auto allowed =
      wanted == operations.end() ? outcome<void>{} : unqualified(call.argument("subject")).and_then(check);
  return allowed.transform([] { return std::string{R"(["JSON","PROTOBUF","AVRO"])"}; });
}

constexpr route routes[] = {
    {"GET", "/schemas/ids/N", get_by_id},
    {"GET", "/schemas/ids/N/schema", get_text_by_id},
    {"GET", "/schemas/ids/N/subjects", list_subjects_of_id},
    {"GET", "/schemas/ids/N/versions", list_versions_of_id},
    {"GET", "/schemas/guids/N", get_by_guid},
    {"GET", "/schemas/guids/N/ids", list_ids_of_guid},
    {"GET", "/schemas", list_schemas},
    {"GET", "/subjects", list_subjects},
    {"POST", "/subjects/S", look_up_schema, describe},
    {"DELETE", "/subjects/S", delete_subject, acl_operation::remove},
    {"GET", "/subjects/S/versions", list_versions, describe},
    {"POST", "/subjects/S/versions", register_schema, acl_operation::write},
    {"GET", "/subjects/S/versions/N", get_version, describe},
    {"DELETE", "/subjects/S/versions/N", delete_version, acl_operation::remove},
    {"GET", "/subjects/S/versions/N/schema", get_version_text, describe},
    {"GET", "/subjects/S/versions/N/referencedby", list_referrers, describe},
    {"POST", "/compatibility/subjects/S/versions", test_compatibility, describe},
    {"POST", "/compatibility/subjects/S/versions/N", test_compatibility, describe},
    {"GET", "/config", get_config},
    {"PUT", "/config", set_config, configure},
    {"DELETE", "/config", delete_config, configure},
    {"GET", "/config/S", get_config, describe},
    {"PUT", "/config/S", set_config, configure},
    {"DELETE", "/config/S", delete_config, configure},
    {"GET", "/mode", get_mode},
    {"PUT", "/mode", set_mode, configure},
    {"DELETE", "/mode", delete_mode, configure},
    {"GET", "/mode/S", get_mode, describe},
    {"PUT", "/mode/S", set_mode, configure},
    {"DELETE", "/mode/S", delete_mode, configure},
    {"GET", "", [](route_call&) -> route_result { return "{}"; }},
    {"POST", "", [](route_call&) -> route_result { return "{}"; }},
    {"GET", "/schemas/types", list_types},
    {"GET", "/contexts", [](route_call&) -> route_result { return R"(["."])"; }},
    {"GET", "/v1/metadata/id", get_cluster_id},
    {"GET", "/internal/check/N", check_id},
};

struct route_match {
  const route* found = nullptr;
  bool has_other_method = false;
  std::string_view subject{};
  std::string_view selector{};
};

bool match_pattern(std::string_view pattern, std::span<const std::string> path, route_match& match) {
  match.subject = match.selector = {};
  for (const auto& segment : path) {
    if (pattern.empty() || segment.empty())
      return false;
    auto wanted = pattern.substr(1, pattern.find('/', 1) - 1);
    pattern.remove_prefix(wanted.size() + 1);
    if (wanted == "S")
      match.subject = segment;
    else if (wanted == "N")
      match.selector = segment;
    else if (wanted != segment)
      return false;
  }
  return pattern.empty();
}

route_match find_route(const request& what) {
  std::span path{what.path};
  while (!path.empty() && path.front().empty()) // a base URL that ends with a slash
    path = path.subspan(1);
  if (!path.empty() && path.back().empty())
    path = path.first(path.size() - 1);
  route_match match;
  for (const auto& one : routes)
    if (match_pattern(one.pattern, path, match)) {
      if (one.method == what.method) {
        match.found = &one;
        break;
      }
      match.has_other_method = true;
    }
  return match;
}

bool is_valid_subject(std::string_view subject) {
  return subject.size() <= subject_max_bytes && printable(subject) == subject;
}

route_result run_route(route_call& call) {
  auto match = find_route(call.what);
  if (!match.found)
    return refuse(match.has_other_method ? api_code::wrong_method : api_code::no_route,
                  "The schema registry has no route " + cited(call.what.title()));
  auto subject = unqualified(match.subject);
  if (!subject)
    return refuse(std::move(subject));
  if (subject->empty() && match.found->pattern.find("/subjects/S") != std::string_view::npos)
    return refuse(api_code::invalid_subject, "The subject is empty");
  call.subject = std::move(*subject);
  call.selector = match.selector;
  if (auto allowed = match.found->needs ? call.require(*match.found->needs, call.subject) : outcome<void>{}; !allowed)
    return refuse(std::move(allowed));
  auto body = match.found->handle(call);
  if (!body || call.made.records.empty())
    return body;
  if (!call.rules.read_only_reason.empty())
    return refuse(api_code::not_permitted, call.rules.read_only_reason);
  if (call.what.method != "DELETE" && !is_valid_subject(call.subject))
    return refuse(api_code::invalid_subject, "Subject " + cited(call.subject) + " is not valid: use up to "
                                                 + std::to_string(subject_max_bytes)
                                                 + " bytes of UTF-8 without control characters");
  return body;
}

} // namespace

decision decide(const registry_state& state, const request& what, const request_rules& rules) {
  route_call call{state, what, rules};
  auto body = run_route(call);
  if (!body)
    return {error_response(body.error().code, body.error().message)};
  call.made.answer.body = std::move(*body);
  return std::move(call.made);
}

bool is_quick(const request& what) {
  const auto* found = find_route(what).found;
  return !found
         || ((found->handle == get_by_id || found->handle == get_by_guid || found->handle == get_version)
             && !what.query.contains("format"));
}

bool is_stable_lookup(const request& what) {
  auto match = find_route(what);
  auto* handle = match.found ? match.found->handle : nullptr;
  if (handle == get_version || handle == get_version_text)
    return strings::to_number<std::int32_t>(match.selector).value_or(0) > 0;
  return handle == get_by_id || handle == get_text_by_id || handle == get_by_guid || handle == look_up_schema
         || handle == register_schema;
}

coordinator::encoded_record skip_ids(const registry_state& state, std::int32_t count) {
  auto key = encode_key({record_type::noop, std::string{highest_id_subject}});
  auto value = encode_highest_id(std::min(state.highest_id(), INT32_MAX - count) + count);
  return {{key.begin(), key.end()}, std::vector<char>{value.begin(), value.end()}};
}

void apply_records(registry_state& state, std::span<const coordinator::encoded_record> records) {
  state_editor editor{state};
  for (const auto& [key, value] : records) {
    auto view = value ? std::optional{std::string_view{value->data(), value->size()}} : std::nullopt;
    CHECK(editor.replay({key.data(), key.size()}, view).has_value(), "the registry can read what it writes");
  }
}

std::string_view topic_of_subject(std::string_view subject) {
  for (std::string_view suffix : {"-key", "-value"})
    if (subject.size() > suffix.size() && subject.ends_with(suffix))
      return subject.substr(0, subject.size() - suffix.size());
  return subject;
}

} // namespace troupe::registry
