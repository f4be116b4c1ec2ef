// Whole nodes with several data directories each.
#pragma once

#include "runtime/wire/alter_replica_log_dirs.hpp"
#include "runtime/wire/describe_log_dirs.hpp"
#include "tests/unit/actors/whole_nodes.hpp"

namespace troupe::test {

class directory_cluster : public whole_nodes {
public:
  /// Each node has the directories data, disk2 and disk3.
  explicit directory_cluster(int nodes, std::uint64_t seed = 1) : whole_nodes(nodes, "", seed) {
    for (int id = 1; id <= nodes; ++id)
      node(id).options.extra_data_directories = "disk2,disk3";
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
};

} // namespace troupe::test
