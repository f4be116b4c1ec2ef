// Compares the topics, partitions, configs and group offsets of a link.
#include "actors/admin_client/link_admin.hpp"
#include "actors/admin_client/poll_timer.hpp"
#include "actors/operations/link/link_groups.hpp"
#include "actors/operations/link/verify_steps.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/link_queries.hpp"
#include "runtime/metadata/link_settings.hpp"
#include "runtime/mirror/descriptions.hpp"
#include "runtime/mirror/topic_plan.hpp"

namespace troupe::operations {

namespace {

constexpr std::int64_t sync_patience_max_ms = 30'000;
constexpr std::int64_t sync_poll_ms = 250;

offset offset_in(const admin_client::topic_offsets& offsets, const std::string& topic, partition_id partition) {
  auto found = offsets.find(topic);
  return found == offsets.end() || !found->second.contains(partition) ? no_offset : found->second.at(partition);
}

/// What the first attempt saw. Later ones are judged by it, since active groups and mirrors never stand still.
struct first_readings {
  std::map<std::string, admin_client::topic_offsets> groups;
  admin_client::topic_offsets mirror_ends;
};

/// One attempt.
class structure_comparer {
public:
  structure_comparer(const verified_link& link, first_readings& first) : link_(link), first_(first) {}

  result<structure_comparison> run() {
    return pair_topics()
        .and_then([&] { return read_configs(); })
        .and_then([&] { return compare_groups(); })
        .transform([&] { return std::move(found_); });
  }
  /// Whether a further sync round may remove a difference.
  bool may_settle() const { return may_settle_; }

private:
  void add_unsynced(link_difference difference) {
    found_.differences.push_back(std::move(difference));
    may_settle_ = true;
  }

  result<void> pair_topics() {
    auto all = admin_requests::describe_links(link_.destination, {link_.name});
    if (!all)
      return fail(std::move(all));
    if (all->links.empty())
      return fail(errc::not_found, "the link was deleted");
    found_.link = all->links.front();
    settings_ = mirror::convert_settings<metadata::link_settings>(found_.link.settings);
    auto there = list_topics_by_name(link_.source).transform_error(at_the_source);
    auto here = there ? list_topics_by_name(link_.destination) : there;
    if (!here)
      return fail(std::move(here));
    const metadata::name_filter chosen{link_.topics.empty() ? std::vector<std::string>{".*"} : link_.topics};
    std::ranges::sort(all->topics, {}, &wire::described_mirror::name);
    for (const auto& described : all->topics) {
      if (chosen.matches(described.name))
        pair_topic(described, *there, *here);
      there->erase(described.name);
    }
    const mirror::topic_selection selection{settings_};
    for (const auto& [name, topic] : *there)
      if (chosen.matches(name) && selection.contains(name, topic.is_internal))
        add_unmirrored(name);
    if (found_.link.sync)
      for (const auto& note : found_.link.sync->notes)
        found_.notes.push_back("Note: " + printable(note) + '.');
    return {};
  }

  void add_unmirrored(const std::string& name) {
    link_difference missing{"topic", name, "the link selects it, but it has no mirror; see `troupe link status`"};
    if (found_.link.is_paused || found_.link.is_promoted)
      found_.differences.push_back(std::move(missing));
    else
      add_unsynced(std::move(missing));
  }

  void pair_topic(const wire::described_mirror& described, const topics_by_name& there, const topics_by_name& here) {
    const auto& name = described.name;
    if (!here.contains(name))
      return add_unsynced({"topic", name, "the mirror is not visible: it needs Describe, Read and DescribeConfigs"});
    if (!there.contains(name))
      return found_.differences.push_back(
          {"topic", name, "the source has deleted it, or does not let this user see it"});
    if (there.at(name).id != described.source_topic_id)
      return found_.differences.push_back({"topic", name, "the source has deleted it and created it again"});
    topic_pair pair{described, there.at(name), here.at(name)};
    pair.follows =
        !found_.link.is_paused && described.state == static_cast<std::int8_t>(metadata::mirror_state::mirroring);
    auto counts = "the source has " + counted(pair.source.partitions.size(), "partition") + ", the mirror "
                  + with_commas(pair.mirror.partitions.size());
    if (pair.follows && pair.source.partitions.size() != pair.mirror.partitions.size())
      add_unsynced({"partitions", name, counts});
    else if (pair.source.partitions.size() > pair.mirror.partitions.size())
      found_.differences.push_back({"partitions", name, counts});
    found_.topics.push_back(std::move(pair));
  }

