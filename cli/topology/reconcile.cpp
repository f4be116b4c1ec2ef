#include "cli/topology/reconcile.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "actors/admin_client/actor_recovery.hpp"
#include "actors/admin_client/group_commits.hpp"
#include "actors/admin_client/placement_admin.hpp"
#include "actors/operations/actor/actor_configuration.hpp"
#include "actors/operations/actor/actor_deletion.hpp"
#include "actors/operations/actor/actor_moves.hpp"
#include "actors/operations/actor/actor_retirement.hpp"
#include "actors/operations/actor/owned_topics.hpp"
#include "actors/operations/actor_traits.hpp"
#include "actors/operations/permission_check.hpp"
#include "actors/operations/topic_changes.hpp"
#include "cli/config/actor_permissions.hpp"
#include "cli/group/group_plan.hpp"
#include "cli/link/link_plan.hpp"
#include "cli/schema/schema_plan.hpp"
#include "cli/security/security_plan.hpp"
#include "cli/topology/changed_inputs.hpp"
#include "cli/topology/file_record.hpp"
#include "cli/topology/namesake_topics.hpp"
#include "cli/topology/own_types.hpp"
#include "cli/topology/states.hpp"
#include "cli/topology/waiting_copies.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/topology/declared_defaults.hpp"
#include "runtime/wire/raft_voters.hpp"
#include "runtime/wire/unregister_broker.hpp"
#include "runtime/worker/commit/input_mark.hpp"

namespace troupe::command {

namespace {

/// Their steps come first, so that an actor's principal has its ACLs when it starts.
const std::vector<resource_planner> further_planners{plan_users, plan_acls, plan_quotas};

/// A request that is repeated after a lost response finds its change already made.
result<void> tolerate(errc already_done, result<void> outcome) {
  return !outcome && outcome.error() == already_done ? result<void>{} : std::move(outcome);
}

admin_client::new_topic topic_to_create(const std::string& name, const topology::create_topic& how) {
  const auto& [partitions, factor, configs] = how.topic;
  return {name,
          partitions == 0 ? -1 : partitions,
          static_cast<std::int16_t>(factor == 0 ? -1 : factor),
          {configs.begin(), configs.end()}};
}

struct operation_runner {
  admin_client& admin;
  const reconcile_options& options;
  std::string name;
  std::shared_ptr<admin_client::topic_offsets> former_ends; ///< of the topics that earlier steps have grown

  static result<void> all_succeeded(const admin_client::outcomes& all) {
    auto failed = std::ranges::find_if_not(all, &admin_client::outcome::ok);
    return failed == all.end() ? result<void>{} : failed->to_result();
  }

  template <class Response, class Request>
  result<void> call(const Request& request, wire::error_code already_done) const {
    return admin.call_any<Response>(request).and_then([&](const Response& response) {
      return response.error_code == wire::number(already_done)
                 ? result<void>{}
                 : kafka_result(response.error_code, response.error_message);
    });
  }

  result<void> operator()(topology::manual_step) const { return {}; }

  result<void> operator()(const topology::create_topic& how) const {
    return admin.create_topic(topic_to_create(name, how));
  }

  result<void> operator()(topology::add_partitions how) const {
    if (const auto readers = operations::stateful_readers(admin, name); readers && !readers->empty())
      (*former_ends)[name] = admin.list_offsets(name, admin_client::latest).value_or(admin_client::partition_offsets{});
    return operations::add_partitions(admin, name, how.total, false).and_then(&admin_client::outcome::to_result);
  }

  result<void> operator()(const topology::configure_topic& how) const {
    auto verdict = admin.alter_configs({admin_client::resource_type::topic, name}, how.configs);
    return verdict ? verdict->to_result() : fail(std::move(verdict));
  }

  result<void> operator()(topology::delete_topic) const {
    return tolerate(errc::unknown_topic_or_partition, admin.delete_topic(name));
  }
  result<void> operator()(const topology::configure_actor& how) const {
    return operations::configure_actor(admin, name, how.configs);
  }
  result<void> operator()(topology::delete_actor) const {
    if (auto is_free = admin_requests::check_is_not_renamed(admin, name); !is_free)
      return is_free;
    if (const auto retired = operations::retire_actor(admin, name); !retired)
      return fail(retired.error().code, retired.error().detail + operations::forced_deletion_hint(name));
    return operations::delete_actor_and_offsets(admin, name);
  }

