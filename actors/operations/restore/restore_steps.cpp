#include "actors/operations/restore/restore_steps.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/restore/restore_holding.hpp"
#include "actors/operations/restore/restore_inputs.hpp"
#include "runtime/metadata/restore_holds.hpp"
#include "runtime/metadata/topic_traits.hpp"
#include "runtime/tier/wire_state.hpp"

namespace troupe::operations {

namespace {

constexpr int replacement_attempts_max = 3;

wire::restore_topic_request request_for(const restore_plan& plan, const topic_plan& topic, bool validate_only) {
  wire::restore_topic_request request{topic.name, static_cast<std::int32_t>(topic.partitions.size()), topic.replicas};
  request.validate_only = validate_only;
  auto configs = topic.configs;
  for (const std::string key : {"retention.ms", "retention.bytes"}) // the real run has set these defaults by now
    if (auto shared = plan.broker_configs.find("log." + key); validate_only && shared != plan.broker_configs.end())
      configs.emplace(key, shared->second);
  for (const auto& [key, value] : configs)
    request.configs.push_back({key, value});
  for (std::int32_t index = 0; const auto& one : topic.partitions)
    request.partitions.push_back({index++, one.epoch.value(), tier::state_to_wire(one.state)});
  request.next_producer_id = plan.next_producer_id.value();
  return request;
}

/// False if the topic was already there: another run has created it, or the response was lost.
result<bool> create_restored_topic(admin_client& admin, const restore_plan& plan, const topic_plan& topic,
                                   bool validate_only) {
  const auto request = request_for(plan, topic, validate_only);
  auto created = admin_requests::restore_topic(admin, request);
  // A node or a client may have created an empty topic since the plan was made, or added partitions to one.
  for (int attempt = 0; !created && created.error() == errc::topic_already_exists; ++attempt) {
    const auto origin = restored_from(admin, topic.name);
    if (!origin && admin_requests::is_unavailable(origin.error())) // other errors are those of lagging metadata
      return std::unexpected{origin.error()};
    if (origin == topic.configs.at(std::string{restored_from_key}))
      return attempt > 0;
    const auto may_replace = origin.value_or("").empty() && !metadata::traits_of(topic.name).gives_out_ids;
    if (!may_replace || attempt == replacement_attempts_max)
      break;
    created = admin_requests::confirm_unused_topic(admin, topic.name, validate_only);
    if (!created && created.error() == errc::in_use)
      return fail(errc::in_use, "it has got records since the plan was made: stop its producers, and then delete it or "
                                "restore it under another name");
    if (created && !validate_only)
      created = admin_requests::restore_topic(admin, request);
  }
  return created.transform([] { return true; });
}

std::set<std::string> entries_to_hold(const restore_plan& plan) {
  std::set<std::string> entries;
  if (plan.choices.is_whole_cluster())
    entries.emplace(metadata::held_cluster_entry);
  for (const auto& topic : plan.topics)
    if (topic.is_arriving())
      entries.insert(metadata::held_topic_entry(topic.name));
  for (const auto& actor : plan.waiting_actors)
    entries.insert(metadata::held_actor_entry(actor));
  return entries;
}

/// The held topics that are there, but are not ready or lack the offsets of a group.
std::set<std::string> unfinished_topics(const restore_plan& plan, const std::set<std::string>& restored,
                                        const serving_topics& serving, const std::set<std::string>& failed_groups) {
  std::set<std::string> without_offsets;
  for (const auto& name : failed_groups) {
    for (const auto& [input, position] : plan.groups.at(name).offsets)
      without_offsets.insert(input.topic);
    for (const auto& [input, start] : plan.groups.at(name).share_starts)
      without_offsets.insert(input.topic);
  }
  std::set<std::string> entries;
  for (const auto& topic : plan.topics) {
    const auto is_finished = serving.contains(topic.name) && !without_offsets.contains(topic.name);
    if (topic.is_arriving() && restored.contains(topic.name) && !is_finished)
      entries.insert(metadata::held_topic_entry(topic.name));
  }
  return entries;
}

class restore_run {
public:
  restore_run(admin_client& admin, const restore_plan& plan, std::int64_t stall_timeout_ms, progress_sink& shown)
      : admin_(admin), plan_(plan), timeout_ms_(stall_timeout_ms), shown_(shown) {}

