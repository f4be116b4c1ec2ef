#include "actors/operations/restore/restore_steps.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/restore/restore_inputs.hpp"
#include "runtime/metadata/topic_traits.hpp"
#include "runtime/tier/wire_state.hpp"

namespace troupe::command {

namespace {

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
  auto created = restore_topic(admin, std::move(request));
  auto is_ours = !created && created.error() == errc::topic_already_exists
                 && restored_from(admin, topic.name) == topic.configs.at(std::string{restored_from_key});
  return is_ours ? result<void>{} : created;
}

result<void> check_actor_may_start(const restore_plan& plan, const actor_plan& actor, const serving_topics& topics,
                                   const std::set<std::string>& failed_groups) {
  for (const auto& topic : plan.topics)
    if (actor.topics.contains(topic.name) && !topics.contains(topic.name))
      return fail(errc::not_found, "it needs topic '" + topic.name + "'");
  if (failed_groups.contains(actor.name))
    return fail(errc::not_found, "it needs its offsets");
  return {};
}

void restore_actors(admin_client& admin, const restore_plan& plan, const serving_topics& topics,
                    const std::set<std::string>& failed_groups, restore_outcome& outcome) {
  for (const auto& actor : plan.actors) {
    auto created = check_actor_may_start(plan, actor, topics, failed_groups).and_then([&] {
      return alter_actor(admin, actor.name, {actor.configs.begin(), actor.configs.end()});
    });
    if (created)
      ++outcome.actors;
    else
      outcome.problems.push_back("actor '" + actor.name + "' is not restored: " + sentence_of(created.error()));
  }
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
      if (is_unavailable(created.error())
          || (metadata::traits_of(topic.name).is_backed_up_first && !plan.choices.is_without_schemas))
        return std::nullopt;
    } else if (topic.is_restored()) {
      names.insert(topic.name);
      outcome.topics += is_new;
    }
  }
  return names;
}

restore_outcome run_restore(admin_client& admin, const restore_plan& plan, std::int64_t stall_timeout_ms,
                            progress_sink& shown) {
  restore_outcome outcome;
  restore_settings(admin, plan, false, outcome);
  if (!outcome.problems.empty()) // the topics would have the wrong retention, or lack their ACLs
    return outcome;
  auto names = create_restored_topics(admin, plan, false, shown, outcome);
  if (!names)
    return outcome;
  auto topics = await_restored_topics(admin, *names, stall_timeout_ms, shown, outcome);
  check_restored_records(admin, plan, topics, outcome);
  auto failed_groups = restore_offsets(admin, plan, topics, shown, outcome);
  restore_actors(admin, plan, topics, failed_groups, outcome);
  return outcome;
}

} // namespace troupe::command
