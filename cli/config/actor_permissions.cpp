#include "cli/config/actor_permissions.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/application/committed_state.hpp"
#include "actors/builtin/builtin_actors.hpp"
#include "actors/operations/actor/owned_topics.hpp"
#include "actors/worker/any_thread/actor_topics.hpp"
#include "cli/program.hpp"
#include "cli/topology/states.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/own_type.hpp"
#include "runtime/metadata/records.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/security/authorizer.hpp"
#include "runtime/topology/actor_acls.hpp"
#include "runtime/topology/declared_defaults.hpp"

#include <troupe/security_admin.hpp>

namespace troupe::command {

namespace {

using acl_set = std::set<security::acl_binding>;

/// Before the file is applied. It is empty for a check of the file alone.
struct cluster_snapshot {
  admin_requests::actors_by_name actors{};
  std::set<std::string> running_actors{};
  std::set<std::string> topics{};
  acl_set acls{};
};

/// `builtin` has the types that every program has. `is_builtin` says that the actor is meant for one of them.
topology::actor_usage usage_of(const metadata::actor_definition& actor, const application& builtin, bool is_builtin) {
  const auto& types = is_builtin ? builtin.types() : program_types().types();
  const auto type = types.find(actor.type);
  if (type == types.end())
    return {.has_changelog = !actor.is_queue(), .has_repartition_topic = !actor.is_queue() && !actor.inputs.empty()};
  const worker::placed_settings placed{actor, type->second.for_options(actor.options), {}, {}};
  const auto may_forward = placed.is_keyed() && !placed.is_singleton() && !worker::names_repartition_topic(actor);
  const auto& traits = placed.type.traits();
  return {.is_known = true,
          .has_changelog = placed.has_changelog(),
          .has_repartition_topic = placed.repartitions() || may_forward,
          .is_keyed = placed.is_keyed(),
          .uses_event_time = traits.keeps_time && !traits.ignores_event_time,
          .has_windows = traits.has_windows && !traits.has_late_output};
}

std::int32_t declared_instances(const config::topology& file, const metadata::actor_definition& actor) {
  std::int32_t count = 1;
  for (const auto& topic : file.topics)
    if (actor.placement != metadata::actor_placement::singleton && std::ranges::count(actor.inputs, topic.name) > 0)
      count = std::max(count, topic.partitions);
  return count;
}

application all_builtin_types() {
  application builtin;
  config::node_options with_scripts;
  with_scripts.allow_scripts = true;
  add_builtin_actors(builtin, with_scripts);
  return builtin;
}

topology::actor_usage usage_of_stored(const metadata::actor_definition& actor, const application& builtin) {
  return usage_of(actor, builtin, builtin.types().contains(actor.type) && !has_own_type(actor));
}

/// `declared` has a definition for each actor of the file.
topology::profiled_actors profile_actors(const config::topology& file, const admin_requests::actors_by_name& declared,
                                         admin_requests::actors_by_name stored) {
  const auto builtin = all_builtin_types();
  topology::profiled_actors all;
  for (const auto& entry : file.actors) {
    auto actor = declared.at(entry.definition.name);
    const auto known = stored.find(actor.name);
    const auto is_replaced = known != stored.end() && known->second.type == actor.type && has_own_type(known->second);
    const auto is_builtin = file.builtin_actors.contains(actor.name) && !is_replaced;
    if (const auto former = stored.contains(entry.renamed_from) ? stored.find(entry.renamed_from) : known;
        is_builtin && former != stored.end())
      continue_builtin_actor(actor, former->second);
    all[actor.name] = {actor, usage_of(actor, builtin, is_builtin), declared_instances(file, actor)};
  }
  for (const auto& entry : file.actors)
    stored.erase(entry.renamed_from);
  for (const auto& [name, actor] : stored)
    if (!all.contains(name))
      all[name] = {actor, usage_of_stored(actor, builtin)};
  return all;
}

/// What the actors of a file need, with their principals.
class file_needs {
public:
  file_needs(const config::topology& file, const admin_requests::actors_by_name& declared,
             const admin_requests::actors_by_name& stored)
      : file_(file), actors_(profile_actors(file, declared, stored)) {
    for (const auto& topic : file.topics)
      declared_topics_.insert(topic.name);
  }

  void allow_for_older_nodes() {
    for (auto& [name, actor] : actors_)
      actor.waits_by_acl = true;
  }

