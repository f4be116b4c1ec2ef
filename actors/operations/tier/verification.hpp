// Checks that the object store has everything that a restore needs.
#pragma once

#include "actors/operations/number_text.hpp"
#include "actors/operations/tier/cluster_store.hpp"
#include "actors/operations/tier/partition_check.hpp"

namespace troupe::operations {

struct verify_choices {
  std::vector<std::string> topics;
  bool is_full = false;
};

struct checked_partition {
  std::string cluster;
  metadata::topic_ptr topic;
  std::size_t number = 0;
  std::string folder;
  std::int64_t head_deadline_ms = 0;
  metadata::writer_token writer{0}; ///< of the snapshot
  bool expects_head = false;        ///< its topic uses the store, according to the snapshot
  partition_check found{};

  bool is_absent() const { return found.state.sequence == 0 && found.damage.empty() && found.own_objects.empty(); }
};

struct verification {
  std::vector<stored_cluster> clusters;
  std::vector<checked_partition> partitions{};
  std::vector<std::string> problems{}; ///< of snapshots
  std::vector<std::string> unknown_folders{};
  std::vector<objects::listed_object> unreferenced{};
  std::vector<objects::listed_object> unknown{};                    ///< of those: no cluster removes them by itself
  std::vector<std::string> notes{};                                 ///< of other histories and writers
  std::vector<std::pair<std::string, std::string>> absent_topics{}; ///< cluster and topic

  bool is_intact() const {
    return problems.empty()
           && std::ranges::all_of(partitions, [](const auto& one) { return one.found.damage.empty(); });
  }
};

result<verification> verify_store(const opened_store& store, const verify_choices& arguments, progress_sink& shown);

} // namespace troupe::operations
