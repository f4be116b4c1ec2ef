#include "actors/operations/restore/actor_planning.hpp"

#include "actors/operations/restore/topic_planning.hpp"
#include "runtime/metadata/configs/config_value.hpp"
#include "runtime/metadata/configs/failed_jobs_topic.hpp"
#include "runtime/metadata/namesakes.hpp"
#include "runtime/metadata/restore_holds.hpp"
#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/intake/input_lanes.hpp"

namespace troupe::operations {

namespace {

bool has_same_definition(metadata::actor_definition one, const metadata::actor_definition& other) {
  one.paused = other.paused;
  one.restart_epoch = other.restart_epoch;
  one.incarnation = other.incarnation;
  one.version = other.version;
  one.version_time_ms = other.version_time_ms;
  one.version_principal = other.version_principal;
  one.input_ends = other.input_ends;
  return one == other;
}

std::string unaligned_actor_text(const std::string& name) {
  return "actor '" + name + "' comes back paused, because the backup has no offsets that match its state: "
         + unmatched_offsets_advice(name);
}

std::string rereading_actor_text(const std::string& name, const std::string& topic) {
  return "actor '" + name + "' is paused afterwards, because it may have read topic '" + topic
         + "' before that was deleted, and the backup does not show how far: " + unmatched_offsets_advice(name);
}

class actor_planner {
public:
  actor_planner(const restore_source& source, bool has_all_offsets, restore_plan& plan)
      : source_(source), has_all_offsets_(has_all_offsets), plan_(plan) {
    for (const auto& topic : plan.topics)
      topics_[topic.name] = &topic;
  }

  /// Those of the backup that the target lacks.
  void add_definitions(const std::optional<restore_target>& target) {
    for (const auto& [name, configs] : stored_) {
      auto actor = metadata::parse_actor(name, configs);
      if (target && target->actors.contains(name)) {
        if (!actor || !has_same_definition(*actor, target->actors.at(name)))
          plan_.notes.push_back("actor '" + name + "' already exists, and keeps its own definition");
        continue;
      }
      if (!actor) {
        plan_.problems.push_back("actor '" + name + "' is not restored: " + actor.error().detail);
        continue;
      }
      actor_plan one{name, configs, metadata::topics_used_by(*actor)};
      one.is_paused_by_restore = is_unaligned(name);
      if (one.is_paused_by_restore) {
        one.configs[std::string{metadata::actor_paused_key}] = "true";
        plan_.notes.push_back(unaligned_actor_text(name));
      }
      if (one.is_paused_by_restore || actor->paused) // a node may create it from its file before the restore does
        plan_.paused_actors.insert(name);
      plan_.actors.push_back(std::move(one));
    }
  }

  void add_target_actors(const restore_target& target) {
    std::vector<std::string> held;
    for (const auto& [name, actor] : target.actors) {
      if (has_other_stored_version(actor))
        retire_letter_topics(actor);
      if (is_waiting(target, name))
        plan_.waiting_actors.insert(name);
      if (!uses_arriving_topic(actor, plan_) && !plan_.waiting_actors.contains(name))
        continue;
      if (goes_back_to_backup(actor))
        plan_.rewound_actors.insert(name);
      if (const auto reason = plan_position(target, actor); !reason.empty()) {
        plan_.paused_actors.insert(name);
        plan_.notes.push_back(reason);
      }
      if (!actor.paused)
        held.push_back(name);
    }
    if (!held.empty() && !target.records_restores)
      plan_.blockers.push_back("these actors use the restored topics, and stopping them needs metadata.version 16: "
                               + some_names(plan_.choices, held) + "; pause them, or "
                               + std::string{metadata::finalize_upgrade_hint});
    else if (!held.empty())
      plan_.notes.push_back("these actors are stopped until the restore has finished: "
                            + some_names(plan_.choices, held));
    if (!plan_.rewound_actors.empty())
      plan_.notes.push_back("these actors continue at the offsets of the backup, which match their restored topics: "
                            + some_names(plan_.choices, {plan_.rewound_actors.begin(), plan_.rewound_actors.end()}));
  }

private:
  const topic_plan* find_topic(const std::string& name) const {
    const auto found = topics_.find(name);
    return found == topics_.end() ? nullptr : found->second;
  }

