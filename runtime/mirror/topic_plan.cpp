#include "runtime/mirror/topic_plan.hpp"

#include "runtime/client/broker_errors.hpp"
#include "runtime/metadata/configs/option_tables.hpp"
#include "runtime/metadata/link_queries.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/metadata/topic_traits.hpp"
#include "runtime/mirror/failback.hpp"

#include <algorithm>
#include <array>

namespace troupe::mirror {

namespace {

using namespace std::string_view_literals;
using listed_topic = wire::metadata_response::metadata_response_topic;

constexpr std::int8_t set_on_topic = 1; // DYNAMIC_TOPIC_CONFIG
constexpr std::array retention_keys{"cleanup.policy"sv, "delete.retention.ms"sv, "min.compaction.lag.ms"sv,
                                    "retention.bytes"sv, "retention.ms"sv};
constexpr std::array other_effective_keys{"max.compaction.lag.ms"sv,          "max.message.bytes"sv,
                                          "message.timestamp.after.max.ms"sv, "message.timestamp.before.max.ms"sv,
                                          "message.timestamp.type"sv,         "min.cleanable.dirty.ratio"sv};
constexpr std::array local_key_prefixes{
    "confluent."sv,          "flush."sv,           "follower.replication."sv,
    "leader.replication."sv, "local.retention."sv, "min.insync.replicas"sv,
    "read.verification"sv,   "remote."sv,          "unclean.leader.election.enable"sv,
    "write.caching"sv};

class topic_planner {
public:
  topic_planner(const topic_context& context, const std::set<std::string>& missing_before)
      : context_(context), missing_before_(missing_before) {}

  topic_plan run() && {
    auto names = surveyed_topics(context_);
    for (const auto& mirror : topics_of_link(context_.image, context_.link.name))
      names.insert(mirror->name);
    for (const auto& name : names) {
      wire::topic_sync_report report{name};
      auto listed = context_.survey.topics.find(name);
      plan(listed == context_.survey.topics.end() ? nullptr : &listed->second, context_.image.find_topic(name), report);
      if (report != wire::topic_sync_report{name})
        plan_.reports.push_back(std::move(report));
    }
    const topic_selection selection{context_.link.settings};
    for (const auto& [name, topic] : context_.survey.topics)
      if (!context_.image.find_topic(name)
          && selection.judge(name, topic.is_internal) == topic_selection::verdict::must_be_named)
        plan_.notes.push_back(name + ": " + topic_selection::must_be_named_text);
    std::ranges::stable_partition(plan_.changes,
                                  [](const auto& one) { return metadata::traits_of(one.name).is_backed_up_first; });
    return std::move(plan_);
  }

private:
  void plan(const listed_topic* source, const metadata::topic* local, wire::topic_sync_report& report) {
    auto is_own = local && local->mirror->link == context_.link.name;
    if (source && source->error_code != 0)
      report.problem = "the source cannot describe the topic: " + client::broker_error(source->error_code).detail;
    else if (is_own && local->is_mirror())
      plan_mirror(source, *local, report);
    else if (source && local)
      plan_writable(*source, *local, is_own, report);
    else if (source && source->topic_id.is_zero())
      report.problem =
          "the topic has no id at the source, which must run Kafka 2.8 or later with that protocol version";
    else if (source && context_.link.is_active())
      plan_change(*source, nullptr, report);
  }

  void plan_mirror(const listed_topic* source, const metadata::topic& local, wire::topic_sync_report& report) {
    if (source && source->topic_id == local.mirror->source_topic) {
      add_ends(local, source->partitions.size(), report);
      if (is_copying(context_.link, local))
        plan_change(*source, &local, report);
      else if (!local.mirror->is_closing())
        check_paused_ends(report);
      check_partition_count(*source, local, report);
      return;
    }
    plan_.missing.insert(local.name);
    report.has_failed = missing_before_.contains(local.name);
    report.problem = source ? "the topic was deleted and created again at the source; the mirror keeps the old records"
                            : "the topic was deleted at the source, or the link's user may not describe it; the mirror "
                              "keeps its records";
    if (source && report.has_failed)
      report.restart = {local.id, source->topic_id, static_cast<std::int32_t>(source->partitions.size())};
  }

