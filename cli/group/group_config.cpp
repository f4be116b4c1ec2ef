// troupe group config
#include "cli/common/new_names.hpp"
#include "cli/common/text_table.hpp"
#include "cli/group/group_actions.hpp"
#include "cli/topic/topic_settings.hpp"
#include "config/kafka/kafka_names.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/configs/share_config.hpp"

#include <ostream>

namespace troupe::command {

namespace {

void print_group_configs(const std::vector<admin_client::config_entry>& configs, bool is_json, std::ostream& out) {
  text_table table;
  table.row({"NAME", "VALUE", "SOURCE"});
  for (const auto& entry : configs) {
    auto line = config_as_json(entry);
    if (entry.source == admin_client::config_source::group)
      line["source"] = "group";
    table.row({entry.name, entry.value.value_or(""), line["source"].get<std::string>()});
    if (is_json)
      out << to_line(line);
  }
  if (!is_json)
    out << table.str();
}

} // namespace

int configure_group(const group_arguments& arguments, const streams& to, admin_client& client) {
  const admin_client::resource group{admin_client::resource_type::group, arguments.groups.front()};
  auto changes = parse_changes(arguments.settings, arguments.resets);
  if (!changes)
    return report_usage(to, changes.error());
  for (auto& [name, value] : *changes)
    if (name = config::with_dots(name); value)
      value = plain_option_value(name, *value);
  auto show = [&](const auto& configs) { print_group_configs(configs, arguments.is_json, to.out); };
  auto confirm = [&] {
    report_new_group(to, client, group.name, "the configs apply once a member joins");
    for (const auto& [name, value] : *changes)
      if (name == metadata::dead_letter_topic_config && value && !value->empty())
        if (auto topic = client.describe_topic(*value); !topic && topic.error() == errc::not_found)
          report(to, "topic '" + *value + "' does not exist: failed records hold back the queue until it is created");
    to.out << (arguments.is_json ? to_line({{"group", group.name}, {"ok", true}})
                                 : (arguments.only_shows ? "would alter group '" : "altered group '")
                                       + printable(group.name) + "'\n");
  };
  auto done = changes->empty() ? client.describe_configs(group).transform(show)
                               : client.alter_configs(group, *changes, arguments.only_shows)
                                     .and_then(&admin_client::outcome::to_result)
                                     .transform(confirm);
  return done ? exit_done : report(to, done.error());
}

} // namespace troupe::command
