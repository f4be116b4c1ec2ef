#include "runtime/metadata/command_pause.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <format>

namespace troupe::metadata {

namespace {

constexpr std::string_view command_pause_value = "by-command";

} // namespace

actor_pause parse_pause(std::string_view value) {
  auto parts = strings::split(value, ':');
  parts.resize(3);
  return {parts[0] == command_pause_value, std::string{parts[1]}, std::string{parts[2]}};
}

std::string to_config_value(const actor_pause& pause) {
  return std::format("{}:{}:{}", pause.is_by_command ? command_pause_value : "true", pause.command, pause.renamed_to);
}

error unfinished_command_error(const std::string& actor, const actor_pause& pause) {
  if (pause.renamed_to.empty())
    return {errc::policy_violation,
            std::format("actor '{0}' is paused by a {1} that has not finished. If that was interrupted, run it again; "
                        "if the pause remains, run `troupe actor resume {0}`",
                        actor, printable(pause.command))};
  return {errc::policy_violation, std::format("actor '{0}' is being renamed, and would repeat the work of '{1}'. If "
                                              "that was interrupted, run `troupe actor rename {0} {1}` again",
                                              actor, printable(pause.renamed_to))};
}

result<std::string> pause_after(const std::string& actor, std::string_view stored, std::string_view wanted) {
  wanted = strings::trim(wanted);
  const auto before = parse_pause(stored);
  auto after = parse_pause(wanted);
  const auto resumes = wanted.empty() || wanted.starts_with("false");
  const auto is_renamed = !before.renamed_to.empty();
  const auto is_other_command = !after.command.empty() && after.command != before.command;
  if ((resumes && is_renamed) || (is_other_command && (before.is_by_command || is_renamed)))
    return std::unexpected{unfinished_command_error(actor, before)};
  if (resumes)
    return std::string{};
  if (after.command.empty() && is_renamed)
    after = {.command = before.command, .renamed_to = before.renamed_to};
  return after.is_by_command || !after.renamed_to.empty() ? to_config_value(after) : "true";
}

} // namespace troupe::metadata
