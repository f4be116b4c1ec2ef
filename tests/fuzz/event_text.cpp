// What http_listener parses and writes: Last-Event-ID, a body of lines or an array, a list of headers, and any record
// as an event.
#include "actors/http_listener/passed_headers.hpp"
#include "actors/http_listener/record_text.hpp"
#include "actors/http_listener/request_body.hpp"
#include "actors/http_listener/stream_position.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include <troupe/check.hpp>

#include <nlohmann/json.hpp>

using namespace troupe;

namespace {

/// The JSON library also refuses invalid UTF-8 and lone surrogates, which an element may have. So they are replaced
/// first, by characters that are valid in the same places.
bool has_json_grammar(std::string_view element) {
  std::string text;
  for (const auto next : element) {
    const auto starts_surrogate = text.ends_with("\\u") && (next == 'd' || next == 'D');
    if (starts_surrogate)
      text += '0';
    else if (static_cast<unsigned char>(next) >= 0x80)
      text += 'x';
    else
      text += next;
  }
  try {
    return !nlohmann::json::parse(text).is_discarded();
  } catch (const nlohmann::json::out_of_range&) {
    return true; // an element may also have a number of any size
  } catch (const nlohmann::json::parse_error&) {
    return false;
  }
}

/// Every element is JSON, and whatever the JSON library takes for an array has the same elements here.
void check_array(const std::string& input) {
  const auto elements = http_listener::array_elements(input, SIZE_MAX - 1);
  for (const auto element : elements.value_or(std::vector<std::string_view>{})) {
    CHECK(has_json_grammar(element));
    CHECK(http_listener::string_content(element).has_value() == element.starts_with('"'));
    (void)http_listener::key_in(element, {.steps = "a.0"});
  }
  if (input.find('\0') != input.npos)
    return;
  const auto parsed = nlohmann::json::parse(input, nullptr, false);
  if (!parsed.is_array())
    return;
  CHECK(elements && elements->size() == parsed.size());
  for (std::size_t i = 0; i < parsed.size(); ++i) {
    CHECK(nlohmann::json::parse((*elements)[i]).type() == parsed[i].type());
    if (parsed[i].is_string())
      CHECK(http_listener::string_content((*elements)[i]) == parsed[i].get<std::string>());
  }
}

void check_header_list(const std::string& input) {
  if (!http_listener::header_list_problem(input).empty())
    return;
  const http::http_request request{.query = {{"headers", input}}, .headers = {{"cookie", "1"}, {"troupe.ask", "1"}}};
  CHECK(http_listener::passed_headers(request).empty());
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string input(data, data + size);
  if (const auto position = http_listener::parse_event_id(input)) {
    std::string id;
    http_listener::append_event_id(*position, id);
    CHECK(http_listener::parse_event_id(id) == position);
  }
  check_array(input);
  check_header_list(input);
  const auto lines = http_listener::record_lines(input, 10);
  CHECK(lines.size() <= 11);
  for (const auto line : lines)
    CHECK(!line.empty() && line.find('\n') == line.npos);

  auto record = client::make_record(input, input);
  record.timestamp = timestamp_ms{1};
  record.headers.push_back({is_utf8(input) ? input : "name", bytes::copy_of(input)});
  const auto batch = client::make_batch("t", partition_id{0}, offset{0}, {record}).value();
  const auto event = http_listener::record_event(partition_id{0}, *batch.begin());
  const auto parts = strings::split(event, '\n');
  CHECK(parts.size() == 2 && parts[0].starts_with("data: ") && event.find('\r') == event.npos && is_utf8(event));
  const auto object = nlohmann::json::parse(parts[0].substr(6));
  CHECK(object.size() == 6 && (!is_utf8(input) || object["key"] == input));
  return 0;
}
