#define CAF_SUITE node_tree
#include "caf/test/unit_test.hpp"

#include "actors/admin/admin_listener.hpp"
#include "actors/interface/native_stream.hpp"
#include "actors/kafka/share/share_sessions.hpp"
#include "actors/node/node_supervisor.hpp"
#include "actors/supervision/tree.hpp"
#include "tests/integration/peer/peer_node.hpp"
#include "tests/integration/remote/asker.hpp"
#include "tests/integration/remote/relay.hpp"
#include "tests/integration/supervision/actor_census.hpp"

#include <filesystem>
#include <future>
#include <thread>

#include <caf/io/network/default_multiplexer.hpp>
#include <unistd.h>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

namespace tree = troupe::supervision::tree;
using test::actor_census;
using troupe::supervision::child_spec;
using troupe::supervision::restart_policy;
using names = std::set<std::string>;

template <class F>
bool eventually(F condition) {
  for (auto end = std::chrono::steady_clock::now() + 30s; !condition(); std::this_thread::sleep_for(5ms))
    if (std::chrono::steady_clock::now() > end)
      return false;
  return true;
}

std::vector<const child_spec*> with_object_store() {
  std::vector<const child_spec*> all{tree::all.begin(), tree::all.end()};
  all.insert(all.end(), {&tree::tier_reader, &tree::tier_manager});
  return all;
}

const auto all_kinds = with_object_store();

bool is_within(const child_spec* spec, const child_spec& ancestor) {
  return spec && (spec == &ancestor || is_within(spec->parent, ancestor));
}

/// The kinds of actors that terminate when this one fails.
names declared_casualties(const child_spec& failed) {
  names all;
  for (const auto* spec : all_kinds)
    if (is_within(spec, failed) || failed.policy == restart_policy::exit
        || (failed.policy == restart_policy::restart_all && !is_within(spec, tree::admin_listener)))
      all.emplace(spec->name);
  return all;
}

names casualties_since(const test::actors_by_name& before) {
  names all;
  auto now = actor_census::running();
  for (const auto* spec : all_kinds)
    for (std::string name{spec->name}; const auto& actor : before.at(name))
      if (!now[name].contains(actor))
        all.insert(name);
  return all;
}

struct census_config : peer::peer_system_config {
  census_config() { load<caf::scheduler::coordinator<actor_census>>(); }
};

peer::peer_settings passive_peer() {
  auto settings = peer::settings_of(2);
  settings.cluster_id.clear();
  return settings;
}

/// A node with real sockets that is the only voter of its cluster, and a peer that never dials.
struct fixture {
  fixture() {
    CAF_REQUIRE(::mkdtemp(path.data()) != nullptr);
    options.data_directory = path + "/data";
    options.object_store = "file://" + path + "/objects";
    std::filesystem::create_directory(path + "/objects");
    options.journal_file_bytes = 32 << 20;
    options.offsets_topic_num_partitions = 1;
    options.transaction_state_log_num_partitions = 1;
    options.group_consumer_session_timeout_ms = 3'600'000;
    options.metrics_group_interval_ms = 3'600'000; // a sample would add short-lived connections to the census
    options.admin_listener = "127.0.0.1:" + std::to_string(admin_port);
    options.listeners[0].port = test::free_port();
    options.voters = {{1, "127.0.0.1", test::free_port()}};
    options.peers = {options.voters[0], {2, "127.0.0.1", other.port()}};
    options.peer_listener = "127.0.0.1:" + std::to_string(options.voters[0].port);
  }
  ~fixture() {
    caf::anon_send(root, stop_node{});
    self->wait_for(root);
    for (auto socket : sockets)
      ::close(socket);
    std::filesystem::remove_all(path);
  }

  void start() {
    node_ports ports{&storage::posix_file_system(), &clock, ++seed};
    ports.own_threads = false;
    auto parts = open_node(options, ports);
    CAF_REQUIRE(parts);
    log = parts->watch.supervision;
    node_events events;
    events.ready = [this](const node_access& ready) { access = ready, is_ready = true; };
    events.restarting = [this](const std::string&) { is_ready = false, ++restarts; };
    events.ended = [this](const std::string&) { is_ready = false, ++exits; };
    root = system.spawn(node_supervisor, std::make_shared<node_parts>(std::move(*parts)), events);
  }