  /// Every step but the copies. Returns the topics that serve clients. After an early return, the holds stay: a
  /// producer that has been waiting would otherwise write to an unused topic, which no later run could replace.
  serving_topics carry_out() {
    if (!prepare())
      return {};
    const auto restored = create_restored_topics(admin_, plan_, false, shown_, outcome);
    // A broker with older metadata would take the name of a topic for the one that it has replaced.
    if (!restored || !succeeds("the offsets are not restored", holding_.await_brokers()))
      return {};
    auto topics = await_restored_topics(admin_, *restored, timeout_ms_, shown_, outcome);
    check_restored_records(admin_, plan_, topics, outcome);
    // An actor that was only just starting has not shown up in the first wait.
    if (!succeeds("the offsets are not restored", await_stopped_actors(admin_, plan_, timeout_ms_, shown_)))
      return {};
    const auto failed_groups = restore_offsets(admin_, plan_, topics, shown_, outcome);
    const auto waiting = prepare_actors(admin_, plan_, topics, failed_groups, outcome);
    if (!succeeds("the actors are not restored", waiting.transform([](const auto&) {})))
      return {};
    auto unfinished = unfinished_topics(plan_, *restored, topics, failed_groups);
    for (const auto& topic : outcome.postponed_topics)
      unfinished.insert(metadata::held_topic_entry(topic));
    for (const auto& actor : *waiting)
      unfinished.insert(metadata::held_actor_entry(actor));
    if (succeeds("cannot record the end of the restore", holding_.end(unfinished)))
      outcome.is_unfinished = !unfinished.empty();
    return topics;
  }

  restore_outcome outcome;

private:
  bool prepare() {
    const auto begun = holding_.begin(entries_to_hold(plan_));
    outcome.is_unfinished = begun || begun.error() != errc::permission_denied;
    if (!succeeds("nothing is restored", begun))
      return false;
    restore_settings(admin_, plan_, false, outcome);
    if (!outcome.problems.empty()) // the topics would have the wrong retention, or lack their ACLs
      return false;
    return succeeds("no topic is restored", await_stopped_actors(admin_, plan_, timeout_ms_, shown_));
  }

  bool succeeds(const std::string& consequence, const result<void>& step) {
    if (!step)
      outcome.problems.push_back(consequence + ": " + sentence_of(step.error()));
    return step.has_value();
  }

  admin_client& admin_;
  const restore_plan& plan_;
  std::int64_t timeout_ms_;
  progress_sink& shown_;
  restore_holding holding_{admin_, plan_.command, timeout_ms_, shown_};
};

} // namespace

std::optional<std::set<std::string>> create_restored_topics(admin_client& admin, const restore_plan& plan,
                                                            bool validate_only, progress_sink& shown,
                                                            restore_outcome& outcome) {
  std::set<std::string> names;
  for (const auto& topic : plan.topics) {
    shown.show([&] {
      return (validate_only ? "checked " : "created ") + with_commas(names.size()) + " of "
             + counted(plan.topics.size(), "topic");
    });
    auto is_new = topic.action == topic_action::create;
    if (auto created = is_new ? create_restored_topic(admin, plan, topic, validate_only) : false; !created) {
      outcome.problems.push_back("topic '" + topic.name + "' is not restored: " + sentence_of(created.error()));
      // Every further request would wait for its timeout, or bring records without their schemas.
      if (admin_requests::is_unavailable(created.error())
          || (metadata::traits_of(topic.name).is_backed_up_first && !plan.choices.is_without_schemas))
        return std::nullopt;
      if (created.error() != errc::in_use && created.error() != errc::topic_already_exists)
        outcome.postponed_topics.insert(topic.name);
    } else if (topic.is_restored()) {
      names.insert(topic.name);
      if (*created)
        outcome.created_topics.insert(topic.name);
    }
  }
  return names;
}

restore_outcome run_restore(admin_client& admin, objects::object_store& store, const restore_plan& plan,
                            std::int64_t stall_timeout_ms, progress_sink& shown) {
  restore_run run{admin, plan, stall_timeout_ms, shown};
  const auto topics = run.carry_out();
  // The copies can take hours, and the topics serve clients meanwhile. The metadata record them as borrowings.
  await_own_backups(admin, store, plan, topics, stall_timeout_ms, shown, run.outcome);
  return std::move(run.outcome);
}

} // namespace troupe::operations
