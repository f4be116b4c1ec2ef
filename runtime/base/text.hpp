// UTF-8, and text that a client chose, made safe for terminals and logs.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace troupe {

struct utf8_character {
  char32_t code_point = 0;
  std::size_t size_bytes = 0;
};

/// The first character, if the text starts with a well-formed UTF-8 sequence (RFC 3629).
std::optional<utf8_character> first_character(std::string_view text) noexcept;

/// Whether all of the text is well-formed UTF-8.
bool is_utf8(std::string_view text) noexcept;

/// `code_point` is at most U+10FFFF, and no surrogate.
void append_utf8(std::string& text, char32_t code_point);

/// Without the UTF-8 byte order mark that some editors put at the start of a file.
std::string_view without_byte_order_mark(std::string_view text) noexcept;

/// True for characters that act on a terminal: C0, DEL, C1, line separators and bidirectional overrides.
bool is_control(char32_t code_point) noexcept;

/// The text on one line. Control characters and malformed UTF-8 become \n, \r, \t or \xHH for each byte, which is how
/// bash's $'...' reads them back.
std::string printable(std::string_view text);

/// The number of code points in well-formed UTF-8.
std::size_t character_count(std::string_view text) noexcept;

} // namespace troupe
