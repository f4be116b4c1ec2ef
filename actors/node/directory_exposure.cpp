#include "actors/node/directory_exposure.hpp"

#include "config/node/data_directories.hpp"
#include "config/node/store_settings.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/object_store/file_store.hpp"

#include <cstdlib>
#include <filesystem>

namespace troupe {

namespace {

bool lets_others(const std::filesystem::path& path, std::filesystem::perms wanted) {
  std::error_code failure;
  const auto status = std::filesystem::status(path, failure);
  const auto holds_data = std::filesystem::is_directory(status) || std::filesystem::is_regular_file(status);
  return holds_data && (status.permissions() & wanted) != std::filesystem::perms::none;
}

/// An open directory, such as a mount point, exposes nothing if a parent is closed, or if all of its entries are.
bool has_exposed_contents(const std::string& directory) {
  std::error_code failure;
  const auto real = std::filesystem::canonical(directory, failure);
  if (failure)
    return false;
  for (auto path = real; path.has_relative_path(); path = path.parent_path())
    if (!lets_others(path, std::filesystem::perms::others_exec))
      return false;
  for (std::filesystem::directory_iterator entry{real, failure}, end; entry != end; entry.increment(failure))
    if (lets_others(entry->path(), std::filesystem::perms::others_all))
      return true;
  return false;
}

} // namespace

directory_exposure::directory_exposure(const config::node_options& options) {
  // A pod has no other accounts, and Kubernetes sets the permissions of its volumes.
  if (std::getenv("KUBERNETES_SERVICE_HOST") != nullptr)
    return;
  paths_ = config::data_directories_of(options);
  if (!options.journal_directory.empty())
    paths_.push_back(options.journal_directory);
  if (const auto store = config::store_directory_of(options); store && options.is_broker())
    paths_.push_back(*store);
}

void directory_exposure::refresh() {
  std::vector<std::string> exposed;
  for (const auto& path : paths_)
    if (objects::is_responsive(path) && has_exposed_contents(path))
      exposed.push_back(path);
  const std::lock_guard lock{mutex_};
  warning_.clear();
  if (!exposed.empty())
    warning_ = "every account of this machine can read " + strings::join(exposed, ", ")
               + " without a login: run `chmod o= " + strings::join(exposed, " ")
               + "`, and then reload the node with SIGHUP";
}

std::string directory_exposure::warning() const {
  const std::lock_guard lock{mutex_};
  return warning_;
}

} // namespace troupe