  caf::actor find(const child_spec& spec) {
    caf::actor found;
    self->request(root, caf::infinite, find_child{std::string{spec.name}})
        .receive([&](caf::strong_actor_ptr& actor) { found = caf::actor_cast<caf::actor>(actor); },
                 [](const caf::error&) { CAF_FAIL("the root has terminated"); });
    return found;
  }

  /// Adds the admin listener and its connections to the census, and connects if it has none.
  void visit_admin_listener() {
    auto handle = find(tree::admin_listener);
    CAF_REQUIRE(handle != nullptr);
    auto* listener = caf::actor_cast<admin::admin_listener_actor*>(handle);
    auto count = std::make_shared<std::promise<std::size_t>>();
    auto connections = count->get_future();
    run_on(listener->state->server().loop(), [count, listener] {
      actor_census::add(listener);
      const auto& open = listener->state->server().connections();
      for (const auto& connection : open)
        actor_census::add(caf::actor_cast<caf::scheduled_actor*>(connection));
      count->set_value(open.size());
    });
    if (connections.get() == 0)
      connect(admin_port);
  }

  void connect(std::uint16_t port) {
    if (auto socket = caf::io::network::new_tcp_connection("127.0.0.1", port))
      sockets.push_back(*socket);
  }

  /// The member is stored, so every later incarnation of its shard starts the group's actor by itself.
  bool join_group() {
    coordinator::consumer_heartbeat join;
    join.who.member = "m";
    join.rebalance_timeout_ms = 1'000;
    join.topics.emplace();
    join.owned.emplace();
    caf::scoped_actor client{system, true};
    caf::anon_send(access.sessions.groups, group_request{{}, "g", join, caf::actor_cast<group_client>(client)});
    auto has_joined = false;
    client->receive([&](const group_reply& reply) { has_joined = reply.code == errc::none; }, caf::after(30s) >> [] {});
    return has_joined;
  }

  /// Asks for the actors that start on demand. True if every kind is running.
  bool populate() {
    if (!is_ready || log->count().waiting > 0)
      return false;
    visit_admin_listener();
    if (auto gate = find(tree::peer_gate)) // it has its own thread
      actor_census::add(caf::actor_cast<caf::scheduled_actor*>(gate));
    auto running = actor_census::running();
    auto lacks = [&](const child_spec* spec) { return running[std::string{spec->name}].empty(); };
    if (lacks(&tree::group_coordinator))
      caf::anon_send(access.sessions.groups, group_request{{}, "g", coordinator::find_coordinator{}, {}});
    if (lacks(&tree::connection))
      connect(options.listeners[0].port);
    if (!has_member)
      has_member = join_group();
    if (lacks(&tree::transaction_coordinator))
      caf::anon_send(access.sessions.transactions,
                     transaction_request{{}, {}, coordinator::create_transaction_topic{}, {}});
    // On a partition that is not killed. Every request postpones its idle timeout.
    caf::anon_send(
        access.sessions.shares->manager(),
        share_request{{"workers", jobs}, {}, std::make_shared<share_promise>(share_client{}, request_tag{})});
    if (lacks(&tree::log_cleaner)) {
      compaction_wanted of_missing_segment;
      of_missing_segment.order.segments.emplace_back();
      caf::anon_send(access.partitions, std::move(of_missing_segment));
    }
    if (lacks(&tree::native_connection))
      caf::anon_send(access.native_listener, open_stream{node_id{1}, {}, caf::actor_cast<caf::actor>(self)});
    if (lacks(&tree::seed_dialer)) {
      caf::anon_send(find(tree::peer_gate), peers_wanted{{other.address()}, {{"127.0.0.1", other.port()}}});
      caf::anon_send(find(tree::peer_gate), peers_wanted{{other.address()}});
    }
    return std::ranges::none_of(all_kinds, lacks);
  }

