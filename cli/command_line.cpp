#include "cli/command_line.hpp"

#include "actors/operations/permission_check.hpp"
#include "cli/commands.hpp"
#include "cli/common/json.hpp"
#include "cli/help/completion.hpp"
#include "cli/help/conventions.hpp"
#include "cli/help/help_format.hpp"
#include "cli/help/kafka_spellings.hpp"
#include "cli/kafka_tools/kafka_tools.hpp"
#include "cli/program.hpp"
#include "cli/try/try_command.hpp"

#include <algorithm>
#include <ostream>
#include <set>

namespace troupe::command {

namespace {

constexpr std::string_view about_help = "\nRun `troupe COMMAND --help` for details and an example.\n";

/// The subcommand that the arguments name, as far as they do.
const CLI::App* named_command(const CLI::App& app) {
  auto chosen = app.get_subcommands();
  return chosen.empty() ? &app : named_command(*chosen.front());
}

std::string usage_problem(const CLI::App& command, const CLI::ParseError& wrong) {
  auto unused = command.remaining();
  for (const auto* outer = command.get_parent(); outer && unused.empty(); outer = outer->get_parent())
    unused = outer->remaining();
  std::erase(unused, "--");
  auto is_option = [](const std::string& word) {
    return word.starts_with("--") || (word.starts_with('-') && std::isalpha(static_cast<unsigned char>(word[1])));
  };
  if (command.remaining().empty() && !unused.empty() && is_option(unused.front())
      && command.get_option_no_throw(unused.front()))
    return "write " + unused.front() + " after the command";
  auto is_unknown = !unused.empty() && (is_option(unused.front()) || command.get_require_subcommand_min() > 0);
  return is_unknown ? unknown_word(command, unused.front()) : wrong.what();
}

bool is_flag_set(const CLI::App& command, const std::string& name) {
  const auto* flag = command.get_option_no_throw(name);
  return flag != nullptr && flag->count() > 0 && flag->as<bool>();
}

/// No command's dry run can then be mistaken for its real run.
int run_marked_as_dry(const invocation& chosen, const streams& to) {
  std::stringstream printed;
  const auto code = chosen({printed, to.err});
  for (std::string line; std::getline(printed, line); to.out << line << '\n')
    if (auto object = json::parse(line, nullptr, false); object.is_object() && object.emplace("dry_run", true).second)
      line = dump(object);
  return code;
}

int run_as_dry_run(const CLI::App& command, const invocation& chosen, const streams& to) {
  std::set<std::string> shown;
  std::optional<operations::permission_warnings> warnings;
  if (!is_flag_set(command, "--check-permissions"))
    warnings.emplace([&](const error& why) {
      if (shown.insert(why.detail).second)
        report(to, "warning: the real run may fail: " + why.detail);
    });
  return is_flag_set(command, "--json") ? run_marked_as_dry(chosen, to) : chosen(to);
}

} // namespace

void add_all_commands(CLI::App& app, invocation& chosen) {
  set_help_format(app);
  add_node_command(app, chosen);
  add_up_command(app, chosen);
  add_topology_commands(app, chosen);
  add_try_command(app, chosen);
  add_actor_commands(app, chosen);
  add_cluster_commands(app, chosen);
  add_status_command(app, chosen);
  add_topic_commands(app, chosen);
  add_produce_command(app, chosen);
  add_consume_command(app, chosen);
  add_trace_command(app, chosen);
  add_schema_commands(app, chosen);
  add_group_commands(app, chosen);
  add_transaction_commands(app, chosen);
  add_config_commands(app, chosen);
  add_init_command(app, chosen);
  add_user_commands(app, chosen);
  add_acl_commands(app, chosen);
  add_quota_commands(app, chosen);
  add_cert_commands(app, chosen);
  add_link_commands(app, chosen);
  add_log_commands(app, chosen);
  add_bootstrap_command(app, chosen);
  add_recover_command(app, chosen);
  add_tier_commands(app, chosen);
  add_restore_command(app, chosen);
  add_bench_commands(app, chosen);
  add_doctor_command(app, chosen);
  add_debug_commands(app, chosen);
  add_profile_commands(app, chosen);
  add_help_commands(app, chosen);
  add_conventional_options(app);
}

const std::string_view first_steps =
    R"(  troupe node                                   run a node on 127.0.0.1:9092, data in ./troupe-data
  troupe topic create greetings                 then, in another terminal
  echo hello | troupe produce greetings
  troupe consume greetings --from beginning --until-end
  troupe status                                 show the node's topics, disks and health
  troupe up cluster.toml                        run the nodes of a file, with a live status table
)";

/// With the program's own release in a second line, if it has set one.
static std::string version_text() {
  const auto& own = program_types().version();
  return "troupe " TROUPE_VERSION + (own.empty() ? "" : "\nprogram " + own);
}

int run_command_line(std::vector<std::string> arguments, const streams& to) {
  if (!arguments.empty() && arguments.front() == kafka_tool_word)
    return run_kafka_tool({arguments.begin() + 1, arguments.end()}, to);
  CLI::App app{"Troupe: an event-streaming platform for Kafka clients and for actors.", "troupe"};
  app.footer("First steps:\n" + std::string{first_steps} + std::string{about_help} + std::string{exit_status_words});
  app.set_version_flag("--version", version_text());
  app.require_subcommand(1);
  app.option_defaults()->always_capture_default(false);
  invocation chosen;
  add_all_commands(app, chosen);
  if (wants_candidates(arguments))
    return print_candidates(app, arguments, to);
  try {
    arguments = with_positional_names(app, with_conventions(app, arguments));
    // CLI11 takes them from the back.
    std::reverse(arguments.begin(), arguments.end());
    app.parse(std::move(arguments));
  } catch (const CLI::Success& asked) {
    app.exit(asked, to.out, to.err);
    return exit_done;
  } catch (const CLI::ParseError& wrong) {
    auto& command = *named_command(app);
    to.err << full_name(command) << ": " << usage_problem(command, wrong) << "\nTry `" << full_name(command)
           << " --help`." << std::endl;
    return exit_usage;
  }
  const auto& command = *named_command(app);
  auto code = is_flag_set(command, "--dry-run") ? run_as_dry_run(command, chosen, to) : chosen(to);
  to.out.flush();
  return code == exit_done && !to.out ? exit_failed : code;
}

} // namespace troupe::command
