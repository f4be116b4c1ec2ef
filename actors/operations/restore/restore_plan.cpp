#include "actors/operations/restore/restore_plan.hpp"

#include "actors/operations/restore/actor_planning.hpp"
#include "actors/operations/restore/restore_losses.hpp"
#include "actors/operations/restore/schema_planning.hpp"
#include "actors/operations/restore/topic_planning.hpp"
#include "runtime/metadata/acl_scope.hpp"
#include "runtime/metadata/deleted_names.hpp"
#include "runtime/metadata/id_gaps.hpp"
#include "runtime/metadata/restore_holds.hpp"
#include "runtime/metadata/security_image.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/intake/input_lanes.hpp"

#include <ranges>

namespace troupe::operations {

namespace {

class group_planner {
public:
  group_planner(const restore_source& source, restore_plan& plan) : source_(source), plan_(plan) {
    for (const auto& topic : plan.topics)
      if (topic.is_restored())
        restored_[topic.source_name] = &topic;
  }

  void add(const std::string& name, const saved_group& saved) {
    const auto& image = *source_.stored.snapshot.image;
    group_plan group;
    std::set<std::string> unknown;
    lowered_.clear();
    auto lacks_state = !plan_.choices.new_name.empty() && image.actors().contains(name);
    // With the marks of a lost changelog, the actor could not be resumed.
    auto is_orphaned = has_unknown_changelog(source_.stored, name, saved);
    lacks_state |= is_orphaned && !plan_.choices.is_whole_cluster();
    for (const auto& [input, versions] : saved.offsets) {
      const auto& one = versions.chosen();
      const auto* topic = find(input.topic, input.partition);
      if (plan_.choices.is_whole_cluster() && !image.find_topic(input.topic))
        unknown.insert(input.topic);
      if (!topic || one.at < offset{0} || (!one.topic.is_zero() && one.topic != topic->source_id))
        continue;
      auto state = state_position_of(source_.stored, input, one.metadata);
      lacks_state |= state && !restored_.contains(state->changelog);
      auto at = clamped(*topic, input.partition, one.at);
      const auto& stored = topic->partitions[static_cast<std::size_t>(input.partition)].state;
      auto keeps_epoch = at == one.at && at > stored.start && one.epoch <= stored.last_epoch;
      group.offsets[{topic->name, partition_id{input.partition}}] = {
          at, keeps_epoch ? one.epoch : no_leader_epoch,
          is_orphaned ? "" : worker::with_lanes_up_to(with_restored_end(name, state, one.metadata), stored.end)};
    }
    for (const auto& [input, start] : saved.share_starts)
      if (const auto* known = image.find_topic(input.topic))
        if (const auto* topic = find(known->name, input.partition.value()))
          group.share_starts[{topic->name, input.partition}] = clamped(*topic, input.partition.value(), start);
    if (!unknown.empty())
      plan_.notes.push_back("group '" + name + "' loses its offsets of topics that the snapshot does not have: "
                            + some_names(plan_.choices, {unknown.begin(), unknown.end()}));
    if (group.offsets.empty() && group.share_starts.empty())
      return;
    if (lacks_state) {
      left_out_.push_back(name);
      return;
    }
    if (!lowered_.empty())
      plan_.notes.push_back("group '" + name + "' had read beyond the restored records, and moves back: "
                            + some_names(plan_.choices, lowered_));
    if (!group.share_starts.empty())
      plan_.notes.push_back("share group '" + name + "' delivers the records above its start offsets again");
    note_unknown_state(name, group);
    plan_.groups[name] = std::move(group);
  }

  void add_notes() const {
    if (!left_out_.empty())
      plan_.notes.push_back("the offsets of these actors are left out, because they fit only together with the rest of "
                            "the actor: "
                            + some_names(plan_.choices, left_out_));
  }

private:
  /// A changelog stays longer than its commit says if it has counted only inputs that the backup lacks. The actor would
  /// take that for a loss of offsets, so its commit gets the changelog's end.
  std::string with_restored_end(const std::string& group, const std::optional<state_position>& state,
                                const std::string& metadata) const {
    if (!state || state->end == offset{0} || source_.unaligned.contains(group))
      return metadata;
    const auto* changelog = find(state->changelog, static_cast<std::int32_t>(state->partition));
    if (changelog == nullptr)
      return metadata;
    const auto end = std::max(state->end, changelog->partitions[state->partition].state.end);
    return worker::with_changelog(metadata, {changelog->source_id, end});
  }

