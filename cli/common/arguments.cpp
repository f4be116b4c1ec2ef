#include "cli/common/arguments.hpp"

#include "cli/common/new_names.hpp"
#include "cli/profile/profiles.hpp"
#include "config/text/quantity.hpp"
#include "config/text/variables.hpp"

#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include <unistd.h>

namespace troupe::command {

namespace {

CLI::Option* add_quantity(CLI::App& app, const std::string& name, std::int64_t& target, const std::string& description,
                          std::optional<std::int64_t> (*parse)(std::string_view), const std::string& shape,
                          const std::string& default_text, std::int64_t least = 0) {
  auto set = [&target, parse, shape, name, least](const std::string& text) {
    auto parsed = parse(text);
    if (!parsed || *parsed < 0)
      throw CLI::ValidationError(name, "'" + text + "' is not a " + shape);
    if (*parsed < least)
      throw CLI::ValidationError(name, "'" + text + "' is less than " + std::to_string(least));
    target = *parsed;
  };
  return app.add_option_function<std::string>(name, set, description)
      ->type_name(default_text.empty() ? "" : "[" + default_text + "]");
}

void add_profile_option(CLI::App& app, connection_arguments& connection) {
  // It runs before the other options, so that the profile overrides their variables, and --server the profile.
  auto choose = [&app, &connection](const std::string& name) {
    auto chosen = with_profile(connection, name);
    if (!chosen)
      throw CLI::ValidationError("--profile", operations::sentence_of(chosen.error()));
    connection = std::move(*chosen);
    if (name != no_profile)
      for (const auto* other : {"--server", "--command-config"})
        app.get_option(other)->envname("");
  };
  auto* profile =
      app.add_option_function<std::string>(
             "--profile", choose, "A saved cluster and login; by default TROUPE_PROFILE or the current profile")
          ->trigger_on_parse()
          ->type_name("PROFILE")
          ->group("Connection");
  app.get_option("--command-config")->each([profile](const std::string&) {
    if (profile->count() > 0 && profile->results().back() != no_profile)
      throw CLI::ValidationError("a profile has its own settings: leave out --profile or the file");
  });
}

/// A variable that is left over in the shell must not silently redirect `TROUPE_PROFILE=test troupe ...`.
result<void> check_profile_variable(const connection_arguments& connection) {
  auto variable = [](const char* name) { return config::environment_variable(name).value_or(""); };
  auto profile = variable("TROUPE_PROFILE");
  if (!connection.is_profile_chosen && !profile.empty() && profile != no_profile)
    for (const auto* other : {"TROUPE_SERVER", "TROUPE_COMMAND_CONFIG"})
      if (!variable(other).empty())
        return fail(errc::invalid_argument,
                    std::string{other} + " and TROUPE_PROFILE are both set: unset one, or use --profile");
  return {};
}

} // namespace

CLI::App* add_command(CLI::App& parent, const std::string& name, const std::string& description,
                      const std::string& example) {
  auto* app = parent.add_subcommand(name, description);
  app->footer("Example:\n" + example + "\n" + std::string{exit_status_words});
  return app;
}

std::string full_name(const CLI::App& app) {
  return app.get_parent() ? full_name(*app.get_parent()) + ' ' + app.get_name() : app.get_name();
}

CLI::Option* add_size(CLI::App& app, const std::string& name, std::int64_t& target, const std::string& description,
                      std::int64_t least) {
  return add_quantity(app, name, target, description, config::parse_size_bytes, "size such as 4096 or 64KiB",
                      config::format_size(target), least);
}

CLI::Option* add_duration(CLI::App& app, const std::string& name, std::int64_t& target_ms,
                          const std::string& description) {
  return add_quantity(app, name, target_ms, description, config::parse_duration_ms, "duration such as 500ms or 30s",
                      config::format_duration(target_ms));
}

void connection_arguments::add_to(CLI::App& app) {
  app.add_option("-b,--server,--bootstrap,--bootstrap-server,--brokers", servers, "Bootstrap servers, comma-separated")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->envname("TROUPE_SERVER")
      ->type_name("HOST:PORT [127.0.0.1:9092]")
      ->group("Connection");
  app.add_option("--command-config", command_config, "A Kafka client.properties file with TLS and SASL settings")
      ->envname("TROUPE_COMMAND_CONFIG")
      ->type_name("FILE")
      ->group("Connection");
  add_profile_option(app, *this);
  app.add_flag("--verbose", is_verbose, "Log each connection, and why it ends, to standard error")->group("Connection");
  add_duration(app, "--timeout", timeout_ms, "Timeout for each request")->group("Connection");
  add_duration(app, "--wait", wait_ms, "Wait for a reachable broker; without a duration, for up to 1h")
      ->type_name("[DURATION]")
      ->group("Connection");
}

CLI::Validator non_negative() {
  auto problem = [](const std::string& text) {
    std::uint64_t number = 0;
    auto is_valid = text.find('-') == text.npos && CLI::detail::lexical_cast(text, number);
    return is_valid ? std::string{} : "'" + text + "' is not a non-negative integer";
  };
  return CLI::Validator{problem, ""};
}

CLI::Option* add_partition_filter(CLI::App& app, std::vector<std::int32_t>& partitions) {
  return app.add_option("-p,--partition", partitions, "Only this partition; may be repeated")
      ->check(non_negative())
      ->type_name("N")
      ->allow_extra_args(false);
}

int with_session(const streams& to, const connection_arguments& arguments, const std::function<int(session&)>& body) {
  if (arguments.is_verbose)
    spdlog::set_default_logger(std::make_shared<spdlog::logger>("", std::make_shared<spdlog::sinks::stderr_sink_mt>()));
  spdlog::set_level(arguments.is_verbose ? spdlog::level::debug : spdlog::level::off);
  auto opened = check_profile_variable(arguments)
                    .and_then([&] { return with_current_profile(arguments); })
                    .and_then(session::open);
  if (!opened)
    return report_usage(to, opened.error());
  if (arguments.wait_ms > hint_timeout_ms && ::isatty(STDERR_FILENO) == 1) {
    admin_client probe{(*opened)->admin().access(), {.timeout_ms = hint_timeout_ms, .bootstrap_wait_ms = 0}};
    if (auto brokers = probe.live_brokers(); !brokers && (*opened)->check_login())
      report(to, "waiting: " + operations::sentence_of(brokers.error()));
  }
  return body(**opened);
}

int with_client(const streams& to, const connection_arguments& arguments,
                const std::function<int(admin_client&)>& body) {
  return with_session(to, arguments, [&](session& opened) { return body(opened.admin()); });
}

const std::map<std::string, record::compression>& compressions_by_name() {
  using enum record::compression;
  static const std::map<std::string, record::compression> names{
      {"none", none}, {"gzip", gzip}, {"snappy", snappy}, {"lz4", lz4}, {"zstd", zstd}};
  return names;
}

const std::map<std::string, std::int16_t>& acks_by_name() {
  static const std::map<std::string, std::int16_t> names{{"all", -1}, {"-1", -1}, {"1", 1}, {"0", 0}};
  return names;
}

void add_json_flag(CLI::App& app, bool& is_json, const std::string& what) { app.add_flag("--json", is_json, what); }

void add_dry_run_flag(CLI::App& app, bool& is_dry_run) {
  app.add_flag("--dry-run", is_dry_run, "Make the checks and show the change, but change nothing");
}

void add_progress_flag(CLI::App& app, bool& is_wanted) {
  app.add_flag("--progress", is_wanted, "Show progress on standard error even if it is not a terminal");
}

} // namespace troupe::command
