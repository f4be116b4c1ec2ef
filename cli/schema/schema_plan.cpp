#include "cli/schema/schema_plan.hpp"

#include "actors/operations/version_check.hpp"
#include "cli/schema/declared_schemas.hpp"
#include "cli/schema/schema_pruning.hpp"

#include <filesystem>

namespace troupe::command {

namespace {

/// In a reference: the version that an earlier step registers.
constexpr std::int32_t planned_version = 0;

/// What a step does to one subject.
struct subject_change {
  std::string subject;
  schema_client::normalized how{};
  std::optional<schema::compatibility> level{};
  std::optional<schema_client::schema_source> source{};
};

using versions_by_subject = std::map<std::string, std::int32_t>;

result<void> run_subject_change(const schema_client::registry_client& registry, subject_change change,
                                versions_by_subject& registered) {
  if (change.level)
    if (auto set = registry.set_level(change.subject, *change.level); !set)
      return fail(std::move(set));
  if (!change.source)
    return {};
  for (auto& reference : change.source->references) {
    if (reference.version != planned_version)
      continue;
    if (!registered.contains(reference.subject))
      return fail(errc::invalid_request, "its reference " + reference.subject + " has not been registered");
    reference.version = registered.at(reference.subject);
  }
  auto found = registry.register_schema(change.subject, *change.source, change.how).and_then([&](std::int32_t) {
    return registry.look_up(change.subject, *change.source, change.how);
  });
  if (!found)
    return fail(std::move(found));
  registered[change.subject] = found->version;
  return {};
}

/// Takes the entries in dependency order. A mistake in the file becomes a problem; an error is the registry's.
class schema_planner {
public:
  schema_planner(const schema_client::registry_client& registry, const config::topology& file, bool only_missing)
      : registry_(registry), schemas_(registry), file_(file), only_missing_(only_missing) {}

  result<void> add(const declared_schema& declared);
  reconciliation finish() { return std::move(made_); }

private:
  struct subject_outcome {
    std::int32_t version = planned_version;
    schema::schema_ptr parsed{}; ///< of a planned version
    bool is_new = false;
  };

  /// Nothing after a problem.
  result<std::optional<std::int32_t>> resolve(const config::schema_entry& entry,
                                              const config::schema_reference_entry& reference);
  result<schema::schema_ptr> parse(const schema_client::schema_source& source) const;
  result<void> add_version(const declared_schema& declared, subject_change& change,
                           const std::vector<std::int32_t>& versions);
  void add_step(subject_change change, std::optional<schema::compatibility> old_level,
                const std::vector<std::int32_t>& versions);

  static bool has_planned_reference(const schema_client::schema_source& source) {
    return std::ranges::count(source.references, planned_version, &schema::reference::version) > 0;
  }

