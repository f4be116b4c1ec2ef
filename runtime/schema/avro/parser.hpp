#pragma once

#include "runtime/schema/avro/node.hpp"

namespace troupe::schema::avro {

/// Fills a document whose references are set. Names and defaults are not checked.
result<void> parse_document(std::string_view text, document& parsed);

/// Checks the spelling of names and the types of defaults.
result<void> check_names_and_defaults(const document& parsed, std::size_t text_bytes);

} // namespace troupe::schema::avro
