#include "cli/help/help_format.hpp"

#include "runtime/base/strings.hpp"

namespace troupe::command {

namespace {

constexpr std::size_t option_text_column = 30;

/// A top-level command must be here to appear in the help.
constexpr std::pair<std::string_view, std::string_view> commands_by_task[] = {
    {"run a cluster", "node up init config try plan apply topology"},
    {"work with data", "topic produce consume trace group schema transaction actor"},
    {"operate and diagnose", "status cluster doctor debug log bench"},
    {"control access", "user acl quota cert"},
    {"migrate and recover", "link tier restore recover bootstrap"},
    {"set up this tool", "profile completion help man version"},
};

/// Appends the words of `text` to `start`. Further lines begin at `column`.
std::string filled(std::string start, const std::string& text, std::size_t column) {
  std::istringstream words{text};
  auto used = start.size();
  std::string_view gap;
  for (std::string word; words >> word; gap = " ") {
    if (!gap.empty() && used + 1 + word.size() > help_columns) {
      start += '\n' + std::string(column, ' ');
      used = column;
      gap = {};
    }
    start.append(gap).append(word);
    used += gap.size() + word.size();
  }
  return start + '\n';
}

std::string help_entry(const std::string& term, const std::string& text, std::size_t column) {
  if (term.size() + 4 > column)
    return filled("  ", term, 6) + filled(std::string(column, ' '), text, column);
  return filled("  " + term + std::string(column - term.size() - 2, ' '), text, column);
}

/// The first clause of the description.
std::string command_summary(const CLI::App& command) {
  auto text = command.get_description() + ' ';
  std::ranges::replace(text, '\n', ' ');
  return text.substr(0, std::min({text.find(". "), text.find("; "), text.find(": ")}));
}

class help_formatter : public CLI::Formatter {
public:
  std::string make_description(const CLI::App* app) const override {
    return filled({}, app->get_description(), 0) + '\n';
  }

  std::string make_option(const CLI::Option* option, bool is_positional) const override {
    return help_entry(make_option_name(option, is_positional) + make_option_opts(option), option->get_description(),
                      option_text_column);
  }

  std::string make_subcommands(const CLI::App* app, CLI::AppFormatMode) const override {
    auto commands = app->get_subcommands({});
    std::size_t column = 0;
    for (const auto* one : commands)
      column = std::max(column, one->get_name().size() + 4);
    auto entry = [column](const CLI::App* one) { return help_entry(one->get_name(), command_summary(*one), column); };
    if (app->get_parent())
      return commands.empty() ? "" : "\nSubcommands:\n" + strings::join(commands, "", entry);
    std::string text;
    for (auto [task, names] : commands_by_task) {
      text += "\nCommands to " + std::string{task} + ":\n";
      for (auto name : strings::split(names, ' '))
        text += entry(app->get_subcommand(std::string{name}));
    }
    return text;
  }

  /// A long example continues on the next line, as in a shell.
  std::string make_footer(const CLI::App* app) const override {
    std::istringstream lines{app->get_footer()};
    std::string text;
    for (std::string line; std::getline(lines, line); text += line + '\n')
      if (auto end = line.rfind(" --", help_columns - 2); line.size() > help_columns && end != line.npos)
        line.insert(end, " \\\n     ");
    return text;
  }
};

} // namespace

void set_help_format(CLI::App& program) { program.formatter(std::make_shared<help_formatter>()); }

json help_as_json(const CLI::App& command) {
  auto arguments = json::array();
  auto options = json::array();
  for (const auto* option : command.get_options()) {
    json entry{{"description", option->get_description()},
               {"required", option->get_required()},
               {"repeats", option->get_expected_max() > 1}};
    if (option->get_positional())
      arguments.emplace_back(entry)["name"] = option->get_name(true);
    for (const auto& name : option->get_snames())
      entry["names"].push_back('-' + name);
    for (const auto& name : option->get_lnames())
      entry["names"].push_back("--" + name);
    entry["takes_value"] = option->get_items_expected_max() > 0;
    if (option->nonpositional())
      options.push_back(std::move(entry));
  }
  return {{"name", command.get_name()},
          {"description", command.get_description()},
          {"arguments", arguments},
          {"options", options},
          {"footer", command.get_footer()},
          {"commands", json_array(command.get_subcommands({}), [](const auto* one) { return help_as_json(*one); })}};
}

} // namespace troupe::command