  schema_client::registry_client registry_;
  schema_client::schema_cache schemas_;
  const config::topology& file_;
  bool only_missing_;
  std::map<std::string, subject_outcome> outcomes_; ///< without the entries that have a problem
  std::shared_ptr<versions_by_subject> registered_ = std::make_shared<versions_by_subject>();
  reconciliation made_;
};

result<std::optional<std::int32_t>> schema_planner::resolve(const config::schema_entry& entry,
                                                            const config::schema_reference_entry& reference) {
  auto known = outcomes_.find(reference.subject);
  if (known != outcomes_.end() && (!reference.version || (known->second.is_new && reference.version == 1)))
    return known->second.version;
  if (!reference.version && file_.schema_places.contains(reference.subject))
    return std::nullopt;
  auto found = registry_.version(reference.subject, reference.version.value_or(schema_client::latest_version));
  if (found)
    return found->version;
  if (found.error() != errc::not_found)
    return fail(std::move(found));
  made_.problems.push_back(schema_mistake(file_, entry, "references", "has an unknown reference",
                                          "declare the subject in a [[schema]], and give the reference no 'version'. "
                                              + found.error().detail));
  return std::nullopt;
}

result<schema::schema_ptr> schema_planner::parse(const schema_client::schema_source& source) const {
  schema::resolved_references references;
  for (const auto& [name, subject, version] : source.references) {
    if (version == planned_version) {
      references[name] = outcomes_.at(subject).parsed;
      continue;
    }
    auto found = schemas_.version(subject, version);
    if (!found)
      return fail(std::move(found));
    references[name] = (*found)->parsed;
  }
  return schema::parse(source.type, source.text, references);
}

result<void> schema_planner::add_version(const declared_schema& declared, subject_change& change,
                                         const std::vector<std::int32_t>& versions) {
  const auto& entry = *declared.entry;
  auto parsed = parse(*change.source).and_then([](const schema::schema_ptr& one) {
    return one->check_strictly().transform([&] { return one; });
  });
  if (!parsed && parsed.error() != errc::malformed && parsed.error() != errc::too_large)
    return fail(std::move(parsed));
  if (!parsed) {
    made_.problems.push_back(invalid_schema(file_, entry, parsed.error()));
    return {};
  }
  auto level =
      declared.level ? schema_client::reply<schema::compatibility>{*declared.level} : registry_.level(entry.subject);
  if (!level)
    return fail(std::move(level));
  auto verdict = versions.empty() || change.level || has_planned_reference(*change.source)
                     ? operations::check_locally(schemas_, entry.subject, versions, *level, **parsed)
                     : operations::incompatibilities(registry_, entry.subject, *change.source);
  if (!verdict)
    return fail(std::move(verdict));
  for (const auto& message : *verdict)
    made_.problems.push_back(schema_mistake(file_, entry, entry.file.empty() ? "text" : "file",
                                            "is not " + std::string{schema::name(*level)} + " compatible", message));
  if (verdict->empty())
    outcomes_[entry.subject] = {planned_version, std::move(*parsed), versions.empty()};
  return {};
}

void schema_planner::add_step(subject_change change, std::optional<schema::compatibility> old_level,
                              const std::vector<std::int32_t>& versions) {
  using topology::change_action;
  topology::change shown{versions.empty() ? change_action::create : change_action::update, "schema", change.subject};
  if (change.source) {
    std::string format{schema::name(change.source->type)};
    shown.details.push_back(versions.empty() ? "format: " + format
                                             : "a new " + format + " version after " + std::to_string(versions.back()));
    for (const auto& [name, subject, version] : change.source->references)
      shown.details.push_back("reference " + name + ": " + subject
                              + (version == planned_version ? ", its new version" : '@' + std::to_string(version)));
  }
  if (change.level)
    shown.details.push_back("compatibility: " + std::string{old_level ? schema::name(*old_level) : "default"} + " -> "
                            + std::string{schema::name(*change.level)});
  auto run = [registry = registry_, change = std::move(change), done = registered_](bool is_dry_run) -> result<void> {
    if (!is_dry_run)
      return run_subject_change(registry, change, *done);
    auto allowed = change.level ? registry.check_permission("configure", change.subject) : result<void>{};
    return allowed && change.source ? registry.check_permission("register", change.subject) : allowed;
  };
  if (!shown.details.empty())
    made_.steps.push_back(make_step(std::move(shown), run));
}

result<void> schema_planner::add(const declared_schema& declared) {
  const auto& entry = *declared.entry;
  subject_change change{entry.subject, schema_client::normalized{entry.normalizes}, {}, declared.source};
  for (const auto& reference : entry.references) {
    auto version = resolve(entry, reference);
    if (!version || !*version)
      return version.transform([](auto) {});
    change.source->references.push_back({reference.name, reference.subject, **version});
  }
  auto versions = operations::live_versions(registry_, entry.subject);
  if (!versions)
    return fail(std::move(versions));
  auto old_level = declared.level ? registry_.own_level(entry.subject) : declared.level;
  if (!old_level)
    return fail(std::move(old_level));
  if (declared.level != *old_level)
    change.level = declared.level;
  if (!versions->empty() && !has_planned_reference(*change.source)) {
    auto found = registry_.look_up(entry.subject, *change.source, change.how);
    if (found)
      outcomes_[entry.subject] = {found->version};
    else if (found.error() != errc::not_found && found.error() != errc::malformed)
      return fail(std::move(found));
    if (found && found->version != versions->back())
      made_.warnings.push_back(
          schema_mistake(file_, entry, {}, "is version " + std::to_string(found->version),
                         "the subject's latest version is " + std::to_string(versions->back()) + ", and stays so"));
  }
  if (!versions->empty() && only_missing_) {
    outcomes_.try_emplace(entry.subject, subject_outcome{versions->back()});
    return {};
  }
  if (outcomes_.contains(entry.subject))
    change.source.reset();
  else if (auto added = add_version(declared, change, *versions); !added || !outcomes_.contains(entry.subject))
    return added;
  add_step(std::move(change), *old_level, *versions);
  return {};
}

/// A file whose nodes use an external registry has its URL with any login, which brokers do not reveal.
registry_source registry_of_file(registry_source source, const config::topology& file) {
  auto node = std::ranges::find_if(file.nodes, [](auto& one) { return !one.schema_registry_url.empty(); });
  if (!source.urls.empty() || node == file.nodes.end())
    return source;
  source.urls = node->schema_registry_url;
  if (std::error_code ignored; std::filesystem::exists(node->schema_registry_properties_file, ignored))
    source.properties_file = node->schema_registry_properties_file;
  return source;
}

} // namespace

result<reconciliation> plan_schemas(const planning& plan, const reconcile_options& options) {
  const auto& file = plan.file;
  const auto has_removals =
      options.scope == topology::plan_scope::everything && !plan.ownership.dropped("schema").empty();
  if ((file.schemas.empty() && !has_removals) || options.scope == topology::plan_scope::placement)
    return reconciliation{};
  auto declared = read_declared_schemas(file);
  if (!declared)
    return reconciliation{.problems = std::move(declared.error())};
  auto registry = open_registry(registry_of_file(options.registry, file), plan.admin);
  if (!registry && file.schemas.empty() && (!plan.prune || registry.error() == errc::not_found))
    return reconciliation{};
  if (!registry && registry.error() == errc::not_found)
    return reconciliation{
        .problems = {schema_mistake(file, file.schemas.front(), {}, "cannot be registered", registry.error().detail)}};
  if (!registry)
    return fail(std::move(registry));
  schema_planner planner{registry->client, file, options.scope == topology::plan_scope::missing};
  for (const auto& one : *declared)
    if (auto added = planner.add(one); !added)
      return fail(added.error().code, "schema " + one.entry->subject + ": " + added.error().detail);
  auto made = planner.finish();
  // Other clusters may share an external registry.
  if (!has_removals || !registry->is_built_in)
    return made;
  auto removals = plan_subject_removals(registry->client, plan);
  if (!removals)
    return fail(std::move(removals));
  std::ranges::move(*removals, std::back_inserter(made.steps));
  return made;
}

} // namespace troupe::command