  result<void> read_configs() {
    std::vector<std::string> names;
    std::ranges::transform(found_.topics, std::back_inserter(names), &topic_pair::name);
    auto there = describe_topic_configs(link_.source, names).transform_error(at_the_source);
    auto here = there ? describe_topic_configs(link_.destination, names) : there;
    if (!here)
      return fail(std::move(here));
    for (auto& pair : found_.topics) {
      pair.source_configs = std::move((*there)[pair.name()]);
      pair.mirror_configs = std::move((*here)[pair.name()]);
      if (auto code = pair.source_configs.error_code; code != 0)
        found_.errors.push_back(pair.name() + ": cannot read the source's configs: " + kafka_error_text(code));
      else if (code = pair.mirror_configs.error_code; code != 0)
        found_.errors.push_back(pair.name() + ": cannot read the mirror's configs: " + kafka_error_text(code));
      else if (pair.follows)
        compare_configs(pair);
    }
    if (auto frozen = std::ranges::count(found_.topics, false, &topic_pair::follows); frozen > 0)
      found_.notes.push_back("Configs and group offsets no longer follow the source, and were not compared, for "
                             + counted(frozen, "paused or promoted topic") + ".");
    return {};
  }

  void compare_configs(const topic_pair& pair) {
    for (const auto& [key, value] : mirror::plan_configs(pair.source_configs).configs)
      if (auto own = config_value(pair.mirror_configs, key); own != value && metadata::follows_config(settings_, key))
        add_unsynced({"config", pair.name(), key + " is " + value + " at the source, but " + own + " at the mirror"});
  }

  bool has_moved(const std::string& group) const {
    return found_.link.sync && std::ranges::any_of(found_.link.sync->groups, [&](const auto& report) {
             return report.name == group && report.has_moved;
           });
  }

  result<void> compare_groups() {
    if (settings_.groups.empty() || std::ranges::none_of(found_.topics, &topic_pair::follows))
      return {};
    auto groups = link_.source.list_groups().transform_error(at_the_source);
    if (!groups)
      return fail(std::move(groups));
    const metadata::name_filter selection{settings_.groups, settings_.excluded_groups};
    std::int64_t moved = 0;
    for (const auto& group : *groups) {
      if (!selection.matches(group.name))
        continue;
      if (has_moved(group.name))
        ++moved;
      else if (auto compared = compare_group(group); !compared)
        found_.errors.push_back(compared.error().detail);
    }
    if (moved > 0)
      found_.notes.push_back("Offsets were not compared for " + counted(moved, "group") + " that moved already.");
    return {};
  }

  /// Null unless the topic follows the source.
  const topic_pair* following(const std::string& name) const {
    auto found = std::ranges::lower_bound(found_.topics, name, {}, &topic_pair::name);
    return found != found_.topics.end() && found->name() == name && found->follows ? &*found : nullptr;
  }

  result<void> compare_group(const admin_client::group_listing& group) {
    auto now = offsets_of_group(link_.source, group).transform_error(at_the_source);
    if (!now)
      return fail(std::move(now));
    std::erase_if(*now, [&](const auto& entry) { return !following(entry.first); });
    if (now->empty())
      return {};
    auto copied = offsets_of_group(link_.destination, group);
    if (!copied)
      return fail(std::move(copied));
    ++found_.groups;
    const auto& first = first_.groups.try_emplace(group.name, *now).first->second;
    for (const auto& [topic, partitions] : *now) {
      if (!first_.mirror_ends.contains(topic)) {
        auto ends = link_.destination.list_offsets(following(topic)->mirror, admin_client::latest);
        if (!ends)
          return fail(std::move(ends));
        first_.mirror_ends[topic] = std::move(*ends);
      }
      for (auto [partition, there] : partitions) {
        auto here = offset_in(*copied, topic, partition);
        auto earlier = offset_in(first, topic, partition);
        // The link clamps an offset to the end of a mirror that lags.
        auto least = std::min({earlier, there, offset_in(first_.mirror_ends, topic, partition)});
        if (there == no_offset || (least <= here && here <= std::max(earlier, there)))
          continue;
        add_unsynced({"group", topic,
                      "the offset is " + std::to_string(there.value()) + " at the source, but "
                          + (here == no_offset ? "missing" : std::to_string(here.value())) + " at the mirror",
                      partition.value(), no_offset, group.name});
        return {};
      }
    }
    return {};
  }

  const verified_link& link_;
  first_readings& first_;
  metadata::link_settings settings_;
  structure_comparison found_;
  bool may_settle_ = false;
};

} // namespace

result<structure_comparison> compare_structure(const verified_link& link) {
  first_readings first;
  for (const poll_timer timer{nullptr, sync_patience_max_ms};; timer.pause(sync_poll_ms)) {
    auto waited_ms = timer.elapsed_ms();
    structure_comparer comparer{link, first};
    auto found = comparer.run();
    if (!found || !comparer.may_settle()
        || waited_ms >= std::min(3 * found->link.settings.sync_interval_ms + 2'000, sync_patience_max_ms))
      return found;
  }
}

} // namespace troupe::operations
