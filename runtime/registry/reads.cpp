// The GET routes for subjects, versions and ids.
#include "runtime/base/strings.hpp"
#include "runtime/registry/schema_loader.hpp"

namespace troupe::registry {

namespace {

/// The text in the `format` that the request asks for, or as it is stored if that does not apply or it does not parse.
route_result formatted_text(const route_call& call, const stored_version& version) {
  if (strings::equal_ignoring_case(call.argument("format"), "serialized") && version.content->type == "PROTOBUF")
    if (auto parsed = schema_loader{call.state}.load(version))
      return (*parsed)->serialized();
  if (strings::equal_ignoring_case(call.argument("format"), "resolved") && !version.content->references.empty()) {
    if (!call.may_see_references(*version.content))
      return refuse(api_code::forbidden, "Not authorized: " + std::string{hidden_reason});
    if (auto parsed = schema_loader{call.state}.load(version))
      return (*parsed)->resolved();
  }
  return version.content->text;
}

bool is_listed(const route_call& call, bool is_deleted) {
  return call.flag("deletedOnly") ? is_deleted : !is_deleted || call.flag("deleted");
}

std::unexpected<api_error> no_such_schema(const route_call& call) {
  return refuse(api_code::no_schema, "Schema " + cited(call.selector) + " not found");
}

/// A client may read a schema if it may see any subject that has it.
outcome<const stored_version*> visible_schema(const route_call& call, const stored_version* found) {
  if (auto subject = unqualified(call.argument("subject")); !subject)
    return refuse(std::move(subject));
  if (!found)
    return no_such_schema(call);
  auto is_visible = false;
  call.state.for_each_with_id(found->id, [&](const stored_version& version) {
    is_visible = call.may_see(version.subject);
    return !is_visible;
  });
  if (!is_visible && !call.require(acl_operation::describe, found->subject))
    return refuse(api_code::forbidden,
                  "Not authorized: this needs Describe on the topic of a subject with this schema");
  return found;
}

outcome<const stored_version*> schema_with_id(const route_call& call) {
  auto id = strings::to_number<std::int32_t>(call.selector);
  return visible_schema(call, id ? call.state.find_id(*id) : nullptr);
}

outcome<const stored_version*> schema_with_guid(const route_call& call) {
  auto guid = parse_digest(call.selector);
  return visible_schema(call, guid ? call.state.find_guid(*guid) : nullptr);
}

route_result schema_response(route_call& call, const stored_version& found) {
  auto text = formatted_text(call, found);
  if (!text)
    return text;
  auto object = content_json(*found.content);
  object["id"] = found.id;
  object["schema"] = std::move(*text);
  call.made.is_cacheable = !call.flag("fetchMaxId");
  if (call.flag("fetchMaxId"))
    object["maxId"] = call.state.highest_id();
  return to_text(object);
}

} // namespace

route_result list_subjects(route_call& call) {
  return unqualified(call.argument("subjectPrefix")).and_then([&](const std::string& prefix) {
    auto listing = call.paging();
    std::string_view previous;
    call.state.for_each_with_prefix(prefix, [&](const stored_version& version) {
      const auto& subject = version.subject;
      return std::exchange(previous, subject) == subject || !is_listed(call, !call.state.latest(subject))
             || !call.may_see(subject) || listing.add([&] { return subject; });
    });
    return listing.finish();
  });
}

route_result list_schemas(route_call& call) {
  return unqualified(call.argument("subjectPrefix")).and_then([&](const std::string& prefix) {
    auto listing = call.paging();
    call.state.for_each_with_prefix(prefix, [&](const stored_version& version) {
      return !is_listed(call, version.is_deleted)
             || (call.flag("latestOnly") && &version != call.state.latest(version.subject, call.flag("deleted")))
             || !call.may_see(version.subject) || listing.add([&] { return version_json(version); });
    });
    return listing.finish();
  });
}

route_result list_versions(route_call& call) {
  if (!call.state.latest(call.subject, call.flag("deleted") || call.flag("deletedOnly")))
    return call.no_such_subject();
  auto listing = call.paging();
  for (const auto* version : call.state.versions_of(call.subject))
    if (is_listed(call, version->is_deleted))
      listing.add([&] { return version->version; });
  return listing.finish();
}

route_result formatted_version(const route_call& call, const stored_version& version) {
  return formatted_text(call, version).transform([&](std::string text) {
    auto object = version_json(version);
    object["schema"] = std::move(text);
    return to_text(object);
  });
}

route_result get_version(route_call& call) {
  return call.selected_version(call.flag("deleted")).and_then([&](auto* one) { return formatted_version(call, *one); });
}

route_result get_version_text(route_call& call) {
  return call.selected_version(call.flag("deleted")).and_then([&](auto* version) {
    return formatted_text(call, *version);
  });
}

route_result list_referrers(route_call& call) {
  return call.selected_version(true).and_then([&](const stored_version* target) {
    std::set<std::int32_t> ids;
    call.state.for_each_referrer(*target, [&](const stored_version& version) {
      if (!version.is_deleted && call.may_see(version.subject))
        ids.insert(version.id);
      return true;
    });
    auto listing = call.paging();
    for (auto id : ids)
      listing.add([id] { return id; });
    return listing.finish();
  });
}

route_result get_by_id(route_call& call) {
  return schema_with_id(call).and_then([&](const auto* found) { return schema_response(call, *found); });
}

route_result get_text_by_id(route_call& call) {
  return schema_with_id(call).and_then([&](const auto* found) { return formatted_text(call, *found); });
}

route_result get_by_guid(route_call& call) {
  return schema_with_guid(call).and_then([&](const auto* found) { return schema_response(call, *found); });
}

route_result list_ids_of_guid(route_call& call) {
  return schema_with_guid(call).transform([](const stored_version* found) {
    return to_text(json::array({{{"context", "."}, {"id", found->id}}}));
  });
}

route_result list_subjects_of_id(route_call& call) {
  return schema_with_id(call).and_then([&](const stored_version* found) {
    auto listing = call.paging();
    std::string_view previous;
    call.state.for_each_with_id(found->id, [&](const stored_version& version) {
      const auto& subject = version.subject;
      return !is_listed(call, version.is_deleted) || std::exchange(previous, subject) == subject
             || !call.may_see(subject) || listing.add([&] { return subject; });
    });
    return listing.finish();
  });
}

route_result list_versions_of_id(route_call& call) {
  return schema_with_id(call).and_then([&](const stored_version* found) {
    auto listing = call.paging();
    call.state.for_each_with_id(found->id, [&](const stored_version& version) {
      return !is_listed(call, version.is_deleted) || !call.may_see(version.subject) || listing.add([&] {
        return json{{"subject", version.subject}, {"version", version.version}};
      });
    });
    return listing.finish();
  });
}

} // namespace troupe::registry
