#include "cli/help/conventions.hpp"

#include "cli/config/cluster_file.hpp"
#include "cli/topology/file_arguments.hpp"
#include "config/text/quantity.hpp"
#include "config/text/variables.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/security/properties.hpp"

#include <filesystem>

#include <re2/re2.h>

namespace troupe::command {

namespace {

/// An option with its value, or a positional argument.
struct typed_word {
  std::string name;
  std::optional<std::string> value{};
  bool is_joined = false; ///< --name=value
};

struct typed_command {
  const CLI::App* command;
  std::vector<std::string> path{};
  std::vector<typed_word> words{};
  std::vector<std::string> literal{}; ///< from "--" on

  const CLI::Option* option(const std::string& name) const { return command->get_option_no_throw(name); }
  bool is_family() const { return command->get_require_subcommand_min() > 0; }

  bool gives(const std::string& name) const {
    return option(name) && std::ranges::any_of(words, [&](const typed_word& one) {
             return one.name.starts_with('-') && one.name != "--config"
                    && option(name)->check_name(one.name.substr(0, one.name[1] == '-' ? one.name.npos : 2));
           });
  }
};

/// Also a malformed one, which the parser then reports.
bool is_meant_as_duration(const std::string& word) {
  auto unsigned_part = word.substr(word.starts_with('-'));
  return word.empty() || std::isdigit(static_cast<unsigned char>(unsigned_part[0])) || config::parse_duration_ms(word);
}

typed_command read_typed_command(const CLI::App& program, const std::vector<std::string>& arguments) {
  // Its options are those that may come before the command's name.
  const auto* typical = program.get_subcommand("schema")->get_subcommand("list");
  typed_command typed{&program};
  auto at = arguments.begin();
  for (; at != arguments.end() && *at != "--"; ++at) {
    auto named = typed.command->get_subcommands([&](const CLI::App* one) { return one->get_name() == *at; });
    if (!named.empty()) {
      typed.command = named.front();
      typed.path.push_back(*at);
      continue;
    }
    auto equals = at->starts_with("--") ? at->find('=') : at->npos;
    typed_word word{at->substr(0, equals)};
    const auto* option =
        at->starts_with('-') ? (typed.is_family() ? typical : typed.command)->get_option_no_throw(word.name) : nullptr;
    if (typed.is_family() && !option && word.name != "--format")
      break;
    auto takes_value = option ? option->get_items_expected_max() > 0 : word.name == "--format";
    word.is_joined = equals != at->npos;
    if (word.is_joined)
      word.value = at->substr(equals + 1);
    else if (takes_value && at + 1 != arguments.end() && (word.name != "--wait" || is_meant_as_duration(at[1])))
      word.value = *++at;
    typed.words.push_back(std::move(word));
  }
  typed.literal.assign(at, arguments.end());
  if (typed.is_family()) // the error is then about the command, and not about an option in front of it
    std::erase_if(typed.words, [&](const typed_word& one) { return !typed.option(one.name); });
  return typed;
}

/// In `ok-to-stop --wait 2` and `link status --wait 2nd`, the last word is the command's only argument.
bool is_argument_after_wait(const typed_command& typed, const typed_word& wait) {
  auto is_option = [](const typed_word& one) { return one.name.starts_with('-'); };
  return wait.value && !wait.is_joined && typed.literal.empty() && std::ranges::all_of(typed.words, is_option)
         && (full_name(*typed.command) == "troupe link status"
             || (full_name(*typed.command) == "troupe cluster ok-to-stop" && strings::to_number<int>(*wait.value)));
}

enum class config_file_kind { unknown, client, cluster };

config_file_kind kind_of_config_file(const std::string& path) {
  if (strings::lower(path).ends_with(".toml"))
    return config_file_kind::cluster;
  if (std::error_code ignored; !std::filesystem::is_regular_file(path, ignored)) // a pipe can be read only once
    return config_file_kind::unknown;
  auto properties = security::read_properties(path).value_or(security::property_map{});
  auto has_any = [&](std::initializer_list<const char*> keys) {
    return std::ranges::any_of(keys, [&](const char* key) { return properties.contains(key); });
  };
  auto is_client = has_any({"bootstrap.servers", "metadata.broker.list", "security.protocol"});
  if (is_client == has_any({"listeners", "process.roles", "node.id", "log.dirs", "[[node]]"}))
    return config_file_kind::unknown;
  return is_client ? config_file_kind::client : config_file_kind::cluster;
}

/// The brokers and the login of a cluster's file, unless they are given in another way.
std::vector<typed_word> options_for_cluster_file(const typed_command& typed, const std::string& path) {
  config::topology_request request;
  request.for_running_cluster = true;
  auto file = load_cluster_file(path, request);
  if (!file)
    throw CLI::ValidationError("--config", file.error().front().message());
  auto declared = connection_to(file->nodes, path);
  std::vector<typed_word> options;
  if (typed.gives("--profile"))
    throw CLI::ValidationError("--config and --profile both name a cluster: leave out one");
  if (!typed.gives("--server")) {
    if (!file->declares_nodes || declared.servers.empty())
      throw CLI::ValidationError("--config", "no node in " + path + " has a Kafka address: add --server");
    options.push_back({"--server", strings::join(declared.servers, ",")});
  }
  if (!declared.command_config.empty() && !typed.gives("--command-config")
      && config::environment_variable(typed.option("--command-config")->get_envname()).value_or("").empty())
    options.push_back({"--command-config", declared.command_config});
  return options;
}

std::vector<typed_word> respell_config(const typed_command& typed, const typed_word& word) {
  const auto& path = *word.value;
  const auto* option = typed.option("--config");
  auto takes_setting = option->get_type_name() == "NAME=VALUE";
  auto is_path = path.find('/') != path.npos || path.ends_with(".toml") || path.ends_with(".properties");
  if (std::error_code ignored;
      takes_setting && (path.find('=') != path.npos || !(is_path || std::filesystem::exists(path, ignored))))
    return {word};
  auto kind = kind_of_config_file(path);
  auto reads_cluster_file =
      !takes_setting && option->get_group() != "Connection" && !option->check_name("--command-config");
  if (kind == config_file_kind::cluster && !reads_cluster_file)
    return options_for_cluster_file(typed, path);
  if (takes_setting || (reads_cluster_file && kind == config_file_kind::client))
    return {{"--command-config", path}};
  return {word};
}

std::vector<typed_word> respell_word(const typed_command& typed, const typed_word& word) {
  const typed_word bare_wait{"--wait", "1h"};
  if (word.name == "--wait" && !word.value)
    return {bare_wait};
  if (word.name == "--wait" && is_argument_after_wait(typed, word))
    return {bare_wait, {*word.value}};
  if (word.name == "--config" && word.value && typed.option("--command-config"))
    return respell_config(typed, word);
  // For a schema, and in rpk's `produce`, the format is that of the input.
  const auto* format = typed.option("--format");
  if (format ? !format->check_name(word.name) || format->check_name("--type")
             : word.name != "--format" || typed.option("--input-format"))
    return {word};
  if (word.value == "json")
    return {{"--json"}};
  return !format && word.value == "text" ? std::vector<typed_word>{} : std::vector{word};
}

/// CLI11 would read 010 as octal. It keeps no option's type, so the placeholder in the help identifies the integers.
void read_integers_as_decimal(CLI::App& command) {
  static const RE2 integer_placeholder{R"(^(N|U?INT|TOKEN)\b|^\[\d+\]|:U?INT)"};
  for (auto* option : command.get_options())
    if (RE2::PartialMatch(option->get_type_name(), integer_placeholder))
      option->transform([](const std::string& text) {
        const auto number = config::parse_integer(strings::trim(text));
        return number ? std::to_string(*number) : text;
      });
}

} // namespace

void add_conventional_options(CLI::App& command) {
  for (auto* inner : command.get_subcommands({}))
    add_conventional_options(*inner);
  read_integers_as_decimal(command);
  if (command.get_name() == "list" && !command.get_option_no_throw("-l"))
    command.add_flag("-l,--long,--detailed")->description("Show all columns, as this list always does");
  auto* original = command.get_option_no_throw("--command-config");
  if (!original)
    return;
  if (auto* dry_run = command.get_option_no_throw("--dry-run"))
    command.add_flag("--check-permissions")
        ->description("Make the dry run fail, instead of warn, if you lack a permission for the change")
        ->needs(dry_run);
  if (auto* own = command.get_option_no_throw("--config")) {
    if (own->get_type_name() == "NAME=VALUE")
      own->description(own->get_description() + ". --config FILE names the cluster, as in other commands");
    return;
  }
  auto set = [original](const std::string& path) {
    original->clear();
    original->add_result(path)->run_callback();
  };
  command.add_option_function<std::string>("--config", set, "The cluster's own file, or a client.properties file")
      ->type_name("FILE")
      ->group("Connection");
}

std::vector<std::string> with_conventions(const CLI::App& program, const std::vector<std::string>& arguments) {
  auto typed = read_typed_command(program, arguments);
  if (typed.gives("--exec") && typed.literal.size() > 1) { // the colon keeps the parser from interpreting a word
    std::erase_if(typed.words, [](const typed_word& one) { return one.name == "--exec"; });
    for (auto word = typed.literal.begin() + 1; word != typed.literal.end(); ++word)
      typed.words.push_back({"--exec", ':' + *word, true});
    typed.literal.clear();
  }
  auto all = typed.path;
  for (const auto& word : typed.words)
    for (const auto& [name, value, is_joined] : respell_word(typed, word)) {
      all.push_back(is_joined ? name + '=' + *value : name);
      if (value && !is_joined)
        all.push_back(*value);
    }
  all.insert(all.end(), typed.literal.begin(), typed.literal.end());
  return all;
}

} // namespace troupe::command