  /// An actor that is newer than the snapshot refuses to continue at these offsets without its state.
  void note_unknown_state(const std::string& name, const group_plan& group) {
    auto has_unknown_mark = [this](const auto& one) {
      auto mark = worker::parse_input_mark(one.second.metadata).changelog;
      return mark && source_.stored.snapshot.image->find_topic(mark->topic) == nullptr;
    };
    if (std::ranges::any_of(group.offsets, has_unknown_mark))
      plan_.notes.push_back("group '" + name + "' belongs to an actor whose state is not in the snapshot: "
                            + "`troupe group delete " + name + "` lets it start again with empty stores");
  }

  const topic_plan* find(const std::string& topic, std::int32_t partition) const {
    auto found = restored_.find(topic);
    return found != restored_.end() && partition >= 0 && partition < std::ssize(found->second->partitions)
               ? found->second
               : nullptr;
  }

  offset clamped(const topic_plan& topic, std::int32_t partition, offset at) {
    const auto& one = topic.partitions[static_cast<std::size_t>(partition)];
    // The source's heads may have gone since the topic was created; then only the cluster knows the range.
    if (topic.action == topic_action::resume && !one.is_known
        && is_meant_to_be_stored(*source_.stored.snapshot.image, topic.configs))
      return at;
    if (at > one.state.end)
      lowered_.push_back(partition_label(topic.name, static_cast<std::size_t>(partition)) + " from "
                         + std::to_string(at.value()) + " to " + std::to_string(one.state.end.value()));
    return std::clamp(at, one.state.start, one.state.end);
  }

