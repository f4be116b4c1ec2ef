#include "actors/builtin/option_reader.hpp"

#include "config/text/quantity.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

namespace troupe::builtin {

void option_reader::since(metadata_level release, std::initializer_list<std::string_view> keys) {
  for (const auto key : keys)
    if (has(key))
      levels_[std::string{key}] = static_cast<std::int16_t>(release);
}

std::string option_reader::text(const std::string& key, const std::string& by_default) {
  if (std::ranges::count(known_, key) == 0)
    known_.push_back(key);
  if (lists_.contains(key) && lists_[key].size() != 1)
    reject(key, "takes one value, not a list");
  return has(key) ? options_[key] : by_default;
}

std::string option_reader::required_text(const std::string& key) {
  auto value = text(key);
  if (value.empty())
    reject(key, "is required");
  return value;
}

std::chrono::milliseconds option_reader::duration(const std::string& key, std::chrono::milliseconds by_default,
                                                  std::int64_t least_ms) {
  const auto written = text(key, config::format_duration(by_default.count()));
  const std::chrono::milliseconds value{config::parse_duration_ms(written).value_or(-1)};
  const auto lacks_unit = config::parse_integer(written).value_or(0) != 0;
  if (value.count() >= least_ms && value <= std::chrono::days{3650} && !lacks_unit)
    return value;
  if (has(key))
    reject(key, "must be a duration with a unit, such as \"30s\", from " + std::to_string(least_ms) + "ms to 3650d");
  return by_default;
}

std::unique_ptr<RE2> option_reader::pattern(const std::string& key) {
  auto compile = [&](const std::string& source) {
    auto compiled = std::make_unique<RE2>(source, RE2::Quiet);
    if (!compiled->ok())
      reject(key, "is not a valid regular expression: " + compiled->error());
    return compiled->ok() ? std::move(compiled) : nullptr;
  };
  if (const auto items = lists_.extract(key); items && items.mapped().empty())
    reject(key, "is an empty list; remove it");
  else if (items && items.mapped().size() > 1
           && std::ranges::all_of(items.mapped(), [&](const auto& item) { return compile(item) != nullptr; }))
    options_[key] = "(?:" + strings::join(items.mapped(), ")|(?:") + ")";
  const auto source = text(key);
  return has(key) ? compile(source) : nullptr;
}

std::unique_ptr<RE2> option_reader::ordered_pattern(const std::string& key) {
  const auto items = lists_.contains(key) ? lists_[key] : std::vector<std::string>{};
  if (auto any = pattern(key); !any || items.size() < 2)
    return any;
  // An alternation prefers the leftmost match, so all matches must begin at the start.
  options_[key] = strings::join(items, "|", [](const std::string& item) {
    return (item.starts_with('^') && item.find('|') == item.npos ? "(?:" : "^(?s:.*?)(?:") + item + ')';
  });
  return pattern(key);
}

void option_reader::ignore_empty_list(const std::string& key, const std::optional<std::string>& replacement) {
  if (!lists_.contains(key) || !lists_[key].empty())
    return;
  lists_.erase(key);
  options_.erase(key);
  if (replacement)
    options_[key] = *replacement;
  warn(key, "is an empty list, which lets every record pass; remove it");
}

std::vector<std::string> option_reader::list(const std::string& key, bool keeps_repeats) {
  using schema::json::kind;
  if (const auto items = lists_.extract(key); items && items.mapped().size() != 1) {
    auto array = schema_client::json_node(kind::array);
    for (const auto& item : items.mapped())
      array.items.push_back(schema_client::json_node(kind::string, item));
    options_[key] = to_text(array);
  }
  const auto written = text(key, "[]");
  const auto array = schema_client::document_of(written);
  if (!array.is(kind::array))
    return {written};
  std::vector<std::string> items;
  for (const auto& item : array.items)
    if (keeps_repeats || std::ranges::count(items, item.text) == 0)
      items.push_back(item.text);
  return items;
}

std::map<std::string, std::string> option_reader::table(const std::string& key) {
  text(key);
  if (has(key))
    reject(key, "must be a table with at least one entry, such as { name = \"value\" }");
  const auto prefix = key + '.';
  std::map<std::string, std::string> entries;
  for (const auto& [name, value] : options_)
    if (name.starts_with(prefix))
      entries.emplace(name.substr(prefix.size()), text(name));
  return entries;
}

template <class Item>
std::vector<Item> option_reader::parsed_list(const std::string& key) {
  std::vector<Item> items;
  for (const auto& written : list(key))
    if (auto item = Item::parse(written))
      items.push_back(std::move(*item));
    else
      reject(key, "is invalid: " + item.error().detail);
  return items;
}

std::vector<field_path> option_reader::fields(const std::string& key) { return parsed_list<field_path>(key); }

std::vector<field_condition> option_reader::conditions(const std::string& key) {
  return parsed_list<field_condition>(key);
}

std::vector<field_path> option_reader::value_fields(const std::string& key) {
  auto paths = fields(key);
  if (std::ranges::any_of(paths, &field_path::is_on_key))
    reject(key, "takes only fields of the value; write value.key for a field that is named key");
  return paths;
}

void option_reader::reject(const std::string& key, const std::string& why) {
  if (std::ranges::count(problems_, key, &problem_list::value_type::first) == 0)
    problems_.emplace_back(key, printable("options." + key + ' ' + why));
}

void option_reader::warn(const std::string& key, const std::string& why) {
  warnings_.emplace_back(key, printable("options." + key + ' ' + why));
}

void option_reader::reject_unknown() {
  for (const auto& [key, value] : options_)
    if (std::ranges::count(known_, key) == 0) {
      const std::string meant{config::nearest(key, {known_.begin(), known_.end()})};
      reject(key,
             "is unknown; "
                 + (meant.empty() ? "this type has " + strings::join(known_, ", ") : "did you mean '" + meant + "'?"));
    }
}

void option_reader::require_valid() const {
  if (!problems_.empty())
    throw std::invalid_argument{problems_.front().second};
}

} // namespace troupe::builtin
