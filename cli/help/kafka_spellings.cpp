#include "cli/help/kafka_spellings.hpp"

#include "cli/common/arguments.hpp"

namespace troupe::command {

namespace {

struct foreign_spelling {
  std::string_view command; ///< applies to its subcommands too
  std::string_view word;
  std::string_view advice;
};

constexpr foreign_spelling foreign_spellings[] = {
    {"troupe cluster", "health", "use 'troupe cluster status'"},
    {"troupe cluster", "info", "use 'troupe cluster status'"},
    {"troupe cluster", "describe", "use 'troupe cluster status'"},
    {"troupe cluster config", "--add-config", "use '--config NAME=VALUE'"},
    {"troupe cluster config", "--delete-config", "use '--reset NAME'"},
    {"troupe consume", "--consumer.config", "use '--command-config FILE'"},
    {"troupe consume", "--include", "use '--regex PATTERN'"},
    {"troupe consume", "--property", "use '--format' to print keys, headers or timestamps"},
    {"troupe group", "--delete", "use 'troupe group delete'"},
    {"troupe group", "--describe", "use 'troupe group describe'"},
    {"troupe group", "--list", "use 'troupe group list'"},
    {"troupe group", "--reset-offsets", "use 'troupe group reset-offsets'"},
    {"troupe group", "seek", "use 'troupe group reset-offsets'"},
    {"troupe group describe", "--all-groups", "name no group to describe all"},
    {"troupe group reset-offsets", "--all-topics", "all topics are reset unless --topic is given"},
    {"troupe group reset-offsets", "--by-duration", "use a relative time, such as '--to @-15m'"},
    {"troupe group reset-offsets", "--execute", "offsets are reset unless --dry-run is given"},
    {"troupe group reset-offsets", "--export", "use 'troupe group offsets'"},
    {"troupe group reset-offsets", "--to-datetime", "use a time, such as '--to @2026-01-31T12:00:00Z'"},
    {"troupe group reset-offsets", "--to-earliest", "use '--to earliest'"},
    {"troupe group reset-offsets", "--to-latest", "use '--to latest'"},
    {"troupe group reset-offsets", "--to-offset", "use '--to OFFSET'"},
    {"troupe group config", "--add-config", "use '--config NAME=VALUE'"},
    {"troupe group config", "--delete-config", "use '--reset NAME'"},
    {"troupe produce", "--producer.config", "use '--command-config FILE'"},
    {"troupe produce", "--property", "use '--key-separator' to read keys"},
    {"troupe schema", "create", "use 'troupe schema register'"},
    {"troupe schema", "describe", "use 'troupe schema get'"},
    {"troupe topic", "--add-config", "use '--config NAME=VALUE'"},
    {"troupe topic", "--alter", "use 'troupe topic alter'"},
    {"troupe topic", "--create", "use 'troupe topic create'"},
    {"troupe topic", "--delete", "use 'troupe topic delete'"},
    {"troupe topic", "--delete-config", "use '--reset NAME' of 'troupe topic alter'"},
    {"troupe topic", "--describe", "use 'troupe topic describe'"},
    {"troupe topic", "--list", "use 'troupe topic list'"},
    {"troupe topic", "add-partitions", "use 'troupe topic alter --partitions TOTAL'"},
    {"troupe topic", "alter-config", "use 'troupe topic alter'"},
    {"troupe topic", "consume", "use 'troupe consume'"},
    {"troupe topic", "produce", "use 'troupe produce'"},
    {"troupe topic alter", "-n", "use '--partitions TOTAL'"},
    {"troupe produce", "-f", "use '--input-format' or '--key-separator'"},
    {"troupe produce", "--format", "use '--input-format' or '--key-separator'; '--json' prints the summary as JSON"},
    {"troupe", "--format", "the output is text, or JSON with '--json'"},
    {"troupe", "redpanda",
     "use 'troupe node', which the image runs if you give it no command. Replace --kafka-addr with the variable "
     "KAFKA_LISTENERS, and --advertise-kafka-addr with KAFKA_ADVERTISED_LISTENERS"},
    {"troupe", "rpk", "leave it out, as in 'troupe topic create'; 'rpk redpanda start' is 'troupe node'"},
    {"troupe", "-X", "use '--server HOST:PORT' for brokers, and 'troupe profile create' for TLS and logins"},
};

/// The flag that Kafka's tools have for the command's positional argument; empty if there is none or the command has
/// it.
std::string flag_for_positional(const CLI::App& command) {
  auto has = [&](const char* name) { return command.get_option_no_throw(name) != nullptr; };
  std::string flag = has("GROUP")                                                  ? "--group"
                     : has("TOPIC") || full_name(command) == "troupe topic create" ? "--topic"
                                                                                   : "";
  return flag.empty() || has(flag.c_str()) ? "" : flag;
}

} // namespace

std::vector<std::string> with_positional_names(const CLI::App& program, std::vector<std::string> arguments) {
  const auto* command = &program;
  std::size_t at = 0;
  for (; at < arguments.size(); ++at) {
    auto found = command->get_subcommands([&](const CLI::App* one) { return one->get_name() == arguments[at]; });
    if (found.empty())
      break;
    command = found.front();
  }
  const auto flag = flag_for_positional(*command);
  if (flag.empty())
    return arguments;
  // The names go first, because `produce` takes every later positional argument for a file.
  std::vector<std::string> named{arguments.begin(), arguments.begin() + static_cast<std::ptrdiff_t>(at)};
  std::vector<std::string> rest;
  for (; at < arguments.size() && arguments[at] != "--"; ++at) {
    const auto& word = arguments[at];
    const auto has_next = at + 1 < arguments.size();
    if (word == flag && has_next) {
      named.push_back(arguments[++at]);
    } else if (word.starts_with(flag + '=')) {
      named.push_back(word.substr(flag.size() + 1));
    } else {
      rest.push_back(word);
      const auto* option = word.starts_with('-') ? command->get_option_no_throw(word) : nullptr;
      if (option && option->get_items_expected_max() > 0 && has_next)
        rest.push_back(arguments[++at]);
    }
  }
  named.insert(named.end(), rest.begin(), rest.end());
  named.insert(named.end(), arguments.begin() + static_cast<std::ptrdiff_t>(at), arguments.end());
  return named;
}

std::string_view equivalent_of(const CLI::App& command, std::string_view word) {
  const auto name = full_name(command);
  for (const auto& one : foreign_spellings)
    if (one.word == word && name.starts_with(one.command))
      return one.advice;
  return {};
}

} // namespace troupe::command
