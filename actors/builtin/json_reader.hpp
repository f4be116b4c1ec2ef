// Parses one record after another with simdjson, into a tree whose memory is used again.
#pragma once

#include "runtime/schema/json/value.hpp"

#include <memory>
#include <utility>

namespace troupe::builtin {

namespace json = schema::json;

/// A tree takes up to fifty times the size of its text, so that of a longer one does not outlive its record.
constexpr std::size_t kept_json_max_bytes = 8 << 10;

class json_reader {
public:
  json_reader();
  json_reader(json_reader&& other) noexcept;
  ~json_reader();

  /// Gives the same as schema_client::document_of(), which it uses for all but ordinary objects.
  void read(std::string_view text, json::value& document);
  /// Call it when a record is done. It frees the documents if a text since the last call was long.
  template <class... Documents>
  bool release(Documents&... documents) {
    if (has_read_long_text_)
      ((documents = {}), ...);
    return std::exchange(has_read_long_text_, false);
  }

private:
  struct parser;
  std::unique_ptr<parser> parser_;
  bool has_read_long_text_ = false;
};

} // namespace troupe::builtin