  bool is_arriving(const std::string& topic) const {
    const auto* planned = find_topic(topic);
    return planned != nullptr && planned->is_arriving();
  }

  /// The restore of other topics does not know what the actor is waiting for.
  bool is_waiting(const restore_target& target, const std::string& actor) const {
    const auto held = target.held_entries.find(metadata::held_actor_entry(actor));
    return held != target.held_entries.end() && held->second == plan_.command;
  }

  bool is_unaligned(const std::string& actor) const { return !has_all_offsets_ || source_.unaligned.contains(actor); }

  /// What the actor has done in the target is recorded in its changelog, or else in its outputs alone.
  bool goes_back_to_backup(const metadata::actor_definition& actor) const {
    if (!plan_.groups.contains(actor.name))
      return false;
    if (const auto changelog = metadata::changelog_topic(actor.name); topics_.contains(changelog))
      return is_arriving(changelog);
    return !actor.outputs.empty()
           && std::ranges::all_of(actor.outputs, [this](const std::string& name) { return is_arriving(name); });
  }

  std::optional<metadata::actor_definition> stored_version(const std::string& actor) const {
    const auto* configs = stored_.find(actor);
    auto original = configs != nullptr ? metadata::parse_actor(actor, *configs) : fail(errc::not_found, actor);
    return original ? std::optional{std::move(*original)} : std::nullopt;
  }

  bool has_other_stored_version(const metadata::actor_definition& actor) const {
    const auto role_of = [](const auto& one) { return std::tie(one.type, one.inputs, one.tables, one.outputs); };
    const auto original = stored_version(actor.name);
    return original && role_of(*original) != role_of(actor);
  }

  /// The target's actor must neither handle nor delete the letters of its namesake.
  void retire_letter_topics(const metadata::actor_definition& own) {
    const auto& actor = own.name;
    const auto is_read = [&](std::string_view topic) {
      return std::ranges::contains(own.inputs, topic) || std::ranges::contains(own.tables, topic);
    };
    for (auto& topic : plan_.topics)
      for (const auto role : {metadata::topic_role::replay, metadata::topic_role::failed}) {
        const auto owner = topic.configs.find(metadata::owner_key);
        if (topic.action != topic_action::create || topic.name != metadata::owned_topic(actor, role)
            || owner == topic.configs.end())
          continue;
        const auto sources = metadata::split_list(metadata::value_or_empty(topic.configs, metadata::copied_from_key));
        if (metadata::may_own_copies(role, sources, is_read))
          continue;
        owner->second = metadata::retired_owner_value(actor, role);
        plan_.notes.push_back("topic '" + topic.name + "' comes back without an owner, because this cluster's actor '"
                              + actor + "' has other inputs; `troupe actor adopt` hands it over");
      }
  }

  /// Whether the offsets or the state that are restored under the actor's name are those of a consumer, or of an actor
  /// that has read other topics.
  bool meets_namesake(const metadata::actor_definition& actor, bool brings_state) const {
    if (stored_.contains(actor.name)) {
      const auto original = stored_version(actor.name);
      const auto is_read = [&](const std::string& topic) { return std::ranges::contains(actor.inputs, topic); };
      return brings_state && original && !std::ranges::all_of(original->inputs, is_read);
    }
    const auto group = plan_.groups.find(actor.name);
    if (group == plan_.groups.end())
      return false;
    const auto& [offsets, share_starts] = group->second;
    const auto has_mark = [](const auto& one) { return worker::is_input_mark(one.second.metadata); };
    return !share_starts.empty() || (!offsets.empty() && std::ranges::none_of(offsets, has_mark));
  }

