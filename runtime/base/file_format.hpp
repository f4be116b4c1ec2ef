// Recognizes the files that are mistaken for lines of text.
#pragma once

#include <string_view>

namespace troupe {

/// The program that has compressed a file with these first bytes, such as "gzip". Empty for any other file.
constexpr std::string_view compressor_of(std::string_view start) noexcept {
  if (start.starts_with("\x1f\x8b\x08"))
    return "gzip";
  if (start.starts_with("\x28\xb5\x2f\xfd"))
    return "zstd";
  if (start.starts_with("\3757zXZ"))
    return "xz";
  if (start.starts_with("\x04\x22\x4d\x18"))
    return "lz4";
  if (start.starts_with("PK\x03\x04"))
    return "zip";
  return start.starts_with("BZh") && start.substr(0, 10).ends_with("1AY&SY") ? "bzip2" : "";
}

constexpr bool is_utf16(std::string_view start) noexcept {
  return (start.starts_with("\xff\xfe") || start.starts_with("\xfe\xff"))
         && start.substr(2, 2).find('\0') != start.npos;
}

} // namespace troupe
