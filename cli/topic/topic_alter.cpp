// troupe topic alter: options and the number of partitions.
#include "actors/operations/topic_changes.hpp"
#include "cli/common/confirmation.hpp"
#include "cli/topic/topic_actions.hpp"
#include "cli/topic/topic_settings.hpp"

#include <set>

namespace troupe::command {

namespace {

/// A topic whose options are refused gets no new partitions.
result<admin_client::outcomes> alter_topic(const topic_arguments& arguments, admin_client& client,
                                           const std::string& name, const admin_client::config_changes& changes) {
  result<admin_client::outcome> altered = admin_client::outcome{name};
  if (!changes.empty())
    altered = client.alter_configs({.name = name}, changes, arguments.only_validates);
  if (altered && altered->ok() && arguments.partitions >= 0)
    altered = operations::add_partitions(client, name, arguments.partitions, arguments.only_validates);
  return altered.transform([](const auto& one) { return admin_client::outcomes{one}; });
}

} // namespace

int alter_topics(const topic_arguments& arguments, const streams& to, admin_client& client) {
  auto changes = parse_changes(arguments.settings, arguments.resets);
  if (!changes)
    return report_usage(to, changes.error());
  if (changes->empty() && arguments.partitions < 0)
    return report_usage(to, {errc::invalid_argument, "nothing to alter: give --option, --reset or --partitions"});
  if (auto reached = client.live_brokers(); !reached)
    return report(to, reached.error());
  int code = exit_done;
  for (const auto& name : std::set<std::string>(arguments.names.begin(), arguments.names.end())) {
    auto growth_discards = [&] {
      return arguments.partitions > 0 ? operations::partition_discards(client, name, arguments.partitions)
                                      : operations::discard_list{};
    };
    auto discards = [&] {
      auto all = operations::valid_config_discards(client, {.name = name}, *changes);
      std::ranges::move(growth_discards(), std::back_inserter(all));
      return all;
    };
    auto preview = [&](const std::string&) { return arguments.prompt().preview(client, discards); };
    const plan_subjects subjects{client, {name}};
    if (!arguments.prompt().allows_alteration(to, discards(), client, growth_discards))
      return exit_failed;
    if (auto same = subjects.check_unchanged(); !same)
      return report(to, same.error());
    auto altered = alter_topic(arguments, client, name, *changes);
    code = std::max(code, report_changes(arguments, to, altered,
                                         arguments.only_validates ? "would alter topic" : "altered topic",
                                         wire::error_code::none, preview));
    if (!altered)
      break;
  }
  return code;
}

} // namespace troupe::command
