// What operators do with cluster links.
#include "runtime/base/limits.hpp"
#include "runtime/metadata/acl_scope.hpp"
#include "runtime/metadata/controller/link_control.hpp"
#include "runtime/metadata/controller/topic_control.hpp"
#include "runtime/metadata/declarations.hpp"
#include "runtime/metadata/link_queries.hpp"
#include "runtime/metadata/link_settings.hpp"
#include "runtime/metadata/security_image.hpp"
#include "runtime/metadata/topic_traits.hpp"

#include <algorithm>
#include <set>

namespace troupe::metadata {

namespace {

bool has_fault(const topic& t, auto... faults) {
  return std::ranges::any_of(t.partitions,
                             [&](const partition& p) { return ((p.mirror->failure.fault == faults) || ...); });
}

bool has_failed(const topic& t) {
  return std::ranges::any_of(t.partitions, [](const partition& p) { return bool{p.mirror->failure}; });
}

bool needs_cut(const mirror_failure& failure) {
  return failure.fault == mirror_fault::diverged || failure.fault == mirror_fault::source_behind;
}

/// A repair may have one restart for each topic that it names. Its cuts say from where on the operator has seen each
/// partition fail, with INT64_MAX for none.
bool has_seen_failures(const alter_link& what, const topic& t) {
  auto index = static_cast<std::size_t>(std::ranges::find(what.topics, t.name) - what.topics.begin());
  if (index >= what.restarts.size())
    return true;
  const auto& seen = what.restarts[index].cuts;
  for (std::size_t i = 0; i < t.partitions.size(); ++i)
    if (const auto& failure = t.partitions[i].mirror->failure; failure && (i >= seen.size() || seen[i] != failure.from))
      return false;
  return true;
}

/// A compacted or tiered topic can be cut where its logs end, which only the link's coordinator knows.
bool are_valid_cuts(const topic& t, const std::vector<offset>& cuts, bool can_truncate) {
  return std::ranges::equal(t.partitions, cuts, [&](const partition& p, offset at) {
    return at >= offset{0} && (can_truncate || at >= p.tier->end);
  });
}

error check_settings(const metadata_image& image, const alter_link& what) {
  if (auto valid = validate(what.settings); !valid)
    return std::move(valid).error();
  if (what.source.cluster_id.empty())
    return {errc::invalid_request, "the source has no cluster id"};
  if (what.source.cluster_id == image.cluster_id())
    return {errc::invalid_request, what.settings.source + " is this cluster; a link needs another one as its source"};
  const auto* known = image.find_link(what.name);
  if (auto wanted = what.settings.replication_factor; wanted > static_cast<std::int64_t>(image.broker_count())
                                                      && (!known || known->settings.replication_factor != wanted))
    return {errc::invalid_replication_factor, "a replication factor of " + std::to_string(wanted)
                                                  + " needs as many brokers, and "
                                                  + std::to_string(image.broker_count()) + " are registered"};
  return {};
}

/// For a link that stops maintaining its ACLs.
std::vector<record> copied_acl_records(const metadata_image& image, const cluster_link& link) {
  std::vector<record> records;
  if (image.level() >= metadata_level::recorded_owners)
    for (const auto& acl : link.acls)
      if (has_acl(image, acl) && image.declarations().find(copied_acl_entry(acl)) == nullptr)
        records.emplace_back(declaration_record{copied_acl_entry(acl), cluster_owner(link.source.cluster_id), true});
  return records;
}

bool covers_any_topic(const acl_binding& acl, const std::set<std::string>& topics) {
  const auto first = acl.name == "*" ? topics.begin() : topics.lower_bound(acl.name);
  return first != topics.end() && covers_topic(acl, *first);
}

/// Takes over the rights on topics that an earlier link has copied from the same cluster, so that no mirror is more
/// open than its source. It leaves alone what this cluster's own clients may depend on: a right that covers a writable
/// topic, the rights on other resources, and all denials.
void inherit_acls(const metadata_image& image, cluster_link& link) {
  if (link.settings.acl_principals.empty())
    return;
  std::set<std::string> writable;
  image.for_each_topic([&](const topic& one) {
    if (!one.is_mirror() && traits_of(one.name).is_mirrored)
      writable.insert(one.name);
  });
  const name_filter principals{link.settings.acl_principals};
  std::set<acl_binding> acls{std::from_range, link.acls};
  for (const auto& acl :
       image.security().find_acls({.resource = acl_resource::topic, .permission = acl_permission::allow}))
    if (const auto* sources = image.declarations().find(copied_acl_entry(acl));
        sources != nullptr && sources->contains(cluster_owner(link.source.cluster_id))
        && principals.matches(acl.principal) && !covers_any_topic(acl, writable))
      acls.insert(acl);
  link.acls.assign_range(acls);
}

} // namespace

error link_control::alter(const alter_link& what) {
  if (auto valid = validate_link_name(what.name); !valid)
    return std::move(valid).error();
  if (what.action == link_action::create)
    return create(what);
  const auto* known = image().find_link(what.name);
  if (!known)
    return {errc::not_found, "there is no cluster link " + what.name};
  auto link = *known;
  switch (what.action) {
  case link_action::alter:
    if (auto wrong = check_settings(image(), what); wrong != errc::none)
      return wrong;
    if (what.source.cluster_id != link.source.cluster_id)
      return {errc::invalid_request, what.settings.source + " is cluster " + what.source.cluster_id + ", but link "
                                         + link.name + " copies cluster " + link.source.cluster_id};
    link.settings = what.settings;
    add({link_record{std::move(link)}});
    return {};
  case link_action::remove:
    return remove(link, what.deletes_mirrors);
  case link_action::restart:
    return restart_topics(what, std::move(link));
  default:
    return change_topics(what, std::move(link));
  }
}

error link_control::restart_topics(const alter_link& what, cluster_link link) {
  for (const auto& one : what.restarts)
    if (auto wrong = restart(link, one); wrong != errc::none)
      return wrong;
  link.is_promoted &= what.restarts.empty();
  if (!link.is_promoted) // a failback has made mirrors of writable topics
    inherit_acls(image(), link);
  if (link != *image().find_link(link.name))
    add({link_record{std::move(link)}});
  return {};
}

error link_control::create(const alter_link& what) {
  if (image().find_link(what.name))
    return {errc::already_exists, "cluster link " + what.name + " exists already"};
  if (image().links().size() >= links_max)
    return {errc::policy_violation, "a cluster can have at most " + std::to_string(links_max) + " links"};
  if (auto wrong = check_settings(image(), what); wrong != errc::none)
    return wrong;
  cluster_link link{what.name, what.settings, what.source};
  inherit_acls(image(), link);
  add({link_record{std::move(link)}});
  return {};
}

error link_control::remove(const cluster_link& link, bool deletes_mirrors) {
  auto records = copied_acl_records(image(), link);
  records.emplace_back(link_record{{link.name}, false});
  for (const auto& t : topics_of_link(image(), link.name)) {
    if (!t->is_mirror()) {
      auto mirror = *t->mirror;
      mirror.link.clear();
      records.emplace_back(topic_mirror_record{t->id, std::move(mirror)});
    } else if (!deletes_mirrors) {
      return {errc::invalid_request, "topic " + t->name + " is still a mirror of link " + link.name
                                         + ": promote the mirrors, fail over, or delete them with the link"};
    } else if (auto wrong = topic_control{into()}.delete_one(*t, "with link " + link.name); wrong != errc::none) {
      return wrong;
    }
  }
  add(std::move(records));
  return {};
}

result<std::vector<topic_ptr>> link_control::select(const alter_link& what) const {
  if (what.topics.empty())
    return topics_of_link(image(), what.name);
  std::vector<topic_ptr> topics;
  for (const auto& name : std::set<std::string>{what.topics.begin(), what.topics.end()}) {
    const auto* t = image().find_topic(name);
    if (!t || !t->mirror || t->mirror->link != what.name)
      return fail(errc::unknown_topic_or_partition,
                  "link " + what.name + " has no topic " + name.substr(0, limits::topic_name_max_bytes));
    topics.push_back(image().share_topic(t->id));
  }
  return topics;
}

error link_control::change_topics(const alter_link& what, cluster_link link) {
  auto topics = select(what);
  if (!topics)
    return std::move(topics).error();
  auto is_whole = what.topics.empty();
  if (what.action == link_action::resume && link.is_paused && !is_whole)
    return {errc::invalid_request, "link " + link.name + " is paused as a whole: resume it without naming topics"};
  if (what.action != link_action::pause || !is_whole)
    for (const auto& t : *topics)
      if (auto wrong = change_topic(what, link, *t); wrong != errc::none)
        return wrong;
  if (!is_whole || what.action == link_action::repair)
    return {};
  link.is_paused = what.action == link_action::pause;
  if (what.action == link_action::promote || what.action == link_action::failover) {
    add(copied_acl_records(image(), link));
    link.is_promoted = true;
  }
  if (link != *image().find_link(link.name))
    add({link_record{std::move(link)}});
  return {};
}

/// Repeating an action changes nothing.
error link_control::change_topic(const alter_link& what, const cluster_link& link, const topic& t) {
  auto action = what.action;
  auto state = t.mirror->state;
  auto is_open = state == mirror_state::mirroring || state == mirror_state::paused;
  switch (action) {
  case link_action::pause:
  case link_action::resume:
    if (auto wanted = action == link_action::pause ? mirror_state::paused : mirror_state::mirroring;
        is_open && state != wanted)
      set_state(t, wanted);
    return {};
  case link_action::promote:
    return is_open ? promote(link, t) : error{};
  case link_action::failover:
    if (is_open || state == mirror_state::promoting) {
      begin_epochs(t, {}, true);
      set_state(t, mirror_state::failing_over);
    }
    return {};
  case link_action::repair:
    if (!has_seen_failures(what, t))
      return {errc::invalid_request, "nothing was changed, because another partition of topic " + t.name
                                         + " has just failed; run the command again"};
    return is_open && has_failed(t) ? repair(t, next_cut_time()) : error{};
  default:
    return {errc::invalid_request, "unknown action " + std::to_string(static_cast<int>(action))};
  }
}

error link_control::promote(const cluster_link& link, const topic& t) {
  if (!is_copying(link, t))
    return {errc::invalid_request, "topic " + t.name + " is paused: resume it, or fail over"};
  if (has_failed(t))
    return {errc::invalid_request, "topic " + t.name + " has a failed partition: repair it, or fail over"};
  begin_epochs(t);
  set_state(t, mirror_state::promoting);
  return {};
}

error link_control::repair(const topic& t, timestamp_ms now) {
  auto is_cut_unknown = std::ranges::any_of(t.partitions, [](const partition& p) {
    return p.mirror->failure.fault == mirror_fault::diverged && p.mirror->failure.from < offset{0};
  });
  if (is_cut_unknown || has_fault(t, mirror_fault::stale)
      || (has_fault(t, mirror_fault::diverged, mirror_fault::source_behind) && !can_truncate(t))) {
    mirror_restart again{.partitions = static_cast<std::int32_t>(t.partitions.size())};
    for (const auto& p : t.partitions)
      again.shared_ends.push_back(needs_cut(p.mirror->failure) ? p.mirror->failure.from : offset{INT64_MAX});
    return copy_again(t, *t.mirror, again, now);
  }
  begin_epochs(t, [&](mirror_progress& progress, partition_id, leader_epoch epoch) {
    auto failure = std::exchange(progress.failure, {});
    if (failure.fault == mirror_fault::records_lost) {
      progress.skip_until = failure.until;
    } else if (needs_cut(failure)) {
      progress.add_cut({failure.from, epoch, now});
      progress.own_end = std::min(progress.own_end, failure.from);
      progress.skip_until = no_offset;
    }
  });
  set_state(t, t.mirror->state); // group coordinators look at the cuts when the topic changes
  return {};
}

error link_control::restart(const cluster_link& link, const mirror_restart& what) {
  auto t = image().share_topic(what.topic);
  if (!t || !traits_of(t->name).is_mirrored)
    return {errc::unknown_topic_or_partition, "topic " + what.topic.to_string() + " was deleted or copied again"};
  if (t->is_mirror() && (t->mirror->link != link.name || t->mirror->is_closing()))
    return {errc::invalid_request, "topic " + t->name + " is being promoted, or is a mirror of another link"};
  if (t->is_mirror() && t->mirror->source_topic == what.source_topic)
    return {};
  const auto now = next_cut_time();
  topic_mirror mirror{link.name, link.source.cluster_id, what.source_topic, mirror_state::mirroring, now};
  if (t->is_mirror()) {
    mirror.since = t->mirror->since;
    mirror.managed_configs = t->mirror->managed_configs;
  }
  if (what.cuts.empty())
    return copy_again(*t, std::move(mirror), what, now);
  if (t->is_mirror() || !are_valid_cuts(*t, what.cuts, can_truncate(*t)))
    return {errc::invalid_request,
            "topic " + t->name + " cannot be truncated at these offsets; look at the link's status again"};
  begin_epochs(*t, [&](mirror_progress& progress, partition_id id, leader_epoch epoch) {
    auto at = what.cuts[static_cast<std::size_t>(id.value())];
    progress = {.cuts = progress.cuts, .caught_up_at = timestamp_ms{0}, .own_end = at}; // at an unknown time
    progress.add_cut({at, epoch, now});
  });
  add({topic_mirror_record{t->id, std::move(mirror)}});
  return {};
}

} // namespace troupe::metadata