  const restore_source& source_;
  restore_plan& plan_;
  std::map<std::string, const topic_plan*> restored_; ///< by the source's name
  std::vector<std::string> left_out_;
  std::vector<std::string> lowered_; ///< of the current group
};

/// Whether the target's actor only shares its name with one of another cluster, from which single topics are restored.
/// With that one's offsets, it would skip records whose outputs it has never written.
bool is_namesake(const restore_target& target, const restore_plan& plan, const std::string& name) {
  const auto& image = *plan.snapshot.image;
  const auto* configs = image.actors().find(name);
  if (plan.choices.is_whole_cluster() || target.cluster_id == image.cluster_id())
    return false;
  if (configs == nullptr || !target.actors.contains(name))
    return false;
  const auto stored = metadata::parse_actor(name, *configs);
  const auto& own = target.actors.at(name);
  return stored && (stored->type != own.type || stored->outputs != own.outputs);
}

/// False if some offsets are unreadable.
bool plan_group_offsets(const restore_source& source, const std::optional<restore_target>& target, restore_plan& plan) {
  group_planner planner{source, plan};
  for (const auto& [name, saved] : source.groups)
    if (target && is_namesake(*target, plan, name))
      plan.notes.push_back(
          "actor '" + name
          + "' keeps its own offsets, because the backup's actor of that name has another type or other outputs");
    else
      planner.add(name, saved);
  planner.add_notes();
  auto topic = source.stored.topics.find(std::string{metadata::offsets_topic_name});
  auto is_complete = true;
  for (std::size_t i = 0; topic != source.stored.topics.end() && i < topic->second.partitions.size(); ++i) {
    const auto& one = topic->second.partitions[i];
    plan.offsets_uploaded_at = std::max(plan.offsets_uploaded_at, one.state.uploaded_at);
    if (one.damage.empty())
      continue;
    is_complete = false;
    plan.has_damage = true;
    auto text = partition_label(topic->first, i) + " is damaged, so its groups have no offsets: " + one.damage;
    if (plan.choices.skips_damaged)
      plan.notes.push_back(std::move(text));
    else
      plan.problems.push_back(text + "; --skip-damaged accepts that, and restores the actors paused");
  }
  return is_complete;
}

/// Without the options that name the store and the cluster, which the operator knows.
std::string finishing_command(const restore_plan& plan) {
  constexpr std::size_t topics_named_max = 10;
  const auto& choices = plan.choices;
  if (!choices.command.empty())
    return choices.command;
  auto command = "troupe restore --cluster=" + plan.snapshot.image->cluster_id();
  if (choices.topics.size() > topics_named_max)
    command += " --topic " + choices.topics.front() + " ...";
  else
    for (const auto& topic : std::set<std::string>{choices.topics.begin(), choices.topics.end()})
      command += " --topic " + topic;
  if (choices.is_deleted)
    command += " --deleted";
  if (!choices.new_name.empty())
    command += " --as " + choices.new_name;
  if (choices.writer && !choices.live)
    command += " --writer " + std::to_string(choices.writer->value());
  return command;
}

void plan_held_topics(const restore_target& target, restore_plan& plan) {
  std::vector<std::string> replaced;
  for (auto& topic : plan.topics) {
    topic.is_unfinished =
        topic.action == topic_action::resume && target.held_entries.contains(metadata::held_topic_entry(topic.name));
    if (topic.action == topic_action::create && topic.replaces_unused)
      replaced.push_back(topic.name);
  }
  if (!replaced.empty() && !target.records_restores)
    plan.blockers.push_back("replacing these unused topics needs metadata.version 16: "
                            + some_names(plan.choices, replaced) + "; delete them, or "
                            + std::string{metadata::finalize_upgrade_hint});
}

/// Its own ACLs, and the denials that cover it by a prefix or `*`, because its own may allow what those forbid. `own`
/// is the target if the topic is from there. Under a new name, the topic is then no more open than the old name is now.
void plan_acls_of_topic(const topic_plan& topic, const restore_target* own, restore_plan& plan) {
  const auto keeps_denials = own != nullptr && topic.name == topic.source_name;
  auto acls = plan.snapshot.image->security().find_acls(
      {metadata::acl_resource::topic, topic.source_name, metadata::acl_pattern::match});
  if (own != nullptr && !keeps_denials) {
    std::erase_if(acls, [&](const auto& acl) {
      return acl.permission == metadata::acl_permission::allow
             && own->deleted_acls.contains(metadata::deletion_name(acl));
    });
    std::ranges::copy_if(own->topic_acls, std::back_inserter(acls), [&](const auto& acl) {
      return acl.permission == metadata::acl_permission::deny && metadata::covers_topic(acl, topic.source_name);
    });
  }
  for (auto& acl : acls) {
    const auto is_its_own = acl.pattern == metadata::acl_pattern::literal && acl.name == topic.source_name;
    if (!is_its_own && (acl.permission != metadata::acl_permission::deny || keeps_denials))
      continue;
    acl = metadata::for_topic(acl, topic.name);
    if (!std::ranges::contains(plan.acls, acl))
      plan.acls.push_back(std::move(acl));
  }
}

bool allows_reading(const metadata::acl_binding& acl) {
  return acl.permission == metadata::acl_permission::allow
         && (acl.operation == metadata::acl_operation::read || acl.operation == metadata::acl_operation::all);
}

/// Those to whom the target's ACLs open a topic that no ACL of the backup opens to them.
void note_new_readers(const restore_target& target, restore_plan& plan) {
  std::map<std::string, std::vector<metadata::acl_binding>> saved; // by principal
  for (const auto& acl : plan.snapshot.image->security().find_acls({.resource = metadata::acl_resource::topic}))
    if (allows_reading(acl))
      saved[acl.principal].push_back(acl);
  std::set<std::string> readers;
  for (const auto& acl : target.topic_acls | std::views::filter(allows_reading))
    for (const auto& topic : plan.topics) {
      if (topic.action != topic_action::create || !metadata::covers_topic(acl, topic.name))
        continue;
      const auto covered_it = [&](const auto& earlier) { return metadata::covers_topic(earlier, topic.source_name); };
      if (std::ranges::none_of(saved[acl.principal], covered_it) && std::ranges::none_of(saved["User:*"], covered_it))
        readers.insert(acl.principal + " (" + topic.name + ')');
    }
  if (!readers.empty())
    plan.notes.push_back("this cluster's ACLs open the records to principals who had no ACL to read them: "
                         + some_names(plan.choices, {readers.begin(), readers.end()}));
}

void plan_restored_acls(const std::optional<restore_target>& target, restore_plan& plan) {
  const auto& security = plan.snapshot.image->security();
  const auto is_own = target && target->cluster_id == plan.snapshot.image->cluster_id();
  if (plan.choices.is_whole_cluster())
    plan.acls = security.find_acls({});
  else
    for (const auto& topic : plan.topics)
      if (topic.is_restored())
        plan_acls_of_topic(topic, is_own ? &*target : nullptr, plan);
  // Any ACL shows that the source was protected: a topic without one of its own was closed, or covered by a prefix.
  if (!target || target->has_authorizer || security.find_acls({}).empty())
    return;
  plan.acls.clear();
  const std::string danger = "the ACLs are not restored, because this cluster has no authorizer: every client can read "
                             "and write every topic";
  if (plan.choices.is_without_acls || is_own) // its own cluster was as open before
    plan.notes.push_back(danger);
  else
    plan.blockers.push_back(danger + "; set authorizer_enable = true on its nodes, or accept that with --without-acls");
}

/// A restore must not grant access that the cluster has revoked.
void leave_out_revoked(const restore_target& target, restore_plan& plan) {
  std::vector<std::string> names;
  plan.snapshot.image->security().users().for_each([&](const std::string& user, const auto&) {
    if (plan.choices.is_whole_cluster() && target.deleted_users.contains(user))
      names.push_back("user '" + *plan.deleted_users.insert(user).first + "'");
  });
  std::erase_if(plan.acls, [&](const metadata::acl_binding& acl) {
    // A topic that comes back needs its denials, even if they were deleted with an earlier topic of that name.
    const auto comes_back = [&](const topic_plan& topic) {
      return topic.action == topic_action::create && topic.name == acl.name;
    };
    const auto is_deleted =
        target.deleted_acls.contains(metadata::deletion_name(acl))
        && (acl.permission != metadata::acl_permission::deny || std::ranges::none_of(plan.topics, comes_back));
    if (is_deleted)
      names.push_back("an ACL of " + acl.principal + " on '" + acl.name + "'");
    return is_deleted;
  });
  if (!names.empty())
    plan.notes.push_back("these are not restored, because this cluster has deleted them: "
                         + some_names(plan.choices, names));
}

} // namespace

restore_plan plan_restore(const restore_source& source, const std::optional<restore_target>& target,
                          const restore_choices& choices, timestamp_ms now) {
  restore_plan plan{choices, source.stored.snapshot};
  for (const auto& problem : plan.snapshot.unreadable)
    plan.notes.push_back(problem + "; an older snapshot is used");
  plan.next_producer_id = std::max(plan.snapshot.image->next_producer_id() + metadata::producer_id_gap,
                                   metadata::producer_id_floor(std::max(now, plan.snapshot.taken_at)));
  plan.command = finishing_command(plan);
  plan_restored_topics(source, target, plan);
  plan_restored_schemas(source, target, plan);
  if (target)
    plan_held_topics(*target, plan);
  auto has_all_offsets = plan_group_offsets(source, target, plan);
  plan_restored_acls(target, plan);
  if (choices.is_whole_cluster()) {
    plan.broker_configs = plan.snapshot.image->broker_configs(metadata::every_broker);
    std::erase_if(plan.broker_configs, [](const auto& one) { return is_throttle_config(one.first); });
  }
  plan_restored_actors(source, target, has_all_offsets, plan);
  if (!choices.is_whole_cluster() || !choices.live) // a cluster that goes on loses none of that
    note_restore_losses(source.stored, plan);
  if (target) {
    leave_out_revoked(*target, plan);
    note_new_readers(*target, plan);
  }
  if (std::ranges::count(plan.topics, topic_action::resume, &topic_plan::action) > 0)
    plan.notes.emplace_back("this repeats a restore: it adds whatever the cluster lacks, also what was deleted since, "
                            "except for users and ACLs");
  auto is_own = target && target->cluster_id == plan.snapshot.image->cluster_id();
  if (!is_own && std::ranges::count(plan.topics, metadata::tier_kind::tiered, &topic_plan::kind) > 0)
    plan.notes.emplace_back(
        "tiered records are copied into this cluster's folder: while the source runs, it can delete "
        "them until then; once it is gone for good, `troupe tier own` lets this cluster delete "
        "its objects");
  return plan;
}

} // namespace troupe::operations
