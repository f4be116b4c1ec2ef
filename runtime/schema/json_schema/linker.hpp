#pragma once

#include "runtime/schema/json_schema/node.hpp"

namespace troupe::schema::json_schema {

/// Fills a document whose references are set: reads its nodes, resolves every `$ref` within it or to one of its
/// references, and refuses a cycle that never descends into the instance.
result<void> parse_document(std::string_view text, document& parsed);

/// Compiles the regular expressions.
result<void> check_patterns(const document& parsed);

} // namespace troupe::schema::json_schema
