#include "runtime/schema/compatibility.hpp"

#include "runtime/schema/letter_case.hpp"

namespace troupe::schema {

namespace {

constexpr std::array<std::string_view, 7> level_names{
    "NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"};

} // namespace

std::string_view name(compatibility level) noexcept { return level_names[static_cast<std::size_t>(level)]; }

std::optional<compatibility> parse_compatibility(std::string_view text) noexcept {
  return enumerator_named<compatibility>(level_names, text);
}

bool is_transitive(compatibility level) noexcept { return name(level).ends_with("_TRANSITIVE"); }

std::vector<std::string> check_compatibility(compatibility level, const parsed_schema& candidate,
                                             std::span<const schema_version> earlier) {
  if (level == compatibility::none || earlier.empty())
    return {};
  if (!is_transitive(level))
    earlier = earlier.last(1);
  std::vector<std::string> messages;
  for (auto old = earlier.rbegin(); old != earlier.rend() && messages.empty(); ++old) {
    auto version = "version " + std::to_string(old->version);
    if (level != compatibility::forward && level != compatibility::forward_transitive)
      for (const auto& problem : can_read(candidate, *old->schema))
        messages.push_back("the new schema cannot read data of " + version + ": " + problem.describe());
    if (level != compatibility::backward && level != compatibility::backward_transitive)
      for (const auto& problem : can_read(*old->schema, candidate))
        messages.push_back(version + " cannot read data of the new schema: " + problem.describe());
  }
  return messages;
}

} // namespace troupe::schema
