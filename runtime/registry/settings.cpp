// The routes below /config and /mode, for one subject or for all.
#include "runtime/base/strings.hpp"
#include "runtime/registry/route_call.hpp"

namespace troupe::registry {

namespace {

/// Confluent's settings that change what a registration does, so that ignoring them would mislead.
/// Each has the JSON value that describes what this registry does, if there is one.
constexpr std::pair<const char*, std::string_view> fixed_settings[]{{"alias", R"("")"},
                                                                    {"aliasForDeks", R"("")"},
                                                                    {"compatibilityGroup", R"("")"},
                                                                    {"compatibilityPolicy", R"("STRICT")"},
                                                                    {"defaultMetadata", ""},
                                                                    {"overrideMetadata", ""},
                                                                    {"defaultRuleSet", ""},
                                                                    {"overrideRuleSet", ""},
                                                                    {"validateFields", "false"},
                                                                    {"validateNewSchemas", "true"},
                                                                    {"validateRules", "true"}};

/// `rest` is a body without the settings that have been applied.
outcome<void> require_no_other_setting(const json& rest) {
  for (const auto& setting : rest.items())
    if (!is_blank(setting.value()))
      return refuse(api_code::not_permitted, "The setting " + cited(setting.key()) + " is not supported");
  return {};
}

bool falls_back(const route_call& call) { return call.subject.empty() || call.flag("defaultToGlobal"); }

std::string mode_response(std::string_view mode) { return to_text({{"mode", mode}}); }

bool has_live_versions(const route_call& call) {
  if (!call.subject.empty())
    return call.state.latest(call.subject) != nullptr;
  auto found = false;
  call.state.for_each_with_prefix({}, [&](const stored_version& version) {
    found = !version.is_deleted;
    return !found;
  });
  return found;
}

} // namespace

route_result get_config(route_call& call) {
  if (!falls_back(call) && !call.state.config_of(call.subject))
    return refuse(api_code::no_subject_config,
                  "Subject " + cited(call.subject) + " does not have subject-level compatibility configured");
  return to_text(config_json(call.state.effective_config(call.subject)));
}

route_result set_config(route_call& call) {
  auto body = call.require_writable().and_then([&] { return call.body(); });
  if (!body)
    return refuse(std::move(body));
  for (const auto& [name, value] : fixed_settings)
    if (auto given = take_text(*body, name); !given.empty() && given != value)
      return refuse(api_code::not_permitted, "The setting " + std::string{name} + " is not supported"
                                                 + (value.empty() ? "" : ", except as " + std::string{value}));
  auto normalize = take_flag(*body, "normalize");
  if (!normalize)
    return refuse(api_code::bad_request, "Invalid request body: " + normalize.error().detail);
  auto level_name = take_string(*body, "compatibility").value_or("");
  // The name in a response, which some clients send back beside the new level.
  if (auto returned = take_string(*body, "compatibilityLevel").value_or(""); !level_name)
    level_name = returned;
  auto level = schema::parse_compatibility(level_name.value_or(""));
  if (!level && (level_name || !*normalize))
    return refuse(api_code::invalid_level,
                  "Invalid compatibility level: set \"compatibility\" to NONE, BACKWARD, FORWARD, "
                  "FULL, BACKWARD_TRANSITIVE, FORWARD_TRANSITIVE or FULL_TRANSITIVE");
  if (auto known = require_no_other_setting(*body); !known)
    return refuse(std::move(known));
  const auto* before = call.state.config_of(call.subject);
  auto config = before ? *before : stored_config{};
  auto echo = json::object();
  if (level) {
    config.level = level;
    echo["compatibility"] = schema::name(*level);
  }
  if (*normalize) {
    config.normalize = *normalize;
    echo["normalize"] = **normalize;
  }
  call.write({record_type::config, call.subject}, encode_config(call.subject, config));
  return to_text(echo);
}

route_result delete_config(route_call& call) {
  if (auto writable = call.require_writable(); !writable)
    return refuse(std::move(writable));
  if (call.state.config_of(call.subject))
    call.write_tombstones({record_type::config, call.subject});
  else if (!call.subject.empty())
    return refuse(api_code::no_subject, "Subject " + cited(call.subject) + " has no config of its own");
  return to_text(config_json(call.state.effective_config(call.subject)));
}

route_result get_mode(route_call& call) {
  if (!falls_back(call) && !call.state.mode_of(call.subject))
    return refuse(api_code::no_subject_mode,
                  "Subject " + cited(call.subject) + " does not have subject-level mode configured");
  return mode_response(call.rules.read_only_reason.empty() ? call.state.effective_mode(call.subject) : read_only_mode);
}

route_result set_mode(route_call& call) {
  auto body = call.body();
  if (!body)
    return refuse(std::move(body));
  constexpr std::array modes{read_write_mode, read_only_mode, read_only_override_mode, import_mode};
  auto wanted = take_string(*body, "mode").value_or("").value_or("");
  const auto* mode = std::ranges::find_if(modes, [&](auto one) { return strings::equal_ignoring_case(one, wanted); });
  if (mode == modes.end())
    return refuse(api_code::invalid_mode,
                  "Invalid mode: set \"mode\" to READWRITE, READONLY, READONLY_OVERRIDE or IMPORT");
  if (auto known = require_no_other_setting(*body); !known)
    return refuse(std::move(known));
  if (*mode == import_mode) {
    // An import chooses ids, which all subjects share.
    if (auto allowed = call.require(acl_operation::alter_configs, global_scope); !allowed)
      return refuse(std::move(allowed));
    if (call.state.effective_mode(call.subject) != import_mode && !call.flag("force") && has_live_versions(call))
      return refuse(api_code::not_permitted, "Cannot import since schemas exist; set force=true to import anyway");
  }
  call.write({record_type::mode, call.subject}, encode_mode(call.subject, *mode));
  return mode_response(*mode);
}

route_result delete_mode(route_call& call) {
  if (call.state.mode_of(call.subject))
    call.write_tombstones({record_type::mode, call.subject});
  else if (!call.subject.empty())
    return refuse(api_code::no_subject, "Subject " + cited(call.subject) + " has no mode of its own");
  return mode_response(call.state.effective_mode(call.subject));
}

} // namespace troupe::registry
