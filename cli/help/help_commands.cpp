// troupe completion and troupe man: what shells and manuals know of the command line.
#include "cli/commands.hpp"
#include "cli/common/session.hpp"
#include "cli/help/completion.hpp"
#include "cli/help/help_format.hpp"
#include "cli/help/manual.hpp"
#include "cli/profile/profiles.hpp"
#include "cli/program.hpp"
#include "cli/schema/registry_access.hpp"
#include "runtime/base/text.hpp"

#include <ostream>
#include <sstream>

namespace troupe::command {

namespace {

/// Whoever presses Tab does not wait for a node that is not there.
constexpr std::int64_t completion_timeout_ms = 400;

connection_arguments completion_connection(const std::vector<std::string>& words,
                                           const std::vector<std::string>& servers) {
  connection_arguments arguments;
  if (auto* from_environment = std::getenv("TROUPE_SERVER"); from_environment && *from_environment)
    arguments.servers = CLI::detail::split(from_environment, ',');
  arguments.timeout_ms = completion_timeout_ms;
  if (auto* path = std::getenv("TROUPE_COMMAND_CONFIG"))
    arguments.command_config = path;
  for (auto word = words.begin(); word + 1 < words.end(); ++word)
    if (*word == "--profile" || word->starts_with("--profile="))
      arguments = with_profile(arguments, *word == "--profile" ? word[1] : word->substr(word->find('=') + 1))
                      .value_or(arguments);
  if (!servers.empty())
    arguments.servers = servers;
  return arguments;
}

std::vector<std::string> subjects_at(const connection_arguments& connection, const std::string& registry) {
  std::vector<std::string> names;
  std::ostringstream ignored;
  with_registry({ignored, ignored}, connection, registry, [&](const auto& client) {
    names = client.subjects().value_or(names);
    return exit_done;
  });
  return names;
}

std::vector<std::string> topics_at(const connection_arguments& connection) {
  std::vector<std::string> names;
  std::ostringstream ignored;
  with_client({ignored, ignored}, connection, [&](admin_client& client) {
    for (const auto& topic : client.list_topics().value_or(std::vector<topic_info>{}))
      names.push_back(topic.name);
    return exit_done;
  });
  return names;
}

/// Without `as_json`, --json prints {"text": ...}.
void prints(CLI::App* command, invocation& chosen, const std::function<std::string()>& text,
            const std::function<json()>& as_json = {}) {
  auto is_json = std::make_shared<bool>();
  add_json_flag(*command, *is_json, "Print one JSON object");
  command->callback([&chosen, text, as_json, is_json] {
    chosen = [printed = *is_json ? to_line(as_json ? as_json() : json{{"text", text()}}) : text()](const streams& to) {
      to.out << printed;
      return int{exit_done};
    };
  });
}

const CLI::App* command_at(const CLI::App& program, const std::vector<std::string>& words) {
  const auto* command = &program;
  for (const auto& word : words) {
    auto found = command->get_subcommands([&](const CLI::App* one) { return one->get_name() == word; });
    if (found.empty())
      throw CLI::ValidationError(unknown_word(*command, word));
    command = found.front();
  }
  return command;
}

std::string help_of(const CLI::App* command) {
  return command->get_formatter()->make_help(command, full_name(*command), CLI::AppFormatMode::Normal);
}

} // namespace

void add_help_commands(CLI::App& app, invocation& chosen) {
  auto* completion =
      add_command(app, "completion", "Print a shell completion script for commands, options and topic names.",
                  "  source <(troupe completion bash)\n");
  completion->require_subcommand(1);
  auto* bash = add_command(*completion, "bash", "Print the bash completion script.",
                           "  troupe completion bash > ~/.local/share/bash-completion/completions/troupe\n");
  prints(bash, chosen, [] { return std::string{bash_completion_script()}; });
  auto* zsh =
      add_command(*completion, "zsh", "Print the zsh completion script.", "  source <(troupe completion zsh)\n");
  prints(zsh, chosen, [] { return std::string{zsh_completion_script()}; });
  auto* man = add_command(app, "man", "Print the manual page, for man(1) to show or to be installed as troupe.1.",
                          "  troupe man | man -l -\n");
  prints(man, chosen, [&app] { return manual_page(app, TROUPE_VERSION); });
  auto words = std::make_shared<std::vector<std::string>>();
  auto* help = add_command(app, "help", "Print the help of a command.", "  troupe help topic create\n");
  help->add_option("COMMAND", *words, "The command and its subcommands");
  prints(
      help, chosen, [&app, words] { return help_of(command_at(app, *words)); },
      [&app, words] { return help_as_json(*command_at(app, *words)); });
  prints(
      add_command(app, "version", "Print the version.", "  troupe version\n"), chosen,
      [&app] { return app.version() + '\n'; },
      [] {
        json line{{"version", TROUPE_VERSION}};
        if (const auto& own = program_types().version(); !own.empty())
          line["program_version"] = own;
        return line;
      });
}

bool wants_candidates(const std::vector<std::string>& arguments) {
  return arguments.size() > 2 && arguments[0] == "completion" && arguments[1] == "candidates";
}

int print_candidates(const CLI::App& app, const std::vector<std::string>& arguments, const streams& to) {
  auto topics = [&](const auto& servers) { return topics_at(completion_connection(arguments, servers)); };
  auto subjects = [&](const auto& servers, const auto& registry) {
    return subjects_at(completion_connection(arguments, servers), registry);
  };
  for (auto& candidate : complete(app, {arguments.begin() + 2, arguments.end()}, topics, subjects))
    to.out << printable(candidate) << '\n';
  to.out.flush();
  return exit_done;
}

} // namespace troupe::command
