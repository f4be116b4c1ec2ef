// What http_listener parses and writes: Last-Event-ID, a body of lines, and any record as an event.
#include "actors/http_listener/record_text.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <nlohmann/json.hpp>

using namespace troupe;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string input(data, data + size);
  if (const auto position = http_listener::parse_event_id(input)) {
    std::string id;
    http_listener::append_event_id(*position, id);
    CHECK(http_listener::parse_event_id(id) == position);
  }
  const auto lines = http_listener::record_lines(input, 10);
  CHECK(lines.size() <= 11);
  for (const auto line : lines)
    CHECK(!line.empty() && line.find('\n') == line.npos);

  auto record = client::make_record(input, input);
  record.timestamp = timestamp_ms{1};
  record.headers.push_back({is_utf8(input) ? input : "name", bytes::copy_of(input)});
  const auto batch = client::make_batch("t", partition_id{0}, offset{0}, {record}).value();
  std::string event;
  http_listener::append_record_event({{}, {1}}, partition_id{0}, *batch.begin(), event);
  const auto parts = strings::split(event, '\n');
  CHECK(parts.size() == 4 && parts[1].starts_with("data: ") && event.find('\r') == event.npos && is_utf8(event));
  const auto object = nlohmann::json::parse(parts[1].substr(6));
  CHECK(object.size() == 6 && (!is_utf8(input) || object["key"] == input));
  return 0;
}
