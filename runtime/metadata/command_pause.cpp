#include "runtime/metadata/command_pause.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/actor_definition.hpp"
#include "runtime/metadata/configs/config_value.hpp"

#include <format>

namespace troupe::metadata {

namespace {

constexpr std::string_view command_pause_value = "by-command";

struct held_actor {
  std::string name;
  actor_pause pause;
};

/// The actor that is being renamed to `name`.
std::optional<held_actor> find_source(const metadata_image& image, const std::string& name) {
  for (const auto& [other, configs] : image.actors())
    if (const auto value = value_or_empty(configs, actor_paused_key); value.contains(':'))
      if (auto pause = parse_pause(value); pause.renamed_to == name)
        return held_actor{other, std::move(pause)};
  return std::nullopt;
}

std::unexpected<error> superseded_run_error() {
  return fail(errc::invalid_request, "another run of this rename has taken over");
}

/// A restore brings an actor's pause along as it is.
result<void> check_first_pause(const metadata_image& image, const std::string& actor, const actor_pause& wanted) {
  if (wanted.run == 0 || !wanted.renamed_to.empty())
    return {};
  const auto source = find_source(image, actor);
  return source && source->pause.run == wanted.run ? result<void>{} : superseded_run_error();
}

/// Whether a command may replace the pause `before`.
result<void> check_next_pause(const metadata_image& image, const std::string& actor, const actor_pause& before,
                              const actor_pause& after) {
  if (const auto source = find_source(image, actor))
    return std::unexpected{unfinished_command_error(source->name, source->pause)};
  const auto is_other_command = !before.command.empty() && !after.command.empty() && after.command != before.command;
  const auto& new_name = before.renamed_to.empty() ? after.renamed_to : before.renamed_to;
  const auto gives_up = after.renamed_to.empty();
  if (is_other_command || (!before.renamed_to.empty() && (gives_up ? after.run == 0 : after.renamed_to != new_name)))
    return std::unexpected{unfinished_command_error(actor, before)};
  if (after.run != before.run + (gives_up ? 0 : 1))
    return superseded_run_error();
  if (new_name.empty())
    return {};
  if (image.actors().find(new_name) != nullptr)
    return fail(errc::invalid_request, "actor '" + printable(new_name) + "' already exists");
  if (const auto rival = find_source(image, new_name); rival && rival->name != actor)
    return std::unexpected{unfinished_command_error(rival->name, rival->pause)};
  return {};
}

} // namespace

actor_pause parse_pause(std::string_view value) {
  auto parts = strings::split(value, ':');
  parts.resize(4);
  return {parts[0] == command_pause_value, std::string{parts[1]}, std::string{parts[2]},
          strings::to_number<std::int32_t>(parts[3]).value_or(0)};
}

std::string to_config_value(const actor_pause& pause) {
  auto value = std::format("{}:{}", pause.is_by_command ? command_pause_value : "true", pause.command);
  if (pause.run > 0)
    value += std::format(":{}:{}", pause.renamed_to, pause.run);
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

result<void> check_is_not_renamed(const metadata_image& image, const std::string& actor) {
  if (const auto source = find_source(image, actor))
    return std::unexpected{unfinished_command_error(source->name, source->pause)};
  const auto* known = image.actors().find(actor);
  const auto pause = parse_pause(known == nullptr ? "" : value_or_empty(*known, actor_paused_key));
  return pause.renamed_to.empty() ? result<void>{} : std::unexpected{unfinished_command_error(actor, pause)};
}

result<std::string> pause_after(const metadata_image& image, const std::string& actor, std::string_view wanted) {
  wanted = strings::trim(wanted);
  if (wanted.empty() || wanted.starts_with("false"))
    return check_is_not_renamed(image, actor).transform([] { return std::string{}; });
  const auto* known = image.actors().find(actor);
  const auto stored = known == nullptr ? "" : value_or_empty(*known, actor_paused_key);
  const auto before = parse_pause(stored);
  auto after = before;
  after.is_by_command = false;
  if (wanted.contains(':')) {
    after = parse_pause(wanted);
    auto allowed =
        known == nullptr ? check_first_pause(image, actor, after) : check_next_pause(image, actor, before, after);
    if (!allowed)
      return fail(std::move(allowed));
    after.is_by_command &= stored.empty() || before.is_by_command;
    after.run = after.renamed_to.empty() ? 0 : after.run;
  }
  return after.command.empty() ? "true" : to_config_value(after);
}

} // namespace troupe::metadata
