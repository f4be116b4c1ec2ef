// From the body of a request to the values and keys of records. Pure.
#pragma once

#include "runtime/schema_client/field_path.hpp"
#include <troupe/error.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::http_listener {

/// Errors: too_large as soon as the content exceeds `max_bytes`, which also bounds the memory; malformed.
result<std::string> gunzip(std::string_view body, std::size_t max_bytes);

/// The lines that are not blank, without their line ends or a byte order mark. It stops after `max` + 1 of them.
std::vector<std::string_view> record_lines(std::string_view body, std::size_t max);

/// The elements of a JSON array, each exactly as it is written. It stops after `max` + 1 of them.
/// Error: malformed, with the place.
result<std::vector<std::string_view>> array_elements(std::string_view body, std::size_t max);

/// The text of an element that is a JSON string, and otherwise nothing. Here and in key_in(), half of a surrogate pair
/// is read as U+FFFD.
std::optional<std::string> string_content(std::string_view element);

/// The key that a script with this field as its `options.key` would use. Nothing if the field is missing or null.
std::optional<std::string> key_in(std::string_view value, const schema_client::field_path& field);

} // namespace troupe::http_listener
