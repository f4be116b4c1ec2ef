// Whole nodes with several data directories each, on simulated disks and virtual time.
#pragma once

#include "actors/interface/native_stream.hpp"
#include "actors/remote/cluster_connection.hpp"
#include "actors/testing/simulated_process.hpp"
#include "actors/testing/virtual_runtime.hpp"
#include "config/topology.hpp"
#include "runtime/base/check.hpp"
#include "runtime/wire/alter_replica_log_dirs.hpp"
#include "runtime/wire/describe_log_dirs.hpp"
#include "runtime/wire/metadata.hpp"

#include <troupe/troupe.hpp>

#include <cstdlib>
#include <deque>

namespace troupe::test {

class directory_cluster {
public:
  struct host {
    host(const config::node_options& given, testing::virtual_runtime& runtime, simulated::simulated_network& network)
        : options(testing::on_small_disk(given)), disk(runtime.random.next()),
          process(runtime.jobs, given.node_id - 1, &network) {}

    config::node_options options;
    simulated_file_system disk;
    testing::simulated_process process;
  };

  /// Each node has the directories data, disk2 and disk3.
  explicit directory_cluster(int nodes, std::uint64_t seed = 1)
      : runtime(seed, std::getenv("TEST_LOG") ? "info" : "off"), network_(runtime.system, seed, {}) {
    std::string text = "journal_file_bytes = '32MiB'\nlog_scan_interval_ms = 0\n";
    for (int i = 0; nodes > 1 && i < nodes; ++i)
      text += "[[node]]\n";
    auto topology = config::parse_topology(text, "topology", {});
    CHECK(topology.has_value());
    for (const auto& options : topology->nodes)
      hosts_.emplace_back(options, runtime, network_).options.extra_data_directories = "disk2,disk3";
    acceptor_ = runtime.system.spawn(
        [this]() -> caf::behavior { return {[this](const open_stream& request) { connect(request); }}; });
    connection_ = remote::connect_in_node(runtime.system, acceptor_, security::principal::internal());
    auto access = connection_->access();
    access.clock = &runtime.clock;
    access.run_until = std::bind_front(&testing::virtual_runtime::run_until, &runtime);
    access.own_threads = false;
    client_.emplace(access);
  }

  ~directory_cluster() {
    client_.reset();
    connection_.reset();
    caf::anon_send_exit(acceptor_, caf::exit_reason::user_shutdown);
    for (auto& one : hosts_)
      one.process.crash();
    runtime.wind_down();
  }

  host& node(int id) { return hosts_.at(static_cast<std::size_t>(id - 1)); }
  admin_client admin() { return admin_client{*client_}; }

  bool eventually(const std::function<bool()>& done) {
    for (int i = 0; i < 1'200 && !done(); ++i)
      runtime.advance(std::chrono::milliseconds{50});
    return done();
  }

  /// Kills the node first if it runs. Returns why it refuses to start.
  std::string launch(int id) {
    node(id).process.crash();
    auto started =
        node(id).process.start(node(id).options, node(id).disk, {nullptr, &runtime.clock, runtime.random.next()});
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

  /// DescribeLogDirs as "data: t-0 t-3; disk2: failed; disk3: t-1 t-0(future)".
  std::string layout(int broker) {
    auto response = admin().call_broker<wire::describe_log_dirs_response>(broker, wire::describe_log_dirs_request{});
    std::string text;
    for (const auto& directory : response.value_or(wire::describe_log_dirs_response{}).results) {
      text += (text.empty() ? "" : "; ") + directory.log_dir + ":" + (directory.error_code == 0 ? "" : " failed");
      for (const auto& topic : directory.topics)
        for (const auto& one : topic.partitions)
          text += " " + topic.name + "-" + std::to_string(one.partition_index) + (one.is_future_key ? "(future)" : "");
    }
    return text;
  }

  bool reaches(int broker, const std::string& wanted) {
    return eventually([&] { return layout(broker) == wanted; });
  }

  /// The name of the error code.
  std::string move(int broker, const std::string& topic, std::int32_t index, const std::string& directory) {
    wire::alter_replica_log_dirs_request request;
    request.dirs = {{directory, {{topic, {index}}}}};
    auto response = admin().call_broker<wire::alter_replica_log_dirs_response>(broker, request);
    if (!response)
      return "no response";
    return std::string{wire::name(static_cast<wire::error_code>(response->results.at(0).partitions.at(0).error_code))};
  }

  void throttle_moves(int broker, const std::string& rate) {
    auto done = admin().alter_configs({admin_client::resource_type::broker, std::to_string(broker)},
                                      {{"replica.alter.log.dirs.io.max.bytes.per.second", rate}});
    CHECK(done && done->ok());
    runtime.advance(std::chrono::milliseconds{500});
  }

  void break_disk(int id, const std::string& directory) { node(id).disk.fail_always("", directory, errc::io_error); }

  /// How many entries there are in a directory of a node's disk.
  std::size_t entries(int id, const std::string& path) {
    return node(id).disk.list(path).value_or(std::vector<std::string>{}).size();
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
