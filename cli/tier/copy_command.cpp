#include "cli/tier/copy_command.hpp"

#include "actors/admin_client/poll_timer.hpp"
#include "actors/operations/permission_check.hpp"
#include "actors/operations/tier/borrowed_objects.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/confirmation.hpp"
#include "cli/common/json.hpp"
#include "cli/common/progress.hpp"
#include "cli/common/text_table.hpp"

#include <ostream>

namespace troupe::command {

namespace {

constexpr std::int64_t copy_start_poll_ms = 100;

struct tier_copy_arguments {
  connection_arguments connection;
  std::vector<std::string> topics;
  std::int64_t stall_timeout_ms = 60'000;
  bool is_dry_run = false;
  bool is_confirmed = false;
  bool is_json = false;
  bool shows_progress = false;
};

result<std::vector<operations::borrowing_topic>> plan_tier_copy(const tier_copy_arguments& arguments,
                                                                admin_client& admin) {
  for (const auto& name : arguments.topics)
    if (auto known = admin.describe_topic(name); !known)
      return fail(std::move(known));
  return admin_requests::describe_tiers(admin,
                                        arguments.topics.empty() ? std::nullopt : std::optional{arguments.topics})
      .transform(operations::borrowing_topics);
}

std::string tier_copy_text(const std::vector<operations::borrowing_topic>& topics) {
  if (topics.empty())
    return "No topic borrows objects.\n";
  text_table table;
  table.row({"TOPIC", "TO COPY, AT MOST"});
  for (const auto& topic : topics)
    table.row({topic.name, operations::bytes_for_people(
                               static_cast<double>(topic.is_copying ? topic.uncopied_bytes : topic.remote_bytes))});
  return table.str() + "\nThe store needs room for these copies. The objects of the sources stay.\n";
}

/// Returns the problems.
std::vector<std::string> copy_topics(const tier_copy_arguments& arguments, const streams& to, admin_client& admin,
                                     const std::vector<operations::borrowing_topic>& topics) {
  std::vector<std::string> problems;
  std::set<std::string> requested;
  for (const auto& topic : topics) {
    if (auto sent = operations::request_copy(admin, topic.name))
      requested.insert(topic.name);
    else
      problems.push_back("topic '" + topic.name + "' is not copied: " + operations::sentence_of(sent.error()));
  }
  progress shown{to.err, arguments.shows_progress};
  auto copies = operations::await_copies(admin, requested, arguments.stall_timeout_ms, shown);
  // A leader learns of the request a moment after the controller has responded.
  for (const poll_timer timer{admin}; !copies.not_copying.empty() && timer.pause(copy_start_poll_ms);)
    copies = operations::await_copies(admin, requested, arguments.stall_timeout_ms, shown);
  if (copies.is_detached)
    problems.emplace_back(
        "nothing is copied until the cluster is attached to its object store; see `troupe tier status`");
  for (const auto& topic : copies.not_copying)
    problems.push_back(operations::stalled_copy_text(topic.name, "a broker has not seen the request"));
  for (const auto& [topic, reason] : copies.stalled)
    problems.push_back(operations::stalled_copy_text(topic, reason));
  for (const auto& [topic, partitions] : copies.lost)
    for (const auto& [partition, offsets] : partitions)
      problems.push_back(operations::lost_at_source_text(topic, partition, offsets));
  return problems;
}

int run_tier_copy(const tier_copy_arguments& arguments, const streams& to, admin_client& admin) {
  const auto topics = plan_tier_copy(arguments, admin);
  if (!topics)
    return report(to, topics.error());
  auto& text = arguments.is_json ? to.err : to.out;
  text << tier_copy_text(*topics) << std::flush;
  if (auto allowed = topics->empty() ? result<void>{} : operations::check_may_alter_cluster(admin); !allowed)
    return report(to, allowed.error());
  const auto copies = !arguments.is_dry_run && !topics->empty();
  if (copies && !arguments.is_confirmed && !ask_for_yes(to, admin, "Type yes to copy them: "))
    return report(to, "nothing was changed; to go ahead without a terminal, add --yes");
  const auto problems = copies ? copy_topics(arguments, to, admin, *topics) : std::vector<std::string>{};
  for (const auto& problem : problems)
    report(to, problem);
  if (problems.empty())
    text << (copies ? "Copied the objects of " + operations::counted(topics->size(), "topic") + ".\n"
                    : "Nothing was changed.\n");
  if (arguments.is_json) {
    const auto listed = json_array(*topics, [](const operations::borrowing_topic& one) {
      return json{{"topic", one.name}, {"remote_bytes", one.remote_bytes}};
    });
    to.out << to_line(
        {{"ok", problems.empty()}, {"dry_run", arguments.is_dry_run}, {"topics", listed}, {"problems", problems}});
  }
  return problems.empty() ? exit_done : exit_failed;
}

} // namespace

void add_tier_copy_command(CLI::App& tier, invocation& chosen) {
  auto copy =
      add_client_command(tier, chosen, "copy",
                         "Copy the objects that restored topics still borrow from their sources, and wait for\n"
                         "that. Only topics that a release before 0.9.0 restored from another cluster need it.",
                         "  troupe tier copy --dry-run\n  troupe tier copy --topic orders --yes\n", run_tier_copy);
  auto& arguments = *copy.arguments;
  copy->add_option("--topic", arguments.topics, "Only this topic; may be repeated")->allow_extra_args(false);
  copy->add_flag("--dry-run", arguments.is_dry_run, "Show what would be copied and change nothing");
  copy->add_flag("-y,--yes", arguments.is_confirmed, "Do not ask for confirmation");
  add_duration(*copy.app, "--stall-timeout", arguments.stall_timeout_ms,
               "How long to wait for copies that make no progress");
  add_json_flag(*copy.app, arguments.is_json, "Print one JSON object; the text goes to standard error");
  add_progress_flag(*copy.app, arguments.shows_progress);
}

} // namespace troupe::command