  std::vector<topology::needed_acl> of(const config::actor_entry& entry) const {
    std::vector<topology::needed_acl> all;
    for (const auto& principal : principals_of(file_, entry.definition))
      for (auto& need : topology::needed_acls(entry.definition.name, actors_, declared_topics_)) {
        need.acl.principal = principal;
        all.push_back(std::move(need));
      }
    return all;
  }

  actor_grants grants() const {
    actor_grants granted;
    for (const auto& entry : file_.actors)
      if (file_.granted_actors.contains(entry.definition.name))
        for (const auto& need : of(entry))
          granted[need.acl].insert(entry.definition.name);
    return granted;
  }

private:
  const config::topology& file_;
  topology::profiled_actors actors_;
  std::set<std::string> declared_topics_;
};

/// Whether the file is that of the nodes, and so has their super users. A cluster does not reveal those.
bool has_authorizer_settings(const config::topology& file) {
  return std::ranges::any_of(file.nodes, &config::node_options::authorizer_enable);
}

/// Judges as a node of the file would with these ACLs, and with those of the file.
class expected_permissions {
public:
  expected_permissions(const config::topology& file, const actor_grants& grants, acl_set acls)
      : authorizer_(authorizer_of(file)) {
    acls.insert(file.acls.begin(), file.acls.end());
    for (const auto& [acl, actor] : grants)
      acls.insert(acl);
    for (const auto& acl : acls) {
      image_.replay(metadata::acl_record{acl, true});
      principals_.insert(acl.principal);
    }
  }

  bool has_any_acl(const std::string& principal) const { return principals_.contains(principal); }

  bool meet(const topology::needed_acl& need) const {
    const security::principal user{need.acl.principal};
    const auto operation = need.acl.operation;
    if (operation == security::acl_operation::create
        && authorizer_.allows(image_, user, operation, security::acl_resource::cluster, {}))
      return true;
    return std::ranges::all_of(need.resources, [&](const auto& name) {
      return authorizer_.allows(image_, user, operation, need.acl.resource, name);
    });
  }

private:
  static security::authorizer authorizer_of(const config::topology& file) {
    const auto enforcing = std::ranges::find_if(file.nodes, &config::node_options::authorizer_enable);
    const auto& node = enforcing == file.nodes.end() ? file.nodes.front() : *enforcing;
    return {security::parse_super_users(node.super_users).value_or(std::set<std::string>{}),
            node.allow_everyone_if_no_acl_found};
  }

