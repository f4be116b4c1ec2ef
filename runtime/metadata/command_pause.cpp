#include "runtime/metadata/command_pause.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/actor_definition.hpp"
#include "runtime/metadata/configs/config_value.hpp"

#include <format>

namespace troupe::metadata {

namespace {

constexpr std::string_view command_pause_value = "by-command";

/// Fails if an actor other than `self` is being renamed to `name`.
result<void> check_is_no_new_name(const metadata_image& image, const std::string& name, const std::string& self) {
  for (const auto& [other, configs] : image.actors())
    if (const auto value = value_or_empty(configs, actor_paused_key); value.contains(':') && other != self)
      if (const auto pause = parse_pause(value); pause.renamed_to == name)
        return std::unexpected{unfinished_command_error(other, pause)};
  return {};
}

/// Whether a command may replace the pause `before`.
bool may_follow(const actor_pause& before, const actor_pause& after) {
  if (!before.command.empty() && !after.command.empty() && after.command != before.command)
    return false;
  if (after.renamed_to.empty())
    return before.renamed_to.empty() || (after.run == before.run && !before.is_copied);
  if (after.is_copied)
    return after.renamed_to == before.renamed_to && after.run == before.run;
  return (before.renamed_to.empty() || after.renamed_to == before.renamed_to) && after.run == before.run + 1
         && !before.is_copied;
}

} // namespace

actor_pause parse_pause(std::string_view value) {
  auto parts = strings::split(value, ':');
  parts.resize(5);
  return {parts[0] == command_pause_value, std::string{parts[1]}, std::string{parts[2]},
          strings::to_number<std::int32_t>(parts[3]).value_or(0), parts[4] == "copied"};
}

std::string to_config_value(const actor_pause& pause) {
  auto value = std::format("{}:{}", pause.is_by_command ? command_pause_value : "true", pause.command);
  if (pause.run > 0)
    value += std::format(":{}:{}{}", pause.renamed_to, pause.run, pause.is_copied ? ":copied" : "");
  return value;
}

error unfinished_command_error(const std::string& actor, const actor_pause& pause) {
  if (pause.renamed_to.empty())
    return {errc::invalid_request,
            std::format("actor '{0}' is paused by a {1} that has not finished. If that was interrupted, run it again; "
                        "if the pause remains, run `troupe actor resume {0}`",
                        actor, printable(pause.command))};
  return {errc::invalid_request, std::format("actor '{0}' is being renamed to '{1}'. If "
                                             "that was interrupted, run `troupe actor rename {0} {1}` again",
                                             actor, printable(pause.renamed_to))};
}

result<std::string> pause_after(const metadata_image& image, const std::string& actor, std::string_view wanted) {
  wanted = strings::trim(wanted);
  const auto* known = image.actors().find(actor);
  const auto stored = known == nullptr ? "" : value_or_empty(*known, actor_paused_key);
  const auto before = parse_pause(stored);
  const auto is_renamed = !before.renamed_to.empty();
  if (wanted.empty() || wanted.starts_with("false")) {
    if (is_renamed)
      return std::unexpected{unfinished_command_error(actor, before)};
    const auto starts = known == nullptr || !stored.empty();
    return (starts ? check_is_no_new_name(image, actor, actor) : result<void>{}).transform([] {
      return std::string{};
    });
  }
  auto after = wanted.contains(':') ? parse_pause(wanted) : before;
  if (!wanted.contains(':')) {
    after.is_by_command = false;
  } else if (!may_follow(before, after)) {
    return std::unexpected{unfinished_command_error(actor, before.command.empty() ? after : before)};
  } else if (after.renamed_to.empty()) {
    after.run = 0;
  } else if (auto is_free = check_is_no_new_name(image, after.renamed_to, actor); !is_free) {
    return fail(std::move(is_free));
  }
  if (after.is_copied) // a user may have paused it during the copy
    after.is_by_command &= before.is_by_command;
  return after.command.empty() ? "true" : to_config_value(after);
}

} // namespace troupe::metadata
