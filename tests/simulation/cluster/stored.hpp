// What the nodes' disks hold of the partitions, as a person with access to the files would see it.
#pragma once

#include "tests/simulation/cluster/member.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace troupe::simulation::cluster {

/// A sound batch in a segment.
struct stored_copy {
  std::string file;
  std::uint64_t position = 0;
  std::string bytes;
};

/// By partition and base offset.
using stored_copies = std::map<std::pair<topic_partition, std::int64_t>, stored_copy>;

/// A replica as a node would recover it.
struct durable_log {
  std::int64_t start = 0;
  std::map<std::int64_t, std::string> batches{}; ///< the sound ones, by base offset
};
/// `replayed` sees every batch of the journal, also those that were truncated later.
std::map<topic_partition, durable_log> durable_logs(
    test::simulated_file_system& disk, const std::string& directory,
    const std::function<void(const topic_partition&, std::string_view batch)>& replayed = [](auto&, auto) {});

/// The data directory that the node's catalog names for the replica, if any.
std::optional<std::string> directory_of(member& node, const topic_partition& name);

/// What the node's segments hold; nothing if they cannot be read, as on a machine without power.
std::optional<stored_copies> copies_on(member& node);

} // namespace troupe::simulation::cluster
