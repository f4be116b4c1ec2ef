// Subjects, their versions, and schemas by id.
#include "actors/admin/console/schema_access.hpp"
#include "actors/operations/subject_changes.hpp"

namespace troupe::admin {

namespace {

using schema_client::registered_schema;
using schema_client::registry_client;

constexpr std::size_t subject_rows_max = 50;

json source_json(const schema_client::schema_source& source) {
  auto references = json::array();
  for (const auto& one : source.references)
    references.push_back({{"name", one.name}, {"subject", one.subject}, {"version", one.version}});
  return {{"format", schema::name(source.type)}, {"schema", source.text}, {"references", std::move(references)}};
}

json schema_version_json(const registered_schema& one) {
  auto out = source_json(one.source);
  out.update({{"subject", one.subject}, {"version", one.version}, {"id", one.id}});
  return out;
}

json subject_row(const api_call& call, const registry_client& registry, const std::string& subject) {
  if (!call.has_time())
    return {{"subject", subject}};
  auto latest = registry.version(subject);
  if (!latest)
    return {{"subject", subject}, {"error", latest.error().detail}};
  return {{"subject", subject},
          {"version", latest->version},
          {"id", latest->id},
          {"format", schema::name(latest->source.type)}};
}

result<json> get_subjects(api_call& call) {
  const auto& environment = call.request.environment;
  auto rows = json::array();
  if (!has_schema_registry(environment))
    return json{{"registry", nullptr}, {"subjects", rows}, {"count", 0}};
  auto registry = registry_for(call);
  if (!registry)
    return fail(std::move(registry));
  auto names = registry->subjects();
  if (!names)
    return fail(std::move(names));
  std::erase_if(*names, [&](const auto& name) { return !call.matches_filter(name) || !may_see_subject(call, name); });
  for (auto i = call.arguments.integer<std::size_t>("skip"); i < names->size() && rows.size() < subject_rows_max; ++i)
    rows.push_back(subject_row(call, *registry, (*names)[i]));
  return json{{"registry", environment.schemas ? "built-in" : "external"},
              {"subjects", std::move(rows)},
              {"count", names->size()}};
}

result<json> get_subject(api_call& call) {
  auto subject = call.arguments.text("name");
  if (!may_see_subject(call, subject))
    return fail(errc::permission_denied, "subject " + subject + " needs Describe on its topic");
  auto registry = registry_for(call);
  if (!registry)
    return fail(std::move(registry));
  auto versions = registry->versions(subject);
  if (!versions)
    return fail(std::move(versions));
  auto shown = registry->version(subject, call.arguments.integer("version", schema_client::latest_version));
  if (!shown)
    return fail(std::move(shown));
  json out{{"versions", *versions},
           {"shown", schema_version_json(*shown)},
           {"base", nullptr},
           {"editable", call.request.environment.schemas != nullptr}};
  auto later = std::ranges::lower_bound(*versions, shown->version);
  if (auto number = call.arguments.integer("base", later == versions->begin() ? 0 : *std::prev(later)); number > 0) {
    auto base = registry->version(subject, number);
    if (!base)
      return fail(std::move(base));
    out["base"] = schema_version_json(*base);
  }
  auto level = registry->level(subject);
  out["compatibility"] = level ? json(schema::name(*level)) : json();
  return out;
}

result<json> get_schema_by_id(api_call& call) {
  auto id = call.arguments.integer("id");
  auto registry = registry_for(call);
  if (!registry)
    return fail(std::move(registry));
  auto found = registry->by_id(id);
  if (!found)
    return fail(std::move(found));
  auto uses = registry->versions_of_id(id);
  if (!uses && uses.error() != errc::not_found)
    return fail(std::move(uses));
  auto versions = json::array();
  for (const auto& [subject, version] : uses.value_or(std::vector<schema_client::subject_version>{}))
    if (may_see_subject(call, subject))
      versions.push_back({{"subject", subject}, {"version", version}});
  if (versions.empty() && !call.request.environment.schemas && !call.may_describe_cluster())
    return fail(errc::permission_denied, "schema " + std::to_string(id) + " needs Describe on a topic that uses it");
  auto out = source_json(found->source);
  out["versions"] = std::move(versions);
  return out;
}

/// An external registry would see the node's login, so that neither the user's ACLs nor the audit log would apply.
result<registry_client> editable_registry(const api_call& call) {
  const auto& environment = call.request.environment;
  if (has_schema_registry(environment) && !environment.schemas)
    return fail(errc::permission_denied,
                "the console does not change an external registry; use `troupe schema` with your own login");
  if (call.arguments.text("name").empty())
    return fail(errc::invalid_argument, "the subject is empty");
  return registry_for(call);
}

result<schema_client::schema_source> submitted_schema(const api_arguments& arguments, const registry_client& registry) {
  std::vector<operations::reference_choice> references;
  for (const auto& [name, text] : arguments.pairs("references")) {
    auto target = operations::parse_subject_choice(text.value_or(""));
    if (!target)
      return fail(target.error().code, "reference " + name + ": " + target.error().detail);
    references.push_back({name, *target});
  }
  return operations::with_references({schema::parse_format(arguments.text("format")).value(), arguments.text("schema")},
                                     references, registry);
}

result<json> post_schema(api_call& call) {
  auto subject = call.arguments.text("name");
  auto registry = editable_registry(call);
  auto source = registry.and_then([&](const auto& opened) { return submitted_schema(call.arguments, opened); });
  if (!source)
    return fail(std::move(source));
  if (call.arguments.flag("dry_run"))
    return registry->check_permission("register", subject)
        .and_then([&] { return operations::incompatibilities_of({subject}, {}, *source, *registry); })
        .transform([](const auto& messages) {
          return json{{"messages", messages}};
        });
  auto id = registry->register_schema(subject, *source);
  if (!id)
    return fail(std::move(id));
  return json{{"id", *id}};
}

result<json> post_compatibility(api_call& call) {
  auto subject = call.arguments.text("name");
  auto registry = editable_registry(call);
  if (!registry)
    return fail(std::move(registry));
  auto level = schema::parse_compatibility(call.arguments.text("level"));
  if (auto done = operations::change_level(*registry, subject, level, call.arguments.flag("dry_run")); !done)
    return fail(std::move(done));
  return acknowledged();
}

result<json> post_subject_deletion(api_call& call) {
  operations::schema_deletion what{.chosen = {call.arguments.text("name")},
                                   .is_dry_run = call.arguments.flag("dry_run")};
  if (call.arguments.has("version"))
    what.chosen.version = call.arguments.integer("version");
  return editable_registry(call)
      .and_then([&](const auto& registry) { return operations::delete_schemas(what, registry); })
      .transform([](const auto& versions) {
        return json{{"versions", versions}};
      });
}

} // namespace

route_list schema_api() {
  auto name = parameter::text("name").required();
  auto dry_run = parameter::flag("dry_run");
  auto level = parameter::choice("level", {"DEFAULT", "NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD",
                                           "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"})
                   .required();
  return {
      {"subjects", route_kind::read, get_subjects, {parameter::text("filter"), parameter::integer("skip")}},
      {"subject",
       route_kind::read,
       get_subject,
       {name, parameter::integer("version", 1), parameter::integer("base", 1)}},
      {"subjects/register",
       route_kind::write,
       post_schema,
       {name, parameter::choice("format", {"AVRO", "PROTOBUF", "JSON"}).required(),
        parameter::text("schema", limits::mib).required(), parameter::pairs("references"), dry_run}},
      {"subjects/compatibility", route_kind::write, post_compatibility, {name, level, dry_run}},
      {"subjects/delete", route_kind::write, post_subject_deletion, {name, parameter::integer("version", 1), dry_run}},
      {"schema", route_kind::read, get_schema_by_id, {parameter::integer("id", 1).required()}}};
}

} // namespace troupe::admin
