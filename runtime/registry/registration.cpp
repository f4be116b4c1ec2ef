// The routes that take a schema: register, import, look up, and test compatibility.
#include "runtime/base/strings.hpp"
#include "runtime/registry/submission.hpp"
#include "runtime/schema/protobuf/protobuf_schema.hpp"

namespace troupe::registry {

namespace {

using problems = std::vector<std::string>;

/// `against` is oldest first.
outcome<problems> problems_with(const route_call& call, const submission& sent,
                                const std::vector<const stored_version*>& against, schema_loader& loader) {
  auto level = *call.state.effective_config(call.subject).level;
  if (level == schema::compatibility::none)
    return {};
  for (auto i = against.size(); i-- > 0;) { // one at a time, because a subject may have thousands
    auto may_explain = [&] {
      return call.may_see_references(sent.content) && call.may_see_references(*against[i]->content);
    };
    auto earlier = loader.load(*against[i]);
    if (!earlier && !may_explain())
      earlier.error().message = "Invalid schema in " + label_of(call.subject, against[i]->version);
    if (!earlier)
      return refuse(earlier.error().code,
                    earlier.error().message + "; delete that version or set the compatibility level to NONE");
    const schema::schema_version one{against[i]->version, std::move(*earlier)};
    if (auto found = schema::check_compatibility(level, **sent.parsed, {&one, 1}); !found.empty())
      return may_explain() ? found : problems{std::string{hidden_reason}};
  }
  return {};
}

outcome<problems> problems_in_subject(const route_call& call, const submission& sent, schema_loader& loader) {
  auto level = *call.state.effective_config(call.subject).level;
  auto against = call.state.versions_of(call.subject);
  std::erase_if(against, [](const auto* version) { return version->is_deleted; });
  if (!schema::is_transitive(level) && !against.empty())
    against = {against.back()};
  return problems_with(call, sent, against, loader);
}

outcome<void> require_compatible(const route_call& call, const submission& sent, schema_loader& loader) {
  auto found = problems_in_subject(call, sent, loader);
  if (!found)
    return refuse(std::move(found));
  if (found->empty())
    return {};
  auto message = "Schema being registered is incompatible with an earlier schema for subject " + cited(call.subject)
                 + " at the level " + std::string{schema::name(*call.state.effective_config(call.subject).level)};
  for (const auto& problem : *found)
    message += (&problem == found->data() ? ": " : "; ") + problem;
  return refuse(api_code::incompatible, std::move(message));
}

outcome<void> require_valid(const route_call& call, const submission& sent) {
  if (!sent.parsed)
    return refuse(sent.parsed.error().code, sent.parsed.error().message);
  if (auto valid = (*sent.parsed)->check_strictly(); !valid)
    return refuse(api_code::invalid_schema,
                  "Invalid schema: "
                      + (call.may_see_references(sent.content) ? valid.error().detail : std::string{hidden_reason}));
  return {};
}

outcome<void> require_registrable(const route_call& call, const submission& sent) {
  if (sent.id)
    return refuse(api_code::not_permitted,
                  "Subject " + cited(call.subject) + " is not in mode IMPORT, so the registry chooses the id");
  if (!sent.content.rule_set.empty() || call.state.effective_config(call.subject).has_rules)
    return refuse(api_code::not_permitted, "Rule sets are not supported, in a schema or in an imported config");
  for (const auto& reference : sent.content.references)
    if (call.state.find(reference.subject, reference.version)->is_deleted)
      return refuse(api_code::invalid_schema, "Invalid schema: it refers to "
                                                  + label_of(reference.subject, reference.version)
                                                  + ", which is soft-deleted");
  return {};
}

outcome<std::int32_t> next_version(const route_call& call) {
  const auto* last = call.state.latest(call.subject, true);
  if (last && last->version == INT32_MAX)
    return refuse(api_code::not_permitted, "Subject " + cited(call.subject) + " has reached the highest version");
  return last ? last->version + 1 : 1;
}

/// Completes the content of a new id. Its GUID is unique, even if the same text exists in another format.
std::shared_ptr<const schema_content> new_content(const registry_state& state, const submission& sent,
                                                  std::string text) {
  auto content = std::make_shared<schema_content>(sent.content);
  content->text = std::move(text);
  content->search_key = sent.parsed ? sent.prints.identity : digest_of(content->text);
  content->guid = sent.guid.value_or(default_guid(*content));
  while (!sent.guid && state.find_guid(content->guid))
    content->guid = digest_of({content->guid.data(), content->guid.size()});
  return content;
}

route_result write_version(route_call& call, const stored_version& version) {
  call.write({record_type::schema, version.subject, version.version}, encode_version(version));
  return to_text(version_json(version));
}

/// The text is stored as it was sent, even if it does not parse: records that were written with it exist.
route_result import_schema(route_call& call, const submission& sent, schema_loader& loader) {
  if (!sent.id)
    return refuse(api_code::not_permitted,
                  "Subject " + cited(call.subject) + " is in mode IMPORT, so a registration must name its id");
  const auto* owner = call.state.find_id(*sent.id);
  if (owner && !matches(sent, *owner, loader))
    return refuse(api_code::not_permitted, "Id " + std::to_string(*sent.id) + " belongs to a different schema");
  if (!owner && sent.guid && call.state.find_guid(*sent.guid)
      && !matches(sent, *call.state.find_guid(*sent.guid), loader))
    return refuse(api_code::not_permitted, "GUID " + digest_text(*sent.guid) + " belongs to a different schema");
  auto number = sent.version ? *sent.version : next_version(call);
  if (!number)
    return refuse(std::move(number));
  if (const auto* taken = call.state.find(call.subject, *number)) {
    if (taken->id != *sent.id)
      return refuse(api_code::not_permitted,
                    "The id of " + label_of(call.subject, *number) + " is " + std::to_string(taken->id) + " already");
    return to_text(version_json(*taken));
  }
  return write_version(call, {call.subject, *number, *sent.id, false,
                              owner ? owner->content : new_content(call.state, sent, sent.content.text)});
}

/// Replaces a submission's schema by its normalized form, unless the client's records would name other messages there.
outcome<void> normalize(submission& sent, schema_loader& loader) {
  auto content = sent.content;
  content.text = (*sent.parsed)->normalized();
  std::ranges::sort(content.references);
  return loader.parse(content).transform([&](const schema::schema_ptr& parsed) {
    if (schema::protobuf::nested_positions(*parsed) != sent.positions)
      return;
    sent.content.text = std::move(content.text);
    sent.content.references = std::move(content.references);
    sent.parsed = parsed;
    sent.prints = fingerprints_of(*parsed);
  });
}

route_result add_version(route_call& call, submission& sent, schema_loader& loader) {
  auto number = next_version(call);
  if (!number)
    return refuse(std::move(number));
  if (sent.version && *sent.version != *number)
    return refuse(api_code::invalid_version,
                  "The next version of subject " + cited(call.subject) + " is " + std::to_string(*number));
  auto valid =
      require_registrable(call, sent).and_then([&] { return require_compatible(call, sent, loader); }).and_then([&] {
        return sent.normalize ? normalize(sent, loader) : outcome<void>{};
      });
  if (!valid)
    return refuse(std::move(valid));
  if (const auto* latest = call.state.latest(call.subject)) { // imported rules may encrypt fields, so they stay
    sent.content.rule_set = latest->content->rule_set;
    if (!sent.has_metadata)
      sent.content.metadata = latest->content->metadata;
  }
  if (const auto* same = find_anywhere(call.state, sent, loader))
    return write_version(call, {call.subject, *number, same->id, false, same->content});
  if (call.state.highest_id() == INT32_MAX)
    return refuse(api_code::not_permitted, "No id is left: a schema has the id 2147483647");
  sent.guid.reset();
  return write_version(call, {call.subject, *number, call.state.highest_id() + 1, false,
                              new_content(call.state, sent, (*sent.parsed)->text())});
}

} // namespace

route_result register_schema(route_call& call) {
  schema_loader loader{call.state};
  auto sent = read_submission(call, loader);
  if (!sent)
    return refuse(std::move(sent));
  auto is_import = call.state.effective_mode(call.subject) == import_mode;
  auto wants_new_version = !is_import && sent->version && sent->version == next_version(call).value_or(0);
  if (const auto* found = wants_new_version ? nullptr : find_in_subject(call, *sent, loader, false)) {
    // Few clients write nested messages, so one is not refused for its numbering, and no old schema becomes the latest.
    if (!is_import && found == call.state.latest(call.subject) && call.rules.read_only_reason.empty()
        && call.require_writable() && !numbers_alike(*sent, *found, loader))
      if (auto added = add_version(call, *sent, loader))
        return added;
    if (sent->id.value_or(found->id) == found->id
        && (!is_import || sent->version.value_or(found->version) == found->version))
      return to_text(version_json(*found));
    if (!is_import)
      return refuse(api_code::id_mismatch, "The schema is registered with the id " + std::to_string(found->id));
  }
  if (is_import)
    return import_schema(call, *sent, loader);
  return call.require_writable().and_then([&] { return require_valid(call, *sent); }).and_then([&] {
    return add_version(call, *sent, loader);
  });
}

route_result look_up_schema(route_call& call) {
  if (!call.state.latest(call.subject, call.flag("deleted")))
    return call.no_such_subject();
  schema_loader loader{call.state};
  auto sent = read_submission(call, loader);
  if (!sent)
    return refuse(std::move(sent));
  if (const auto* found = find_in_subject(call, *sent, loader, call.flag("deleted")))
    return formatted_version(call, *found);
  if (!sent->parsed)
    return refuse(std::move(sent->parsed));
  return refuse(api_code::no_schema, "Schema not found under subject " + cited(call.subject));
}

route_result test_compatibility(route_call& call) {
  schema_loader loader{call.state};
  auto sent = read_submission(call, loader);
  if (!sent)
    return refuse(std::move(sent));
  if (auto valid = require_valid(call, *sent); !valid && call.flag("verbose"))
    return to_text({{"is_compatible", false}, {"messages", json::array({valid.error().message})}});
  else if (!valid)
    return refuse(std::move(valid));
  auto against_one = [&]() -> outcome<problems> {
    auto version = call.selected_version(false);
    if (version)
      return problems_with(call, *sent, {*version}, loader);
    if (version.error().code == api_code::no_subject
        && strings::to_number<std::int32_t>(call.selector).value_or(-1) == -1)
      return {}; // it would be the first version
    return refuse(std::move(version));
  };
  return (call.selector.empty() ? problems_in_subject(call, *sent, loader) : against_one())
      .transform([&](const auto& found) {
        json verdict{{"is_compatible", found.empty()}};
        if (call.flag("verbose"))
          verdict["messages"] = found;
        return to_text(verdict);
      });
}

} // namespace troupe::registry
