// troupe group offsets and reset-offsets
#include "actors/admin_client/actor_recovery.hpp"
#include "actors/operations/group_offsets.hpp"
#include "actors/operations/offset_file.hpp"
#include "cli/common/confirmation.hpp"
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

/// Such a target is likely a mistake, such as a timestamp without its @, and would skip all records.
bool is_beyond_end(const operations::offset_reset& request, const operations::offset_reset_plan& plan,
                   std::int64_t now_ms) {
  constexpr std::int64_t clock_difference_max_ms = 60'000;
  const auto* where = std::get_if<admin_requests::start_point>(&request.target);
  auto has_records = [](const auto& topic) {
    return std::ranges::any_of(topic.second, [](const auto& one) { return one.second > offset{0}; });
  };
  if (where == nullptr || std::ranges::none_of(plan.after, has_records))
    return false;
  if (where->where == admin_requests::start_point::kind::at_time)
    return where->number > now_ms + clock_difference_max_ms;
  auto ends_before = [&](const auto& topic) {
    return std::ranges::all_of(topic.second, [&](const auto& one) { return one.second < offset{where->number}; });
  };
  return where->where == admin_requests::start_point::kind::at_offset && std::ranges::all_of(plan.after, ends_before);
}

/// The new offsets stay as they were planned, but what they skip depends on what the group has committed by now.
void refresh_committed(operations::offset_reset_plan& plan, admin_client& client) {
  auto current = operations::offsets_of_group(client, {plan.group, {}, {}, plan.is_share ? "share" : "classic"});
  if (!current)
    return;
  for (auto& [topic, offsets] : plan.before)
    for (auto& [partition, at] : offsets)
      at = (*current)[topic].try_emplace(partition, no_offset).first->second;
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
  const auto is_beyond = is_beyond_end(request, *plan, admin_requests::wall_ms_of(client));
  std::vector<std::string> topics;
  std::ranges::transform(plan->after, std::back_inserter(topics), [](const auto& one) { return one.first; });
  const plan_subjects subjects{client, topics};
  auto is_first = true;
  auto discards = [&] {
    if (!std::exchange(is_first, false))
      refresh_committed(*plan, client);
    auto all = plan->discards();
    if (is_beyond)
      all.push_back("'" + arguments.where
                    + "' is in the future or beyond the end of every partition. A time begins with @, and `--to end` "
                      "skips all records.");
    return all;
  };
  const auto prompt = arguments.prompt();
  const std::string_view risk = is_beyond                      ? "skips all records"
                                : plan->repeats_in_state() > 0 ? "counts records twice"
                                                               : "";
  if (!(risk.empty() ? prompt.allows(to, discards, &client)
                     : prompt.allows_risk(to, risk, discards(), client, discards)))
    return exit_failed;
  if (auto same = subjects.check_unchanged(); !same)
    return report(to, same.error());
  if (auto done = plan->apply(client, arguments.only_shows); !done)
    return report(to, done.error());
  show(arguments, to, *plan, prompt.preview(client, discards));
  return exit_done;
}

result<admin_client::topic_offsets> offsets_in_file(const std::string& path) {
  return security::read_small_file(path == "-" ? "/dev/stdin" : path).and_then([&](const std::string& text) {
    return operations::parse_offset_lines(text).transform_error([&](const error& why) {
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
    return operations::offsets_of_group(client, model).transform(aim);
  };
  auto aimed = arguments.shift            ? result<void>{}
               : !arguments.where.empty() ? read_start(to, arguments.where).transform(aim)
               : !arguments.file.empty()  ? offsets_in_file(arguments.file).transform(aim)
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
