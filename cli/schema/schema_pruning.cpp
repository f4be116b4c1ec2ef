#include "cli/schema/schema_pruning.hpp"

#include "actors/operations/version_check.hpp"
#include "cli/schema/declared_schemas.hpp"

namespace troupe::command {

namespace {

/// The other subjects that any version refers to.
result<std::set<std::string>> referenced_subjects(const schema_client::registry_client& registry,
                                                  const std::string& subject) {
  auto versions = operations::live_versions(registry, subject);
  if (!versions)
    return fail(std::move(versions));
  std::set<std::string> targets;
  for (auto number : *versions) {
    auto one = registry.version(subject, number);
    if (!one)
      return fail(std::move(one));
    for (const auto& reference : one->source.references)
      targets.insert(reference.subject);
  }
  targets.erase(subject);
  return targets;
}

result<std::set<std::string>> unused_subjects(const schema_client::registry_client& registry, const planning& plan) {
  const auto& file = plan.file;
  auto all = registry.subjects();
  if (!all)
    return fail(std::move(all));
  std::set<std::string> unused(all->begin(), all->end());
  plan.ownership.release_missing("schema", unused);
  const auto dropped = plan.ownership.dropped("schema");
  std::vector<std::string> unvisited;
  auto keep = [&](const std::string& subject) {
    if (unused.erase(subject) > 0)
      unvisited.push_back(subject);
  };
  for (const auto& subject : *all)
    if (!dropped.contains(subject))
      keep(subject);
  for (const auto& entry : file.schemas)
    for (const auto& reference : entry.references)
      keep(reference.subject);
  auto declared_topics = plan.ownership.declared_by_others("topic");
  for (const auto& topic : file.topics)
    declared_topics.insert(topic.name);
  for (const auto& topic : declared_topics)
    for (const auto* suffix : {"-key", "-value"})
      keep(topic + suffix);
  while (!unvisited.empty() && !unused.empty()) {
    auto targets = referenced_subjects(registry, unvisited.back());
    if (!targets)
      return targets;
    unvisited.pop_back();
    std::ranges::for_each(*targets, keep);
  }
  return unused;
}

} // namespace

result<std::vector<step>> plan_subject_removals(const schema_client::registry_client& registry, const planning& plan) {
  auto unused = unused_subjects(registry, plan);
  if (!unused)
    return fail(std::move(unused));
  subject_graph referrers;
  for (const auto& subject : *unused) {
    referrers.try_emplace(subject);
    auto targets = plan.prune ? referenced_subjects(registry, subject) : std::set<std::string>{};
    if (!targets)
      return fail(std::move(targets));
    for (const auto& target : *targets)
      if (unused->contains(target))
        referrers[target].insert(subject);
  }
  std::vector<step> steps;
  auto remove = [registry](const std::string& subject, bool is_dry_run) -> result<void> {
    if (is_dry_run)
      return registry.check_permission("delete", subject);
    auto done = registry.delete_subject(subject);
    if (!done && done.error() != errc::not_found)
      return fail(done.error().code, done.error().detail);
    return {};
  };
  for (const auto& subject : dependency_order(referrers))
    steps.push_back(
        make_step({topology::change_action::remove, "schema", subject, {}, true}, std::bind_front(remove, subject)));
  return steps;
}

} // namespace troupe::command
