#include "cli/cluster/directory_drain.hpp"

#include "actors/admin_client/poll_timer.hpp"
#include "actors/operations/permission_check.hpp"
#include "cli/common/interruption.hpp"
#include "runtime/directories/directory_paths.hpp"
#include "runtime/metadata/configs/broker_config.hpp"
#include "runtime/metadata/security_types.hpp"
#include "runtime/wire/alter_replica_log_dirs.hpp"
#include "runtime/wire/describe_cluster.hpp"
#include "runtime/wire/describe_log_dirs.hpp"

#include <algorithm>

namespace troupe::command {

namespace {

struct stored_replica {
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t size_bytes = 0;
  std::int64_t copied_bytes = 0;
  std::string home{};
  std::string target{}; ///< empty: it is not moving
};

/// A broker's directories, seen from the one to empty.
struct directory_contents {
  std::string path; ///< as the broker spells it
  bool has_failed = false;
  bool is_cordoned = false;
  std::string other_cordons;                      ///< separated by commas
  std::map<std::string, std::int64_t> free_bytes; ///< of the others that take replicas, after the moves in progress
  std::vector<stored_replica> replicas;           ///< in it or moving into it, the largest first
};

admin_client::resource owner_of_directory(const broker_directory& which) {
  return {admin_client::resource_type::broker, std::to_string(which.broker)};
}

void add_stored_replicas(const wire::describe_log_dirs_response& response, directory_contents& to) {
  std::map<std::pair<std::string, std::int32_t>, stored_replica> all;
  for (const auto& directory : response.results)
    for (const auto& topic : directory.topics)
      for (const auto& one : topic.partitions) {
        auto& replica =
            all.try_emplace({topic.name, one.partition_index}, stored_replica{topic.name, one.partition_index})
                .first->second;
        (one.is_future_key ? replica.target : replica.home) = directory.log_dir;
        (one.is_future_key ? replica.copied_bytes : replica.size_bytes) = one.partition_size;
      }
  for (const auto& [name, replica] : all) {
    if (auto target = to.free_bytes.find(replica.target); target != to.free_bytes.end())
      target->second -= replica.size_bytes - replica.copied_bytes;
    if (replica.home == to.path || replica.target == to.path)
      to.replicas.push_back(replica);
  }
  std::ranges::stable_sort(to.replicas, std::greater{}, &stored_replica::size_bytes);
}

/// Error invalid_argument: the broker has no such directory.
result<directory_contents> describe_contents(admin_client& client, const broker_directory& which) {
  auto response = client.call_broker<wire::describe_log_dirs_response>(which.broker, wire::describe_log_dirs_request{});
  if (!response)
    return fail(std::move(response));
  if (auto allowed = kafka_result(response->error_code); !allowed)
    return fail(std::move(allowed));
  directory_contents contents;
  std::string paths;
  for (const auto& one : response->results) {
    paths += (paths.empty() ? "" : ", ") + one.log_dir;
    if (directories::is_same_path(one.log_dir, which.path)) {
      contents.path = one.log_dir;
      contents.has_failed = one.error_code != 0;
      contents.is_cordoned = one.is_cordoned;
    } else if (one.is_cordoned) {
      contents.other_cordons += (contents.other_cordons.empty() ? "" : ",") + one.log_dir;
    } else if (one.usable_bytes >= 0) {
      contents.free_bytes[one.log_dir] = one.usable_bytes;
    }
  }
  if (contents.path.empty())
    return fail(errc::invalid_argument, "broker " + std::to_string(which.broker) + " has no data directory "
                                            + which.path + "; it has " + paths);
  add_stored_replicas(*response, contents);
  return contents;
}

/// The cordon and the moves need different permissions, and one must not change without the other.
result<directory_contents> describe_for_change(admin_client& client, const broker_directory& which) {
  auto cluster = client.call_broker<wire::describe_cluster_response>(
      which.broker, wire::describe_cluster_request{.include_cluster_authorized_operations = true});
  if (!cluster)
    return fail(cluster.error().code, "broker " + std::to_string(which.broker)
                                          + " cannot be reached: " + operations::sentence_of(cluster.error()));
  for (auto needed : {metadata::acl_operation::alter, metadata::acl_operation::alter_configs})
    if ((cluster->cluster_authorized_operations & (1 << static_cast<int>(needed))) == 0)
      return fail(errc::permission_denied, "this needs Alter and AlterConfigs on the cluster; nothing was changed");
  return describe_contents(client, which);
}

/// What a broker keeps free in a directory when it accepts a move: see storage::measure_room().
result<std::int64_t> free_space_margin(admin_client& client, const broker_directory& which) {
  return client.describe_configs(owner_of_directory(which))
      .transform([](const std::vector<admin_client::config_entry>& all) {
        auto found = std::ranges::find(all, "journal.file.bytes", &admin_client::config_entry::name);
        return found == all.end() ? 0 : 2 * metadata::to_int64(found->value.value_or("")).value_or(0);
      });
}

/// The moves that are still missing. One into the directory is cancelled.
result<std::vector<stored_replica>> plan_directory_drain(admin_client& client, const broker_directory& which,
                                                         directory_contents contents) {
  auto refuse = [&](const std::string& why) {
    return fail(errc::invalid_argument, "cannot drain " + contents.path + ": " + why);
  };
  auto advice =
      "add a disk, or move replicas to other brokers with `troupe cluster drain " + std::to_string(which.broker) + '`';
  if (contents.has_failed)
    return refuse("it has failed; the broker recreates the replicas that have a leader elsewhere by itself");
  if (contents.free_bytes.empty())
    return refuse("the broker has no other data directory that works and is not cordoned; " + advice);
  auto margin_bytes = free_space_margin(client, which);
  if (!margin_bytes)
    return fail(std::move(margin_bytes));
  std::erase_if(contents.replicas, [&](const auto& one) { return contents.free_bytes.contains(one.target); });
  std::map<std::string, std::int64_t> counts;
  for (auto& replica : contents.replicas) {
    replica.target = replica.home;
    if (replica.home != contents.path)
      continue;
    // Small replicas may grow, so they are shared out in proportion to the free space.
    auto& [path, free_bytes] = *std::ranges::max_element(contents.free_bytes, {}, [&](const auto& entry) {
      auto room_bytes = entry.second - *margin_bytes;
      auto is_small = replica.size_bytes <= room_bytes / 100;
      return std::pair{is_small, is_small ? room_bytes / (counts[entry.first] + 1) : room_bytes};
    });
    if (auto room_bytes = std::max<std::int64_t>(free_bytes - *margin_bytes, 0); replica.size_bytes > room_bytes)
      return refuse(replica.topic + '-' + std::to_string(replica.partition) + " needs "
                    + operations::bytes_for_people(static_cast<double>(replica.size_bytes))
                    + ", and no other data directory would have room for more than "
                    + operations::bytes_for_people(static_cast<double>(room_bytes)) + "; free some space, " + advice);
    replica.target = path;
    free_bytes -= replica.size_bytes;
    ++counts[path];
  }
  return std::move(contents.replicas);
}

result<void> request_directory_moves(admin_client& client, std::int32_t broker,
                                     const std::vector<stored_replica>& moves) {
  if (moves.empty())
    return {};
  wire::alter_replica_log_dirs_request request;
  for (const auto& one : moves)
    request.dirs.push_back({one.target, {{one.topic, {one.partition}}}});
  auto response = client.call_broker<wire::alter_replica_log_dirs_response>(broker, request);
  if (!response)
    return fail(std::move(response));
  for (const auto& topic : response->results)
    for (const auto& one : topic.partitions)
      if (auto code = static_cast<wire::error_code>(one.error_code);
          code != wire::error_code::none && code != wire::error_code::unknown_topic_or_partition
          && code != wire::error_code::replica_not_available)
        return kafka_result(one.error_code, "broker " + std::to_string(broker) + " refused to move " + topic.topic_name
                                                + '-' + std::to_string(one.partition_index));
  return {};
}

result<void> set_cordons(admin_client& client, const broker_directory& which, const std::string& list,
                         bool validate_only) {
  return client
      .alter_configs(owner_of_directory(which), {{std::string{metadata::cordoned_directories_key}, list}},
                     validate_only)
      .and_then([](const admin_client::outcome& done) { return done.to_result(); });
}

} // namespace

result<void> start_directory_drain(admin_client& client, const broker_directory& which, bool is_dry_run) {
  auto contents = describe_for_change(client, which);
  auto plan = [&](const directory_contents& now) { return plan_directory_drain(client, which, now); };
  if (auto moves = contents.and_then(plan); !moves)
    return fail(std::move(moves));
  auto list = contents->other_cordons + (contents->other_cordons.empty() ? "" : ",") + contents->path;
  if (!contents->is_cordoned)
    if (auto cordoned = set_cordons(client, which, list, is_dry_run); !cordoned)
      return cordoned;
  if (is_dry_run)
    return operations::check_may_alter_cluster(client);
  // Replicas may have arrived before the cordon.
  return describe_contents(client, which).and_then(plan).and_then([&](const std::vector<stored_replica>& moves) {
    return request_directory_moves(client, which.broker, moves);
  });
}

result<void> wait_until_empty(admin_client& client, const broker_directory& which, std::int64_t give_up_ms,
                              progress& shown) {
  constexpr std::int64_t poll_ms = 250;
  interruption interrupted;
  std::pair<std::size_t, std::int64_t> before{SIZE_MAX, 0}; // replicas, negated bytes copied
  for (poll_timer stalled{&client, give_up_ms};; stalled.pause(poll_ms)) {
    auto contents = describe_contents(client, which);
    auto state = contents ? which.path + " has " + operations::counted(contents->replicas.size(), "replica") + " left"
                          : operations::sentence_of(contents.error());
    if (contents) {
      if (contents->has_failed || !contents->is_cordoned)
        return fail(errc::invalid_argument,
                    which.path + (contents->has_failed ? " has failed" : " is no longer cordoned"));
      if (contents->replicas.empty())
        return {};
      if (std::ranges::all_of(contents->replicas, [](const auto& one) { return one.target.empty(); }))
        return fail(errc::invalid_argument,
                    state + ", and none is moving; see the broker's log, then run this command again");
      std::pair<std::size_t, std::int64_t> left{contents->replicas.size(), 0};
      for (const auto& one : contents->replicas)
        left.second -= one.copied_bytes;
      if (std::exchange(before, left) > left)
        stalled.restart();
    }
    if (interrupted.has_come() || stalled.has_expired())
      return fail(errc::timed_out, state + "; the moves go on, and running this command again waits for them");
    shown.show([&] { return state; });
  }
}

result<void> undrain_directory(admin_client& client, const broker_directory& which, bool is_dry_run) {
  auto contents = describe_for_change(client, which);
  if (!contents)
    return fail(std::move(contents));
  std::erase_if(contents->replicas, [&](const auto& one) { return one.home != contents->path || one.target.empty(); });
  for (auto& one : contents->replicas)
    one.target = one.home;
  return set_cordons(client, which, contents->other_cordons, is_dry_run).and_then([&] {
    return is_dry_run && !contents->replicas.empty()
               ? operations::check_may_alter_cluster(client)
               : request_directory_moves(client, which.broker, contents->replicas);
  });
}

} // namespace troupe::command
