// troupe group offsets and reset-offsets
#include "actors/operations/group_offsets.hpp"
#include "actors/operations/offset_file.hpp"
#include "cli/common/json.hpp"
#include "cli/common/new_names.hpp"
#include "cli/common/offsets.hpp"
#include "cli/common/text_table.hpp"
#include "cli/group/group_actions.hpp"
#include "runtime/security/text.hpp"

#include <algorithm>
#include <ostream>

namespace troupe::command {

namespace {

void show(const group_arguments& arguments, const streams& to, const operations::offset_reset_plan& plan,
          const json& preview) {
  text_table table;
  table.row({"GROUP", "TOPIC", "PARTITION", "BEFORE", arguments.only_shows ? "WOULD BE" : "NOW"});
  for (auto& [topic, offsets] : plan.after)
    for (auto& [partition, at] : offsets) {
      auto old = plan.before.at(topic).at(partition);
      if (!arguments.is_json) {
        table.row({plan.group, topic, std::to_string(partition.value()),
                   old == no_offset ? "-" : std::to_string(old.value()), std::to_string(at.value())});
        continue;
      }
      json line{{"group", plan.group}, {"topic", topic}, {"partition", partition.value()}};
      if (old != no_offset)
        line["before"] = old.value();
      line.update({{"offset", at.value()}, {"changed", !arguments.only_shows}});
      line.update(preview);
      to.out << to_line(line);
    }
  if (!arguments.is_json)
    to.out << table.str();
}

int reset_group(const group_arguments& arguments, const operations::offset_reset& request, const streams& to,
                admin_client& client) {
  auto plan = operations::plan_offset_reset(client, request);
  if (!plan)
    return report(to, plan.error());
  if (!plan->exists)
    report_new_group(to, client, plan->group,
                     std::string{"setting its offsets creates it as a "}
                         + (plan->is_share ? "share group" : "consumer group (--queue creates a share group)"));
  auto discards = [&] { return plan->discards(); };
  if (!arguments.prompt().allows(to, discards, &client))
    return exit_failed;
  if (auto done = plan->apply(client, arguments.only_shows); !done)
    return report(to, done.error());
  show(arguments, to, *plan, arguments.prompt().preview(client, discards));
  return exit_done;
}

result<admin_client::topic_offsets> offsets_in_file(const std::string& path) {
  return security::read_small_file(path == "-" ? "/dev/stdin" : path).and_then([&](const std::string& text) {
    return operations::parse_offset_lines(text).map_error([&](const error& why) {
      return error{why.code, path + ": " + why.detail};
    });
  });
}

} // namespace

int show_group_offsets(const group_arguments& arguments, const streams& to, admin_client& client) {
  auto all = client.describe_group(arguments.groups.front()).and_then([&](const auto& found) {
    return operations::offsets_of_group(client, found);
  });
  if (!all)
    return report(to, all.error());
  for (const auto& [topic, offsets] : *all)
    for (const auto& [partition, at] : offsets)
      if (at != no_offset && arguments.is_json)
        to.out << to_line({{"topic", topic}, {"partition", partition.value()}, {"offset", at.value()}});
      else if (at != no_offset)
        to.out << topic << ',' << partition.value() << ',' << at.value() << '\n';
  return to.out.flush() ? exit_done : report(to, "cannot write to standard output");
}

int reset_offsets(const group_arguments& arguments, const streams& to, admin_client& client) {
  if (!arguments.where.empty() + arguments.shift.has_value() + !arguments.model_group.empty() + !arguments.file.empty()
      != 1)
    return report_usage(to, {errc::invalid_argument, "--to is required, or instead one of --shift-by, --to-group and "
                                                     "--to-file. Try `troupe group reset-offsets --help`."});
  operations::offset_reset request{{},
                                   operations::offset_shift{arguments.shift.value_or(0)},
                                   arguments.topics,
                                   arguments.only_partitions,
                                   arguments.is_queue};
  auto aim = [&](const auto& target) { request.target = target; };
  auto copies_queue = false;
  auto copy = [&](const auto& model) {
    copies_queue = model.is_share();
    return operations::offsets_of_group(client, model).map(aim);
  };
  auto aimed = arguments.shift            ? result<void>{}
               : !arguments.where.empty() ? read_start(to, arguments.where).map(aim)
               : !arguments.file.empty()  ? offsets_in_file(arguments.file).map(aim)
                                          : client.describe_group(arguments.model_group).and_then(copy);
  if (!aimed)
    return arguments.model_group.empty() ? report_usage(to, aimed.error()) : report(to, aimed.error());
  int code = exit_done;
  for (auto& group : arguments.groups) {
    request.group = group;
    request.is_queue = arguments.is_queue || (copies_queue && !client.describe_group(group));
    code = std::max(code, reset_group(arguments, request, to, client));
  }
  return code;
}

} // namespace troupe::command
