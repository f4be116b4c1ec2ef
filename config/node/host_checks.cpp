#include "config/node/host_checks.hpp"

#include "config/node/admin_listener.hpp"
#include "config/node/data_directories.hpp"
#include "config/node/http_listener.hpp"
#include "config/node/listener_security.hpp"
#include "config/node/store_settings.hpp"
#include "runtime/directories/directory_paths.hpp"
#include "runtime/object_store/file_store.hpp"
#include "runtime/security/http_client.hpp"

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <set>

#include <unistd.h>

namespace troupe::config {

namespace {

std::optional<mistake> check_foreign_data_in(const std::string& directory) {
  auto contains = [&](const std::string& name) { return ::access((directory + '/' + name).c_str(), F_OK) == 0; };
  if (contains("meta")) // Troupe's own data must keep opening, whatever lies beside it
    return std::nullopt;
  for (const auto* name : {"meta.properties", "__cluster_metadata-0", "recovery-point-offset-checkpoint"})
    if (contains(name))
      return mistake{{},
                     "the data directory " + directory + " holds Apache Kafka's data (" + name + ")",
                     "Troupe cannot read it; choose another directory with --data or log.dirs, and copy the topics "
                     "with a cluster link or MirrorMaker 2: see docs/migrating.md"};
  return std::nullopt;
}

/// Of the directory, or of the one in which it would be created. Sets errno.
bool is_writable(const std::string& directory) {
  std::error_code unused;
  auto existing = std::filesystem::absolute(directory, unused);
  while (existing.has_relative_path() && !std::filesystem::exists(existing, unused))
    existing = existing.parent_path();
  return ::access((existing / ".").c_str(), W_OK) == 0;
}

} // namespace

std::optional<mistake> check_foreign_data(const node_options& node) {
  std::vector<std::string> resolved;
  for (const auto& directory : data_directories_of(node)) {
    if (auto foreign = check_foreign_data_in(directory))
      return foreign;
    std::error_code failed;
    auto path = std::filesystem::weakly_canonical(std::filesystem::absolute(directory, failed), failed);
    resolved.push_back(failed ? directory : path.string());
  }
  if (auto conflict = directories::path_conflict(resolved))
    return mistake{{}, std::move(*conflict), "check the symbolic links and relative paths in log.dirs"};
  return std::nullopt;
}

std::optional<mistake> check_unused_data(const node_options& node) {
  namespace fs = std::filesystem;
  std::error_code unused;
  auto holds_node = [&](const fs::path& path) {
    return fs::is_regular_file(path / "meta", unused) && fs::is_directory(path / "journal", unused);
  };
  auto own = (fs::absolute(node.data_directory, unused) / "").lexically_normal().parent_path();
  if (fs::exists(own / "meta", unused))
    return std::nullopt;
  if (holds_node(own.parent_path()))
    return mistake{{},
                   own.parent_path().string() + " holds a single node's data, but the cluster starts without it",
                   "the data is left untouched; to keep using its topics, run that node with `troupe node` and let "
                   "other nodes join it"};
  std::set<fs::path> members;
  std::error_code unreadable;
  for (fs::directory_iterator entry{own, unreadable}; !unreadable && entry != fs::directory_iterator{};
       entry.increment(unreadable))
    if (holds_node(entry->path()))
      members.insert(entry->path());
  if (members.empty())
    return std::nullopt;
  return mistake{{},
                 members.begin()->string() + " holds the data of a cluster's node, but this node starts without it",
                 "the data is left untouched; to keep using its topics, start the nodes from the cluster's file"};
}

std::optional<mistake> check_data_permission(const node_options& node) {
  if (is_writable(node.data_directory) || errno != EACCES)
    return std::nullopt;
  const auto owner = std::to_string(::geteuid()) + ':' + std::to_string(::getegid());
  return mistake{{},
                 "user " + owner + " cannot write to the data directory " + node.data_directory + ": permission denied",
                 "run `chown -R " + owner
                     + "` on it or its volume, or run the node as its owner; mount a tmpfs with mode=1777"};
}

mistakes check_local_files(const node_options& node) {
  mistakes found;
  if (auto foreign = check_foreign_data(node))
    found.push_back(std::move(*foreign));
  for (const auto& directory : data_directories_of(node))
    if (!is_writable(directory))
      found.push_back({{}, "this user cannot write to the data directory " + directory, std::strerror(errno)});
  if (!node.journal_directory.empty() && !is_writable(node.journal_directory))
    found.push_back(
        {{}, "this user cannot write to the journal directory " + node.journal_directory, std::strerror(errno)});
  if (auto store = store_directory_of(node);
      store && node.is_broker() && objects::is_responsive(*store) && !is_writable(*store))
    found.push_back({{}, "this user cannot write to the object store " + *store, std::strerror(errno)});
  append(found, unreadable_files(node));
  return found;
}

bool is_bootstrap_password_spent(const node_options& node) {
  return ::access(node.bootstrap_password_file.c_str(), F_OK) != 0 && errno == ENOENT
         && (node.joins() || !node.existing_cluster_id.empty()
             || ::access((node.data_directory + "/meta").c_str(), F_OK) == 0);
}

mistakes unreadable_files(const node_options& node) {
  mistakes found;
  std::set<std::string> files{node.tls_ca_file, node.tls_certificate_file, node.tls_key_file,
                              is_bootstrap_password_spent(node) ? "" : node.bootstrap_password_file,
                              node.sasl_oauthbearer_jwks_ca_file};
  files.insert(security::path_of_url(node.sasl_oauthbearer_jwks_endpoint_url).value_or(""));
  if ((node.is_broker() && !node.object_store.empty() && !store_directory_of(node)) || allows_buckets(node))
    files.insert({node.object_store_ca_file, node.object_store_credentials_file});
  auto listeners = effective_listeners(node);
  for (const auto& http : http_endpoints(node))
    listeners.push_back(admin_security(http.address, node));
  files.insert(node.schema_registry_properties_file);
  for (const auto& listener : listeners)
    if (has_tls(listener))
      files.insert({listener.ssl_certificate_file, listener.ssl_key_file, listener.ssl_ca_file});
  for (const auto& file : files)
    if (!file.empty() && !is_inline_pem(file) && ::access(file.c_str(), R_OK) != 0)
      found.push_back({{}, "cannot read " + file + " on this machine", std::strerror(errno)});
  return found;
}

} // namespace troupe::config
