// troupe profile
#include "cli/commands.hpp"
#include "cli/common/confirmation.hpp"
#include "cli/common/json.hpp"
#include "cli/common/text_table.hpp"
#include "cli/profile/profiles.hpp"
#include "config/text/variables.hpp"
#include "config/topology.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/security/text.hpp"

#include <filesystem>

namespace troupe::command {

namespace {

struct profile_arguments {
  std::string name;
  std::string servers;
  std::string source_file;
  std::string ca_file;
  config::user_entry user;
  std::vector<std::string> settings;
  std::vector<std::string> resets;
  bool has_tls = false;
  bool is_new = false;
  bool is_used = false;
  bool is_json = false;
};

/// Edits a properties file, and keeps its comments.
class profile_text {
public:
  explicit profile_text(std::string text) {
    if (text.find('\n') == text.npos)
      std::ranges::replace(text, '\r', '\n');
    for (auto line : strings::split(strings::trim(text), '\n'))
      lines_.emplace_back(line);
  }

  std::string str() const { return strings::join(lines_, "\n") + '\n'; }
  std::string value(const std::string& key) const { return security::parse_properties(str())[key].value; }

  void erase(const std::string& key) {
    while (auto number = security::parse_properties(str())[key].line)
      for (auto continues = true; continues && number <= lines_.size(); lines_.erase(lines_.begin() + number - 1)) {
        auto line = strings::trim(lines_[number - 1]);
        continues = (line.size() - (line.find_last_not_of('\\') + 1)) % 2 == 1;
      }
  }