  /// The source's metadata have gone back in time.
  void check_partition_count(const listed_topic& source, const metadata::topic& local,
                             wire::topic_sync_report& report) {
    if (source.partitions.size() >= local.partitions.size() || local.mirror->is_closing())
      return;
    plan_.missing.insert(local.name);
    if (!missing_before_.contains(local.name))
      return;
    report.has_failed = true;
    report.problem = "the source has fewer partitions than the mirror; fail over to keep their records, or add them at "
                     "the source with `troupe topic alter "
                     + local.name + " --partitions " + std::to_string(local.partitions.size()) + "` and repair";
  }

  /// While a mirror is copying, its leader notices that.
  void check_paused_ends(wire::topic_sync_report& report) {
    if (std::ranges::none_of(report.partitions, wire::is_mirror_longer))
      return;
    plan_.missing.insert(report.name);
    if (missing_before_.contains(report.name))
      report.problem = "the source's log is shorter than the mirror";
  }

  /// A local topic of the same name: one that this link has promoted, or one that it never had.
  void plan_writable(const listed_topic& source, const metadata::topic& local, bool is_own,
                     wire::topic_sync_report& report) {
    const auto* copy = copy_at_source(context_, local);
    auto is_copy_promoted = copy && copy->state == static_cast<std::int8_t>(metadata::mirror_state::promoted);
    if (is_copy_promoted)
      report.restart = failback_offer(context_, local, *copy);
    if (report.restart || (is_own && source.topic_id == local.mirror->source_topic && (!copy || is_copy_promoted)))
      add_ends(local, 0, report);
    if (is_own || (context_.link.is_promoted && !report.restart))
      return;
    report.has_failed = true;
    if (local.is_mirror())
      report.problem = "the topic is a mirror of link " + local.mirror->link;
    else if (is_copy_promoted)
      report.problem = "the topic exists here, and the source has promoted its mirror of it";
    else if (copy)
      report.problem = "the source's topic is a mirror of this one, so the links would form a cycle";
    else if (local.name == metadata::schemas_topic_name)
      report.problem = "this cluster has a schema registry of its own, so the ids in mirrored records mean other "
                       "schemas here: turn the registry off, delete the topic, and turn it on again";
    else
      report.problem = "a topic of that name exists here already: delete it, or exclude it from the link";
  }

  /// Also for partitions that only the source has so far: a promotion must wait for them.
  void add_ends(const metadata::topic& local, std::size_t at_source, wire::topic_sync_report& report) const {
    const auto& survey = context_.survey;
    for (named_partition one{local.name, partition_id{0}};
         report.partitions.size() < std::max(local.partitions.size(), at_source); ++one.partition)
      report.partitions.push_back({offset_in(survey.source_ends, one).value(),
                                   offset_in(survey.source_stable, one).value(),
                                   offset_in(survey.local_ends, one).value()});
  }

  void plan_change(const listed_topic& source, const metadata::topic* local, wire::topic_sync_report& report) {
    auto described = context_.survey.configs.find(report.name);
    if (described == context_.survey.configs.end()) // the round has reported why
      return;
    auto [configs, notes, problem] = plan_configs(described->second);
    report.notes = std::move(notes);
    std::erase_if(configs, [&](const auto& config) {
      auto is_too_new = metadata::level_of_config(config.first) > context_.image.level();
      if (is_too_new)
        report.notes.push_back(config.first + " is not copied yet: " + std::string{metadata::finalize_upgrade_hint});
      return is_too_new;
    });
    report.problem = std::move(problem);
    metadata::sync_link::topic wanted{report.name, source.topic_id, static_cast<std::int32_t>(source.partitions.size()),
                                      std::move(configs)};
    if (report.problem.empty() && wanted.partitions > 0 && (!local || differs(*local, wanted)))
      plan_.changes.push_back(wanted);
    if (local)
      report_unfollowed(*local, wanted, report);
  }

