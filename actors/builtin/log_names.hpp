// The names of logs and of their rotated files. All are relative paths.
#pragma once

#include <string>
#include <string_view>

namespace troupe::builtin {

bool has_wildcard(std::string_view path);
/// As in a shell, with `**` for any number of directories. A `path` that ends in '/' matches if a file below it can.
bool matches_pattern(std::string_view pattern, std::string_view path);
/// Whether the pattern matches the end of the absolute path, or of the path that the file had before a rotation. A
/// pattern that starts with '/' must match all of it.
bool matches_exclusion(std::string_view pattern, std::string_view path);

/// With its final '/'; empty at the top.
std::string directory_of(std::string_view path);
std::string_view file_name_of(std::string_view path);
/// "app" for "web/app.log".
std::string_view stem_of(std::string_view path);
/// "app.log.1" for "app.log.1.gz".
std::string_view without_compression(std::string_view path);

/// Whether the file's name is the log's with numbers, such as app.log.1.gz or app-2.log, in any directory.
bool is_numbered_name(std::string_view log, std::string_view path);
/// Whether it is the log's path followed by numbers, such as app.log.1.gz.
bool is_rotated_name(std::string_view log, std::string_view path);
/// Whether it is the log's path with a date inside, such as app-2026-01-31.log. Another logger may use that name too.
bool is_dated_name(std::string_view log, std::string_view path);
/// How the log's other rotated files probably start: "app.log." for app.log.monday, and "old-" for old-a7f3.
std::string rotation_prefix(std::string_view log, std::string_view rotated);
/// Whether the paths differ only in their numbers and their compression.
bool have_same_scheme(std::string_view first, std::string_view second);

} // namespace troupe::builtin
