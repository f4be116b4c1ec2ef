// troupe debug bundle
#include "cli/cert/key_files.hpp"
#include "cli/command_line.hpp"
#include "cli/commands.hpp"
#include "cli/common/progress.hpp"
#include "cli/config/cluster_file.hpp"
#include "cli/config/host_check.hpp"
#include "cli/diagnosis/host_diagnosis.hpp"
#include "cli/diagnosis/redaction.hpp"
#include "cli/topology/file_arguments.hpp"
#include "config/node/admin_listener.hpp"
#include "config/options/effective_options.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/memory/process_limits.hpp"
#include "runtime/record/compression.hpp"
#include "runtime/security/http_client.hpp"

#include <cstring>
#include <filesystem>
#include <fstream>
#include <numeric>
#include <set>

namespace troupe::command {

namespace {

constexpr std::size_t bundled_log_max_bytes = std::size_t{8} << 20;

/// None of them reads a record, a schema or an actor's state.
constexpr std::string_view bundled_commands[] = {"status --admin=none",
                                                 "cluster status",
                                                 "cluster moves",
                                                 "cluster config describe",
                                                 "topic describe --internal",
                                                 "group describe",
                                                 "transaction list",
                                                 "actor list",
                                                 "link list",
                                                 "tier status",
                                                 "acl list",
                                                 "quota list"};
constexpr std::string_view bundled_pages[] = {"health",         "metrics",        "v1/overview", "v1/disk",
                                              "v1/connections", "v1/supervision", "v1/events"};
constexpr std::string_view bundled_kernel_files[] = {"version",   "uptime",       "loadavg",     "meminfo",
                                                     "diskstats", "pressure/cpu", "pressure/io", "pressure/memory"};

struct bundle_arguments {
  connection_arguments connection;
  std::string file;
  config::topology_request request;
  std::string output;
  std::vector<std::string> admins;
  std::vector<std::string> logs;
  bool is_json = false;
};

/// A file in POSIX's ustar format.
std::string tar_entry(const std::string& name, const std::string& content) {
  constexpr std::size_t block = 512;
  std::string header(block, '\0');
  auto set_octal = [&](std::size_t at, int digits, auto number) {
    std::snprintf(&header[at], block - at, "%0*llo", digits, static_cast<unsigned long long>(number));
  };
  auto slash = name.rfind('/');
  name.substr(slash + 1).copy(&header[0], 100);
  set_octal(100, 7, 0600);
  set_octal(124, 11, content.size());
  set_octal(136, 11, operations::wall_time().value() / 1'000);
  header.replace(148, 9, "        0"); // the checksum counts as blanks; '0' is a regular file
  header.replace(257, 5, "ustar").replace(263, 2, "00");
  name.substr(0, slash).copy(&header[345], 155);
  set_octal(148, 6, std::accumulate(header.begin(), header.end(), 0, [](int sum, unsigned char c) { return sum + c; }));
  return header + content + std::string((block - content.size() % block) % block, '\0');
}

std::string as_file_name(std::string_view text) {
  std::string name{text};
  std::ranges::replace_if(
      name, [](unsigned char c) { return !std::isalnum(c) && c != '.'; }, '-');
  return name;
}

/// A part that cannot be collected is noted and left out, since a bundle is for a cluster in trouble.
class debug_bundle {
public:
  debug_bundle(const bundle_arguments& arguments, session& connected) : arguments_(arguments), session_(connected) {}

  /// Returns the brokers' hosts.
  std::set<std::string> add_cluster() {
    auto cluster = session_.admin().describe_cluster();
    std::set<std::string> hosts;
    if (!cluster) {
      missing_.push_back("the cluster: " + operations::sentence_of(cluster.error()));
      for (const auto& server : session_.servers())
        hosts.insert(config::parse_address(server)->host);
      return hosts;
    }
    cluster_id_ = cluster->id;
    for (auto line : bundled_commands)
      add_output(line.substr(0, line.find(" --")), line);
    std::istringstream links{files_.contains("cluster/link-list.json") ? files_["cluster/link-list.json"] : ""};
    for (std::string line; std::getline(links, line);) {
      auto name = json::parse(line).value("name", "");
      add_output("link status " + name, "link status " + name);
    }
    for (const auto& broker : cluster->brokers) {
      hosts.insert(broker.host);
      if (auto id = std::to_string(broker.id); !broker.is_fenced)
        add_output("broker config " + id, "cluster config describe --broker=" + id);
    }
    return hosts;
  }

  void add_admin_pages(const std::string& address) {
    auto credentials = session_.credentials();
    auto fetch = [&](std::string_view page) {
      return security::http_fetch(
          {.url = (uses_tls(credentials.protocol) ? "https://" : "http://") + address + '/' + std::string{page},
           .security = credentials,
           .timeout_ms = arguments_.connection.timeout_ms});
    };
    auto first = fetch("v1/overview");
    if (!first && first.error() != errc::timed_out && uses_tls(credentials.protocol)) {
      credentials = {}; // the admin listener may be plain; it then gets no login
      first = fetch("v1/overview");
    }
    if (!first)
      return missing_.push_back("the admin listener " + address + ": " + operations::sentence_of(first.error())
                                + "; see --admin");
    if (first->status == 200 && first->body.find(cluster_id_) == std::string::npos)
      return missing_.push_back("the admin listener " + address + ": it belongs to another cluster; see --admin");
    for (auto page : bundled_pages) {
      auto name = "admin/" + as_file_name(address) + '/' + as_file_name(page) + (page == "metrics" ? ".txt" : ".json");
      if (auto got = fetch(page); got && (got->status == 200 || (page == "health" && got->status == 503)))
        files_[name] = redacted(got->body);
      else
        missing_.push_back(name + ": "
                           + (got ? "HTTP " + std::to_string(got->status) : operations::sentence_of(got.error())));
    }
  }

  void add_host(const config::topology& file, const std::vector<config::node_options>& nodes) {
    for (auto name : bundled_kernel_files)
      files_["host/" + as_file_name(name) + ".txt"] = memory::read_system_file("/proc/" + std::string{name});
    for (const auto& one : diagnose_host(nodes))
      files_["host/doctor.json"] += redacted(to_line(one.as_json()));
    for (const auto& node : nodes) {
      for (const auto& option : config::effective_options(file, node))
        files_["host/options-" + as_file_name(node.name) + ".json"] +=
            redacted(to_line({{"name", option.name}, {"value", option.text}, {"source", option.source}}));
      if (std::error_code ignored; std::filesystem::is_regular_file(node.data_directory + "/log", ignored))
        add_log(node.name, node.data_directory + "/log"); // where `troupe up` writes it
    }
  }

  /// The end of a file or pipe.
  void add_log(const std::string& name, const std::string& path) {
    std::ifstream input{path, std::ios::binary};
    if (!input)
      return missing_.push_back("the log " + path + ": " + std::strerror(errno));
    input.seekg(-static_cast<std::streamoff>(bundled_log_max_bytes), std::ios::end).clear();
    std::string text;
    for (std::string part(bundled_log_max_bytes, '\0'); input.read(part.data(), std::ssize(part)).gcount() > 0;) {
      text.append(part, 0, static_cast<std::size_t>(input.gcount()));
      text.erase(0, text.size() - std::min(text.size(), bundled_log_max_bytes));
    }
    if (text = redacted_log(text); text.empty())
      return missing_.push_back("the log " + path + ": it has no line in the format of a node's log");
    files_["logs/" + as_file_name(name) + ".log"] = std::move(text);
  }

  int write(const std::string& path, const streams& to) {
    for (const auto& part : missing_)
      report(to, "left out " + part);
    if (files_.empty())
      return report(to, "nothing could be collected; for a node that is down, give its configuration file or --log");
    json manifest{{"version", TROUPE_VERSION},
                  {"time", operations::utc_text(operations::wall_time())},
                  {"files", json_array(files_, [](const auto& file) { return file.first; })},
                  {"missing", missing_}};
    files_["manifest.json"] = redacted(to_line(manifest));
    std::string archive;
    for (const auto& [name, content] : files_)
      archive += tar_entry("troupe-bundle/" + name, content);
    std::vector<char> packed;
    record::compress(record::compression::gzip, archive.append(1024, '\0'), packed);
    if (auto written = write_new_file(path, {packed.data(), packed.size()}, true); !written)
      return report(to, written.error());
    manifest["path"] = path;
    to.out << (arguments_.is_json
                   ? to_line(manifest)
                   : "Wrote " + operations::counted(files_.size(), "file") + " to " + path
                         + ".\nIt names hosts, topics, groups and users, so read it before you share it.\n");
    return exit_done;
  }

private:
  void add_output(std::string_view name, std::string_view line) {
    auto words = CLI::detail::split(std::string{line}, ' ');
    words.insert(words.end(),
                 {"--json", "--profile=none", "--server", strings::join(session_.servers(), ","), "--command-config",
                  session_.properties_file(), "--timeout", std::to_string(arguments_.connection.timeout_ms)});
    std::ostringstream out;
    std::ostringstream err;
    auto stem = "cluster/" + as_file_name(name);
    if (run_command_line(words, {out, err}) != exit_done && out.view().empty()) {
      auto why = strings::split(err.view(), '\n').front();
      return missing_.push_back(std::string{name} + ": " + std::string{why.substr(why.find(' ') + 1)});
    }
    files_[stem + ".json"] = redacted(out.view());
    if (!err.view().empty())
      files_[stem + ".errors.txt"] = redacted(err.view());
  }

  const bundle_arguments& arguments_;
  session& session_;
  std::string cluster_id_;
  std::map<std::string, std::string> files_;
  std::vector<std::string> missing_;
};

/// --admin, else the listeners of this host's nodes, else the usual port on each broker's host.
std::vector<std::string> bundled_admins(const bundle_arguments& arguments,
                                        const std::vector<config::node_options>& nodes,
                                        const std::set<std::string>& hosts) {
  auto admins = arguments.admins;
  if (std::erase(admins, "none") > 0 || !admins.empty())
    return admins;
  for (const auto& node : nodes)
    if (const auto admin = reachable_admin(node))
      admins.push_back(config::written_address(admin->host, admin->port));
  if (nodes.empty())
    for (const auto& host : hosts)
      admins.push_back(config::written_address(host, config::admin_address{}.port));
  return admins;
}

int write_bundle(const bundle_arguments& arguments, const streams& to) {
  auto path =
      arguments.output.empty()
          ? "troupe-bundle-" + as_file_name(operations::utc_text(operations::wall_time()).substr(0, 19)) + ".tar.gz"
          : arguments.output;
  if (std::error_code ignored; std::filesystem::exists(path, ignored))
    return report(to, path + " already exists: choose another file with --output");
  auto file = load_cluster_file(arguments.file, with_environment(arguments.request));
  if (!file) {
    report(to, file.error());
    return exit_usage;
  }
  auto connection = arguments.connection;
  std::vector<config::node_options> nodes;
  if (!arguments.file.empty() || arguments.request.changes.data_directory) {
    nodes = nodes_of_this_host(*file);
    if (nodes.empty())
      report(to, "left out this host, because its name selects no node; choose one with --name: " + file->names());
    auto declared = connection_to(file->nodes, arguments.file);
    if (connection.servers.empty())
      connection.servers = declared.servers;
    if (connection.command_config.empty())
      connection.command_config = declared.command_config;
  }
  return with_session(to, connection, [&](session& connected) {
    debug_bundle bundle{arguments, connected};
    for (const auto& address : bundled_admins(arguments, nodes, bundle.add_cluster()))
      bundle.add_admin_pages(address);
    if (!nodes.empty())
      bundle.add_host(*file, nodes);
    for (std::size_t i = 0; i < arguments.logs.size(); ++i)
      bundle.add_log("file-" + std::to_string(i + 1), arguments.logs[i]);
    return bundle.write(path, to);
  });
}

} // namespace

void add_debug_commands(CLI::App& app, invocation& chosen) {
  auto* family = add_command(app, "debug", "Collect what a bug report needs.", "  troupe debug bundle\n");
  family->require_subcommand(1);
  auto arguments = std::make_shared<bundle_arguments>();
  arguments->request.selects_node = true;
  auto* bundle = add_command(
      *family, "bundle",
      "Write a cluster's state, configs and metrics to one archive, without secrets or records. With FILE or --data, "
      "it also has the options and host checks of this machine's nodes, even if they are down.",
      "  troupe debug bundle /etc/troupe/troupe.toml --log <(journalctl -u troupe --since today)\n");
  bundle->add_option("-o,--output", arguments->output, "The archive to create [troupe-bundle-TIME.tar.gz]")
      ->type_name("FILE");
  bundle->add_option("--log", arguments->logs, "Add the last 8 MiB of this node log; may be repeated")
      ->check(CLI::ExistingFile)
      ->allow_extra_args(false)
      ->option_text("FILE");
  bundle
      ->add_option(
          "--admin", arguments->admins,
          "Admin listeners, comma-separated, or none; by default those of FILE, or port 9644 on each broker's host")
      ->check([](const std::string& text) {
        return text == "none" || config::parse_address(text) ? "" : "'" + text + "' is not HOST:PORT or none";
      })
      ->delimiter(',')
      ->allow_extra_args(false)
      ->type_name("HOST:PORT");
  add_node_options(*bundle, arguments->file, arguments->request);
  add_json_flag(*bundle, arguments->is_json, "Print the archive's manifest as one JSON object");
  arguments->connection.add_to(*bundle);
  bundle->callback(
      [arguments, &chosen] { chosen = [arguments](const streams& to) { return write_bundle(*arguments, to); }; });
}

} // namespace troupe::command
