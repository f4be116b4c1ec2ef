// troupe config show
#include "cli/commands.hpp"
#include "cli/common/json.hpp"
#include "cli/common/text_table.hpp"
#include "cli/config/cluster_file.hpp"
#include "cli/topology/file_arguments.hpp"
#include "config/options/effective_options.hpp"

#include <ostream>

namespace troupe::command {

namespace {

struct show_arguments {
  std::string file;
  config::topology_request request;
  bool only_changed = false;
  bool is_json = false;
};

int show_options(const show_arguments& arguments, const streams& to) {
  auto file = load_selected_node(to, arguments.file, arguments.request);
  if (!file)
    return exit_usage;
  text_table table;
  table.row({"NAME", "VALUE", "SOURCE"});
  std::string lines;
  for (const auto& option : config::effective_options(*file, *file->find(file->selected))) {
    if (arguments.only_changed && option.source == "default")
      continue;
    table.row({option.name, option.text.empty() ? "\"\"" : option.text, option.source});
    auto value = std::visit([](const auto& content) { return json(content); }, option.value.content);
    lines += to_line({{"name", option.name}, {"value", value}, {"source", option.source}});
  }
  to.out << (arguments.is_json ? lines : table.str());
  return exit_done;
}

} // namespace

void add_config_show_command(CLI::App& config, invocation& chosen) {
  auto arguments = std::make_shared<show_arguments>();
  auto* show =
      add_command(config, "show",
                  "Print the options that `troupe node` would run with, given the same arguments and\n"
                  "environment, and the source of each. For a running broker: `troupe cluster config describe`.",
                  "  troupe config show server.properties --changed\n");
  add_node_options(*show, arguments->file, arguments->request);
  show->add_flag("--changed", arguments->only_changed, "Leave out the defaults");
  add_json_flag(*show, arguments->is_json, "Print one JSON object per line, with sizes in bytes and times in ms");
  show->callback(
      [arguments, &chosen] { chosen = [arguments](const streams& to) { return show_options(*arguments, to); }; });
}

} // namespace troupe::command
