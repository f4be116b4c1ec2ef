// What can stand in a place on the command line: for shells that complete words.
#pragma once

#include <CLI/CLI.hpp>

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::command {

/// Instead of candidates: the shell completes names of files by itself.
constexpr std::string_view complete_files = ":files";

/// The names of all topics of the nodes at these addresses, or nothing. Must not take longer than a person waits.
using topic_source = std::function<std::vector<std::string>(const std::vector<std::string>& servers)>;
/// The same for the subjects of a schema registry, whose URL may be empty.
using subject_source =
    std::function<std::vector<std::string>(const std::vector<std::string>& servers, const std::string& registry)>;

/// What the last of `words` can become; the others stand before it, without the program's name. Sorted: subcommands,
/// options, words that an option takes, names of topics. Candidates that end in '=' want a value behind it.
std::vector<std::string> complete(const CLI::App& program, const std::vector<std::string>& words,
                                  const topic_source& topics, const subject_source& subjects = {});

/// The function for bash, which asks `troupe completion candidates WORD...` each time.
std::string_view bash_completion_script() noexcept;
std::string_view zsh_completion_script() noexcept;

/// The error for a subcommand or option that `command` lacks, with the nearest one that it has.
std::string unknown_word(const CLI::App& command, const std::string& word);

} // namespace troupe::command
