#include "actors/mirror/sync_round.hpp"

#include "actors/interface/controller_messages.hpp"
#include "runtime/client/broker_errors.hpp"
#include "runtime/client/fetched_offsets.hpp"
#include "runtime/metadata/link_queries.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/mirror/acl_plan.hpp"
#include "runtime/mirror/failback.hpp"
#include "runtime/mirror/fault_text.hpp"
#include "runtime/mirror/source_access.hpp"
#include "runtime/mirror/source_routes.hpp"
#include "runtime/security/wire_conversion.hpp"
#include "runtime/wire/offset_commit.hpp"
#include "runtime/wire/offset_for_leader_epoch.hpp"
#include "runtime/wire/share_group_offsets.hpp"

namespace troupe::mirror {

namespace {

constexpr std::size_t names_per_request = 200;
constexpr std::size_t link_commit_bytes = 256 * 1'024;
constexpr std::size_t offset_record_overhead_bytes = 100;
constexpr wire::api_version batched_offset_fetch_version = 8;

template <class Item>
void for_each_chunk(const std::vector<Item>& items, const auto& take) {
  for (auto first = items.begin(); first != items.end();) {
    auto last = first + std::min<std::ptrdiff_t>(names_per_request, items.end() - first);
    take(std::vector<Item>{std::exchange(first, last), last});
  }
}

wire::alter_share_group_offsets_request share_request_of(const group_plan& plan) {
  wire::alter_share_group_offsets_request request{plan.report.name, {}};
  for (const auto& [name, written] : plan.writes) {
    if (request.topics.empty() || request.topics.back().topic_name != name.topic)
      request.topics.push_back({name.topic, {}});
    request.topics.back().partitions.push_back({name.partition.value(), written.at.value()});
  }
  return request;
}

} // namespace

std::set<std::string> closed_mirrors(const metadata::metadata_image& image, const std::string& link,
                                     metadata::mirror_state state) {
  std::set<std::string> names;
  for (const auto& topic : topics_of_link(image, link))
    if (topic->mirror->state == state
        && std::ranges::all_of(topic->partitions, [](const auto& one) { return one.mirror->is_closed; }))
      names.insert(topic->name);
  return names;
}

sync_round::sync_round(round_ports ports, metadata::image_ptr image, const std::string& link, bool completes_failover,
                       std::function<void(wire::link_sync_report)> done)
    : ports_(std::move(ports)), image_(std::move(image)), link_(*image_->find_link(link)),
      completes_failover_(completes_failover),
      closed_(closed_mirrors(*image_, link,
                             completes_failover ? metadata::mirror_state::failing_over
                                                : metadata::mirror_state::promoting)),
      done_(std::move(done)) {
  report_.metadata_version = static_cast<std::int64_t>(image_->version().value());
}

void sync_round::start() {
  if (completes_failover_) {
    read_local_groups();
    return then(&sync_round::write_changes);
  }
  stage_.ask<wire::api_versions_response>(
      ports_.source, {}, wire::api_versions_request{"troupe-link", "1"},
      [this](auto& response) {
        versions_ = std::move(response);
        read_metadata();
      },
      [this](const error& why) { report("reach the source", why); });
  then(&sync_round::read_details);
}

// --- reading ---

void sync_round::read_metadata() {
  auto take = [this](wire::metadata_response& response) {
    auto problem = another_cluster_problem(response, link_.source.cluster_id);
    report_.is_another_cluster = !problem.empty();
    report_.is_source_reachable = problem.empty();
    if (report_.is_another_cluster)
      return report_.problems.push_back(std::move(problem));
    ports_.source.learn_brokers(response);
    for (const auto& broker : response.brokers)
      source_brokers_.emplace_back(broker.node_id);
    for (auto& topic : response.topics)
      if (auto name = topic.name)
        survey_.topics[*name] = std::move(topic);
    confirm_missing_topics();
  };
  stage_.ask<wire::metadata_response>(ports_.source, {}, wire::metadata_request{{}, false}, take,
                                      [this](const error& why) { report("read the source's metadata", why); });
}

// A broker that is cut off from its controllers serves old metadata for as long as that lasts. So a mirror's topic is
// missing only if every broker that it lists says so.
void sync_round::confirm_missing_topics() {
  wire::metadata_request request{std::vector<wire::metadata_request::metadata_request_topic>{}, false};
  auto is_missing = [this](const std::string& name) {
    const auto* local = image_->find_topic(name);
    const auto listed = survey_.topics.find(name);
    return local && local->is_mirror() && local->mirror->link == link_.name
           && (listed == survey_.topics.end() || listed->second.topic_id != local->mirror->source_topic);
  };
  image_->for_each_topic([&](const metadata::topic& local) {
    if (is_missing(local.name))
      request.topics->push_back({{}, local.name});
  });
  if (request.topics->empty())
    return;
  auto take = [this, is_missing](wire::metadata_response& response) {
    for (auto& topic : response.topics)
      if (const auto name = topic.name.value_or("");
          is_missing(name) && topic.topic_id == image_->find_topic(name)->mirror->source_topic)
        survey_.topics[name] = std::move(topic);
  };
  auto doubt = [this, is_missing, asked = *request.topics](const error&) {
    for (const auto& topic : asked)
      if (is_missing(*topic.name))
        survey_.topics[*topic.name].error_code = wire::number(wire::error_code::broker_not_available);
  };
  for (const auto broker : source_brokers_)
    stage_.ask<wire::metadata_response>(ports_.source, client::destination::broker(broker), request, take, doubt);
}

void sync_round::read_details() {
  if (!report_.is_source_reachable)
    return finish();
  topics_ = surveyed_topics(context());
  std::vector<std::string> copied;
  std::vector<std::string> writable;
  auto has_mirrors = false;
  for (const auto& name : topics_) {
    const auto* local = image_->find_topic(name);
    has_mirrors |= local && local->is_mirror();
    if (local && !local->is_mirror())
      writable.push_back(name);
    else if (local ? is_copying(link_, *local) : link_.is_active())
      copied.push_back(name);
  }
  for_each_chunk(copied, [this](const auto& names) { read_configs(names); });
  if (!writable.empty() && max_version_of(versions_, wire::api_key::describe_links) >= 0)
    stage_.ask<wire::describe_links_response>(
        ports_.source, {}, wire::describe_links_request{{}, writable},
        [this](auto& response) {
          for (const auto& topic : response.topics)
            survey_.mirrors[topic.name] = topic;
        },
        [this](const error& why) { report("read the source's links", why); });
  if (link_.is_active() && !link_.settings.acl_principals.empty())
    read_acls();
  if (!link_.is_promoted && !link_.settings.groups.empty())
    note_hidden_groups();
  if (has_mirrors && !link_.settings.groups.empty()) {
    read_source_groups();
    read_local_groups();
  }
  then(&sync_round::read_unlisted_groups);
}

void sync_round::read_configs(const std::vector<std::string>& topics) {
  wire::describe_configs_request request;
  for (const auto& name : topics)
    request.resources.push_back({static_cast<std::int8_t>(metadata::resource_kind::topic), name, {}});
  auto take = [this](wire::describe_configs_response& response) {
    for (auto& one : response.results) {
      auto name = one.resource_name;
      survey_.configs[name] = std::move(one);
    }
  };
  stage_.ask<wire::describe_configs_response>(
      ports_.source, {}, request, take, [this](const error& why) { report("read the source's topic configs", why); });
}

void sync_round::read_acls() {
  auto failed = [this](const error& why) { report("read the source's ACLs", why); };
  auto take = [this, failed](const wire::describe_acls_response& response) {
    if (response.error_code == wire::number(wire::error_code::security_disabled))
      return report_.notes.push_back(std::string{"the source has no authorizer, so there are no ACLs to copy"});
    if (response.error_code != 0)
      return failed(client::broker_error(response.error_code));
    auto [wanted, notes] = plan_acls(link_.settings, response);
    report_.acls = static_cast<std::int32_t>(wanted.size());
    notes.append_range(local_right_notes(*image_, link_, wanted));
    std::ranges::move(notes, std::back_inserter(report_.notes));
    if (wanted.size() > metadata::link_acls_max)
      report("copy the ACLs", {errc::too_large, "a link copies at most " + std::to_string(metadata::link_acls_max)});
    else if (needs_acl_sync(*image_, link_, wanted))
      acls_ = std::move(wanted);
  };
  stage_.ask<wire::describe_acls_response>(
      ports_.source, {},
      wire::describe_acls_request{security::acl_to_wire<wire::acl_filter_fields>(metadata::acl_filter{})}, take,
      failed);
}

void sync_round::note_hidden_groups() {
  stage_.ask<wire::describe_cluster_response>(
      ports_.source, {}, wire::describe_cluster_request{.include_cluster_authorized_operations = true},
      [this](const auto& response) {
        if (auto warning = hidden_groups_warning(response); !warning.empty())
          report_.notes.push_back(std::move(warning));
      },
      [](const error&) {}); // the round's other requests report an unreachable source
}

void sync_round::read_source_groups() {
  const metadata::name_filter filter{link_.settings.groups, link_.settings.excluded_groups};
  auto is_batched = max_version_of(versions_, wire::api_key::offset_fetch) >= batched_offset_fetch_version;
  auto reader = reader_of(ports_.source, true);
  for (auto broker : source_brokers_)
    reader.read_groups(broker, filter, is_batched ? names_per_request : 1, survey_.source_groups);
  if (auto offsets = survey_.topics.find(std::string{metadata::offsets_topic_name});
      offsets != survey_.topics.end()
      && std::ranges::any_of(offsets->second.partitions, [](const auto& one) { return one.leader_id < 0; }))
    reader.problem("list all groups", {errc::not_leader, "a partition of " + offsets->first + " has no leader"});
}

void sync_round::read_local_groups() {
  const metadata::name_filter filter{link_.settings.groups, link_.settings.excluded_groups};
  image_->for_each_broker([&](const metadata::broker& broker) {
    if (!broker.fenced)
      reader_of(ports_.local, true).read_groups(broker.node, filter, names_per_request, survey_.local_groups);
  });
}

void sync_round::read_unlisted_groups() {
  for (const auto& name : has_all_groups_ ? unlisted_groups(context()) : std::vector<std::string>{}) {
    survey_.source_groups[name] = {.is_share_group = survey_.local_groups.at(name).is_share_group,
                                   .is_listed = ports_.memory.groups.contains(name)};
    reader_of(ports_.source, true).read_group(name, survey_.source_groups);
  }
  then(&sync_round::read_source_ends);
}

void sync_round::read_source_ends() {
  partitions_by_broker partitions;
  for (const auto& name : topics_)
    if (image_->find_topic(name))
      for (const auto& one : survey_.topics.at(name).partitions)
        if (one.leader_id >= 0)
          partitions[node_id{one.leader_id}].push_back({name, partition_id{one.partition_index}});
  auto reader = reader_of(ports_.source, false);
  reader.read_bounds(partitions, cluster_reader::bound::end, survey_.source_ends);
  reader.read_bounds(partitions, cluster_reader::bound::stable, survey_.source_stable);
  reader.read_bounds(copied_to_source(partitions), cluster_reader::bound::start, survey_.source_starts);
  then(&sync_round::read_local_ends);
}

void sync_round::read_local_ends() {
  partitions_by_broker partitions;
  for (const auto& name : topics_) {
    const auto* topic = image_->find_topic(name);
    if (!topic)
      continue;
    for (partition_id id{0}; const auto* partition = topic->find_partition(id); ++id)
      if (partition->leader != metadata::no_leader)
        partitions[partition->leader].push_back({name, id});
    read_epoch_ends(*topic);
  }
  auto reader = reader_of(ports_.local, false);
  reader.read_bounds(partitions, cluster_reader::bound::end, survey_.local_ends);
  reader.read_bounds(copied_to_source(partitions), cluster_reader::bound::start, survey_.local_starts);
  then(&sync_round::write_changes);
}

partitions_by_broker sync_round::copied_to_source(const partitions_by_broker& partitions) const {
  partitions_by_broker copied;
  for (const auto& [broker, names] : partitions)
    for (const auto& name : names)
      if (copy_at_source(context(), *image_->find_topic(name.topic)))
        copied[broker].push_back(name);
  return copied;
}

void sync_round::read_epoch_ends(const metadata::topic& topic) {
  const auto* copy = copy_at_source(context(), topic);
  std::map<node_id, wire::offset_for_leader_epoch_request::offset_for_leader_topic> wanted;
  for (std::size_t i = 0; copy && i < std::min(topic.partitions.size(), copy->partitions.size()); ++i)
    if (auto epoch = copy->partitions[i].promoted_source_epoch;
        epoch >= 0 && topic.partitions[i].leader != metadata::no_leader)
      wanted[topic.partitions[i].leader].partitions.push_back({static_cast<std::int32_t>(i), -1, epoch});
  auto take = [this](const wire::offset_for_leader_epoch_response& response) {
    for (const auto& answered : response.topics)
      for (const auto& one : answered.partitions)
        if (one.error_code == 0)
          survey_.epoch_ends[{answered.topic, partition_id{one.partition}}] = {leader_epoch{one.leader_epoch},
                                                                               offset{one.end_offset}};
  };
  for (auto& [leader, partitions] : wanted) {
    partitions.topic = topic.name;
    stage_.ask<wire::offset_for_leader_epoch_response>(
        ports_.local, client::destination::broker(leader), wire::offset_for_leader_epoch_request{-1, {partitions}},
        take, [this](const error& why) { report("read local leader epochs", why); });
  }
}

// --- writing ---

void sync_round::write_changes() {
  if (!completes_failover_)
    write_topics();
  groups_ = plan_groups(context(), closed_, ports_.memory.offsets);
  for (auto& plan : groups_) {
    if (plan.writes.empty())
      continue;
    if (plan.report.is_share_group)
      write_share_offsets(plan);
    else
      write_offsets(plan, plan.writes.begin()->first);
  }
  then(&sync_round::complete_promotions);
}

void sync_round::write_topics() {
  auto plan = plan_topics(context(), ports_.memory.missing_topics);
  ports_.memory.missing_topics = std::move(plan.missing);
  report_.topics = std::move(plan.reports);
  std::ranges::move(plan.notes, std::back_inserter(report_.notes));
  if (topics_.empty() && report_.topics.empty())
    report_.notes.emplace_back(
        "no topic at the source matches the link's patterns, of those that its user may describe");
  for (const auto& wanted : plan.changes)
    if (!image_->find_topic(wanted.name))
      report_topic(wanted.name, being_created_text);
  for_each_chunk(plan.changes, [this](const auto& topics) { ask_controller({.topics = topics}); });
  if (acls_)
    ask_controller({.acls = std::move(acls_)});
}

void sync_round::write_share_offsets(group_plan& plan) {
  auto take = [&plan](const wire::alter_share_group_offsets_response& response) {
    auto code = response.error_code;
    for (const auto& topic : response.responses)
      for (const auto& one : topic.partitions)
        code = code == 0 ? one.error_code : code;
    plan.on_written(client::broker_error(code));
  };
  stage_.ask<wire::alter_share_group_offsets_response>(
      ports_.local, client::destination::group_coordinator(plan.report.name), share_request_of(plan), take,
      [&plan](const error& why) { plan.on_written(why); });
}

/// A commit is one batch, and all offsets of a group may not fit into one.
void sync_round::write_offsets(group_plan& plan, const named_partition& first) {
  wire::offset_commit_request request;
  request.group_id = plan.report.name;
  request.link_version = report_.metadata_version;
  auto next = plan.writes.find(first);
  for (std::size_t size_bytes = 0; next != plan.writes.end() && size_bytes < link_commit_bytes; ++next) {
    const auto& [name, written] = *next;
    if (request.topics.empty() || request.topics.back().name != name.topic)
      request.topics.push_back({name.topic, {}, {}});
    // Never with the source's leader epoch, which means something else here.
    request.topics.back().partitions.push_back({name.partition.value(), written.at.value(), -1, written.metadata});
    size_bytes += offset_record_overhead_bytes + request.group_id.size() + name.topic.size() + written.metadata.size();
  }
  auto take = [this, &plan, next](const wire::offset_commit_response& response) {
    if (auto outcome = client::first_partition_error(response.topics);
        outcome != errc::none || next == plan.writes.end())
      plan.on_written(outcome);
    else
      write_offsets(plan, next->first);
  };
  stage_.ask<wire::offset_commit_response>(
      ports_.local, client::destination::group_coordinator(plan.report.name), request, take,
      [&plan](const error& why) { plan.on_written(why); }, client::offsets_by_name_version);
}

void sync_round::complete_promotions() {
  std::vector<topic_id> ids;
  for (const auto& name : closed_)
    if (has_all_groups_ && std::ranges::none_of(groups_, [&](const auto& one) { return one.delays_promotion(name); }))
      ids.push_back(image_->find_topic(name)->id);
  for_each_chunk(ids, [this](const auto& promoted) { ask_controller({.promoted = promoted}); });
  then(&sync_round::finish);
}

void sync_round::report_groups() {
  auto& memory = ports_.memory;
  memory.offsets.clear();
  for (auto& plan : groups_) {
    auto note = [&](const std::string& text) { report_.notes.push_back("group '" + plan.report.name + "': " + text); };
    if (auto max_bytes = ports_.environment.offset_metadata_max_bytes;
        std::cmp_greater(plan.longest_metadata_bytes, max_bytes))
      note(long_metadata_text(plan.longest_metadata_bytes, max_bytes));
    if (plan.keeps_missing && !plan.report.has_moved)
      note("it has offsets here that the source lacks; if it is to start over, delete them here too");
    if (!plan.missing.empty())
      memory.offsets[plan.report.name] = std::move(plan.missing);
    if (plan.report.partitions > 0 || !plan.report.obstacle.empty())
      report_.groups.push_back(std::move(plan.report));
  }
  report_last_known_groups();
}

/// Those that this round could not list. One that it lists but cannot read is only remembered.
void sync_round::report_last_known_groups() {
  auto& known = ports_.memory.groups;
  auto elapsed_ms = began_ms_ - std::exchange(ports_.memory.began_ms, began_ms_);
  auto has_mirrors =
      std::ranges::any_of(topics_of_link(*image_, link_.name), [](const auto& one) { return one->is_mirror(); });
  const metadata::name_filter filter{link_.settings.groups, link_.settings.excluded_groups};
  std::erase_if(known, [&](const auto& one) {
    auto found = survey_.source_groups.find(one.first);
    return !has_mirrors || !filter.matches(one.first)
           || (found == survey_.source_groups.end() ? report_.is_source_reachable && has_all_groups_
                                                    : found->second.is_read);
  });
  for (auto& [name, group] : known) {
    group.stale_ms += std::max<std::int64_t>(elapsed_ms, 1);
    group.problem.clear();
    group.obstacle.clear();
  }
  auto unreported = known;
  for (const auto& group : report_.groups) {
    unreported.erase(group.name);
    if (group.partitions > 0)
      known[group.name] = group;
  }
  for (auto& [name, group] : unreported)
    report_.groups.push_back(std::move(group));
  std::ranges::sort(report_.groups, {}, &wire::group_sync_report::name);
}

void sync_round::finish() {
  if (!completes_failover_)
    report_groups();
  std::exchange(done_, {})(std::move(report_));
}

// --- helpers ---

void sync_round::ask_controller(metadata::sync_link what) {
  what.node = ports_.environment.self;
  what.name = link_.name;
  what.source_cluster_id = link_.source.cluster_id;
  stage_.add([this, what = std::move(what)](const auto& complete) {
    ports_.ask_controller(what, [this, complete, acls = what.acls](const metadata::link_reply& reply) {
      complete([&] {
        if (acls && (reply.what == errc::none || reply.what == errc::timed_out)) // it may have been committed
          audit_acls(*acls);
        if (reply.what != errc::none)
          report("change this cluster's metadata", reply.what);
        for (const auto& [name, why] : reply.topics)
          report_topic(name, why.message());
      });
    });
  });
}

void sync_round::audit_acls(const std::vector<metadata::acl_binding>& wanted) const {
  const auto& audit = ports_.environment.audit_acl;
  if (!audit)
    return;
  for (const auto& acl : wanted)
    if (!has_acl(*image_, acl))
      audit(link_.name, acl, true);
  for (const auto& acl : link_.acls)
    if (!std::ranges::binary_search(wanted, acl) && has_acl(*image_, acl))
      audit(link_.name, acl, false);
}

void sync_round::report(const std::string& what, const error& why) {
  auto text = "cannot " + what + ": " + (why.detail.empty() ? why.message() : why.detail);
  if (std::ranges::count(report_.problems, text) == 0)
    report_.problems.push_back(std::move(text));
}

void sync_round::report_topic(const std::string& name, std::string problem) {
  auto found = std::ranges::lower_bound(report_.topics, name, {}, &wire::topic_sync_report::name);
  if (found == report_.topics.end() || found->name != name)
    found = report_.topics.insert(found, {name});
  found->problem = std::move(problem);
}

cluster_reader sync_round::reader_of(cluster_requests& cluster, bool reads_groups) {
  const auto* where = &cluster == &ports_.source ? " at the source" : " in this cluster";
  return {stage_, cluster, [this, where, reads_groups](const std::string& what, const error& why) {
            has_all_groups_ &= !reads_groups;
            report(what + where, why);
          }};
}

} // namespace troupe::mirror