  security::authorizer authorizer_;
  metadata::security_image image_;
  std::set<std::string> principals_;
};

config::mistake missing_acl_note(const config::topology& file, const config::actor_entry& entry,
                                 const topology::needed_acl& need) {
  const auto& name = entry.definition.name;
  auto hint = "it needs that " + need.purpose;
  if (!has_authorizer_settings(file))
    hint += ", unless it is a super user";
  hint += file.granted_actors.contains(name) ? "; a DENY overrides its grant" : "; grant_acls = true adds it";
  return {entry.places.entry, "actor '" + name + "' lacks the ACL `" + security::to_text(need.acl) + "`", hint, true};
}

/// Those of the cluster's actors that applying the file leaves.
admin_requests::actors_by_name remaining_actors(admin_requests::actors_by_name stored, const planning& plan) {
  if (plan.prune)
    for (const auto& name : plan.ownership.dropped("actor"))
      stored.erase(name);
  return stored;
}

bool applies_to_topic(const security::acl_binding& acl, const std::string& topic) {
  if (acl.resource != security::acl_resource::topic)
    return false;
  return acl.pattern == security::acl_pattern::prefixed ? topic.starts_with(acl.name)
                                                        : acl.name == topic || acl.name == "*";
}

/// With allow_everyone_if_no_acl_found, a topic is open until it gets its first ACL. A cluster does not reveal that
/// option. So unless the file has the nodes' settings, the note is conditional, and is only about existing topics.
config::mistakes note_closed_topics(const config::topology& file, const actor_grants& grants,
                                    const cluster_snapshot& cluster) {
  const auto knows_option = has_authorizer_settings(file);
  if (knows_option && std::ranges::none_of(file.nodes, &config::node_options::allow_everyone_if_no_acl_found))
    return {};
  std::set<std::string> closed;
  for (const auto& [grant, actor] : grants)
    if (grant.resource == security::acl_resource::topic && (knows_option || cluster.topics.contains(grant.name)))
      closed.insert(grant.name);
  std::erase_if(closed, [&](const std::string& topic) {
    auto applies = [&](const security::acl_binding& acl) { return applies_to_topic(acl, topic); };
    return std::ranges::any_of(cluster.acls, applies) || std::ranges::any_of(file.acls, applies);
  });
  if (closed.empty())
    return {};
  const std::string condition = knows_option ? "despite" : "if the nodes have";
  return {{{},
           "grant_acls puts the first ACL on the topics " + strings::join(closed, ", "),
           "that closes them to other users, " + condition
               + " allow_everyone_if_no_acl_found; give those users ACLs of their own",
           true}};
}

/// A grant from before metadata.version 16 has no record until its file is applied, so it cannot end by itself.
config::mistakes note_unrecorded_grants(const planning& plan, const cluster_snapshot& cluster) {
  config::mistakes notes;
  for (const auto& entry : plan.file.actors) {
    const auto& name = entry.definition.name;
    if (!plan.file.granted_actors.contains(name) || !cluster.actors.contains(name)
        || plan.ownership.was_recorded(metadata::declared_entry("actor", name)))
      continue;
    const auto current = principals_of(plan.file, entry.definition);
    for (const auto& former : principals_of(plan.file, cluster.actors.at(name))) {
      auto is_unrecorded = [&](const security::acl_binding& acl) {
        return acl.principal == former && !plan.ownership.was_recorded(metadata::declared_entry(acl));
      };
      if (!current.contains(former) && std::ranges::any_of(cluster.acls, is_unrecorded))
        notes.push_back(
            {{},
             former + ", the former principal of actor '" + name + "', keeps its ACLs, because no grant is recorded",
             "unless it has another use, remove them with `troupe acl remove --principal " + former + " --all`",
             true});
    }
  }
  return notes;
}

/// Whether an earlier `apply` has decided that the topic is the actor's.
bool has_grant_on(const planning& plan, const acl_set& existing, const actor_grants& grants, const std::string& actor,
                  const std::string& topic) {
  return std::ranges::any_of(existing, [&](const security::acl_binding& acl) {
    if (acl.resource != security::acl_resource::topic || acl.name != topic)
      return false;
    return grants.contains(acl)
           || plan.ownership.owners_of(metadata::declared_entry(acl)).contains(metadata::actor_owner(actor));
  });
}

/// Nothing if the grant on the actor's topic of this role may be made.
result<std::optional<withheld_grant>> judge_grant(const planning& plan, const acl_set& existing,
                                                  const actor_grants& grants, const metadata::actor_definition& actor,
                                                  metadata::topic_role role) {
  using kind = operations::topic_standing::kind;
  const auto topic = metadata::owned_topic(actor.name, role);
  const auto standing = operations::standing_of(plan.admin, actor, role);
  if (!standing && standing.error() != errc::permission_denied)
    return fail(standing.error().code, standing.error().detail);
  if (standing && standing->is == kind::foreign)
    return withheld_grant{actor.name, topic};
  if ((standing && standing->is != kind::unknown) || has_grant_on(plan, existing, grants, actor.name, topic))
    return std::nullopt;
  if (standing || role == metadata::topic_role::replay)
    return withheld_grant{actor.name, topic, true};
  return fail(errc::permission_denied, "grant_acls cannot check whether topic '" + topic + "' is free for actor '"
                                           + actor.name + "': that needs Describe and DescribeConfigs on the topic, "
                                           + "and Describe on the group '" + actor.name + "'");
}

config::mistakes note_foreign_topics(const planning& plan, const acl_set& existing, actor_grants& grants) {
  config::mistakes notes;
  for (const auto& [actor, topic, is_hidden] :
       withhold_foreign_topics(plan, existing, grants).value_or(std::vector<withheld_grant>{})) {
    const auto left_out = "grant_acls leaves out the topic '" + topic + "', ";
    if (is_hidden)
      notes.push_back({{},
                       left_out + "because you may not see whether it is free for actor '" + actor + "'",
                       "apply the file as a user with Describe and DescribeConfigs on that topic"});
    else
      notes.push_back(
          {{},
           left_out + "which actor '" + actor + "' does not own",
           "give the actor another name, or run `troupe actor adopt " + actor + " " + topic + "` and apply again"});
  }
  return notes;
}

/// `remaining` is what applying the file leaves of `cluster`. `plan` is null for a check of the file alone.
config::mistakes notes_for(const config::topology& file, const topology::desired_state& desired,
                           const cluster_snapshot& cluster, const cluster_snapshot& remaining,
                           const planning* plan = nullptr) {
  const file_needs needs{file, desired.actors, remaining.actors};
  auto grants = needs.grants();
  const expected_permissions permissions{file, grants, remaining.acls};
  auto notes = plan != nullptr ? note_foreign_topics(*plan, cluster.acls, grants) : config::mistakes{};
  config::append(notes, note_closed_topics(file, grants, cluster));
  for (const auto& entry : file.actors)
    for (const auto& need : needs.of(entry)) {
      const auto must_be_exempt = !has_authorizer_settings(file)
                                  && cluster.running_actors.contains(entry.definition.name)
                                  && !permissions.has_any_acl(need.acl.principal);
      if (need.is_certain && !must_be_exempt && !permissions.meet(need))
        notes.push_back(missing_acl_note(file, entry, need));
    }
  return notes;
}

bool includes_need(const std::vector<topology::needed_acl>& needs, const topology::needed_acl& wanted) {
  return std::ranges::any_of(needs, [&](const auto& need) { return need.is_certain && need.acl == wanted.acl; });
}

/// Every actor needs this. One that works without it is a super user, which a cluster does not reveal, and one that
/// does not work cannot be stalled.
bool may_join_group(const expected_permissions& permissions, const std::string& principal, const std::string& actor) {
  const security::acl_binding read{.resource = security::acl_resource::group,
                                   .name = actor,
                                   .principal = principal,
                                   .operation = security::acl_operation::read};
  return permissions.meet({.acl = read, .purpose = {}, .resources = {actor}});
}

/// An ACL that the stored definition or the file's own options need is left to a note: no default has caused its lack.
std::map<std::string, std::vector<std::string>> find_lacking_for_defaults(const planning& plan,
                                                                          const cluster_snapshot& remaining) {
  const auto& file = plan.file;
  auto stored = plan.desired.stated_actors;
  for (auto& [name, actor] : stored)
    if (remaining.actors.contains(name))
      actor = remaining.actors.at(name);
  const file_needs with_defaults{file, plan.desired.actors, remaining.actors};
  const file_needs as_stated{file, plan.desired.stated_actors, remaining.actors};
  const file_needs as_stored{file, stored, remaining.actors};
  const expected_permissions permissions{file, with_defaults.grants(), remaining.acls};
  std::map<std::string, std::vector<std::string>> lacking;
  for (const auto& entry : file.actors) {
    const auto& name = entry.definition.name;
    if (!remaining.actors.contains(name))
      continue;
    auto earlier_needs = as_stated.of(entry);
    std::ranges::move(as_stored.of(entry), std::back_inserter(earlier_needs));
    for (const auto& need : with_defaults.of(entry)) {
      const auto is_new = need.is_certain && !includes_need(earlier_needs, need);
      if (is_new && !permissions.meet(need) && may_join_group(permissions, need.acl.principal, name))
        lacking[name].push_back('`' + security::to_text(need.acl) + "`, " + need.purpose);
    }
  }
  return lacking;
}

} // namespace

std::set<std::string> principals_of(const config::topology& file, const metadata::actor_definition& actor) {
  if (!actor.principal.empty())
    return {actor.principal};
  std::set<std::string> of_hosts;
  for (const auto& node : file.nodes)
    if (may_run_on(actor, node.name))
      of_hosts.insert(node.native_principal);
  return of_hosts.empty() ? std::set{file.nodes.front().native_principal} : of_hosts;
}

bool may_have_changelog(const metadata::actor_definition& actor) {
  return usage_of_stored(actor, all_builtin_types()).has_changelog;
}

config::mistakes check_grants(const config::topology& file) {
  config::mistakes errors;
  for (const auto& entry : file.actors) {
    const auto& name = entry.definition.name;
    if (file.granted_actors.contains(name) && principals_of(file, entry.definition).contains("User:*"))
      errors.push_back({entry.places.of("principal"), "the grant of actor '" + name + "' would go to every user",
                        "give the actor a principal of its own, such as \"User:" + name + "\""});
  }
  return errors;
}

actor_grants granted_acls(const planning& plan, const admin_requests::actors_by_name& stored) {
  if (plan.file.granted_actors.empty())
    return {};
  file_needs needs{plan.file, plan.desired.actors, remaining_actors(stored, plan)};
  // Until the upgrade is finalized, no actor has a replay topic, and the plan stays that of 0.9.0.
  const auto is_finalized =
      application_support::has_metadata_level(plan.admin, metadata::metadata_level::recorded_owners).value_or(true);
  if (!is_finalized)
    needs.allow_for_older_nodes();
  auto grants = needs.grants();
  if (!is_finalized)
    for (const auto& entry : plan.file.actors) {
      const auto topic = metadata::owned_topic(entry.definition.name, metadata::topic_role::replay);
      auto names_it = [&](const auto& other) { return metadata::names_topic(other.definition, topic); };
      if (std::ranges::none_of(plan.file.actors, names_it))
        std::erase_if(grants, [&](const auto& grant) {
          return grant.first.resource == security::acl_resource::topic && grant.first.name == topic;
        });
    }
  return grants;
}

result<std::vector<withheld_grant>> withhold_foreign_topics(const planning& plan, const acl_set& existing,
                                                            actor_grants& grants) {
  std::vector<withheld_grant> withheld;
  for (const auto& entry : plan.file.actors)
    for (const auto role : metadata::topic_roles) {
      const auto& actor = entry.definition;
      const auto topic = metadata::owned_topic(actor.name, role);
      auto serves_role = [&](const actor_grants::value_type& grant) {
        return grant.first.resource == security::acl_resource::topic && grant.first.name == topic
               && grant.second.contains(actor.name) && !metadata::serves_named_topic(grant.first, actor);
      };
      if (std::ranges::none_of(grants, serves_role))
        continue;
      auto verdict = judge_grant(plan, existing, grants, actor, role);
      if (!verdict)
        return fail(std::move(verdict));
      if (!*verdict)
        continue;
      if (!metadata::names_topic(actor, topic))
        withheld.push_back(**verdict);
      for (auto& grant : grants)
        if (serves_role(grant))
          grant.second.erase(actor.name);
    }
  std::erase_if(grants, [](const auto& grant) { return grant.second.empty(); });
  return withheld;
}

config::mistakes note_actor_acls(const config::topology& file) {
  const auto has_acls = !file.acls.empty() || !file.granted_actors.empty();
  const auto is_enforced = has_authorizer_settings(file) || (has_acls && !file.declares_nodes);
  if (!is_enforced || file.actors.empty())
    return {};
  auto desired = desired_state_of(file);
  topology::add_defaults(desired);
  return notes_for(file, desired, {}, {});
}

result<acl_review> review_actor_acls(const planning& plan, const std::vector<step>& steps) {
  auto& admin = plan.admin;
  if (plan.file.actors.empty())
    return acl_review{};
  const auto listed = security_admin{admin}.list_acls();
  const auto stored = listed.and_then([&](const auto&) { return admin_requests::list_actors(admin); });
  if (!stored && admin_requests::is_unavailable(stored.error())) // a later attempt may find that an ACL is missing
    return fail(stored.error().code, stored.error().detail);
  if (!stored)
    return acl_review{};
  cluster_snapshot cluster{.actors = *stored, .acls = {listed->begin(), listed->end()}};
  for (const auto& node : admin_requests::list_workers(admin).value_or(std::vector<worker::node_report>{}))
    for (const auto& one : node.instances)
      if (one.state == worker::instance_state::running)
        cluster.running_actors.insert(one.actor);
  for (const auto& topic : admin.list_topics().value_or(std::vector<admin_client::topic_info>{}))
    cluster.topics.insert(topic.name);
  std::set<std::string> removed;
  for (const auto& [what, run, check] : steps)
    if (what.kind == "acl" && what.action == topology::change_action::remove && (plan.prune || what.is_revocation))
      removed.insert(what.name);
  cluster_snapshot remaining{.actors = remaining_actors(cluster.actors, plan), .acls = cluster.acls};
  std::erase_if(remaining.acls, [&](const auto& acl) { return removed.contains(security::to_text(acl)); });
  auto notes = notes_for(plan.file, plan.desired, cluster, remaining, &plan);
  config::append(notes, note_unrecorded_grants(plan, cluster));
  return acl_review{std::move(notes), find_lacking_for_defaults(plan, remaining)};
}

} // namespace troupe::command
