#include "runtime/mirror/group_plan.hpp"

#include "runtime/client/broker_errors.hpp"
#include "runtime/metadata/link_queries.hpp"
#include "runtime/worker/commit/input_mark.hpp"

#include <algorithm>

namespace troupe::mirror {

namespace {

const metadata::topic* mirror_named(const topic_context& context, const std::string& name) {
  const auto* topic = context.image.find_topic(name);
  return topic && topic->is_mirror() && topic->mirror->link == context.link.name ? topic : nullptr;
}

/// The offsets of an actor with state say which inputs that state has counted.
bool belongs_to_state(const surveyed_group& group) {
  return std::ranges::any_of(group.offsets, [](const auto& one) {
    return worker::parse_input_mark(one.second.metadata).changelog.has_value();
  });
}

class group_planner {
public:
  group_planner(const topic_context& context, const std::set<std::string>& closed,
                const missing_offsets& missing_before)
      : context_(context), closed_(closed), missing_before_(missing_before) {}

  group_plan plan(const std::string& name, const surveyed_group& source, const surveyed_group& local) const {
    group_plan plan{{name, source.is_share_group, local.has_members, source.has_members}};
    plan.report.is_synced = plan.is_synced_after = true;
    std::set<std::string> topics;
    for (const auto& [partition, wanted] : source.offsets)
      if (const auto* topic = followed_topic(partition.topic)) {
        follow(*topic, partition, wanted, local, plan);
        topics.insert(partition.topic);
      }
    if (belongs_to_state(source) && !can_copy_whole(source, local))
      hold_back(topics, plan);
    note_unreadable(source, "at the source", plan);
    if (!local.is_share_group || !topics.empty())
      note_unreadable(local, "in this cluster", plan);
    if (local.has_members) {
      plan.writes.clear();
      return plan;
    }
    if (local.is_listed && local.is_share_group != source.is_share_group && !topics.empty()) {
      plan.writes.clear();
      plan.fail({errc::already_exists, "only one of the clusters has it as a share group: delete it here"}, topics);
      return plan;
    }
    for (const auto& [partition, own] : local.offsets)
      if (lacks(source, partition))
        follow_deletion(partition, local, plan);
    for (const auto& [partition, own] : local.offsets)
      if (closed_.contains(partition.topic) && !local.is_share_group && !plan.writes.contains(partition))
        if (auto limit = limit_of(*context_.image.find_topic(partition.topic), partition); limit != no_offset)
          plan.writes[partition] = {std::min(own.at, limit), own.metadata};
    return plan;
  }

private:
  /// Null unless the source's offsets for that name are those of one of the link's mirrors.
  const metadata::topic* followed_topic(const std::string& name) const {
    const auto* topic = mirror_named(context_, name);
    auto listed = context_.survey.topics.find(name);
    auto is_followed =
        topic && listed != context_.survey.topics.end() && listed->second.topic_id == topic->mirror->source_topic;
    return is_followed ? topic : nullptr;
  }

  /// Whether each of the group's offsets can have its value here. A closed mirror gets no further records.
  bool can_copy_whole(const surveyed_group& source, const surveyed_group& local) const {
    const auto is_followed = [this](const auto& one) { return followed_topic(one.first.topic) != nullptr; };
    const auto can_copy = [&](const auto& one) {
      const auto& [partition, wanted] = one;
      const auto* topic = followed_topic(partition.topic);
      if (topic == nullptr || closed_.contains(topic->name))
        return true;
      if (is_copying(context_.link, *topic))
        return limit_of(*topic, partition) >= wanted.at;
      return local.offsets.contains(partition) && local.offsets.at(partition).at == wanted.at;
    };
    return std::ranges::none_of(source.unreadable, is_followed) && std::ranges::all_of(source.offsets, can_copy);
  }

  /// Leaves the group's offsets as they are. A topic that was promoted now would never get the source's.
  void hold_back(std::set<std::string> topics, group_plan& plan) const {
    plan.writes.clear();
    plan.lag_after = plan.report.lag;
    plan.is_synced_after = plan.report.is_synced;
    std::erase_if(topics, [this](const std::string& name) { return !closed_.contains(name); });
    if (!topics.empty())
      plan.fail({errc::busy, "it is an actor with state, and the mirrors of its other inputs are behind"}, topics);
  }

  void note_unreadable(const surveyed_group& group, const std::string& where, group_plan& plan) const {
    auto fail = [&](const error& why, const std::set<std::string>& topics) {
      plan.fail({why.code, "cannot read the group's offsets " + where + ": " + why.detail
                               + (why == errc::permission_denied ? "; the link's user needs Describe on it" : "")},
                topics);
    };
    for (const auto& [partition, why] : group.unreadable)
      if (mirror_named(context_, partition.topic))
        fail(why, {partition.topic});
    // A group that the source has not listed is most likely this cluster's own.
    if (group.failure != errc::none && group.is_listed)
      fail(group.failure, {});
  }

  /// Offsets also vanish with their topic, which must not affect the mirror. Its end is read after them.
  bool lacks(const surveyed_group& source, const named_partition& partition) const {
    return source.is_read && source.failure == errc::none && !source.offsets.contains(partition)
           && !source.unreadable.contains(partition) && followed_topic(partition.topic)
           && offset_in(context_.survey.source_ends, partition) != no_offset;
  }

