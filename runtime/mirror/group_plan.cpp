#include "runtime/mirror/group_plan.hpp"

#include "runtime/client/broker_errors.hpp"
#include "runtime/metadata/link_queries.hpp"

namespace troupe::mirror {

namespace {

class group_planner {
public:
  group_planner(const topic_context& context, const std::set<std::string>& closed)
      : context_(context), closed_(closed) {}

  group_plan plan(const std::string& name, const surveyed_group& source, const surveyed_group& local) const {
    group_plan plan{{name, source.is_share_group, local.has_members, source.has_members}};
    const auto& failure = source.failure == errc::none ? local.failure : source.failure;
    plan.report.is_synced = plan.is_synced_after = failure == errc::none;
    plan.is_promoted = !closed_.empty() && failure != errc::none;
    if (failure != errc::none)
      plan.fail({failure.code, "cannot read the group's offsets: " + failure.detail});
    for (const auto& [partition, wanted] : source.offsets)
      if (const auto* topic = followed_topic(partition.topic))
        follow(*topic, partition, wanted, local, plan);
    for (const auto& [partition, own] : local.offsets)
      if (closed_.contains(partition.topic) && !local.is_share_group && !plan.writes.contains(partition))
        if (auto limit = limit_of(*context_.image.find_topic(partition.topic), partition); limit != no_offset)
          plan.writes[partition] = {std::min(own.at, limit), own.metadata};
    if (local.has_members)
      plan.writes.clear();
    for (const auto& [partition, written] : plan.writes)
      plan.is_promoted |= closed_.contains(partition.topic);
    return plan;
  }

private:
  /// Null unless the source's offsets for that name are those of one of the link's mirrors.
  const metadata::topic* followed_topic(const std::string& name) const {
    const auto* topic = context_.image.find_topic(name);
    auto listed = context_.survey.topics.find(name);
    auto is_followed = topic && topic->is_mirror() && topic->mirror->link == context_.link.name
                       && listed != context_.survey.topics.end()
                       && listed->second.topic_id == topic->mirror->source_topic;
    return is_followed ? topic : nullptr;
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
    ++plan.report.partitions;
    plan.report.lag += lag_of(own);
    plan.report.is_synced &= is_equal(own);
    plan.lag_after += lag_of(after);
    plan.is_synced_after &= is_equal(after);
  }

  const topic_context& context_;
  const std::set<std::string>& closed_;
};

} // namespace

void group_plan::fail(error why) {
  if (is_promoted || !client::is_transient(why.code))
    report.problem = why.detail;
  failure = std::move(why);
}

void group_plan::on_written(const error& outcome) {
  report.has_moved = outcome == errc::group_not_empty;
  if (outcome == errc::none) {
    report.lag = lag_after;
    report.is_synced = is_synced_after;
  } else if (!report.has_moved) {
    fail({outcome.code, "cannot write the group's offsets: " + outcome.detail});
  }
}

std::vector<group_plan> plan_groups(const topic_context& context, const std::set<std::string>& closed) {
  const group_planner planner{context, closed};
  const auto& survey = context.survey;
  const surveyed_group absent;
  std::vector<group_plan> plans;
  for (const auto& [name, source] : survey.source_groups) {
    auto local = survey.local_groups.find(name);
    plans.push_back(planner.plan(name, source, local == survey.local_groups.end() ? absent : local->second));
  }
  for (const auto& [name, local] : survey.local_groups)
    if (!closed.empty() && !survey.source_groups.contains(name))
      plans.push_back(planner.plan(name, absent, local));
  std::erase_if(plans, [](const group_plan& one) {
    return one.report.partitions == 0 && one.writes.empty() && one.failure == errc::none;
  });
  return plans;
}

} // namespace troupe::mirror