  result<void> operator()(const topology::rename_actor& how) const {
    return operations::rename_actor(admin, how.from, name).transform([](bool) {});
  }
  result<void> operator()(topology::rescale_actor how) const {
    return operations::rescale_actor(admin, name, {how.instances}, false, *former_ends)
        .transform([](const operations::rescale_report&) {});
  }

  result<void> operator()(const topology::move_partitions& how) const {
    placement awaited;
    admin_client::reassignments targets;
    for (auto& one : how.moves) {
      awaited.push_back({one.topic, partition_id{one.partition}, one.from, one.to});
      if (one.from != one.to)
        targets[{one.topic, one.partition}] = one.to;
    }
    return admin_requests::move_replicas(admin, targets).and_then(&all_succeeded).and_then([&] {
      return options.await_moves(awaited);
    });
  }

  result<void> operator()(topology::drain_broker how) const {
    return admin_requests::set_drained(admin, {how.node}, true).and_then([&] { return options.await_drain(how.node); });
  }

  result<void> operator()(topology::set_voter how) const {
    wire::add_raft_voter_request add;
    wire::remove_raft_voter_request remove;
    add.voter_id = remove.voter_id = how.node;
    add.timeout_ms = admin.options().wire_timeout_ms();
    return how.votes ? call<wire::add_raft_voter_response>(add, wire::error_code::duplicate_voter)
                     : call<wire::remove_raft_voter_response>(remove, wire::error_code::voter_not_found);
  }

