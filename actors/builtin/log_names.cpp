#include "actors/builtin/log_names.hpp"

#include <algorithm>

#include <fnmatch.h>

namespace troupe::builtin {

namespace {

bool is_name_digit(char c) { return c >= '0' && c <= '9'; }

bool has_numbers_between(std::string_view name, std::string_view prefix, std::string_view suffix) {
  if (!name.starts_with(prefix) || !name.substr(prefix.size()).ends_with(suffix))
    return false;
  auto middle = name.substr(prefix.size(), name.size() - prefix.size() - suffix.size());
  return middle.empty()
         || (middle.find_first_of(".-_") == 0 && middle.find_first_not_of(".-_:TZ0123456789") == middle.npos);
}

} // namespace

bool has_wildcard(std::string_view path) { return path.find_first_of("*?[") != path.npos; }

bool matches_pattern(std::string_view pattern, std::string_view path) {
  if (path.empty())
    return true;
  const std::string wanted{pattern.substr(0, pattern.find('/'))};
  const std::string name{path.substr(0, path.find('/'))};
  const auto is_last = wanted == pattern;
  if (wanted == "**" && !is_last && matches_pattern(pattern.substr(3), path))
    return true;
  if (wanted != name && ::fnmatch(wanted.c_str(), name.c_str(), FNM_PERIOD) != 0)
    return false;
  if (name == path)
    return is_last;
  const auto below = path.substr(name.size() + 1);
  return wanted == "**" ? matches_pattern(pattern, below)
                        : !is_last && matches_pattern(pattern.substr(wanted.size() + 1), below);
}

bool matches_exclusion(std::string_view pattern, std::string_view path) {
  auto matches_end = [pattern](std::string_view whole) {
    if (pattern.starts_with('/'))
      return matches_pattern(pattern.substr(1), whole.substr(1));
    for (auto slash = whole.find('/'); slash != whole.npos; slash = whole.find('/', slash + 1))
      if (matches_pattern(pattern, whole.substr(slash + 1)))
        return true;
    return false;
  };
  const auto name_start = directory_of(path).size();
  for (auto size = path.size(); size > name_start; --size)
    if (const auto log = path.substr(0, size); (log == path || is_rotated_name(log, path)) && matches_end(log))
      return true;
  return false;
}

std::string directory_of(std::string_view path) { return std::string{path.substr(0, path.rfind('/') + 1)}; }

std::string_view file_name_of(std::string_view path) { return path.substr(path.rfind('/') + 1); }

std::string_view stem_of(std::string_view path) {
  auto name = file_name_of(path);
  auto dot = name.rfind('.');
  return dot == name.npos || std::ranges::any_of(name.substr(dot), is_name_digit) ? name : name.substr(0, dot);
}

std::string_view without_compression(std::string_view path) {
  for (std::string_view suffix : {".gz", ".zst", ".xz", ".bz2", ".lz4", ".zip"})
    if (path.ends_with(suffix))
      return path.substr(0, path.size() - suffix.size());
  return path;
}

bool is_numbered_name(std::string_view log, std::string_view path) {
  auto name = file_name_of(without_compression(path));
  return has_numbers_between(name, file_name_of(log), "")
         || has_numbers_between(name, stem_of(log), file_name_of(log).substr(stem_of(log).size()));
}

bool is_rotated_name(std::string_view log, std::string_view path) {
  return directory_of(log) == directory_of(path) && is_numbered_name(log, path) && path.starts_with(log);
}

bool is_dated_name(std::string_view log, std::string_view path) {
  constexpr auto date_digits = 8;
  auto digits = [](std::string_view text) { return std::ranges::count_if(text, is_name_digit); };
  return directory_of(log) == directory_of(path) && is_numbered_name(log, path) && !path.starts_with(log)
         && digits(path) - digits(log) >= date_digits;
}

std::string rotation_prefix(std::string_view log, std::string_view rotated) {
  const auto name = file_name_of(rotated);
  const auto shared = static_cast<std::size_t>(std::ranges::mismatch(name, file_name_of(log)).in1 - name.begin());
  const auto separator = std::min(name.find_first_of(".-_", std::max<std::size_t>(shared, 1) - 1), name.size() - 1);
  return directory_of(rotated).append(
      name.substr(0, std::min(separator + 1, name.find_first_of("0123456789", shared))));
}

bool have_same_scheme(std::string_view first, std::string_view second) {
  auto scheme = [](std::string_view path) {
    std::string text{without_compression(path)};
    std::erase_if(text, is_name_digit);
    return text;
  };
  return scheme(first) == scheme(second);
}

} // namespace troupe::builtin
