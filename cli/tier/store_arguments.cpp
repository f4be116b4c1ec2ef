#include "cli/tier/store_arguments.hpp"

#include "cli/config/cluster_file.hpp"
#include "cli/topology/file_arguments.hpp"
#include "config/node/store_settings.hpp"

#include <fstream>

namespace troupe::command {

void store_arguments::add_to(CLI::App& app) {
  auto add = [&](const std::string& name, std::string& target, const std::string& type, const std::string& text) {
    app.add_option(name, target, text)->type_name(type)->group("Object store");
  };
  add("--from", given.url, "URL", "s3://BUCKET/PREFIX or file:///DIRECTORY, optionally followed by /CLUSTER-ID");
  add("--cluster", cluster, "ID", "The cluster whose objects are read, if the store has several");
  add("--config", config_file, "FILE", "A node's or cluster's file, whose object_store options are the defaults");
  add("--endpoint", given.endpoint, "URL", "The URL of an S3 server other than Amazon's");
  add("--region", given.region, "NAME", "The bucket's region");
  add("--addressing", given.addressing, "STYLE", "auto, path or virtual");
  add("--ca-file", given.ca_file, "FILE", "The authorities that the S3 server's certificate is checked against");
  add("--credentials", given.credentials, "SOURCE",
      "auto, file, environment, web_identity, profile, container or instance");
  add("--credentials-file", given.credentials_file, "FILE", "A file in the format of ~/.aws/credentials");
  add("--encryption", given.encryption, "KIND", "For objects that are written: bucket, sse_s3, sse_kms or dsse_kms");
  add("--kms-key", given.kms_key, "KEY", "The KMS key for sse_kms or dsse_kms");
}

std::optional<store_choice> choose_store(const streams& to, const store_arguments& arguments) {
  using objects::store_settings;
  store_choice chosen;
  if (!arguments.config_file.empty()) {
    config::topology_request request;
    request.for_running_cluster = true;
    auto file = load_cluster_file(arguments.config_file, with_environment(std::move(request)));
    if (!file) {
      report(to, file.error());
      return std::nullopt;
    }
    if (auto login = connection_to(file->nodes, arguments.config_file).command_config; std::ifstream{login})
      chosen.command_config = login;
    for (const auto& node : file->nodes) {
      if (chosen.settings.url.empty())
        chosen.settings = config::store_settings_of(node);
      if (auto address = file->declares_nodes && node.is_broker() ? client_address(node) : std::nullopt)
        chosen.servers.push_back(to_string(*address));
    }
  }
  if (arguments.given.url.starts_with("file://")) // such as a local copy of the bucket
    chosen.settings = {.url = {}, .timeout_ms = chosen.settings.timeout_ms};
  for (auto member : {&store_settings::url, &store_settings::endpoint, &store_settings::region,
                      &store_settings::addressing, &store_settings::ca_file, &store_settings::credentials,
                      &store_settings::credentials_file, &store_settings::encryption, &store_settings::kms_key})
    if (!(arguments.given.*member).empty())
      chosen.settings.*member = arguments.given.*member;
  auto valid = chosen.settings.url.empty()
                   ? fail(errc::invalid_argument, "--from is required, unless the --config file sets object_store")
                   : objects::validate(chosen.settings);
  if (!valid) {
    report(to, valid.error());
    return std::nullopt;
  }
  return chosen;
}

connection_arguments connection_for(const store_choice& chosen, connection_arguments given) {
  if (given.servers.empty() && given.command_config.empty()) {
    given.servers = chosen.servers;
    given.command_config = chosen.command_config;
  }
  return given;
}

int with_store_and_client(const streams& to, const store_arguments& store, connection_arguments connection,
                          const std::function<int(const operations::opened_store&, admin_client&)>& run) {
  auto chosen = choose_store(to, store);
  if (!chosen)
    return exit_usage;
  auto opened = operations::open_backup_store(chosen->settings, store.cluster);
  if (!opened)
    return report(to, operations::sentence_of(opened.error()));
  return with_client(to, connection_for(*chosen, std::move(connection)),
                     [&](admin_client& admin) { return run(*opened, admin); });
}

} // namespace troupe::command
