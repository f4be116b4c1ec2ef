#include "actors/node/temporary_storage.hpp"

#include "config/node/data_directories.hpp"
#include "config/node/store_settings.hpp"
#include "runtime/base/input_file.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/directories/catalog.hpp"
#include "runtime/directories/directory_paths.hpp"
#include "runtime/memory/mount_table.hpp"
#include "runtime/metadata/configs/config_option.hpp"
#include "runtime/object_store/file_store.hpp"

#include <algorithm>
#include <filesystem>

#include <unistd.h>

namespace troupe {

namespace {

std::string_view service_variable(const char* name) {
  const auto* value = std::getenv(name);
  return value ? value : "";
}

/// False for a node that another service has started, such as a test under a CI agent. systemd sets the process id from
/// version 248, but a wrapper script may have it.
bool is_systemd_service() {
  return !service_variable("INVOCATION_ID").empty()
         && (service_variable("SYSTEMD_EXEC_PID") == std::to_string(::getpid())
             || memory::mount_holding("/var/tmp").source.find("-troupe.service-") != std::string::npos);
}

/// The setting of the unit that deletes `path`, or nothing.
std::string deleting_unit_setting(std::string path) {
  if (std::error_code ignored; objects::is_responsive(path))
    path = std::filesystem::weakly_canonical(std::filesystem::absolute(path, ignored), ignored).string();
  path += '/';
  if (memory::mount_holding(path).source.find("/systemd-private-") != std::string::npos)
    return "PrivateTmp";
  for (auto directory : strings::split(service_variable("RUNTIME_DIRECTORY"), ':'))
    if (!directory.empty() && path.starts_with(std::string{directory} + '/'))
      return "RuntimeDirectory";
  return path.starts_with("/dev/shm/") ? "RemoveIPC" : "";
}

bool has_used_data_directory(const config::node_options& options, const std::string& path) {
  const auto file = read_input_file(directories::catalog_path(options.data_directory), {256 * limits::mib});
  return ::access((path + "/meta").c_str(), F_OK) == 0
         || std::ranges::any_of(
             directories::decode_catalog(file.value_or("")).value_or(directories::catalog{}),
             [&](const auto& entry) { return directories::normal_path(entry.path) == directories::normal_path(path); });
}

} // namespace

result<std::string> check_temporary_storage(const config::node_options& options) {
  if (!is_systemd_service())
    return std::string{};
  std::vector<std::string> findings;
  auto is_temporary = [&](const std::string& what, const std::string& path) {
    const auto setting = path.empty() ? "" : deleting_unit_setting(path);
    if (!setting.empty())
      findings.push_back(what + ' ' + path + " is deleted whenever a service with " + setting + " stops");
    return !setting.empty();
  };
  auto is_refused = false;
  for (const auto& path : config::data_directories_of(options))
    if (!options.is_worker_only() && is_temporary("the data directory", path))
      is_refused |= !has_used_data_directory(options, path);
  is_refused |= !options.is_worker_only() && is_temporary("the journal directory", options.journal_directory);
  if (options.is_broker() && is_temporary("the object store", config::store_directory_of(options).value_or("")))
    is_refused |= read_input_file(options.data_directory + "/object_store").value_or("") != options.object_store;
  is_temporary("the audit log", options.audit_log_file);
  for (auto path : metadata::split_list(options.file_directories))
    is_temporary("the file directory", std::string{path});
  auto text = strings::join(findings, "; ") + (findings.empty() ? "" : ": use a directory below /srv or /var/lib");
  if (is_refused)
    return fail(errc::invalid_config, std::move(text));
  return text;
}

} // namespace troupe
