#include "actors/operations/restore/restore_steps.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/restore/restore_inputs.hpp"
#include "actors/operations/topic_changes.hpp"
#include "runtime/metadata/topic_traits.hpp"
#include "runtime/tier/wire_state.hpp"

namespace troupe::operations {

namespace {

constexpr int replacement_attempts_max = 3;

result<void> remove_unused_topic(admin_client& admin, const std::string& name, bool validate_only) {
  if (validate_only)
    return expected_topic_deletions(admin, {name}).and_then([](const admin_client::outcomes& expected) {
      return expected.front().to_result();
    });
  const auto is_unused = is_unused_topic(admin, name);
  if (!is_unused)
    return tl::unexpected<error>{is_unused.error()};
  if (!*is_unused)
    return fail(errc::in_use, "it has got records since the plan was made: stop its producers, and then delete it or "
                              "restore it under another name");
  return admin.delete_topic(name);
}

result<void> create_restored_topic(admin_client& admin, const restore_plan& plan, const topic_plan& topic,
                                   bool validate_only) {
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
  auto created = admin_requests::restore_topic(admin, request);
  // A client may create the topic again before the restore does.
  for (int attempt = 1; !created && created.error() == errc::topic_already_exists; ++attempt) {
    const auto origin = restored_from(admin, topic.name);
    if (origin == topic.configs.at(std::string{restored_from_key})) // the response was lost
      return {};
    if (!topic.replaces_unused || origin != "" || attempt > replacement_attempts_max)
      break;
    created = remove_unused_topic(admin, topic.name, validate_only);
    if (created && !validate_only)
      created = admin_requests::restore_topic(admin, request);
  }
  return created;
}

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
    if (auto created = is_new ? create_restored_topic(admin, plan, topic, validate_only) : result<void>{}; !created) {
      outcome.problems.push_back("topic '" + topic.name + "' is not restored: " + sentence_of(created.error()));
      // Every further request would wait for its timeout, or bring records without their schemas.
      if (admin_requests::is_unavailable(created.error())
          || (metadata::traits_of(topic.name).is_backed_up_first && !plan.choices.is_without_schemas))
        return std::nullopt;
    } else if (topic.is_restored()) {
      names.insert(topic.name);
      outcome.topics += is_new;
    }
  }
  return names;
}

restore_outcome run_restore(admin_client& admin, objects::object_store& store, const restore_plan& plan,
                            std::int64_t stall_timeout_ms, progress_sink& shown) {
  restore_outcome outcome;
  restore_settings(admin, plan, false, outcome);
  if (!outcome.problems.empty()) // the topics would have the wrong retention, or lack their ACLs
    return outcome;
  if (auto paused = pause_target_actors(admin, plan, stall_timeout_ms, shown); !paused) {
    outcome.problems.push_back("no topic is restored: " + sentence_of(paused.error()));
    return outcome;
  }
  auto names = create_restored_topics(admin, plan, false, shown, outcome);
  if (!names) {
    for (const auto& actor : plan.pauses)
      outcome.notes.push_back("actor '" + actor.name + "' stays paused; resume it once the restore is complete");
    return outcome;
  }
  auto topics = await_restored_topics(admin, *names, stall_timeout_ms, shown, outcome);
  check_restored_records(admin, plan, topics, outcome);
  auto failed_groups = restore_offsets(admin, plan, topics, shown, outcome);
  start_restored_actors(admin, plan, topics, failed_groups, outcome);
  await_own_backups(admin, store, plan, topics, stall_timeout_ms, shown, outcome);
  return outcome;
}

} // namespace troupe::operations
