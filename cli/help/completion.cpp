#include "cli/help/completion.hpp"

#include "cli/common/new_names.hpp"
#include "cli/config/option_listing.hpp"
#include "cli/help/kafka_spellings.hpp"
#include "cli/profile/profiles.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>
#include <array>

namespace troupe::command {

namespace {

/// What an option takes that has a few words only. A test holds the names to the command line.
struct word_choice {
  std::string_view option;
  std::array<std::string_view, 7> words;
};

constexpr std::array<std::string_view, 7> compatibility_words{
    "none", "backward", "backward_transitive", "forward", "forward_transitive", "full", "full_transitive"};

constexpr word_choice word_choices[] = {
    {"--compression", {"none", "gzip", "snappy", "lz4", "zstd"}},
    {"--acks", {"all", "1", "0"}},
    {"--from", {"beginning", "end", "@"}},
    {"--before", {"end", "@"}},
    {"--at", {"beginning", "end", "@"}},
    {"--to", {"beginning", "end", "@"}},
    {"--isolation", {"read_committed", "read_uncommitted"}},
    {"--input-format", {"lines", "json", "whole"}},
    {"--type", {"avro", "protobuf", "json"}},
    {"--compatibility", compatibility_words},
    {"--level", compatibility_words},
    {"--admin", {"none"}},
    {"--addressing", {"auto", "path", "virtual"}},
    {"--credentials", {"auto", "file", "environment", "web_identity", "profile", "container", "instance"}},
    {"--encryption", {"bucket", "sse_s3", "sse_kms", "dsse_kms"}},
};

/// How far the words before the last one have come.
struct place_in_command {
  const CLI::App* app;
  const CLI::Option* value_of = nullptr; // the last word is its value
  bool only_arguments = false;           // behind "--"
  std::vector<std::string> servers;
  std::string registry{};
  std::size_t arguments = 0;
  std::function<std::vector<std::string>()> subjects{};
};

bool takes_value(const CLI::Option& option) { return option.get_items_expected_max() > 0; }

const CLI::App* subcommand_of(const CLI::App& app, const std::string& name) {
  auto found = app.get_subcommands([&](const CLI::App* candidate) { return candidate->get_name() == name; });
  return found.empty() ? nullptr : found.front();
}

bool is_server(const CLI::Option* option) { return option && option->check_name("--server"); }

void take_word(place_in_command& at, const std::string& word) {
  if (at.value_of) {
    if (is_server(at.value_of))
      at.servers.push_back(word);
    if (at.value_of->check_name("--registry"))
      at.registry = word;
    at.value_of = nullptr;
  } else if (word == "--") {
    at.only_arguments = true;
  } else if (!at.only_arguments && word.starts_with('-')) {
    auto equals = word.find('=');
    auto* option = at.app->get_option_no_throw(word.substr(0, equals));
    if (option && takes_value(*option) && equals == word.npos)
      at.value_of = option;
    else if (is_server(option) && equals != word.npos)
      at.servers.push_back(word.substr(equals + 1));
    else if (word.starts_with("--registry="))
      at.registry = word.substr(equals + 1);
  } else if (auto* next = subcommand_of(*at.app, word)) {
    at.app = next;
  } else {
    ++at.arguments;
  }
}

std::vector<std::string> names_of_group(std::string_view group, const std::string& behind) {
  std::vector<std::string> names;
  for (auto& listed : list_options())
    if (listed.name == group)
      for (auto& option : listed.options)
        names.push_back(option.name + behind);
  return names;
}

std::vector<std::string> values_of(const CLI::Option& option, const place_in_command& at, const topic_source& topics) {
  if (option.check_name("--profile"))
    return profile_names();
  if (option.get_type_name() == "URL")
    return {};
  if (option.get_type_name().starts_with("SUBJECT"))
    return at.subjects();
  for (auto& choice : word_choices)
    if (option.check_name(std::string{choice.option})) {
      std::vector<std::string> words(choice.words.begin(), choice.words.end());
      std::erase(words, "");
      return words;
    }
  auto* group = at.app->get_option_no_throw("--broker") ? "node" : "topic";
  if (option.check_name("--option"))
    return names_of_group(group, "=");
  if (option.check_name("--reset"))
    return names_of_group(group, "");
  if (option.check_name("--set"))
    return names_of_group("node", "=");
  if (option.check_name("--topic"))
    return topics(at.servers);
  return option.check_name("--data") || option.check_name("FILE") || option.get_type_name() == "FILE"
             ? std::vector<std::string>{std::string{complete_files}}
             : std::vector<std::string>{};
}

/// Subcommands where there are some, else what the arguments are.
std::vector<std::string> arguments_of(const place_in_command& at, const topic_source& topics) {
  std::vector<std::string> found;
  for (auto* command : at.app->get_subcommands(std::function<bool(const CLI::App*)>{}))
    found.push_back(command->get_name());
  if (!found.empty())
    return found;
  for (auto* option : at.app->get_options())
    if (auto name = option->get_positional() ? option->get_name(true) : ""; name == "TOPIC")
      return topics(at.servers);
    else if (name == "SUBJECT" && at.arguments == 0)
      return at.subjects();
    else if (name == "PROFILE")
      return profile_names();
    else if (name == "FILE" || name == "DIR")
      return {std::string{complete_files}};
  return {};
}

std::vector<std::string> options_of(const CLI::App& app) {
  std::vector<std::string> found;
  for (auto* option : app.get_options())
    for (auto& name : option->get_lnames())
      found.push_back("--" + name);
  return found;
}

} // namespace

std::vector<std::string> complete(const CLI::App& program, const std::vector<std::string>& words,
                                  const topic_source& topics, const subject_source& subjects) {
  place_in_command at{&program, nullptr, false, {}};
  at.subjects = [&] { return subjects ? subjects(at.servers, at.registry) : std::vector<std::string>{}; };
  if (words.empty())
    return {};
  for (std::size_t i = 0; i + 1 < words.size(); ++i)
    take_word(at, words[i]);
  auto last = words.back();
  std::string before; // "--acks=" stays in front of each candidate
  if (auto equals = last.find('=');
      !at.value_of && !at.only_arguments && last.starts_with("--") && equals != last.npos) {
    at.value_of = at.app->get_option_no_throw(last.substr(0, equals));
    before = last.substr(0, equals + 1);
    if (!at.value_of)
      return {};
  }
  std::vector<std::string> candidates;
  if (at.value_of)
    candidates = values_of(*at.value_of, at, topics);
  else if (!at.only_arguments && last.starts_with('-'))
    candidates = options_of(*at.app);
  else
    candidates = arguments_of(at, topics);
  if (candidates.size() == 1 && candidates.front() == complete_files)
    return candidates;
  for (auto& candidate : candidates)
    candidate.insert(0, before);
  std::erase_if(candidates, [&](auto& candidate) { return !candidate.starts_with(last); });
  std::sort(candidates.begin(), candidates.end());
  return candidates;
}

std::string unknown_word(const CLI::App& command, const std::string& word) {
  auto is_option = word.starts_with('-');
  auto known = is_option ? options_of(command) : std::vector<std::string>{};
  for (const auto* one : command.get_subcommands([&](const CLI::App*) { return !is_option; }))
    known.push_back(one->get_name());
  auto name = word.substr(0, is_option && !word.starts_with("--") ? 2 : word.find('='));
  auto problem = (is_option ? "unknown option '" : "unknown command '") + printable(name) + "'";
  if (auto advice = equivalent_of(command, name); !advice.empty())
    return problem + "; " + std::string{advice};
  std::vector<std::string> nested;
  for (const auto* family : command.get_subcommands([&](const CLI::App*) { return !is_option; }))
    if (!family->get_subcommands([&](const CLI::App* one) { return one->get_name() == name; }).empty())
      nested.push_back("'" + family->get_name() + ' ' + name + "'");
  if (!nested.empty())
    return problem + "; did you mean " + (nested.size() > 1 ? "one of " : "") + strings::join(nested, ", ") + '?';
  return problem + did_you_mean(name, {known.begin(), known.end()});
}

std::string_view zsh_completion_script() noexcept {
  return R"zsh(#compdef troupe
_troupe() {
  local -a found
  found=(${(f)"$(${~words[1]} completion candidates "${(@Q)words[2,CURRENT]}" 2> /dev/null)"})
  if [[ $found[1] == :files ]]; then
    compset -P '--*='
    _files
  else
    compadd -S '' -- ${(M)found:#*[=@]}
    compadd -- ${found:#*[=@]}
  fi
}
if [[ $funcstack[1] == _troupe ]]; then _troupe; else compdef _troupe troupe; fi
)zsh";
}

std::string_view bash_completion_script() noexcept {
  return R"(# bash completion for troupe; written by `troupe completion bash`
_troupe() {
  local line=${COMP_LINE:0:COMP_POINT} last kept
  local -a words
  # As they were typed: bash itself splits words at '=' and ':' too.
  read -ra words <<< "$line"
  [[ $line == *[[:space:]] ]] && words+=("")
  last=${words[-1]}
  mapfile -t COMPREPLY < <("${COMP_WORDS[0]}" completion candidates "${words[@]:1}" 2> /dev/null)
  if [[ ${COMPREPLY[0]-} == :files ]]; then
    COMPREPLY=()
    compopt -o default
    return
  fi
  # What stands before the last '=' or ':' stays, bash replaces only what is behind it.
  kept=${last%"${last##*[=:]}"}
  COMPREPLY=("${COMPREPLY[@]#"$kept"}")
  [[ ${COMPREPLY[0]-} == *= ]] && compopt -o nospace
} 2> /dev/null
complete -F _troupe troupe
)";
}

} // namespace troupe::command
