#include "runtime/directories/catalog.hpp"

#include "runtime/base/crc32c.hpp"
#include "runtime/base/strings.hpp"

namespace troupe::directories {

namespace {

constexpr std::string_view catalog_title = "troupe data directories 1\n";

std::string checksum_line(std::string_view lines) { return "checksum " + std::to_string(crc32c(lines)) + "\n"; }

/// Removes and returns the text up to the separator.
std::string_view take_until(std::string_view& text, char separator) {
  auto taken = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), taken.size() + 1));
  return taken;
}

template <class T>
std::optional<T> take_number(std::string_view& line) {
  auto value = strings::to_number<T>(take_until(line, ' '));
  return value >= 0 ? value : std::nullopt;
}

bool add_line(catalog& entries, std::string_view line) {
  auto kind = take_until(line, ' ');
  auto id = topic_id::parse(take_until(line, ' '));
  if (!id)
    return false;
  if (kind == "directory") {
    auto epoch = take_number<std::int64_t>(line);
    if (epoch)
      entries.push_back({*id, *epoch, std::string{line}});
    return epoch.has_value();
  }
  auto partition = take_number<std::int32_t>(line);
  if (!partition || !line.empty() || entries.empty() || (kind != "replica" && kind != "future"))
    return false;
  (kind == "replica" ? entries.back().replicas : entries.back().futures).push_back({*id, partition_id{*partition}});
  return true;
}

void append_lines(std::string& to, std::string_view kind, const std::vector<topic_partition>& names) {
  for (const auto& name : names)
    to.append(kind).append(" " + name.topic.to_string() + " " + std::to_string(name.partition.value()) + "\n");
}

} // namespace

std::string catalog_path(const std::string& first_directory) { return first_directory + "/directories"; }

std::string encode_catalog(const catalog& entries) {
  std::string lines{catalog_title};
  for (const auto& entry : entries) {
    lines += "directory " + entry.id.to_string() + " " + std::to_string(entry.broker_epoch) + " " + entry.path + "\n";
    append_lines(lines, "replica", entry.replicas);
    append_lines(lines, "future", entry.futures);
  }
  return lines + checksum_line(lines);
}

result<catalog> decode_catalog(std::string_view file) {
  auto last = file.rfind("checksum ");
  if (last == std::string_view::npos || file.substr(last) != checksum_line(file.substr(0, last)))
    return fail(errc::corrupt, "checksum mismatch");
  auto lines = file.substr(0, last);
  if (!lines.starts_with(catalog_title))
    return fail(errc::corrupt, "unknown format");
  lines.remove_prefix(catalog_title.size());
  catalog entries;
  while (!lines.empty())
    if (!add_line(entries, take_until(lines, '\n')))
      return fail(errc::corrupt, "invalid content");
  return entries;
}

} // namespace troupe::directories