  /// Not during a promotion, which writes all offsets again: those from before a failback then look like copies.
  void follow_deletion(const named_partition& partition, const surveyed_group& local, group_plan& plan) const {
    const auto& topic = *followed_topic(partition.topic);
    const auto* state = topic.find_partition(partition.partition);
    if (!state || state->mirror->failure || !is_copying(context_.link, topic))
      return;
    if (local.is_share_group || context_.link.settings.keeps_deleted) {
      plan.keeps_missing = true;
      return;
    }
    plan.missing.insert(partition);
    plan.report.is_synced = false;
    if (auto before = missing_before_.find(plan.report.name);
        before != missing_before_.end() && before->second.contains(partition))
      plan.writes[partition] = {no_offset};
    else
      plan.is_synced_after = false;
  }

  /// A higher offset would reset the consumer or, after a failover, make it skip new records. no_offset: unknown.
  offset limit_of(const metadata::topic& topic, const named_partition& name) const {
    const auto* partition = topic.find_partition(name.partition);
    if (!partition)
      return no_offset;
    const auto& progress = *partition->mirror;
    auto end = progress.is_closed ? progress.promoted_at : offset_in(context_.survey.local_ends, name);
    auto has_diverged =
        progress.failure.fault == metadata::mirror_fault::diverged && progress.failure.from >= offset{0};
    return has_diverged ? std::min(end, progress.failure.from) : end;
  }

  void follow(const metadata::topic& topic, const named_partition& partition, const group_offset& wanted,
              const surveyed_group& local, group_plan& plan) const {
    auto found = local.offsets.find(partition);
    auto own = found == local.offsets.end() ? group_offset{no_offset} : found->second;
    auto after = own;
    auto limit = limit_of(topic, partition);
    auto is_closed = closed_.contains(topic.name);
    if (limit != no_offset && (is_closed || is_copying(context_.link, topic))) {
      after = {std::min(wanted.at, limit), wanted.metadata};
      // A share group's progress here cannot be told from a copied one, so its start only moves forward.
      if (plan.report.is_share_group ? after.at > own.at : after != own || is_closed)
        plan.writes[partition] = after;
    }
    auto lag_of = [&](const group_offset& one) {
      return std::max<std::int64_t>(wanted.at - std::max(one.at, offset{0}), 0);
    };
    auto is_equal = [&](const group_offset& one) {
      return plan.report.is_share_group ? one.at >= wanted.at : one.at == wanted.at;
    };
    plan.longest_metadata_bytes = std::max(plan.longest_metadata_bytes, wanted.metadata.size());
    ++plan.report.partitions;
    plan.report.lag += lag_of(own);
    plan.report.is_synced &= is_equal(own);
    plan.lag_after += lag_of(after);
    plan.is_synced_after &= is_equal(after);
  }

  const topic_context& context_;
  const std::set<std::string>& closed_;
  const missing_offsets& missing_before_;
};

} // namespace

void group_plan::fail(const error& why, const std::set<std::string>& topics) {
  auto& obstructed = report.obstructed_topics;
  auto all = topics;
  all.insert(obstructed.begin(), obstructed.end());
  if (topics.empty() || (!report.obstacle.empty() && obstructed.empty()))
    all.clear();
  obstructed.assign(all.begin(), all.end());
  if (!client::is_transient(why.code))
    report.problem = why.detail;
  report.obstacle = report.problem.empty() ? why.detail : report.problem;
  report.needs_operator |= why == errc::permission_denied || why == errc::already_exists;
  report.is_synced = is_synced_after = false;
}

void group_plan::on_written(const error& outcome) {
  report.has_moved = outcome == errc::group_not_empty;
  if (outcome == errc::none) {
    report.lag = lag_after;
    report.is_synced = is_synced_after;
  } else if (!report.has_moved) {
    std::set<std::string> topics;
    for (const auto& [partition, written] : writes)
      topics.insert(partition.topic);
    fail({outcome.code, "cannot write the group's offsets: " + outcome.detail}, topics);
  }
}

bool group_plan::delays_promotion(const std::string& topic) const { return obstructs(report, topic); }

bool obstructs(const wire::group_sync_report& group, const std::string& topic) {
  return !group.has_moved && !group.obstacle.empty()
         && (group.obstructed_topics.empty() || std::ranges::binary_search(group.obstructed_topics, topic));
}

std::vector<group_plan> plan_groups(const topic_context& context, const std::set<std::string>& closed,
                                    const missing_offsets& missing_before) {
  const group_planner planner{context, closed, missing_before};
  const auto& survey = context.survey;
  const surveyed_group absent{.is_listed = false};
  std::vector<group_plan> plans;
  for (const auto& [name, source] : survey.source_groups) {
    auto local = survey.local_groups.find(name);
    plans.push_back(planner.plan(name, source, local == survey.local_groups.end() ? absent : local->second));
  }
  for (const auto& [name, local] : survey.local_groups)
    if (!survey.source_groups.contains(name))
      plans.push_back(planner.plan(name, absent, local));
  std::erase_if(plans, [](const group_plan& one) {
    return one.report.partitions == 0 && one.writes.empty() && one.report.obstacle.empty() && one.missing.empty()
           && !one.keeps_missing;
  });
  return plans;
}

std::vector<std::string> unlisted_groups(const topic_context& context) {
  auto is_mirrored = [&](const auto& one) { return mirror_named(context, one.first.topic) != nullptr; };
  std::vector<std::string> names;
  for (const auto& [name, local] : context.survey.local_groups)
    if (!local.has_members && !context.survey.source_groups.contains(name)
        && std::ranges::any_of(local.offsets, is_mirrored))
      names.push_back(name);
  return names;
}

std::string long_metadata_text(std::size_t size_bytes, std::int64_t max_bytes) {
  return "it commits " + std::to_string(size_bytes)
         + " bytes of metadata, which the link copies, but this cluster refuses more than " + std::to_string(max_bytes)
         + " from the group itself: raise the node option offset_metadata_max_bytes before it moves";
}

} // namespace troupe::mirror
