// A line for `troupe produce` becomes a record or an error, and splitting it at the key separator loses nothing.
#include "actors/operations/byte_format.hpp"
#include "actors/operations/offset_file.hpp"
#include "cli/produce/input_format.hpp"
#include <troupe/check.hpp>

#include <nlohmann/json.hpp>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe::command;
  using namespace troupe::operations;
  input_format keyed{.key_separator = ":"};
  auto line = keyed.clean({reinterpret_cast<const char*>(data), size}, true);
  if (!line)
    return 0;
  for (const auto& [name, format] : byte_formats_by_name())
    if (auto binary = parse_bytes(format, *line))
      CHECK(parse_bytes(format, format_bytes(format, *binary).value_or("?")) == *binary);
  auto offsets = parse_offset_lines(*line);
  CHECK(offsets || offsets.error().detail.starts_with("line "));
  auto split = keyed.parse(*line);
  CHECK(split && (split->key ? split->key->size() + 1 : 0) + split->value->size() == line->size());
  auto parsed = input_format{.kind = input_kind::json_lines, .keeps_partitions = true}.parse(*line);
  CHECK(parsed ? parsed->partition.value() >= -1 && parsed->timestamp.value() >= -1 : !parsed.error().detail.empty());
  auto typed = input_format{.kind = input_kind::json_lines, .has_json_key = true, .has_json_value = true}.parse(*line);
  CHECK(!typed || !typed->value || nlohmann::json::accept(typed->value->view()));
  return 0;
}
