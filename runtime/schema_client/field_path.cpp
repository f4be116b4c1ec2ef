#include "runtime/schema_client/field_path.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/schema_client/legacy_text.hpp"

namespace troupe::schema_client {

namespace {

/// Removes `name` if the steps start with it.
bool take_name(std::string_view& steps, std::string_view name) {
  if ((steps.size() > name.size() && steps[name.size()] != '.') || !steps.starts_with(name))
    return false;
  steps.remove_prefix(std::min(name.size() + 1, steps.size()));
  return true;
}

std::string_view first_step(std::string_view steps) { return steps.substr(0, steps.find('.')); }

bool has_field(const schema::json::value& node, std::string_view steps) {
  if (steps.empty())
    return true;
  if (!node.is(schema::json::kind::array))
    return std::ranges::any_of(node.items, [steps](const auto& member) {
      auto rest = steps;
      return take_name(rest, member.key) && has_field(member, rest);
    });
  if (const auto* element = take_step(node, steps))
    return has_field(*element, steps);
  return std::ranges::any_of(node.items, [steps](const auto& element) { return has_field(element, steps); });
}

} // namespace

result<field_path> field_path::parse(std::string_view text) {
  text = strings::trim(text, " \t");
  if (text.empty())
    return fail(errc::invalid_argument, "write the name of a field, such as customer.country");
  if (text.find_first_of("[]") != text.npos)
    return fail(errc::invalid_argument, "write items.0.name for one element of an array, or items.name for any");
  if (text.starts_with('.')) // as in jq
    text.remove_prefix(1);
  field_path path{.name = std::string{text}};
  path.is_on_key = !take_name(text, "value") && take_name(text, "key");
  path.steps = text;
  return path;
}

const schema::json::value* take_step(const schema::json::value& node, std::string_view& steps) {
  if (node.is(schema::json::kind::array)) {
    const auto index = strings::to_number<std::size_t>(first_step(steps));
    return index && *index < node.items.size() && take_name(steps, first_step(steps)) ? &node.items[*index] : nullptr;
  }
  const schema::json::value* chosen = nullptr;
  for (std::size_t end = 0; end < steps.size();) {
    end = steps.find('.', end + 1);
    if (const auto* member = node.find(steps.substr(0, end));
        member && (!chosen || !has_field(*chosen, steps.substr(chosen->key.size() + 1))))
      chosen = member;
  }
  if (chosen)
    steps.remove_prefix(std::min(chosen->key.size() + 1, steps.size()));
  return chosen;
}

const schema::json::value* find_field(const schema::json::value& document, std::string_view steps) {
  const auto* node = &document;
  while (node && !steps.empty())
    node = take_step(*node, steps);
  return node;
}

void choose_fields(schema::json::value& document, const std::vector<std::string_view>& paths, field_choice choice) {
  const auto is_array = document.is(schema::json::kind::array);
  auto kept_end = document.items.begin();
  std::vector<std::string_view> below;
  std::string position;
  for (std::size_t index = 0; auto& child : document.items) {
    const auto& name = is_array ? position = std::to_string(index++) : child.key;
    below.clear();
    const auto is_named = std::ranges::any_of(paths, [&](auto steps) {
      if (!take_name(steps, name) && (!is_array || strings::to_number<std::size_t>(first_step(steps))))
        return false;
      if (!steps.empty())
        below.push_back(steps);
      return steps.empty();
    });
    const auto is_parent = !is_named && !below.empty() && child.type >= schema::json::kind::array;
    if (is_parent)
      choose_fields(child, below, choice);
    if (is_parent || is_named == (choice == field_choice::keep))
      if (auto& place = *kept_end++; &place != &child)
        place = std::move(child);
  }
  if (kept_end == document.items.end())
    return;
  document.items.erase(kept_end, document.items.end());
  if (!is_array)
    document.index_members();
}

schema::json::value json_node(schema::json::kind type, std::string_view text, std::string_view key) {
  return {type, std::string{key}, std::string{text}, {}, {}};
}

schema::json::value document_of(std::optional<std::string_view> text) {
  auto document = schema::json::parse(text.value_or("null"), schema::json::input::schemaless_record);
  if (const auto converted = document ? std::nullopt : converted_to_utf8(text.value_or("")))
    document = schema::json::parse(*converted, schema::json::input::schemaless_record);
  return document ? std::move(*document) : json_node(schema::json::kind::string, text.value_or(""));
}

} // namespace troupe::schema_client