  /// `written` is the value as it stands in the file. A relative path is looked up here, and then in `directory`.
  result<void> set(const std::string& key, std::string written, const std::filesystem::path& directory = {}) {
    const auto is_path = key.ends_with(".location") || key.ends_with(".file");
    if (std::error_code ignored; is_path && !written.empty() && written != "probe")
      written = std::filesystem::absolute(
          std::filesystem::exists(written, ignored) ? written : (directory / written).string(), ignored);
    if (security::parse_properties(key + '=' + written + '\n')[key].verbatim != written)
      return fail(errc::invalid_argument, key + " cannot have a line break, blanks at its ends or a final backslash");
    erase(key);
    lines_.push_back(key + '=' + written);
    return {};
  }

private:
  std::vector<std::string> lines_;
};

result<void> import_profile_settings(const std::string& path, const streams& to, profile_text& text) {
  auto properties = security::read_properties(path);
  if (!properties)
    return fail(std::move(properties));
  const auto named = properties->find("security.protocol");
  const auto protocol = security::parse_protocol(named == properties->end() ? "" : named->second.value);
  for (const auto& [key, given] : *properties)
    if (protocol
        && ((key.starts_with("ssl.") && !uses_tls(*protocol)) || (key.starts_with("sasl.") && !uses_sasl(*protocol))))
      report(to, "ignoring " + path + ':' + std::to_string(given.line) + ", which its security.protocol does not use");
    else if (!is_profile_key(key))
      report(to, "ignoring " + path + ':' + std::to_string(given.line) + ", which is not a connection setting");
    else if (auto done = text.set(key, given.verbatim, std::filesystem::path{path}.parent_path()); !done)
      return done;
  return {};
}

/// The flags as settings. --set and --reset come last, so they take precedence.
result<admin_client::config_changes> profile_changes(const profile_arguments& arguments, const profile_text& text) {
  admin_client::config_changes changes;
  auto set = [&](const char* key, const std::string& value) {
    if (!value.empty())
      changes.emplace_back(key, value);
  };
  const auto& user = arguments.user;
  set("bootstrap.servers", arguments.servers);
  set("ssl.ca.location", arguments.ca_file);
  set("sasl.username", user.name);
  if (!user.name.empty() || !user.password_file.empty() || !user.password_env.empty()) {
    auto password = password_of(user);
    if (!password)
      return fail(std::move(password));
    set("sasl.password", password->reveal());
    if (auto old = security::parse_jaas_options(text.value("sasl.jaas.config"));
        old && user.name.empty() && text.value("sasl.username").empty())
      set("sasl.username", (*old)["username"]);
    changes.emplace_back("sasl.jaas.config", std::nullopt); // it has the old password
  }
  using enum security::security_protocol;
  auto before = security::parse_protocol(text.value("security.protocol")).value_or(plaintext);
  auto has_tls = uses_tls(before) || arguments.has_tls || !arguments.ca_file.empty();
  auto after = uses_sasl(before) || !user.name.empty() ? (has_tls ? sasl_ssl : sasl_plaintext)
               : has_tls                               ? ssl
                                                       : plaintext;
  if (after != before)
    set("security.protocol", std::string{security::name(after)});
  if (!user.name.empty() && text.value("sasl.mechanism").empty() && text.value("sasl.mechanisms").empty())
    set("sasl.mechanism", "SCRAM-SHA-256");
  for (const auto& setting : arguments.settings) {
    auto equals = setting.find('=');
    if (equals == 0 || equals == setting.npos)
      return fail(errc::invalid_argument, "--set needs NAME=VALUE");
    changes.emplace_back(strings::lower(strings::trim(setting.substr(0, equals))), setting.substr(equals + 1));
  }
  for (const auto& key : arguments.resets) {
    if (!security::parse_properties(text.str()).contains(strings::lower(key)))
      return fail(errc::invalid_argument, "the profile has no setting '" + key + "'");
    changes.emplace_back(strings::lower(key), std::nullopt);
  }
  return changes;
}

int print_profile_change(const profile_arguments& arguments, const streams& to, const std::string& text) {
  to.out << (arguments.is_json ? to_line({{"profile", arguments.name}, {"ok", true}}) : text + '\n');
  return exit_done;
}

result<void> make_profile_current(const std::string& name, const streams& to) {
  return with_profile({}, name).and_then([&](const auto&) { return save_profile_name(name); }).transform([&] {
    for (std::string variable : {"TROUPE_SERVER", "TROUPE_COMMAND_CONFIG", "TROUPE_PROFILE"})
      if (name != no_profile && !config::environment_variable(variable).value_or("").empty())
        report(to, "warning: " + variable + " is set and takes precedence in this shell");
  });
}

int edit_profile(const profile_arguments& arguments, const streams& to) {
  const auto& name = arguments.name;
  auto path = arguments.is_new ? profile_path(name) : existing_profile_path(name);
  if (!path)
    return arguments.is_new ? report_usage(to, path.error()) : report(to, path.error());
  if (arguments.is_new && existing_profile_path(name))
    return report(to, "profile '" + name + "' already exists: use `troupe profile alter`");
  auto old = arguments.is_new ? "# A profile of the troupe command, in the format of Kafka's client.properties."
                              : security::read_small_file(*path);
  if (!old)
    return report(to, old.error());
  profile_text text{*old};
  auto done = arguments.source_file.empty() ? result<void>{} : import_profile_settings(arguments.source_file, to, text);
  auto changes = done.and_then([&] { return profile_changes(arguments, text); });
  if (!changes)
    return report_usage(to, changes.error());
  if (changes->empty() && arguments.source_file.empty())
    return report_usage(to, {errc::invalid_argument, "nothing to set: give --server, --config or --set"});
  for (const auto& [key, value] : *changes)
    if (!value)
      text.erase(key);
    else if (done)
      done = text.set(key, *value);
  if (done)
    done = write_profile(*path, text.str());
  if (done && arguments.is_used)
    done = make_profile_current(name, to);
  if (!done)
    return done.error() == errc::io_error ? report(to, done.error()) : report_usage(to, done.error());
  return print_profile_change(arguments, to,
                              (arguments.is_new ? "created profile '" : "altered profile '") + name + "' in " + *path);
}

int use_profile(const profile_arguments& arguments, const streams& to) {
  if (auto done = make_profile_current(arguments.name, to); !done)
    return report(to, done.error());
  return print_profile_change(
      arguments, to, arguments.name == no_profile ? "using no profile" : "using profile '" + arguments.name + "'");
}

int delete_profile(const profile_arguments& arguments, const streams& to) {
  auto path = existing_profile_path(arguments.name);
  if (!path)
    return report(to, path.error());
  if (std::error_code failure; !std::filesystem::remove(*path, failure))
    return report(to, "cannot delete " + *path + ": " + failure.message());
  auto was_current = saved_profile_name().value_or("") == arguments.name;
  if (auto done = was_current ? save_profile_name(std::string{no_profile}) : result<void>{}; !done)
    return report(to, done.error());
  return print_profile_change(arguments, to,
                              "deleted profile '" + arguments.name + (was_current ? "'; using no profile" : "'"));
}

int list_profiles(const profile_arguments& arguments, const streams& to) {
  text_table table;
  table.row({"PROFILE", "CURRENT", "SERVERS", "PROTOCOL", "USER"});
  std::string lines;
  int code = exit_done;
  for (const auto& name : profile_names()) {
    auto connection = with_profile({}, name);
    auto read =
        connection.and_then([](const auto& one) { return security::read_client_properties(one.command_config); });
    if (!read) {
      code = report(to, read.error());
      continue;
    }
    auto is_current = current_profile_name().value_or("") == name;
    std::string protocol{security::name(read->security.protocol)};
    table.row({name, is_current ? "yes" : "no", read->bootstrap_servers, protocol, read->security.username});
    lines += to_line({{"profile", name},
                      {"current", is_current},
                      {"servers", connection->servers},
                      {"protocol", protocol},
                      {"user", read->security.username}});
  }
  to.out << (arguments.is_json ? lines : lines.empty() && code == exit_done ? "no profiles\n" : table.str());
  return code;
}

int describe_profile(const profile_arguments& arguments, const streams& to) {
  auto name = arguments.name.empty() ? current_profile_name() : arguments.name;
  if (name && *name == no_profile)
    return report(to, "no profile is in use: name one of `troupe profile list`");
  auto connection = name.and_then([](const std::string& one) { return with_profile({}, one); });
  auto properties = connection.and_then([](const auto& one) { return security::read_properties(one.command_config); });
  if (!properties)
    return report(to, properties.error());
  text_table table;
  table.row({"file", connection->command_config});
  json line{{"profile", *name}, {"file", connection->command_config}};
  for (const auto& [key, given] : *properties) {
    auto value = shown_profile_value(key, given.value);
    table.row({key, value.starts_with("-----BEGIN") ? "(certificates)" : value});
    line["settings"][key] = value;
  }
  to.out << (arguments.is_json ? to_line(line) : table.str());
  return exit_done;
}

void add_profile_settings(CLI::App& app, profile_arguments& arguments) {
  auto add = [&](const char* names, auto& target, const char* type, const char* text) {
    return app.add_option(names, target, text)->type_name(type)->allow_extra_args(false);
  };
  add("-b,--server,--bootstrap-server,--brokers", arguments.servers, "HOST:PORT", "Bootstrap servers, comma-separated");
  add("--config,--command-config", arguments.source_file, "FILE",
      "Copy the connection settings of a client.properties file or, with --config, of a cluster's file");
  add("--user", arguments.user.name, "NAME", "Log in as this user; by default with SCRAM-SHA-256");
  add("--password-file", arguments.user.password_file, "FILE", "Copy the password from this file");
  add("--password-env", arguments.user.password_env, "NAME", "Copy the password from this environment variable")
      ->excludes("--password-file");
  app.add_flag("--tls", arguments.has_tls, "Connect with TLS");
  add("--ca-file", arguments.ca_file, "FILE", "Connect with TLS, and trust these authorities instead of the system's");
  add("--set", arguments.settings, "NAME=VALUE", "Set a client property, such as sasl.mechanism; may be repeated");
  add("--reset", arguments.resets, "NAME", "Remove a client property; may be repeated");
  app.add_flag("--use", arguments.is_used, "Also make it the current profile");
}

} // namespace

void add_profile_commands(CLI::App& app, invocation& chosen) {
  auto* family =
      add_command(app, "profile", "Save the addresses and logins of clusters under a name.",
                  "  troupe profile create prod --config client.properties\n  troupe status --profile prod\n");
  family->require_subcommand(1);
  auto add = [&](const std::string& name, int (*action)(const profile_arguments&, const streams&), const char* text,
                 const char* example) {
    auto arguments = std::make_shared<profile_arguments>();
    arguments->is_new = name == "create";
    auto* command = add_command(*family, name, text, "  troupe profile " + name + example + '\n');
    if (action != list_profiles)
      command->add_option("PROFILE", arguments->name, "The name of the profile")->required(action != describe_profile);
    if (action == edit_profile)
      add_profile_settings(*command, *arguments);
    add_json_flag(*command, arguments->is_json, "Print one JSON object per profile");
    command->callback([=, &chosen] { chosen = [=](const streams& to) { return action(*arguments, to); }; });
  };
  add("create", edit_profile, "Create a profile. It is a file in ~/.config/troupe/profiles that only you can read.",
      " prod -b kafka1:9092 --tls --user alice --password-file alice.password");
  add("alter", edit_profile, "Change the given settings of a profile.", " prod --password-env NEW_PASSWORD");
  add("use", use_profile, "Choose the profile for commands that name no cluster. 'none' chooses no profile.", " prod");
  add("list", list_profiles, "List the profiles. Fails if one is invalid.", "");
  add("describe", describe_profile, "Show a profile, by default the current one, without its secrets.", " prod");
  add("delete", delete_profile, "Delete a profile.", " prod");
}

} // namespace troupe::command
