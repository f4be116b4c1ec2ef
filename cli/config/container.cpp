#include "cli/config/container.hpp"

#include "runtime/memory/mount_table.hpp"

#include <array>
#include <filesystem>

namespace troupe::command {

namespace {

/// The image's own, that of `troupe node` without a file up to release 0.4.0, and those of Kafka's images.
constexpr std::array image_data_directories{"/var/lib/troupe/data",     "/var/lib/troupe/troupe-data",
                                            "/var/lib/kafka/data",      "/bitnami/kafka/data",
                                            "/tmp/kraft-combined-logs", "/tmp/kafka-logs"};
constexpr std::size_t anonymous_volume_digits = 64;
constexpr std::int64_t fitted_journal_file_min_bytes = 8 * limits::mib;
constexpr std::int64_t disk_to_journal_ratio = 8;

enum class mount_kind : std::uint8_t { none, anonymous, named };

bool is_present(const std::string& path) {
  std::error_code unused;
  return std::filesystem::exists(path, unused);
}

mount_kind mount_of(const std::string& directory) {
  std::error_code unused;
  const auto mount = memory::mount_holding(std::filesystem::absolute(directory, unused).string());
  if (mount.target.empty() || mount.target == "/tmp")
    return mount_kind::none;
  const auto volume = std::filesystem::path{mount.source}.parent_path().filename().string();
  const auto is_anonymous =
      volume.size() == anonymous_volume_digits && volume.find_first_not_of("0123456789abcdef") == std::string::npos;
  return is_anonymous ? mount_kind::anonymous : mount_kind::named;
}

/// Existing data wins.
std::string best_data_directory() {
  for (const std::string one : image_data_directories)
    if (is_present(one + "/meta"))
      return one;
  return std::ranges::max(image_data_directories, {}, mount_of);
}

void fit_journal(config::node_options& node) {
  std::error_code failed;
  auto existing = std::filesystem::absolute(node.data_directory, failed);
  while (existing.has_relative_path() && !is_present(existing))
    existing = existing.parent_path();
  const auto capacity = static_cast<std::int64_t>(std::filesystem::space(existing, failed).capacity);
  const auto least_bytes =
      std::max<std::int64_t>(fitted_journal_file_min_bytes, 4 * std::int64_t{node.message_max_bytes});
  while (capacity > 0 && node.journal_file_bytes / 2 >= least_bytes
         && node.journal_file_bytes * node.journal_files * disk_to_journal_ratio > capacity)
    node.journal_file_bytes /= 2;
}

} // namespace

std::string image_config_file() {
  const auto* file = "/etc/troupe/troupe.toml";
  return is_present("/etc/troupe-image") && is_present(file) ? file : "";
}

void fit_to_volumes(config::topology& file) {
  const auto config_file = image_config_file();
  if (config_file.empty() || file.nodes.size() != 1)
    return;
  auto& node = file.nodes.front();
  const auto& sources = file.sources[node.name];
  if (const auto set = sources.find("data_directory"); set != sources.end() && set->second.source == config_file
                                                       && node.data_directory == image_data_directories.front())
    node.data_directory = best_data_directory();
  if (!sources.contains("journal_file_bytes"))
    fit_journal(node);
}

std::string volume_warning(const config::node_options& node) {
  if (image_config_file().empty() || node.is_worker_only() || mount_of(node.data_directory) == mount_kind::named)
    return {};
  auto text = "the data directory " + node.data_directory
              + " is on no named volume, so a new container starts without the records";
  for (const auto* one : image_data_directories)
    if (mount_of(one) == mount_kind::named)
      return text + "; the volume at " + one + " is not used";
  return text;
}

} // namespace troupe::command
