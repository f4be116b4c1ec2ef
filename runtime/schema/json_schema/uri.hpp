// As much of RFC 3986 as `$id` and `$ref` need. A URI is only ever a name here.
#pragma once

#include "runtime/schema/json/value.hpp"

namespace troupe::schema::json_schema {

inline std::string_view without_fragment(std::string_view uri) { return uri.substr(0, uri.find('#')); }

/// What follows the `#`, with percent escapes decoded.
std::string fragment_of(std::string_view uri);

/// Neither has a fragment. The base may itself be relative or empty.
std::string resolve_uri(std::string_view base, std::string_view relative);

/// The value at a JSON Pointer (RFC 6901), or null.
const json::value* follow_pointer(const json::value& root, std::string_view pointer);

} // namespace troupe::schema::json_schema