  /// With another cleanup.policy, one side deletes records that the other keeps, and only an operator knows which is
  /// right.
  void report_unfollowed(const metadata::topic& local, const metadata::sync_link::topic& wanted,
                         wire::topic_sync_report& report) const {
    auto resolve = [this](const metadata::config_overrides& configs) {
      auto options = context_.defaults.resolve(configs, context_.image.overrides_of(metadata::every_broker));
      return std::tuple{options.cleanup_compact, options.cleanup_delete, options.retention_ms, options.retention_bytes,
                        options.min_compaction_lag_ms};
    };
    for (const auto& [key, value] : wanted.configs) {
      if (metadata::follows_config(context_.link.settings, key))
        continue;
      auto followed = local.configs;
      followed[key] = value;
      if (resolve(followed) == resolve(local.configs))
        continue;
      auto text = key + " is " + value + " at the source, which --keep-deleted does not follow";
      if (key == "cleanup.policy") {
        report.has_failed = true;
        report.problem = text + "; correct it there, or accept it with `troupe topic alter " + local.name + " -o " + key
                         + "=" + value + "`";
      } else {
        report.notes.push_back(std::move(text));
      }
    }
  }

  bool differs(const metadata::topic& local, const metadata::sync_link::topic& wanted) const {
    std::vector<std::string> keys;
    for (const auto& [key, value] : wanted.configs) {
      if (!metadata::follows_config(context_.link.settings, key))
        continue;
      if (auto known = local.configs.find(key); known == local.configs.end() || known->second != value)
        return true;
      keys.push_back(key);
    }
    return keys != local.mirror->managed_configs || wanted.partitions > std::ssize(local.partitions);
  }

  const topic_context& context_;
  const std::set<std::string>& missing_before_;
  topic_plan plan_;
};

std::vector<std::string> underscored_patterns(std::vector<std::string> patterns) {
  std::erase_if(patterns, [](const std::string& one) { return one.find("__") == std::string::npos; });
  return patterns;
}

} // namespace

topic_selection::topic_selection(const metadata::link_settings& settings)
    : all_(settings.topics, settings.excluded_topics), underscored_(underscored_patterns(settings.topics)) {}

topic_selection::verdict topic_selection::judge(std::string_view name, bool is_internal) const {
  if (is_internal || !metadata::traits_of(name).is_mirrored || !all_.matches(name)
      || metadata::check_topic_name(name) != errc::none)
    return verdict::ignored;
  return !name.starts_with("__") || underscored_.matches(name) ? verdict::selected : verdict::must_be_named;
}

config_plan plan_configs(const wire::describe_configs_response::describe_configs_result& source) {
  config_plan plan;
  if (source.error_code != 0) {
    plan.problem = "cannot read the topic's configs, for which the link's user needs DescribeConfigs: "
                   + client::broker_error(source.error_code).detail;
    return plan;
  }
  for (const auto& config : source.configs) {
    auto decides_retention = std::ranges::count(retention_keys, config.name) > 0;
    if (!config.value
        || (config.config_source != set_on_topic && !decides_retention
            && std::ranges::count(other_effective_keys, config.name) == 0))
      continue;
    if (std::ranges::any_of(local_key_prefixes, [&](auto prefix) { return config.name.starts_with(prefix); }))
      plan.notes.push_back(config.name + " is not copied; set it here if you need it");
    else if (auto valid = metadata::validate_topic_option(config.name, *config.value, false); valid)
      plan.configs.emplace_back(config.name, *config.value);
    else if (decides_retention)
      plan.problem = "the source's retention cannot be copied: " + valid.error().detail;
    else
      plan.notes.push_back(config.name + " is not copied: " + valid.error().detail);
  }
  std::ranges::sort(plan.configs);
  std::ranges::sort(plan.notes);
  return plan;
}

std::set<std::string> surveyed_topics(const topic_context& context) {
  const topic_selection selection{context.link.settings};
  std::set<std::string> names;
  for (const auto& [name, topic] : context.survey.topics)
    if (const auto* local = context.image.find_topic(name);
        (local && local->mirror->link == context.link.name) || selection.contains(name, topic.is_internal))
      names.insert(name);
  return names;
}

topic_plan plan_topics(const topic_context& context, const std::set<std::string>& missing_before) {
  return topic_planner{context, missing_before}.run();
}

} // namespace troupe::mirror
