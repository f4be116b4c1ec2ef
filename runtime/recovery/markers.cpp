#include "runtime/recovery/markers.hpp"

#include "runtime/base/limits.hpp"

namespace troupe::recovery {

namespace {

std::string marker_path(const std::string& directory, marker which) {
  return directory
         + (which == marker::recovering ? "/recovering"
            : which == marker::fenced   ? "/fenced"
                                        : "/new-cluster");
}

} // namespace

result<void> write_marker(storage::file_system& fs, const std::string& directory, marker which,
                          const cluster_lineage& content) {
  return storage::write_file_atomically(fs, marker_path(directory, which), content.to_string());
}

result<void> remove_marker(storage::file_system& fs, const std::string& directory, marker which) {
  auto path = marker_path(directory, which);
  auto there = fs.exists(path);
  if (!there || !*there)
    return there.transform([](bool) {});
  return fs.remove(path).and_then([&] { return fs.sync_directory(directory); });
}

result<std::optional<cluster_lineage>> read_marker(storage::file_system& fs, const std::string& directory,
                                                   marker which) {
  auto content = storage::read_file(fs, marker_path(directory, which), limits::kib);
  if (!content && content.error() == errc::not_found)
    return std::nullopt;
  return content.transform([](const std::string& text) { return std::optional{cluster_lineage::parse(text)}; });
}

std::string fenced_message(const cluster_lineage& successor) {
  return "this node belongs to the old quorum of a cluster that was recovered from node "
         + std::to_string(successor.survivor.value())
         + ": run `troupe recover FILE --name NODE --rejoin` to keep its records, or start it with an empty data "
           "directory";
}

result<void> check_may_start(storage::file_system& fs, const std::string& directory) {
  auto names = fs.list(directory);
  if (!names) // opening the directory creates it, or reports the error
    return {};
  for (const auto& name : *names) {
    auto path = directory + "/" + name;
    if (path == marker_path(directory, marker::recovering))
      return fail(errc::wrong_format, directory + ": `troupe recover` was interrupted: run it again");
    if (path != marker_path(directory, marker::fenced))
      continue;
    auto successor = read_marker(fs, directory, marker::fenced).value_or(std::nullopt);
    return fail(errc::wrong_format, directory + ": " + fenced_message(successor.value_or(cluster_lineage{})));
  }
  return {};
}

} // namespace troupe::recovery
