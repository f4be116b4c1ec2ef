// The frame around footers, pages, manifests and heads: magic and version, content, CRC-32C.
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/base/cursor.hpp"
#include <troupe/error.hpp>

#include <functional>

namespace troupe::tier {

/// `magic` has seven characters; the version follows as a digit. It is 2 if the content goes on where 0.3.0 ends it.
bytes encode_framed(std::string_view magic, const std::function<void(write_cursor&)>& write, bool is_extended = false);
/// `read` fails the cursor on invalid content. Errors: corrupt; wrong_format if a newer release wrote it.
result<void> decode_framed(std::string_view magic, std::string_view data,
                           const std::function<void(read_cursor&)>& read);

template <class Named>
void read_named(read_cursor& in, Named& value) {
  value = Named{in.number<typename Named::rep>()};
}

/// Names the object in a decoder's error.
template <class T>
result<T> in_object(const std::string& key, result<T> decoded) {
  return decoded ? std::move(decoded) : fail(decoded.error().code, "object " + key + ": " + decoded.error().detail);
}

} // namespace troupe::tier
