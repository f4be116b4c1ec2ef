// Seeded runs of one group with members of both protocols that crash and restart, lost responses, refused writes,
// compaction and coordinator failovers.
#define CAF_SUITE coordinator_ownership_runs
#include "caf/test/unit_test.hpp"

#include "runtime/coordinator/consumer/classic_payloads.hpp"
#include "runtime/coordinator/record_codec.hpp"
#include "tests/support/seeds.hpp"
#include "tests/unit/runtime/coordinator/group_story.hpp"

using namespace troupe;
using namespace troupe::coordinator;

namespace {

constexpr std::int32_t session_ms = 4'000;
constexpr std::int64_t step_ms = 100;

enum class next_request { join, sync, heartbeat };

/// A correct client: it gives up its partitions before the coordinator can consider its session expired.
struct model_client {
  member_name who;
  bool is_classic = false;
  std::int64_t lease_from_ms = 0;
  std::int32_t epoch = 0;
  partition_set owned{};
  partition_set assigned{};               ///< it revokes the rest of `owned` some time later
  next_request next = next_request::join; ///< for the consumer protocol, join means a full heartbeat
  std::vector<sync_group::assignment> plan{};
  std::optional<commit_offsets> zombie{}; ///< a delayed commit for a partition that it has revoked
  ticket waiting = 0;
  std::int64_t sent_ms = 0;
};

class ownership_run {
public:
  explicit ownership_run(std::uint64_t seed)
      : seed_(seed), random_(seed),
        story_(
            {.initial_rebalance_delay_ms = 200, .min_session_timeout_ms = 1, .consumer_session_timeout_ms = session_ms},
            seed) {}

  /// Returns how often the group changed its type while it had owners.
  int run() {
    story_.hold(true);
    clients_.resize(2 + random_.below(3));
    for (auto& client : clients_) {
      if (random_.one_in(3))
        client.who.instance = std::to_string(random_.next());
      restart(client);
    }
    for (int i = 0; i < 400; ++i) {
      inject_fault();
      step(true);
    }
    story_.hold(false);
    for (int i = 0; i < 200; ++i)
      step(false);
    require(owned_partitions() == static_cast<std::size_t>(partitions_), "a partition has no owner in the end");
    require(story_.shard().listing_of("g")->state == group_state::stable, "the group does not settle");
    return migrations_;
  }

private:
  void require(bool holds, const char* otherwise) const {
    if (!holds)
      CAF_FAIL("seed " << seed_ << ": " << otherwise);
  }

  std::size_t owned_partitions() const {
    std::set<topic_partition> all;
    for (const auto& client : clients_)
      for (const auto& one : client.owned)
        require(all.insert(one).second, "a partition has two owners");
    return all.size();
  }

  void restart(model_client& client) {
    auto is_classic = seed_ % 3 != 0 && !random_.one_in(3);
    client = {{is_classic ? "" : std::to_string(random_.next()), client.who.instance}, is_classic, story_.now().ms};
  }

  void inject_fault() {
    auto& client = clients_[random_.below(clients_.size())];
    if (random_.one_in(25)) {
      auto leave = group_story::first_heartbeat(client.who);
      leave.epoch = client.who.instance ? -2 : -1;
      if (!random_.one_in(4))
        story_.ask(client.is_classic ? group_command{leave_group{{client.who}}} : leave);
      restart(client);
    }
    if (random_.one_in(40)) {
      if (random_.one_in(2))
        story_.compact();
      story_.fail_over(random_.below(3));
      for (auto& one : clients_)
        if (one.waiting && !story_.answer(one.waiting))
          lose_response(one);
    }
    if (random_.one_in(100))
      story_.cluster().resize("t", ++partitions_);
    while (story_.waiting_writes() > 0 && random_.one_in(2))
      story_.settle(random_.one_in(8) ? errc::coordinator_not_available : errc::none);
  }

  void step(bool is_faulty) {
    story_.pass(step_ms);
    for (auto& client : clients_) {
      if (const auto* answer = story_.answer(client.waiting); answer && is_faulty && random_.one_in(15))
        lose_response(client);
      else if (answer)
        receive(client, *answer);
      if (story_.now().ms - client.lease_from_ms >= session_ms && !client.owned.empty()) {
        client.owned = client.assigned = {};
        client.next = next_request::join;
      }
      if (random_.one_in(4))
        revoke(client);
      if (client.zombie && client.zombie->generation < client.epoch) {
        auto code = story_.ask_code(*std::exchange(client.zombie, {}));
        require(code != "none" && code != "waits", "a former owner's commit is accepted");
      }
      if (!client.waiting && !random_.one_in(4)) {
        client.sent_ms = story_.now().ms;
        client.waiting = story_.ask(client.is_classic ? classic_request(client) : consumer_request(client));
      }
    }
    auto has_owners = owned_partitions() > 0;
    if (auto group = story_.shard().listing_of("g"); group && std::exchange(type_, group->type) != group->type)
      migrations_ += has_owners;
  }

  static void lose_response(model_client& client) {
    client.waiting = 0;
    if (!client.is_classic || client.next == next_request::sync)
      client.next = next_request::join;
  }

