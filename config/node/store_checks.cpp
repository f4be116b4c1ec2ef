#include "config/node/store_checks.hpp"

#include "config/node/broker_settings.hpp"
#include "config/node/data_directories.hpp"
#include "config/node/store_settings.hpp"
#include "config/text/text.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/directories/directory_paths.hpp"
#include "runtime/metadata/configs/tier_config.hpp"
#include "runtime/object_store/file_store.hpp"

#include <filesystem>

namespace troupe::config {

namespace {

constexpr std::string_view kafka_tiering_key = "remote.log.storage.system.enable";
constexpr std::string_view kafka_encryption_key = "rsm.config.encryption.enabled";

/// The error has the form "OPTION is VALUE: ADVICE".
mistake locate_store_error(const node_reading& node, const std::string& detail) {
  auto name_end = detail.find(' ');
  auto advice = detail.rfind(": ");
  auto option = detail.substr(0, name_end);
  if (advice == std::string::npos || advice < name_end)
    return {node.where("object_store"), "'object_store' is invalid", detail};
  return {node.where(option), "'" + option + "'" + detail.substr(name_end, advice - name_end),
          detail.substr(advice + 2)};
}

std::string resolved_path(const std::string& path) {
  std::error_code failed;
  auto resolved = std::filesystem::weakly_canonical(std::filesystem::absolute(path, failed), failed);
  return directories::normal_path(failed ? path : resolved.string());
}

void check_store_directory(node_reading& node, const std::string& directory) {
  auto store =
      (objects::is_responsive(directory) ? resolved_path(directory) : directories::normal_path(directory)) + '/';
  for (const auto& data : data_directories_of(node.options))
    if (!data.empty() && store.starts_with(resolved_path(data) + '/'))
      node.found.push_back(
          {node.where("object_store"), "'object_store' lies inside the data directory " + data,
           "it would be lost with that disk; use a directory on a file system that all brokers share"});
}

/// Notes the options that match these patterns and do not have their default.
void warn_of_unused(node_reading& node, std::string_view patterns, const std::string& hint) {
  const node_options defaults;
  for (const auto& row : node_option_table())
    if (node.said(row.name) && matches_any(patterns, std::string{row.name})
        && value_in(row, node.options).text() != value_in(row, defaults).text())
      node.warnings.push_back({node.where(row.name), "'" + std::string{row.name} + "' has no effect", hint, true});
}

/// For a node whose only buckets are those of its actors.
void check_bucket_options(node_reading& node) {
  auto settings = store_settings_of(node.options);
  settings.url = "s3://any";
  if (auto valid = objects::validate(settings); !valid)
    node.found.push_back(locate_store_error(node, valid.error().detail));
}

std::string_view store_url_of(const member_reading& member) {
  const std::string_view url = member.node.options.object_store;
  return url.substr(0, url.find_last_not_of('/') + 1);
}

} // namespace

void note_kafka_store_key(node_reading& node, const std::string& key, const setting& given) {
  for (auto known : {kafka_tiering_key, kafka_encryption_key}) {
    if (key != known)
      continue;
    node.inherited.erase(known);
    node.set_at.erase(known);
    if (strings::lower(given.value) == "true")
      node.set_at[known] = given.at;
  }
}

void check_store_options(node_reading& node) {
  const auto& options = node.options;
  if (options.object_store.empty()) {
    const std::string hint = "set object_store to s3://BUCKET/PREFIX or file:///DIRECTORY";
    if (node.said(kafka_tiering_key) && !options.is_worker_only())
      node.found.push_back({node.where(kafka_tiering_key), "tiered storage is enabled without an object store", hint});
    warn_of_unused(node, allows_buckets(options) ? "remote_*" : "object_store_* remote_*",
                   hint + ", or nothing is tiered or backed up");
    if (allows_buckets(options))
      check_bucket_options(node);
    return;
  }
  if (node.said(kafka_encryption_key))
    node.found.push_back({node.where(kafka_encryption_key), "Troupe does not encrypt objects",
                          "set object_store_encryption, so that the server does, and remove '"
                              + std::string{kafka_encryption_key} + "'"});
  if (auto valid = objects::validate(store_settings_of(options)); !valid) {
    node.found.push_back(locate_store_error(node, valid.error().detail));
  } else if (auto directory = store_directory_of(options)) {
    check_store_directory(node, *directory);
    if (allows_buckets(options))
      return;
    warn_of_unused(node,
                   "object_store_endpoint object_store_region object_store_addressing object_store_ca_file "
                   "object_store_credentials*",
                   "it applies to s3://, but object_store is a directory");
  }
}

mistakes check_same_store(const std::vector<member_reading>& members) {
  mistakes found;
  auto first = std::ranges::find_if(members, [](const auto& one) { return !store_url_of(one).empty(); });
  if (first == members.end())
    return found;
  for (const auto& member : members)
    if (!member.node.options.is_worker_only() && store_url_of(member) != store_url_of(*first))
      found.push_back({member.node.has("object_store") ? member.node.where("object_store") : member.at,
                       "nodes '" + first->node.options.name + "' and '" + member.node.options.name
                           + "' do not have the same 'object_store'",
                       "all brokers and controllers need the same one; write it once, at the top of the file"});
  return found;
}

mistakes check_tiered_topics(const std::vector<topic_reading>& topics, const std::vector<node_options>& nodes) {
  mistakes found;
  if (nodes.empty())
    return found;
  auto with_store = std::ranges::find_if(nodes, [](const auto& one) { return !one.object_store.empty(); });
  auto defaults =
      metadata::topic_defaults::make(broker_settings_of(with_store == nodes.end() ? nodes[0] : *with_store));
  if (!defaults)
    return found;
  for (const auto& entry : topics) {
    const auto& topic = entry.topic;
    const metadata::config_overrides configs{topic.options.begin(), topic.options.end()};
    if (auto valid = metadata::check_tiering(topic.name, {}, configs, *defaults, metadata::no_broker_overrides());
        !valid)
      found.push_back({entry.at, "topic '" + topic.name + "' is invalid", valid.error().detail});
  }
  return found;
}

} // namespace troupe::config