  /// Returns why an actor of the target must be paused afterwards; empty if it continues.
  std::string plan_position(const restore_target& target, const metadata::actor_definition& actor) {
    const auto& name = actor.name;
    // The restore of single topics says nothing about an actor, unless it brings the actor's state.
    const auto* in_backup = stored_.find(name);
    const auto* changelog = find_topic(metadata::changelog_topic(name));
    const auto is_whole = in_backup != nullptr && plan_.choices.is_whole_cluster();
    const auto brings_state = changelog != nullptr && changelog->is_restored();
    if ((is_whole || brings_state) && is_unaligned(name))
      return unaligned_actor_text(name);
    if (meets_namesake(actor, brings_state))
      return "actor '" + name
             + "' is paused afterwards, because it gets the offsets or the state of another consumer or actor of that "
               "name: "
             + unmatched_offsets_advice(name);
    for (const auto& input : actor.inputs)
      if (const auto* topic = find_topic(input); topic != nullptr && is_undeleted(target, *topic))
        if (!plan_.rewound_actors.contains(name) && !continue_on_undeleted(name, *topic))
          return rereading_actor_text(name, input);
    if (is_whole && in_backup->contains(metadata::actor_paused_key))
      return "actor '" + name + "' is paused afterwards, as it was in the source";
    return {};
  }

  /// Whether the target's actors may have read its records before. Their offsets were deleted with the topic.
  bool is_undeleted(const restore_target& target, const topic_plan& topic) const {
    const auto is_own = plan_.choices.is_deleted && topic.name == topic.source_name;
    return topic.is_arriving() && (is_own || target.deleted_topics.contains(topic.name));
  }

  /// The actor's last commit for a partition, if the backup proves that it was the last, and it fits today's state.
  const coordinator::stored_offset* last_commit(const std::string& actor, const topic_plan& topic,
                                                std::int32_t partition) const {
    const auto group = source_.groups.find(actor);
    if (group == source_.groups.end() || !plan_.choices.live)
      return nullptr;
    const auto found = group->second.deleted_offsets.find({topic.source_name, partition});
    if (found == group->second.deleted_offsets.end() || found->second.topic != topic.source_id)
      return nullptr;
    const auto changelog = worker::parse_input_mark(found->second.metadata).changelog;
    return !changelog || plan_.choices.live->contains(changelog->topic) ? &found->second : nullptr;
  }

  /// Plans the offsets at which the actor was when the topic was deleted. False if one of them is unknown.
  bool continue_on_undeleted(const std::string& actor, const topic_plan& topic) {
    client::offset_map offsets;
    for (partition_id id{0}; const auto& one : topic.partitions) {
      if (const auto* last = last_commit(actor, topic, id.value()))
        offsets[{topic.name, id}] = {std::clamp(last->at, one.state.start, one.state.end), no_leader_epoch,
                                     worker::with_lanes_up_to(last->metadata, one.state.end)};
      else if (one.state.has_records())
        return false;
      ++id;
    }
    if (offsets.empty())
      return true;
    plan_.groups[actor].offsets.merge(offsets);
    plan_.notes.push_back("actor '" + actor + "' continues in topic '" + topic.name + "' where it was at the deletion");
    return true;
  }

  const restore_source& source_;
  const metadata::actor_table& stored_ = source_.stored.snapshot.image->actors();
  bool has_all_offsets_;
  restore_plan& plan_;
  std::map<std::string, const topic_plan*> topics_; ///< by the name in the target
};

} // namespace

std::string unmatched_offsets_advice(const std::string& actor) {
  return "`troupe actor reset " + actor
         + "` starts again with empty stores; to keep them, choose where it continues with `troupe group reset-offsets "
         + actor + "`, and run `troupe actor resume " + actor + "`";
}

bool uses_arriving_topic(const metadata::actor_definition& actor, const restore_plan& plan) {
  const auto used = metadata::topics_used_by(actor);
  return std::ranges::any_of(plan.topics,
                             [&](const auto& one) { return one.is_arriving() && used.contains(one.name); });
}

void plan_restored_actors(const restore_source& source, const std::optional<restore_target>& target,
                          bool has_all_offsets, restore_plan& plan) {
  actor_planner planner{source, has_all_offsets, plan};
  if (plan.choices.is_whole_cluster() && (has_all_offsets || plan.choices.skips_damaged))
    planner.add_definitions(target);
  if (target)
    planner.add_target_actors(*target);
}

} // namespace troupe::operations
