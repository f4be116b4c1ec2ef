#include "actors/operations/restore/restore_request.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/restore/restore_inputs.hpp"
#include "actors/operations/restore/source_choice.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/metadata/topic_traits.hpp"

namespace troupe::operations {

namespace {

/// Under its own name, a cluster can only get back what it no longer has. Its own history comes before a clone's.
result<void> choose_own_topics(admin_client& admin, restore_choices& choices) {
  choices.is_deleted |= choices.new_name.empty();
  if (auto tiers = admin_requests::describe_tiers(admin, std::vector<std::string>{});
      tiers && tiers->writer != tier::no_writer)
    choices.writer = choices.writer.value_or(tiers->writer);
  return admin.list_topics().transform([&](const auto& topics) {
    auto& live = choices.live.emplace();
    for (const auto& topic : topics)
      live.insert(topic.id);
  });
}

/// Without --deleted, the names mean live topics or those of another cluster, which may not be what the user has lost.
bool has_deleted_namesakes(const opened_store& store, admin_client& admin, const std::string& target,
                           restore_choices choices) {
  if (choices.is_whole_cluster() || std::exchange(choices.is_deleted, true))
    return false;
  return choose_own_topics(admin, choices) && choose_snapshot(*store.objects, target, choices);
}

} // namespace

result<void> check_restore_choices(const restore_choices& choices) {
  if (!choices.new_name.empty() && choices.topics.size() != 1)
    return fail(errc::invalid_argument, "--as needs exactly one --topic");
  if (choices.is_deleted && choices.is_whole_cluster())
    return fail(errc::invalid_argument, "--deleted needs a --topic");
  auto names = choices.topics;
  if (!choices.new_name.empty())
    names.push_back(choices.new_name);
  for (const auto& name : names) {
    if (auto wrong = metadata::check_new_topic_name(name); wrong != errc::none)
      return fail(wrong.code, "'" + name + "' is not a valid topic name: " + wrong.detail);
    if (!metadata::traits_of(name).is_restorable)
      return fail(errc::invalid_argument,
                  "'" + name + "' is an internal topic; group offsets are restored with the topics that they are for");
  }
  return {};
}

result<planned_restore> make_restore_plan(const restore_choices& given, bool is_dry_run, const opened_store& store,
                                          admin_client& admin, std::set<std::string>& intact, progress_sink&& shown) {
  std::optional<restore_target> target;
  auto reached = admin.describe_cluster();
  auto clusters = find_backups(store, reached ? &admin : nullptr);
  if (!clusters)
    return fail(std::move(clusters));
  if (reached || !is_dry_run || !admin_requests::is_unavailable(reached.error())) {
    auto found = reached.and_then([&](const auto& cluster) { return look_at_target(admin, cluster, store); });
    if (!found)
      return fail(std::move(found));
    target = std::move(*found);
  }
  auto choices = given;
  auto cluster = choose_source(*clusters, store.cluster, target ? target->cluster_id : "", choices);
  if (auto own =
          cluster && target && *cluster == target->cluster_id ? choose_own_topics(admin, choices) : result<void>{};
      !own)
    return fail(std::move(own));
  auto source = cluster.and_then(
      [&](const std::string& id) { return read_restore_source(*store.objects, id, choices, &intact); });
  const std::string deleted_hint =
      "the store also has a topic of that name that this cluster has deleted: add --deleted to restore that one";
  auto offers_deleted =
      target && store.cluster.empty() && has_deleted_namesakes(store, admin, target->cluster_id, choices);
  if (!source && offers_deleted)
    source.error().detail =
        source.error() == errc::not_found
            ? "this cluster has deleted that topic, and the store has other clusters too: add --deleted to restore it"
            : source.error().detail + "; " + deleted_hint;
  if (auto known = source ? check_writer(source->stored, given) : result<void>{}; !known)
    return fail(std::move(known));
  if (!source)
    return fail(std::move(source));
  if (target) {
    auto found = find_existing_topics(admin, source->stored, given, *target).and_then([&] {
      return find_owners(admin, store, source->stored, *target);
    });
    if (!found)
      return fail(std::move(found));
    find_unused_topics(admin, *target);
    find_target_schemas(admin, *source, *target);
  }
  auto plan = plan_restore(*source, target, choices, wall_time(admin));
  std::ranges::move(choice_notes(source->stored, choices), std::back_inserter(plan.notes));
  if (offers_deleted)
    plan.notes.push_back(deleted_hint);
  auto foreseen = target ? rehearse_restore(admin, plan, shown) : std::vector<std::string>{};
  if (!target)
    plan.notes.push_back("this plan assumes an empty cluster, because none responds: " + sentence_of(reached.error()));
  return planned_restore{std::move(plan), std::move(target), std::move(foreseen)};
}

result<void> check_same_sources(const restore_plan& confirmed, const restore_plan& plan) {
  std::map<std::string, topic_id> shown;
  for (const auto& topic : confirmed.topics)
    shown.emplace(topic.name, topic.source_id);
  for (const auto& topic : plan.topics)
    if (const auto before = shown.find(topic.name); before != shown.end() && before->second != topic.source_id)
      return fail(errc::busy, "nothing was changed, because the source's topic '" + topic.source_name
                                  + "' was deleted and created again while the prompt was waiting; run the command "
                                    "again, with --deleted for the topic that the plan has shown");
  return {};
}

std::vector<std::string> restore_problems(const restore_plan& plan, const restore_outcome* outcome) {
  auto all = plan.blockers;
  all.insert(all.end(), plan.problems.begin(), plan.problems.end());
  if (outcome)
    all.insert(all.end(), outcome->problems.begin(), outcome->problems.end());
  return all;
}

} // namespace troupe::operations
