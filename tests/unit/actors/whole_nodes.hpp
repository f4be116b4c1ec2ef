// Whole nodes and a client, on simulated disks, a simulated object store and virtual time.
#pragma once

#include "actors/interface/native_stream.hpp"
#include "actors/remote/cluster_connection.hpp"
#include "actors/testing/simulated_process.hpp"
#include "actors/testing/virtual_runtime.hpp"
#include "config/topology.hpp"
#include "runtime/wire/metadata.hpp"

#include <troupe/check.hpp>
#include <troupe/troupe.hpp>

#include <cstdlib>
#include <deque>

namespace troupe::test {

class whole_nodes {
public:
  struct host {
    host(const config::node_options& given, testing::virtual_runtime& runtime, simulated::simulated_network& network)
        : options(testing::on_small_disk(given)), disk(runtime.random.next()),
          process(runtime.jobs, given.node_id - 1, &network), store(runtime.store.open()) {}

    config::node_options options;
    simulated_file_system disk;
    testing::simulated_process process;
    std::shared_ptr<objects::simulated_object_store> store;
  };

  /// `settings`: lines of the topology that apply to every node.
  whole_nodes(int nodes, const std::string& settings, std::uint64_t seed = 1)
      : runtime(seed, std::getenv("TEST_LOG") ? "info" : "off"), network_(runtime.system, seed, {}) {
    std::string text = "journal_file_bytes = '32MiB'\nlog_scan_interval_ms = 0\n" + settings;
    for (int i = 0; nodes > 1 && i < nodes; ++i)
      text += "[[node]]\n";
    auto topology = config::parse_topology(text, "topology", {});
    CHECK(topology.has_value());
    for (const auto& options : topology->nodes)
      hosts_.emplace_back(options, runtime, network_);
    acceptor_ = runtime.system.spawn(
        [this]() -> caf::behavior { return {[this](const open_stream& request) { connect(request); }}; });
    connection_ = remote::connect_in_node(runtime.system, acceptor_, security::principal::internal());
    auto access = connection_->access();
    access.clock = &runtime.clock;
    access.run_until = std::bind_front(&testing::virtual_runtime::run_until, &runtime);
    access.own_threads = false;
    client_.emplace(access);
  }

  ~whole_nodes() {
    client_.reset();
    connection_.reset();
    caf::anon_send_exit(acceptor_, caf::exit_reason::user_shutdown);
    for (auto& one : hosts_)
      one.process.crash();
    runtime.wind_down();
  }

  host& node(int id) { return hosts_.at(static_cast<std::size_t>(id - 1)); }
  const cluster& client() const { return *client_; }
  admin_client admin() { return admin_client{*client_}; }

  bool eventually(const std::function<bool()>& done) {
    for (int i = 0; i < 1'200 && !done(); ++i)
      runtime.advance(std::chrono::milliseconds{50});
    return done();
  }

  /// Kills the node first if it runs. Returns why it refuses to start. `other_disk` must outlive this object.
  std::string launch(int id, simulated_file_system* other_disk = nullptr) {
    node(id).process.crash();
    auto started = node(id).process.start(
        node(id).options, other_disk ? *other_disk : node(id).disk,
        {.clock = &runtime.clock, .seed = runtime.random.next(), .object_store = node(id).store});
    return started ? "" : started.error().message();
  }

  void restart(int id) {
    CHECK(launch(id).empty());
    CHECK(eventually([&] { return node(id).process.access() != nullptr; }));
  }

  void start() {
    for (auto& one : hosts_)
      CHECK(launch(one.options.node_id).empty());
    CHECK(eventually([&] { return std::ranges::all_of(hosts_, [](auto& one) { return one.process.access(); }); }));
    CHECK(eventually([&] { return admin().live_brokers().value_or(std::vector<int>{}).size() == hosts_.size(); }));
  }

  void create(const std::string& topic, std::vector<std::vector<int>> replicas,
              std::map<std::string, std::string> configs = {}) {
    CHECK(admin().create_topic({topic, -1, -1, std::move(configs), std::move(replicas)}).has_value());
    CHECK(admin().await_topic(topic).has_value());
  }

  /// Acknowledged records of 1 KB whose keys count up.
  void write(const std::string& topic, int count) {
    producer writer{*client_};
    for (int i = 0; i < count; ++i)
      writer.send(topic, std::to_string(written_[topic]++), std::string(1'000, 'v'));
    CHECK(writer.flush().has_value());
  }

  /// Whether a consumer gets every acknowledged record exactly once.
  bool has_all_records(const std::string& topic) {
    std::multiset<std::string> keys, expected;
    auto read =
        client_->consume({.topics = {topic}, .until_end = true}, [&](const message& one) { keys.emplace(one.key()); })
            .wait(std::chrono::minutes{1});
    for (int i = 0; i < written_[topic]; ++i)
      expected.insert(std::to_string(i));
    return read && keys == expected;
  }

  /// As Metadata of that broker shows it.
  auto partition(int broker, const std::string& topic, std::int32_t index = 0) {
    wire::metadata_request request;
    request.topics.emplace().emplace_back().name = topic;
    auto response = admin().call_broker<wire::metadata_response>(broker, request);
    CHECK(response.has_value());
    return response->topics.at(0).partitions.at(static_cast<std::size_t>(index));
  }

  testing::virtual_runtime runtime;

private:
  void connect(open_stream request) {
    for (const auto& one : hosts_)
      if (one.process.access() && (request.broker < node_id{0} || request.broker == node_id{one.options.node_id})) {
        request.broker = node_id{one.options.node_id};
        return caf::anon_send(one.process.access()->native_listener, std::move(request));
      }
    caf::anon_send(request.client, stream_frame::closing("the node is not running"));
  }

  simulated::simulated_network network_;
  std::deque<host> hosts_;
  caf::actor acceptor_;
  std::optional<remote::cluster_connection> connection_;
  std::optional<cluster> client_;
  std::map<std::string, int> written_;
};

} // namespace troupe::test
