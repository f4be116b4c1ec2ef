#include "tests/simulation/disasters/recovery.hpp"

#include "actors/operations/actor/actor_reset.hpp"
#include "actors/operations/election_preview.hpp"
#include "runtime/recovery/markers.hpp"
#include "runtime/wire/raft_voters.hpp"
#include "tests/simulation/applications/applications.hpp"

namespace troupe::simulation::cluster {

namespace {

/// Longer than an election takes, and than a broker needs to tell the controller what it has lost.
constexpr std::int64_t leaderless_patience_ms = 3'000;

std::string add_missing_voters(driver& runs, site& at) {
  std::string missing;
  runs.with_admin(at, [&](admin_client& admin) {
    auto quorum = admin.describe_quorum();
    if (!quorum)
      missing = quorum.error().message();
    for (const auto& voter : at.drawn.nodes.front().voters)
      if (quorum && std::ranges::count(quorum->voters, voter.node_id, &admin_client::quorum_member::id) == 0) {
        missing = std::to_string(voter.node_id) + " does not vote";
        static_cast<void>(admin.call_any<wire::add_raft_voter_response>(
            wire::add_raft_voter_request{{}, 2'000, voter.node_id, {}, {}}));
      }
  });
  return missing;
}

admin_client::partitions_by_topic leaderless_in(const metadata::metadata_image& image) {
  admin_client::partitions_by_topic found;
  image.for_each_topic([&](const metadata::topic& topic) {
    for (partition_id id{0}; const auto* state = topic.find_partition(id); ++id)
      if (state->leader == metadata::no_leader)
        found[topic.name].push_back(id);
  });
  return found;
}

admin_client::partitions_by_topic await_clean_elections(driver& runs, const site& at) {
  runs.run_until([&] { return leaderless_in(at.image()).empty(); }, leaderless_patience_ms);
  return leaderless_in(at.image());
}

bool is_serving(const site& at, const member& node) {
  const auto* broker = at.image().find_broker(node.id());
  return node.is_ready() && (!node.is_broker() || (broker && !broker->fenced));
}

/// The dry run lists what a replica that is offline would lose.
void note_listed_losses(driver& runs, site& at, const std::vector<operations::election_preview>& previews) {
  for (const auto& one : previews)
    for (const auto& replica : one.replicas)
      if (!replica.log && one.leader >= 0)
        runs.world.records.listed(at.drawn.name, [&](const place& where, std::int64_t offset) {
          return where == place{original_of(one.topic), one.partition.value()} && offset >= replica.loses_from.value();
        });
}

void elect_uncleanly(driver& runs, site& at, const admin_client::partitions_by_topic& partitions) {
  if (partitions.empty())
    return;
  runs.note("operator: unclean elections in " + std::to_string(partitions.size()) + " topics");
  runs.with_admin(at, [&](admin_client& admin) {
    if (auto previews = operations::preview_elections(admin, partitions, true)) {
      note_listed_losses(runs, at, *previews);
      static_cast<void>(admin.elect_leaders(partitions, true));
    }
  });
}

using open_transactions = std::map<std::tuple<std::string, partition_id, offset>, admin_client::producer_info>;

/// Those that a coordinator is going to end have no producer id.
result<open_transactions> find_hanging(admin_client& admin, const site& at) {
  auto topics = admin.list_topics();
  auto running = topics.and_then([&](const auto&) {
    return admin.list_transactions({"Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence"});
  });
  if (!running)
    return fail(std::move(running));
  open_transactions found;
  for (const auto& topic : *topics) {
    if (const auto* known = at.image().find_topic(topic.name); !known || known->is_mirror())
      continue;
    auto producers = admin.describe_producers(topic);
    if (!producers)
      return fail(std::move(producers));
    for (auto one : *producers)
      if (one.transaction_start != no_offset) {
        if (std::ranges::count(*running, one.producer, &admin_client::transaction_listing::producer) > 0)
          one.producer = no_producer_id;
        found[{topic.name, one.partition, one.transaction_start}] = one;
      }
  }
  return found;
}

} // namespace

result<recovery::recovery_plan> recover_quorum(member& survivor) {
  auto planned = recovery::plan_recovery(survivor.disk(), survivor.options().data_directory, survivor.id(),
                                         survivor.clock().wall());
  if (auto done = planned.and_then([&](const auto& plan) { return recovery::recover(survivor.disk(), plan); }); !done)
    return fail(std::move(done));
  planned->lock.reset();
  return planned;
}

result<void> rejoin_quorum(member& one, const cluster_lineage& lineage) {
  const auto& directory = one.options().data_directory;
  return recovery::write_marker(one.disk(), directory, recovery::marker::fenced, lineage)
      .and_then([&] { return recovery::plan_rejoin(one.disk(), directory, one.id()); })
      .and_then([&](const auto& plan) { return recovery::rejoin(one.disk(), plan); });
}

std::set<place> elect_early(driver& runs, site& at, const std::vector<member*>& survivors) {
  const auto partitions = await_clean_elections(runs, at);
  std::set<place> abandoned;
  for (const auto& [topic, ids] : partitions)
    for (auto id : ids) {
      const auto& replicas = at.image().find_topic(topic)->find_partition(id)->replicas;
      auto serves = [&](const member* node) {
        return is_serving(at, *node) && std::ranges::count(replicas, node->id()) > 0;
      };
      if (std::ranges::none_of(survivors, serves))
        abandoned.insert({original_of(topic), id.value()});
    }
  elect_uncleanly(runs, at, partitions);
  return abandoned;
}

void await_leaders(driver& runs, site& at) {
  runs.await("all brokers", [&] {
    auto serves = [&](const member* node) { return is_serving(at, *node); };
    return std::ranges::all_of(at.present_nodes(), serves) ? "" : at.faults.what_is_missing();
  });
  runs.await("all leaders", [&] {
    const auto partitions = await_clean_elections(runs, at);
    elect_uncleanly(runs, at, partitions);
    return partitions.empty() ? "" : at.faults.what_is_missing();
  });
}

void await_service(driver& runs, site& at) {
  await_leaders(runs, at);
  runs.await("all replicas", [&] { return at.faults.what_is_missing(); });
  runs.await("all voters", [&] { return add_missing_voters(runs, at); });
}

void abort_hanging_transactions(driver& runs, site& at) {
  open_transactions before;
  runs.await_admin(at, "the end of all transactions", [&](admin_client& admin) {
    return find_hanging(admin, at).and_then([&](const open_transactions& found) -> result<void> {
      for (const auto& [name, one] : found)
        if (auto earlier = before.find(name);
            one.producer != no_producer_id && earlier != before.end() && earlier->second.producer == one.producer) {
          runs.note("operator: aborts the transaction at offset " + std::to_string(one.transaction_start.value())
                    + " of " + std::get<0>(name));
          static_cast<void>(admin.abort_hanging_transaction(std::get<0>(name), one));
        }
      before = found;
      return found.empty() ? result<void>{} : fail(errc::busy, "one is open in " + std::get<0>(found.begin()->first));
    });
  });
}

void reset_placed_actor(driver& runs, site& at) {
  if (at.image().actors().contains(actor_name))
    runs.await_admin(at, "the reset of the actor", [&](admin_client& admin) {
      return operations::plan_actor_reset(admin, actor_name, admin_requests::start_point{})
          .and_then([&](const operations::actor_reset& plan) {
            for (const auto& [partition, from] : plan.offsets.value().at(at.drawn.topic_of(workload::input).name))
              runs.actor_resets.emplace(partition.value(), from.value());
            return reset_actor(admin, plan);
          });
    });
}

} // namespace troupe::simulation::cluster
