#include "tests/simulation/links/link_checker.hpp"

#include "tests/simulation/links/link_plan.hpp"

#include <algorithm>

#include <spdlog/fmt/fmt.h>

namespace troupe::simulation::cluster {

const metadata::partition* find_place(const site& in, const place& where) {
  const auto* topic = in.image().find_topic(where.topic);
  return topic ? topic->find_partition(partition_id{where.partition}) : nullptr;
}

int place_of_node(const site& in, node_id id) {
  auto found = std::ranges::find(in.nodes, id, &member::id);
  return found == in.nodes.end() ? -1 : (*found)->number();
}

void expect_discards(site& in, history& report) {
  in.cluster_checks = judge{report,
                            in.disks,
                            {{make_leader_checker},
                             {make_partition_checker},
                             {make_realtime_checker},
                             {make_durable_checker},
                             {make_divergence_checker},
                             {make_minimum_checker},
                             {make_view_checker}}};
}

void let_expire(site& in) {
  for (place where{expiring_topic, 0}; where.partition < linked_partitions_max; ++where.partition)
    in.parts().records.deleting(in.drawn.name, where, INT64_MAX, std::nullopt);
}

link_checker::link_checker(std::string link, site& from, site& to, history& report)
    : name(std::move(link)), source(from), mirror(to), report_(report) {}

void link_checker::allow_discards() {
  if (!std::exchange(discards_, true))
    expect_discards(mirror, report_);
}

void link_checker::learn(const metadata::metadata_image& image) {
  image.for_each_topic([this](const metadata::topic& topic) {
    if (!topic.is_mirror())
      return;
    auto before = std::exchange(topic_ids_[topic.name], topic.id);
    if (before != topic.id && topic.name == expiring_topic && topic.configs.at("cleanup.policy") != "compact")
      let_expire(mirror); // a mirror begins with the configs of its source
    if (!before.is_zero() && before != topic.id) {
      report_.note("link " + name + ": " + topic.name + " is copied again");
      copied_again_.insert(topic.name);
      allow_discards();
    }
    for (place where{topic.name, 0}; const auto& one : topic.partitions) {
      if (const auto& failure = one.mirror->failure; failure && !has_cause(where, failure))
        wrong(fmt::format("{} reports fault {} from {} until {} without a cause", where.to_string(),
                          static_cast<int>(failure.fault), failure.from.value(), failure.until.value()));
      else if (is_repairing && failure && failure.fault != metadata::mirror_fault::records_lost)
        allow_discards();
      ++where.partition;
    }
  });
}

bool link_checker::may_diverge(const place& where) const {
  const auto* topic = source.known.find(where.topic);
  return follows_disaster || (topic && topic->used_by == workload::window);
}

bool link_checker::may_start_anywhere(const std::string& topic) const {
  auto is_plain_in = [&](site* in) {
    const auto* facts = in->known.find(topic);
    return facts && facts->used_by == workload::plain;
  };
  return follows_disaster || topic == expiring_topic
         || ((is_plain_in(&source) || is_plain_in(&mirror))
             && (source.drawn.removes_records() || mirror.drawn.removes_records()));
}

std::string link_checker::copied_again_unasked() const {
  auto found =
      std::ranges::find_if(copied_again_, [this](const auto& one) { return !named_as_copied_again.contains(one); });
  return found == copied_again_.end() ? "" : *found;
}

bool link_checker::has_cause(const place& where, const metadata::mirror_failure& failure) {
  using metadata::mirror_fault;
  if (failure.fault == mirror_fault::records_lost)
    return failure.from < failure.until
           && (may_start_anywhere(where.topic)
               || failure.until.value() <= (discards_ ? deleted_until : overtaken_until_)[where]);
  if (failure.fault == mirror_fault::stale)
    return source.drawn.removes_markers;
  // A power cut can undo a deletion that was not acknowledged, after a repair has skipped its offsets.
  if (const auto from = failure.from.value();
      failure.fault == mirror_fault::diverged && from >= surely_deleted_until[where] && from < overtaken_until_[where])
    return true;
  return (failure.fault == mirror_fault::diverged || failure.fault == mirror_fault::source_behind)
         && (diverged == where || may_diverge(where));
}

void link_checker::deleting(const place& where, std::int64_t before) {
  deleted_until[where] = std::max(deleted_until[where], before);
  if (before > seen[where].end)
    overtaken_until_[where] = std::max(overtaken_until_[where], before);
}

void link_checker::written_at_mirror(const place& where, std::int64_t at, log_entry record) {
  if (mirror.image().find_topic(where.topic)->is_mirror())
    wrong(fmt::format("{} has taken a client's record at {} before its promotion", where.to_string(), at));
  own_records[where].emplace(at, std::move(record));
}

bool link_checker::is_stored(const place& where, std::int64_t at) {
  const auto& state = *find_place(mirror, where);
  auto holds = [&](node_id node) { return mirror.disks.holds(node, where, at); };
  return std::ranges::any_of(state.isr, holds) || std::ranges::any_of(state.replicas, holds);
}

void link_checker::read_offsets_at_mirror(const std::string& group, const group_offsets& offsets) {
  for (const auto& [where, copy] : offsets) {
    const auto* topic = mirror.image().find_topic(where.topic);
    // After a failback, the group's earlier commits in this cluster may remain.
    if (copy.note == moved_note || !topic || !topic->mirror || topic->mirror->since != timestamp_ms{0})
      continue;
    auto what = fmt::format("group {} has offset {} for {}", group, copy.at, where.to_string());
    if (copy.epoch != -1)
      wrong(what + " with the source's leader epoch");
    else if (copy.note.empty() || (copy.at > std::stoll(copy.note.substr(copy.note.find(' '))) && !follows_disaster))
      wrong(what + ", from commit '" + copy.note + "' at the source");
    else if (copy.at > 0 && !discards_ && !is_stored(where, copy.at - 1))
      wrong(what + ", beyond the mirror's end");
  }
}

} // namespace troupe::simulation::cluster
