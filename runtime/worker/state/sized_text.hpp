// Text that is preceded by its size, so that more can follow. The keys of reserved tables start with a record's key in
// this form.
//
//     size (4 bytes, big-endian) | text | rest
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::worker {

constexpr std::size_t text_size_bytes = 4;

inline void append_sized(std::string& out, std::string_view text) {
  for (int shift = 24; shift >= 0; shift -= 8)
    out += static_cast<char>(text.size() >> shift);
  out += text;
}

inline std::string sized(std::string_view text, std::string_view rest = {}) {
  std::string out;
  out.reserve(text_size_bytes + text.size() + rest.size());
  append_sized(out, text);
  out += rest;
  return out;
}

struct sized_text {
  std::string_view text;
  std::string_view rest;
};

/// Accepts any bytes.
inline sized_text split_sized(std::string_view data) {
  std::size_t size = 0;
  for (const auto byte : data.substr(0, text_size_bytes))
    size = size << 8 | static_cast<unsigned char>(byte);
  data.remove_prefix(std::min(data.size(), text_size_bytes));
  return {data.substr(0, size), data.substr(std::min(size, data.size()))};
}

inline std::vector<std::string_view> split_all_sized(std::string_view data) {
  std::vector<std::string_view> all;
  for (; !data.empty(); data = split_sized(data).rest)
    all.push_back(split_sized(data).text);
  return all;
}

} // namespace troupe::worker
