// A record as the console shows it: cut to a size, and as text or hexadecimal digits.
#pragma once

#include "runtime/base/types.hpp"
#include "runtime/record/record_view.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json_fwd.hpp>

namespace troupe::admin {

/// What a schema makes of a key or value.
struct shown_decoding {
  std::int32_t schema_id = 0;
  std::string json{};         ///< as far as it is shown
  std::size_t json_bytes = 0; ///< of the whole
  std::string error{};        ///< instead of the others
};

/// Bytes as far as they are shown.
struct shown_bytes {
  std::string content;
  std::size_t size_bytes = 0;    ///< of the whole
  std::size_t max_bytes = 1'024; ///< shown of text; a quarter of it of binary data
  std::optional<shown_decoding> decoding{};
};

struct shown_record {
  std::int32_t partition = 0;
  offset at;
  timestamp_ms when;
  std::optional<shown_bytes> key;
  std::optional<shown_bytes> value;
  std::vector<std::pair<shown_bytes, std::optional<shown_bytes>>> headers;
};

/// Copies up to `max_bytes` of the key, the value and each header.
shown_record show_record(std::int32_t partition, offset at, timestamp_ms when, const record::record_view& record,
                         std::size_t max_bytes, std::size_t headers_max);
nlohmann::json record_json(const shown_record& record);

} // namespace troupe::admin