  /// Waits until the tree is complete, the peer is connected, and a write lands behind all earlier ones.
  void check_healthy() {
    CAF_REQUIRE(eventually([this] { return is_ready.load(); }));
    test::asker client{system, {access.partitions, access.sessions.controller, access.sessions.producer_ids}};
    CAF_REQUIRE(written > 0 || eventually([&] { return client.create("orders") == errc::none; }));
    CAF_REQUIRE(written > 0 || eventually([&] { return client.create("jobs") == errc::none; }));
    CAF_REQUIRE(client.partition("jobs") != nullptr);
    jobs = {client.view()->image->find_topic("jobs")->id, partition_id{0}};
    CAF_REQUIRE(eventually([this] { return populate(); }));
    append_reply reply;
    CAF_REQUIRE(eventually([&] { return (reply = client.append("orders", "x")).code == errc::none; }));
    CAF_CHECK_EQUAL(reply.base_offset.value(), written++);
    orders = client.partition("orders").address();
    CAF_CHECK(other.in().wait_for(node_id{1}, true));
  }

  /// "ended disk", "restarted partition"
  std::vector<std::string> events_after(std::size_t number) const {
    std::vector<std::string> all;
    for (const auto& event : log->events(SIZE_MAX, number))
      all.push_back(std::string{name(event.what)} + " " + event.actor.substr(0, event.actor.find(' ')));
    return all;
  }

  void check_failure_of(const child_spec& victim) {
    const auto& failed = victim.policy == restart_policy::escalate ? *victim.parent : victim;
    std::vector<std::string> events;
    if (!failed.name.ends_with("connection")) // connections are not logged
      events.push_back("ended " + std::string{failed.name});
    if (failed.policy == restart_policy::restart)
      events.push_back("restarted " + std::string{failed.name});
    auto casualties = declared_casualties(failed);
    if (casualties.contains("peer_link"))
      other.in().clear();
    auto before = actor_census::running();
    auto logged = log->events(SIZE_MAX).size();
    restarts = exits = 0;
    // Not the partition of __consumer_offsets, whose coordinator is replaced with it.
    auto actor = &victim == &tree::partition ? orders : *before.find(victim.name)->second.begin();
    caf::anon_send_exit(actor, caf::exit_reason::kill);
    CAF_CHECK(eventually([&] { return casualties_since(before) == casualties && events_after(logged) == events; }));
    if (failed.policy == restart_policy::exit) {
      self->wait_for(root);
      start();
      events.clear();
      logged = 0;
    }
    check_healthy();
    CAF_CHECK_EQUAL(casualties_since(before), casualties);
    CAF_CHECK_EQUAL(events_after(logged), events);
    CAF_CHECK_EQUAL(restarts.load(), failed.policy == restart_policy::restart_all ? 1 : 0);
    CAF_CHECK_EQUAL(exits.load(), failed.policy == restart_policy::exit ? 1 : 0);
  }

  std::string path = "/tmp/troupe-tree-XXXXXX";
  peer::peer_node other{passive_peer()};
  std::uint16_t admin_port = test::free_port();
  config::node_options options;
  system_clock clock;
  census_config system_config;
  caf::actor_system system{system_config};
  caf::scoped_actor self{system, true};
  node_supervisor_actor root;
  supervision_log_ptr log;
  node_access access; ///< may be read while is_ready
  std::atomic<bool> is_ready = false;
  std::atomic<int> restarts = 0;
  std::atomic<int> exits = 0;
  caf::actor_addr orders;
  topic_partition jobs;
  std::vector<int> sockets;
  bool has_member = false;
  std::uint64_t seed = 0;
  std::int64_t written = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(node_tree_tests, fixture)

CAF_TEST(killing each kind of actor causes exactly the declared restarts) {
  start();
  check_healthy();
  for (const auto& [kind, actors] : actor_census::running())
    if (!actors.empty() && kind != tree::node.name && kind != "scheduled_actor") // CAF's default name
      if (std::ranges::count(all_kinds, std::string_view{kind}, &child_spec::name) != 1)
        CAF_CHECK(kind == "config_server" || kind == "spawn_server"); // CAF's own
  for (const auto* victim : all_kinds) {
    CAF_MESSAGE("killing " << std::string{victim->name});
    check_failure_of(*victim);
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