  static void revoke(model_client& client) {
    if (client.owned == client.assigned)
      return;
    for (const auto& one : client.owned)
      if (!client.is_classic && !std::ranges::binary_search(client.assigned, one))
        client.zombie = {
            client.who, client.epoch, {{{"t", one.partition.value()}, offset{1}, no_leader_epoch, "", one.topic}},
            -1,         {},           true};
    client.owned = client.assigned;
    client.next = next_request::join;
  }

  group_command consumer_request(model_client& client) const {
    consumer_heartbeat what;
    if (std::exchange(client.next, next_request::heartbeat) == next_request::join) {
      what = group_story::first_heartbeat(client.who);
      what.owned = client.owned;
      what.assignor = seed_ % 5 == 0 ? "range" : "uniform";
    }
    what.who = client.who;
    what.epoch = client.epoch;
    return what;
  }

  group_command classic_request(model_client& client) {
    if (client.next == next_request::sync)
      return sync_group{client.who, client.epoch, {}, {}, client.plan};
    if (client.next == next_request::heartbeat && !(random_.one_in(5) && is_plan_outdated()))
      return heartbeat{client.who, client.epoch};
    if (seed_ % 3 == 1) // eager rather than cooperative
      client.assigned.clear();
    client.owned = client.assigned;
    client.next = next_request::join;
    record_writer subscription{1};
    subscription.number(1).text("t").blob("").raw(encode_assignment(client.owned, story_.cluster()).view().substr(2));
    auto what = group_story::to_join(
        {.id = client.who.member, .instance = client.who.instance, .knows_ids = true, .session_ms = session_ms});
    what.protocols.front().metadata = bytes::copy_of({subscription.out.data(), subscription.out.size()});
    return what;
  }

  /// Stands for a classic leader that watches the topic.
  bool is_plan_outdated() {
    auto asked = story_.ask(describe_group{});
    if (story_.code(asked) != "none" || story_.reply<describe_group_reply>(asked).state != group_state::stable)
      return false;
    std::ptrdiff_t planned = 0;
    for (const auto& member : story_.reply<describe_group_reply>(asked).members)
      planned += std::ssize(parse_assignment(member.assignment.view(), story_.cluster())->partitions);
    return planned < partitions_;
  }

  /// Round robin, withholding what another member still owns.
  std::vector<sync_group::assignment> plan_for(const std::vector<join_group_reply::joined>& members) {
    std::map<topic_partition, std::set<std::size_t>> owners;
    for (std::size_t i = 0; i < members.size(); ++i)
      for (auto parsed = parse_subscription(members[i].metadata.view(), story_.cluster());
           const auto& one : parsed->owned)
        owners[one].insert(i);
    std::vector<sync_group::assignment> plan;
    for (std::size_t i = 0; i < members.size(); ++i) {
      partition_set share;
      for (auto number = static_cast<int>(i); number < partitions_; number += static_cast<int>(members.size()))
        if (topic_partition one{test_catalog::id_of("t"), partition_id{number}};
            owners[one].size() == owners[one].count(i))
          share.push_back(one);
      plan.push_back({members[i].who.member, encode_assignment(share, story_.cluster())});
    }
    return plan;
  }

  void receive(model_client& client, const given_answer& answer) {
    client.waiting = 0;
    if (answer.code == errc::member_id_required)
      client.who.member = std::get<join_group_reply>(answer.what).member;
    else if (answer.code == errc::rebalance_in_progress)
      client.next = next_request::join;
    else if (answer.code == errc::coordinator_not_available)
      lose_response(client);
    else if (answer.code != errc::none)
      restart(client);
    else
      accept(client, answer.what);
  }

  void accept(model_client& client, const group_answer& what) {
    client.lease_from_ms = client.sent_ms;
    if (const auto* joined = std::get_if<join_group_reply>(&what)) {
      client.who.member = joined->member;
      client.epoch = joined->generation;
      client.plan = plan_for(joined->members);
      client.next = next_request::sync;
    } else if (const auto* synced = std::get_if<sync_group_reply>(&what)) {
      client.assigned = parse_assignment(synced->assignment.view(), story_.cluster())->partitions;
      client.next = next_request::heartbeat;
    } else if (const auto* beat = std::get_if<consumer_heartbeat_reply>(&what)) {
      client.epoch = beat->epoch;
      client.assigned = beat->assignment.value_or(client.assigned);
    }
    client.owned.insert(client.owned.end(), client.assigned.begin(), client.assigned.end());
    sort_unique(client.owned);
  }

  std::uint64_t seed_;
  random_source random_;
  group_story story_;
  std::vector<model_client> clients_;
  std::int32_t partitions_ = 4;
  group_type type_ = group_type::classic;
  int migrations_ = 0;
};

} // namespace

CAF_TEST(no partition ever has two owners and in the end each has one) {
  test::seed_watch watch;
  auto migrations = 0;
  for (std::uint64_t seed = 1, last = test::seeds_wanted(80); seed <= last; ++seed) {
    watch.begins(seed);
    migrations += ownership_run{seed}.run();
  }
  CAF_CHECK_GREATER(migrations, 0);
}