  result<void> operator()(topology::unregister_broker how) const {
    return call<wire::unregister_broker_response>(wire::unregister_broker_request{how.node},
                                                  wire::error_code::broker_id_not_registered);
  }
};

result<void> check_operation(admin_client& admin, const std::string& name, const topology::operation& how) {
  auto on_topic = [&](security::acl_operation needed) {
    return operations::check_permissions(admin, {{needed, security::acl_resource::topic, name}});
  };
  if (std::holds_alternative<topology::create_topic>(how))
    return on_topic(security::acl_operation::create);
  if (std::holds_alternative<topology::add_partitions>(how))
    return on_topic(security::acl_operation::alter);
  if (std::holds_alternative<topology::configure_topic>(how))
    return on_topic(security::acl_operation::alter_configs);
  if (std::holds_alternative<topology::delete_topic>(how))
    return on_topic(security::acl_operation::remove);
  return operations::check_may_alter_cluster(admin).and_then([&] {
    if (const auto* rename = std::get_if<topology::rename_actor>(&how))
      return operations::check_may_change_actor(admin, operations::actor_change::rename, rename->from, name);
    if (std::holds_alternative<topology::rescale_actor>(how)) // an earlier step may give the actor this name
      return tolerate(errc::not_found,
                      operations::check_may_change_actor(admin, operations::actor_change::rescale, name));
    return std::holds_alternative<topology::delete_actor>(how)
               ? operations::check_may_change_offsets(admin, security::acl_operation::remove, name, {})
               : result<void>{};
  });
}

/// Asks the controller, which alone knows some limits, such as whether the cluster has an object store.
result<void> validate_operation(admin_client& admin, const std::string& name, const topology::operation& how) {
  if (const auto* created = std::get_if<topology::create_topic>(&how))
    return tolerate(
        errc::topic_already_exists,
        admin.create_topics({topic_to_create(name, *created)}, true).and_then(&operation_runner::all_succeeded));
  if (const auto* configured = std::get_if<topology::configure_topic>(&how))
    return admin.alter_configs({admin_client::resource_type::topic, name}, configured->configs, true)
        .and_then(&admin_client::outcome::to_result);
  if (const auto* grown = std::get_if<topology::add_partitions>(&how))
    return operations::add_partitions(admin, name, grown->total, true).and_then(&admin_client::outcome::to_result);
  const auto* actor = std::get_if<topology::configure_actor>(&how);
  return actor != nullptr ? admin_requests::alter_actor(admin, name, actor->configs, true) : result<void>{};
}

/// The dry run of a change. It cannot validate one that depends on an earlier step: a link's topic or a renamed actor.
std::function<result<void>()> dry_run_of(admin_client& admin, const topology::desired_state& desired,
                                         const topology::change& what, const topology::operation& how) {
  const auto is_dependent =
      what.kind == "actor"
          ? desired.former_names.contains(what.name)
          : std::ranges::any_of(desired.linked_topics, [&](const auto& filter) { return filter.matches(what.name); });
  return [&admin, name = what.name, how, is_dependent]() -> result<void> {
    if (auto allowed = check_operation(admin, name, how); !allowed || is_dependent)
      return allowed;
    // That check has warned of a missing permission.
    return tolerate(errc::permission_denied,
                    tolerate(errc::topic_authorization_failed, validate_operation(admin, name, how)));
  };
}

/// An actor stops once its input has grown, so whatever a rescale would ask the user must be known before.
void check_rescales(admin_client& admin, const topology::desired_state& desired, const topology::cluster_state& actual,
                    topology::plan& planned) {
  for (const auto& [what, how] : planned.changes) {
    const auto* rescale = std::get_if<topology::rescale_actor>(&how);
    auto actor = actual.actors.find(what.name);
    if (const auto former = desired.former_names.find(what.name);
        actor == actual.actors.end() && former != desired.former_names.end())
      actor = actual.actors.find(former->second);
    if (!rescale || actor == actual.actors.end() || actor->second.placement == metadata::actor_placement::singleton)
      continue;
    if (const auto tried = operations::rescale_actor(admin, actor->first, {}, true);
        !tried && tried.error() == errc::invalid_argument)
      planned.problems.push_back({"actor", what.name, "inputs", tried.error().detail,
                                  "first run `troupe actor rescale " + actor->first + " --partitions "
                                      + std::to_string(rescale->instances) + "`"});
  }
}

void explain_discards(const admin_client& admin, topology::plan& planned) {
  std::size_t count = 0;
  for (auto& [what, how] : planned.changes) {
    operations::discard_list found;
    if (const auto* configured = std::get_if<topology::configure_topic>(&how))
      found = operations::config_discards(admin, {.name = what.name}, configured->configs);
    else if (std::holds_alternative<topology::delete_topic>(how) && ++count <= operations::counted_topics_max)
      found = operations::topic_discards(admin, what.name);
    std::ranges::move(found, std::back_inserter(what.details));
  }
}

/// Puts the steps after the topics and before the actors, but those that discard data last.
void merge_before_actors(reconciliation planned, reconciliation& made) {
  auto first_actor = std::ranges::find_if(made.steps, [](const step& one) {
    return one.change.kind == "actor" && one.change.action != topology::change_action::remove;
  });
  auto removals = std::ranges::find_if(planned.steps, [](const step& one) { return one.change.discards_data; });
  made.steps.insert(first_actor, planned.steps.begin(), removals);
  made.steps.insert(made.steps.end(), removals, planned.steps.end());
  config::append(made.problems, std::move(planned.problems));
  config::append(made.warnings, std::move(planned.warnings));
}

/// After the topics, which must not wait for a registry while a cluster starts, and before the actors that use them.
result<void> add_schema_steps(const planning& plan, const reconcile_options& options, reconciliation& made) {
  auto planned = plan_schemas(plan, options);
  if (!planned && options.scope == topology::plan_scope::everything)
    return fail(std::move(planned));
  if (!planned) {
    auto repeat_error = [cause = planned.error()]() -> result<void> {
      return fail(cause == errc::invalid_config ? errc::io_error : cause.code, cause.detail); // it may not be up yet
    };
    planned = reconciliation{.steps = {{{topology::change_action::create, "schema", "registry"}, repeat_error}}};
  }
  merge_before_actors(std::move(*planned), made);
  return {};
}

result<void> find_dropped(const planning& plan, const topology::cluster_state& actual,
                          topology::desired_state& desired) {
  plan.ownership.release_missing("actor", actual.actors);
  plan.ownership.release_missing("topic", actual.topics);
  plan.ownership.release_missing("group", plan.file.groups); // a group is never pruned
  return claim_abandoned_topics(plan.admin, plan.file, actual, plan.ownership).and_then([&] {
    desired.dropped_actors = plan.ownership.dropped("actor");
    desired.dropped_topics = plan.ownership.dropped("topic");
    return spare_letter_topics(plan, desired.dropped_topics);
  });
}

result<void> add_security_and_link_steps(const planning& plan, topology::cluster_state& actual,
                                         std::vector<step>& into) {
  for (auto planner : further_planners) {
    auto steps = planner(plan);
    if (!steps)
      return fail(std::move(steps));
    std::ranges::move(*steps, std::back_inserter(into));
  }
  return plan_links(plan, actual, into);
}

void refuse_stalling_changes(const acl_review& review, topology::plan& planned) {
  for (auto& [what, how] : planned.changes) {
    const auto lacking = review.lacking_for_defaults.find(what.name);
    if (!std::holds_alternative<topology::configure_actor>(how) || lacking == review.lacking_for_defaults.end())
      continue;
    what.is_refused = true;
    for (const auto& need : lacking->second)
      what.details.push_back("with its new defaults, it lacks the ACL " + need);
    what.details.emplace_back("add the ACLs, set grant_acls = true, or set the options marked (default) in the file");
  }
}

std::string pause_advice(admin_client& admin, const std::string& actor) {
  const auto is_free = admin_requests::check_is_not_renamed(admin, actor);
  return is_free ? "it stays so until `troupe actor resume " + actor + '`' : is_free.error().detail;
}

/// Adds what only the cluster's ACLs and topics can tell. `made` has the steps that change ACLs.
result<void> review_actor_changes(const planning& plan, topology::plan_scope scope,
                                  const topology::cluster_state& actual, topology::plan& planned,
                                  reconciliation& made) {
  if (scope == topology::plan_scope::missing)
    hold_partial_edits(plan.desired, actual, scope, planned);
  if (scope != topology::plan_scope::additive && scope != topology::plan_scope::everything)
    return {}; // no existing actor changes
  auto review = review_actor_acls(plan, made.steps);
  if (!review)
    return fail(std::move(review));
  refuse_stalling_changes(*review, planned);
  refuse_taken_letter_topics(plan.admin, plan.desired, actual, planned);
  if (auto checked = refuse_foreign_records(plan.admin, plan.desired, actual, planned); !checked)
    return checked;
  if (auto checked = review_waiting_copies(plan.admin, plan.desired, actual, planned); !checked)
    return checked;
  if (auto checked = review_changed_inputs(plan.admin, plan.desired, actual, planned); !checked)
    return checked;
  if (scope != topology::plan_scope::everything) {
    hold_partial_edits(plan.desired, actual, scope, planned);
    return {};
  }
  config::append(made.warnings, std::move(review->notes));
  const auto is_resumed = [&](const metadata::actor_definition& actor) {
    const auto moves_it = [&](const auto& one) {
      return one.what.name == actor.name
             && (std::holds_alternative<topology::rescale_actor>(one.how)
                 || std::holds_alternative<topology::rename_actor>(one.how));
    };
    return std::ranges::any_of(planned.changes, moves_it)
           && admin_requests::read_pause(plan.admin, actor).value_or(metadata::actor_pause{}).is_by_command;
  };
  for (const auto& [name, actor] : actual.actors)
    if (actor.paused && plan.desired.actors.contains(name) && !is_resumed(actor))
      made.warnings.push_back({{}, "actor '" + name + "' is paused", pause_advice(plan.admin, name), true});
  return mark_inherited_state(plan.admin, plan.desired, actual, planned);
}

/// An interrupted rename leaves a paused copy of the former actor. Below metadata.version 16, only its commits say so.
result<bool> is_unfinished_copy(admin_client& admin, const metadata::actor_definition& copy,
                                const metadata::actor_definition& former, metadata::metadata_level level) {
  if (level >= metadata::metadata_level::recorded_owners)
    return admin_requests::read_pause(admin, former).transform([&](const auto& pause) {
      return pause.renamed_to == copy.name;
    });
  if (!copy.paused || copy.type != former.type || copy.inputs != former.inputs || copy.outputs != former.outputs)
    return false;
  return fetch_group_commits(admin, copy.name, true).transform([&](const client::offset_map& commits) {
    return !commits.empty() && std::ranges::all_of(commits, [&](const auto& one) {
      return worker::parse_input_mark(one.second.metadata).renamed == worker::name_hash(former.name);
    });
  });
}

/// By actor, why its `renamed_from` does not apply to the existing actor of that name.
result<std::map<std::string, std::string>> find_stale_renames(const planning& plan, topology::plan_scope scope,
                                                              const topology::cluster_state& actual) {
  std::map<std::string, std::string> causes;
  for (const auto& entry : plan.file.actors) {
    const auto& name = entry.definition.name;
    const auto former = actual.actors.find(entry.renamed_from);
    if (former == actual.actors.end() || scope == topology::plan_scope::placement)
      continue;
    if (const auto existing = actual.actors.find(name); existing != actual.actors.end()) {
      auto continues = is_unfinished_copy(plan.admin, existing->second, former->second, actual.level);
      if (!continues)
        return fail(std::move(continues));
      if (!*continues)
        causes[name] = "an actor of the new name exists already";
      continue;
    }
    const auto declared = metadata::declared_entry("actor", former->first);
    const auto others = plan.ownership.other_files(declared);
    const auto is_foreign = !others.empty() && !plan.ownership.owners_of(declared).contains(plan.ownership.owner());
    if (is_foreign && scope == topology::plan_scope::everything) { // a starting node renames nothing
      causes[name] = "only " + strings::join(others, ", ") + " declares actor '" + former->first
                     + "'; if that is a former name of this file, add --renamed-from " + others.front();
    }
  }
  return causes;
}

/// Plans for a copy of the file, so that no planner sees those keys.
result<reconciliation> reconcile_without_renames(admin_client& admin, const config::topology& file,
                                                 const reconcile_options& options,
                                                 const std::map<std::string, std::string>& causes) {
  const auto copy = std::make_shared<config::topology>(file);
  config::mistakes warnings;
  for (auto& entry : copy->actors)
    if (const auto cause = causes.find(entry.definition.name); cause != causes.end()) {
      entry.renamed_from.clear();
      warnings.push_back(
          {entry.places.of("renamed_from"), "renamed_from of actor '" + cause->first + "' is ignored", cause->second});
    }
  auto made = reconcile(admin, *copy, options);
  if (!made)
    return made;
  config::append(made->warnings, std::move(warnings));
  for (auto& one : made->steps) // they refer to the copy
    one.run = [copy, run = std::move(one.run)] { return run(); };
  return made;
}

} // namespace

result<reconciliation> reconcile(admin_client& admin, const config::topology& file, const reconcile_options& options) {
  auto desired = desired_state_of(file);
  auto actual = read_cluster_state(admin, desired, options.scope);
  if (!actual)
    return fail(std::move(actual));
  reconciliation made;
  // While a cluster starts, the program with the type may not be up yet.
  if (auto found = resolve_own_types(file, *actual, desired); options.scope == topology::plan_scope::everything)
    made.problems = std::move(found);
  resolve_traits(file, *actual, desired);
  topology::add_defaults(desired, *actual);
  auto ownership = read_ownership(admin, file, options, made);
  if (!ownership)
    return fail(std::move(ownership));
  const planning plan{admin, file, desired, *ownership, options.prune, options.revokes};
  auto stale_renames = find_stale_renames(plan, options.scope, *actual);
  if (!stale_renames)
    return fail(std::move(stale_renames));
  if (!stale_renames->empty())
    return reconcile_without_renames(admin, file, options, *stale_renames);
  if (options.scope == topology::plan_scope::everything)
    if (auto found = find_dropped(plan, *actual, desired); !found)
      return fail(std::move(found));
  if (options.scope == topology::plan_scope::additive) // it deletes none, but a successor would repeat their work
    desired.dropped_actors = plan.ownership.dropped("actor");
  if (options.scope != topology::plan_scope::placement)
    if (auto added = add_security_and_link_steps(plan, *actual, made.steps); !added)
      return fail(std::move(added));
  auto planned = topology::make_plan(desired, *actual, options.scope, options.prune);
  if (auto reviewed = review_actor_changes(plan, options.scope, *actual, planned, made); !reviewed)
    return fail(std::move(reviewed));
  if (options.explains_discards)
    explain_discards(admin, planned);
  const auto former_ends = std::make_shared<admin_client::topic_offsets>();
  for (auto& one : planned.changes)
    made.steps.push_back({one.what,
                          [run = operation_runner{admin, options, one.what.name, former_ends}, how = one.how] {
                            return std::visit(run, how);
                          },
                          dry_run_of(admin, desired, one.what, one.how)});
  check_rescales(admin, desired, *actual, planned);
  defer_topics_to_links(admin, file, made.steps);
  for (auto& problem : planned.problems)
    made.problems.push_back(locate(problem, file));
  for (auto& topic : file.topics)
    if (actual->topics.contains(topic.name))
      made.existing_topics.push_back(topic.name);
  if (options.scope != topology::plan_scope::placement) {
    auto groups = plan_groups(plan, *actual);
    if (!groups)
      return groups;
    merge_before_actors(std::move(*groups), made);
  }
  if (options.scope != topology::plan_scope::placement)
    std::ranges::move(plan_renewed_grants(plan, actual->actors), std::back_inserter(made.steps));
  return add_schema_steps(plan, options, made).transform([&] {
    mark_changes_of_other_files(plan, made.steps);
    defer_acl_removals(made.steps, file, actual->actors);
    complete_ownership(admin, std::move(*ownership), options, made);
    return std::move(made);
  });
}

} // namespace troupe::command
