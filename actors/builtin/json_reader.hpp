// Parses one record after another with simdjson, into a tree whose memory is used again.
#pragma once

#include "runtime/schema/json/value.hpp"

#include <memory>

namespace troupe::builtin {

namespace json = schema::json;

class json_reader {
public:
  json_reader();
  json_reader(json_reader&& other) noexcept;
  ~json_reader();

  /// Gives the same as schema_client::document_of(), which it uses for all but ordinary objects.
  void read(std::string_view text, json::value& document);

private:
  struct parser;
  std::unique_ptr<parser> parser_;
};

} // namespace troupe::builtin
