#include "actors/operations/restore/schema_planning.hpp"

#include "actors/operations/moment.hpp"
#include "actors/operations/number_text.hpp"
#include "actors/operations/restore/topic_planning.hpp"
#include "runtime/metadata/topic_name.hpp"

namespace troupe::operations {

namespace {

using schema_ids = std::set<std::int32_t>;

std::string some_ids(const restore_choices& choices, const schema_ids& ids) {
  std::vector<std::string> names;
  for (auto id : ids)
    names.push_back(std::to_string(id));
  return some_names(choices, names);
}

schema_ids ids_named_by(const source_schemas& schemas, const topic_plan& topic) {
  auto found = schemas.named_ids.find(topic.source_name);
  return found == schemas.named_ids.end() ? schema_ids{} : found->second.value_or(schema_ids{});
}

bool needs_schemas(const source_schemas& schemas, const topic_plan& topic) {
  auto has_subject = [&](const char* suffix) { return schemas.registry.latest(topic.source_name + suffix, true); };
  return topic.action == topic_action::create
         && std::ranges::any_of(topic.partitions, [](const auto& one) { return one.state.has_records(); })
         && (has_subject("-key") || has_subject("-value") || !ids_named_by(schemas, topic).empty());
}

void note_lost_schemas(const source_schemas& schemas, restore_plan& plan) {
  plan.notes.push_back((schemas.uploaded_at == no_timestamp
                            ? "the store has no schemas"
                            : "any schema that was registered after " + utc_text(schemas.uploaded_at) + " is lost")
                       + "; the registry skips ids, so that none is given to another schema");
  for (const auto& topic : plan.topics) {
    if (auto found = schemas.named_ids.find(topic.source_name); found != schemas.named_ids.end() && !found->second)
      plan.notes.push_back("the newest records of topic '" + topic.source_name + "' are unreadable: "
                           + sentence_of(found->second.error()) + "; `troupe tier verify --full` lists all damage");
    auto missing = ids_named_by(schemas, topic);
    std::erase_if(missing, [&](auto id) { return id <= schemas.registry.highest_id(); });
    if (topic.is_restored() && !missing.empty())
      plan.notes.push_back("the newest records of topic '" + topic.name
                           + "' name schema ids that the store lacks: " + some_ids(plan.choices, missing)
                           + "; they cannot be decoded until you register those schemas under "
                           + "the same ids, in mode IMPORT");
  }
}

bool is_same_schema(const registry::schema_content& a, const registry::schema_content& b) {
  return a.type == b.type && a.references == b.references && (a.text == b.text || a.search_key == b.search_key);
}

/// What the source's ids mean in the target's registry.
struct id_comparison {
  schema_ids different; ///< it has another schema under them, or will give them to its next ones
  schema_ids absent;

  id_comparison(const registry::registry_state& source, const registry::registry_state& target) {
    source.for_each_with_prefix("", [&](const registry::stored_version& version) {
      const auto* own = target.find_id(version.id);
      if (own ? !is_same_schema(*own->content, *source.find_id(version.id)->content) : version.id > target.highest_id())
        different.insert(version.id);
      else if (!own)
        absent.insert(version.id);
      return true;
    });
  }
};

/// Why the source's records could decode wrongly with the target's _schemas; empty if they cannot.
std::string compare_registries(const source_schemas& schemas, const result<registry::registry_state>& own,
                               restore_plan& plan) {
  if (!own)
    return "cannot compare the source's schemas with this cluster's topic '_schemas': " + sentence_of(own.error());
  const id_comparison ids{schemas.registry, *own};
  if (!ids.different.empty())
    return "topic '_schemas' already exists, and gives the source's schema ids to other schemas: "
           + some_ids(plan.choices, ids.different)
           + "; to replace this cluster's schemas, restart the nodes without schema_registry_listener, run `troupe "
             "topic delete _schemas`, repeat this command"
           + (plan.choices.is_whole_cluster() ? "" : " after one for `--topic _schemas`")
           + ", and set the option again; next time, start the empty cluster with --without-topics, so that it "
             "registers none of its file's schemas";
  if (!ids.absent.empty())
    plan.notes.push_back("this cluster keeps its own _schemas, which lacks these schema ids of the source: "
                         + some_ids(plan.choices, ids.absent));
  return {};
}

} // namespace

void plan_restored_schemas(const restore_source& source, const std::optional<restore_target>& target,
                           restore_plan& plan) {
  if (!source.schemas || (target && target->cluster_id == plan.snapshot.image->cluster_id()))
    return;
  std::vector<std::string> dependents;
  const topic_plan* own = nullptr;
  for (const auto& topic : plan.topics)
    if (topic.name == metadata::schemas_topic_name && topic.source_name == topic.name)
      own = &topic;
    else if (needs_schemas(*source.schemas, topic))
      dependents.push_back(topic.name);
  if (own && own->is_restored())
    return note_lost_schemas(*source.schemas, plan);
  if (!own && dependents.empty())
    return;
  std::string danger;
  if (target && target->schemas)
    danger = compare_registries(*source.schemas, *target->schemas, plan);
  else if (own)
    danger = "topic '_schemas' cannot be restored";
  else
    plan.notes.push_back("the records of " + some_names(plan.choices, dependents)
                         + " need schemas that this cluster lacks: restore "
                         + "them with `--topic _schemas` before any client registers one");
  if (danger.empty())
    return;
  if (!dependents.empty())
    danger +=
        "; otherwise the records of " + some_names(plan.choices, dependents) + " may decode wrongly or not at all";
  if (plan.choices.is_without_schemas)
    plan.notes.push_back(std::move(danger));
  else
    (dependents.empty() ? plan.problems : plan.blockers).push_back(danger + "; --without-schemas accepts that");
}

} // namespace troupe::operations
