// The options that the subcommands of `troupe link` share.
#include "actors/operations/link/source_reading.hpp"
#include "cli/link/link_actions.hpp"
#include "config/cluster/link_entry.hpp"
#include "config/text/quantity.hpp"
#include "runtime/metadata/configs/config_option.hpp"

#include <re2/re2.h>

namespace troupe::command {

namespace {

using link_fields = wire::link_settings_fields;
using link_patterns = std::vector<std::string>;

/// Splits at commas that are not escaped, or inside brackets as in "a{1,3}". Leaves out empty parts.
link_patterns split_link_patterns(const std::string& list) {
  link_patterns patterns(1);
  auto depth = 0;
  auto is_escaped = false;
  for (auto c : list) {
    if (!is_escaped && c == ',' && depth == 0) {
      patterns.emplace_back();
      continue;
    }
    if (!is_escaped && (c == '(' || c == '[' || c == '{'))
      ++depth;
    else if (!is_escaped && (c == ')' || c == ']' || c == '}'))
      --depth;
    is_escaped = !is_escaped && c == '\\';
    patterns.back() += c;
  }
  for (auto& pattern : patterns)
    CLI::detail::trim(pattern);
  std::erase(patterns, "");
  return patterns;
}

/// A principal may be a distinguished name, whose commas separate nothing.
CLI::Option* add_link_patterns(CLI::App& app, const std::string& name, const std::string& description,
                               std::function<void(link_patterns)> take) {
  auto parse = [name, take = std::move(take)](const link_patterns& values) {
    link_patterns patterns;
    for (const auto& value : values)
      std::ranges::move(name == "--acls" ? link_patterns{value} : split_link_patterns(value),
                        std::back_inserter(patterns));
    std::erase(patterns, "");
    for (const auto& pattern : patterns)
      if (const RE2 compiled{pattern, RE2::Quiet}; !compiled.ok())
        throw CLI::ValidationError(name, "'" + pattern + "' is not a regular expression: " + compiled.error()
                                             + (pattern.starts_with('*') ? "; write .* for any characters" : ""));
    if (patterns.empty() && name == "--topics")
      throw CLI::ValidationError(name, "the pattern is empty");
    take(std::move(patterns));
  };
  return app.add_option_function<link_patterns>(name, parse, description + "; may be repeated")
      ->type_name("REGEX")
      ->allow_extra_args(false);
}

template <class T>
auto link_setter(link_arguments& arguments, T link_fields::*member) {
  return [&arguments, member](const T& value) {
    arguments.edits.emplace_back([member, value](link_fields& settings) { settings.*member = value; });
  };
}

void add_link_selections(CLI::App& app, link_arguments& arguments) {
  auto add = [&](const std::string& name, link_patterns link_fields::*member, const std::string& description) {
    return add_link_patterns(app, name, description, link_setter(arguments, member));
  };
  auto add_none = [&](const std::string& name, link_patterns link_fields::*member, const std::string& description) {
    return app.add_flag_callback(
        name, [set = link_setter(arguments, member)] { set({}); }, description);
  };
  add("--topics", &link_fields::topics, "Mirror the topics whose whole name matches [all]");
  add("--exclude-topics", &link_fields::excluded_topics, "Leave these topics out");
  auto* groups = add("--groups", &link_fields::groups, "Copy the offsets of these groups [all]");
  add("--exclude-groups", &link_fields::excluded_groups, "Leave these groups out");
  add_none("--no-groups", &link_fields::groups, "Copy no group offsets")->excludes(groups);
  auto* acls = add("--acls", &link_fields::acl_principals, "Copy the ACLs of these principals, such as 'User:.*'");
  add_none("--no-acls", &link_fields::acl_principals, "Copy no ACLs (the default)")->excludes(acls);
}

} // namespace

wire::link_settings_fields link_arguments::settings(wire::link_settings_fields base) const {
  for (const auto& edit : edits)
    edit(base);
  return base;
}

void add_link_settings_options(CLI::App& app, link_arguments& arguments) {
  auto add_quantity_setting = [&](const std::string& name, std::int64_t link_fields::*member, auto parse,
                                  const std::string& shape, const std::string& description) {
    auto take = [name, parse, shape, set = link_setter(arguments, member)](const std::string& text) {
      auto value = parse(text);
      if (!value || *value < 0)
        throw CLI::ValidationError(name, "'" + text + "' is not a " + shape);
      set(*value);
    };
    return app.add_option_function<std::string>(name, take, description);
  };
  app.add_option_function<std::string>("--source", link_setter(arguments, &link_fields::source),
                                       "Bootstrap servers of the cluster to copy from, comma-separated")
      ->type_name("HOST:PORT");
  app.add_option_function<std::string>(
         "--source-config", link_setter(arguments, &link_fields::source_config),
         "A client.properties file with the source's TLS and SASL settings, in each broker's link_config_directory")
      ->type_name("NAME");
  add_link_selections(app, arguments);
  add_quantity_setting("--rate-limit", &link_fields::bytes_per_second, config::parse_rate_bytes,
                       "rate such as 50MB or 50MB/s", "Bytes a second for the whole link; 0 is unlimited")
      ->type_name("SIZE [0]");
  app.add_option_function<std::int16_t>("--replicas,--replication-factor",
                                        link_setter(arguments, &link_fields::replication_factor),
                                        "Replication factor of new mirrors; -1 is this cluster's default")
      ->type_name("N [-1]");
  app.add_flag_function(
      "--keep-deleted,!--no-keep-deleted",
      [set = link_setter(arguments, &link_fields::keeps_deleted)](std::int64_t count) { set(count > 0); },
      "Keep group offsets that the source deletes, and records until the mirror's own retention removes them");
  add_quantity_setting("--sync-interval", &link_fields::sync_interval_ms, config::parse_duration_ms,
                       "duration such as 500ms or 30s", "How often to copy new topics, configs, group offsets and ACLs")
      ->type_name("DURATION [1s]");
}

void add_link_topics_option(CLI::App& app, link_arguments& arguments) {
  add_link_patterns(app, "--topics", "Only the topics whose whole name matches",
                    [&arguments](link_patterns patterns) { arguments.topics = std::move(patterns); });
}

result<std::unique_ptr<session>> open_source(const connection_arguments& destination, const std::string& servers,
                                             const std::string& properties_file) {
  auto connection = destination;
  auto listed = metadata::split_list(servers);
  if (listed.empty())
    return fail(errc::invalid_argument, "--source names no server: use HOST:PORT");
  connection.servers = {listed.begin(), listed.end()};
  connection.command_config = properties_file;
  return session::open(connection).transform_error(operations::at_the_source);
}

} // namespace troupe::command
