#include "actors/builtin/json_reader.hpp"

#include "runtime/schema_client/record_filter.hpp"

#include <simdjson.h>

namespace troupe::builtin {

namespace {

namespace ondemand = simdjson::ondemand;

/// The parser keeps several times the size of its largest document.
constexpr std::size_t ordinary_json_max_bytes = 64 << 10;
constexpr int ordinary_json_max_depth = 32;

bool read_json_value(ondemand::value from, json::value& into, int depth);

json::value& reused_item(json::value& parent, std::size_t index) {
  return index < parent.items.size() ? parent.items[index] : parent.items.emplace_back();
}

bool read_json_object(ondemand::object from, json::value& into, int depth) {
  auto has_same_keys = into.is(json::kind::object);
  const auto count_before = into.items.size();
  std::size_t count = 0;
  for (auto member : from) {
    std::string_view key;
    ondemand::value value;
    auto& item = reused_item(into, count++);
    if (member.unescaped_key().get(key) || member.value().get(value) || !read_json_value(value, item, depth + 1))
      return false;
    if (item.key != key) {
      item.key = key;
      has_same_keys = false;
    }
  }
  into.type = json::kind::object;
  into.text.clear();
  into.items.resize(count);
  return (has_same_keys && count == count_before) || !into.index_members();
}

bool read_json_array(ondemand::array from, json::value& into, int depth) {
  std::size_t count = 0;
  for (auto element : from)
    if (ondemand::value value; element.get(value) || !read_json_value(value, reused_item(into, count++), depth + 1))
      return false;
  into.type = json::kind::array;
  into.text.clear();
  into.items.resize(count);
  return true;
}

bool read_json_value(ondemand::value from, json::value& into, int depth) {
  auto token = from.raw_json_token();
  if (ondemand::object object; token.starts_with('{'))
    return depth < ordinary_json_max_depth && !from.get(object) && read_json_object(object, into, depth);
  if (ondemand::array array; token.starts_with('['))
    return depth < ordinary_json_max_depth && !from.get(array) && read_json_array(array, into, depth);
  into.items.clear();
  if (token.starts_with('"')) {
    const auto is_valid = !from.get(token);
    into.type = json::kind::string;
    into.text = token;
    return is_valid;
  }
  into.text = token = token.substr(0, token.find_last_not_of(" \t\r\n") + 1); // a number keeps its digits
  into.type = token == "null"                       ? json::kind::null
              : token == "true" || token == "false" ? json::kind::boolean
                                                    : json::kind::number;
  return !into.is(json::kind::number) || (token != "-0" && schema_client::is_number_text(into.text));
}

} // namespace

struct json_reader::parser {
  bool read_object(std::string_view text, json::value& into) {
    padded.assign(text).append(simdjson::SIMDJSON_PADDING, ' ');
    ondemand::document document;
    ondemand::object object;
    return !tokens.iterate(padded.data(), text.size(), padded.size()).get(document)
           && !document.get_object().get(object) && read_json_object(object, into, 0)
           && document.current_location().error() == simdjson::OUT_OF_BOUNDS;
  }

  ondemand::parser tokens;
  std::string padded;
};

json_reader::json_reader() : parser_(std::make_unique<parser>()) {}
json_reader::json_reader(json_reader&& other) noexcept = default;
json_reader::~json_reader() = default;

void json_reader::read(std::string_view text, json::value& document) {
  has_read_long_text_ |= text.size() > kept_json_max_bytes;
  if (!text.starts_with('{') || text.size() > ordinary_json_max_bytes || !parser_->read_object(text, document))
    document = schema_client::document_of(text);
}

} // namespace troupe::builtin
