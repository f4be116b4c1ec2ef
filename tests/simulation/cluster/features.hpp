// What a seed can combine, and the count of the combinations that runs have reached.
#pragma once

#include "tests/simulation/disasters/losses.hpp"

#include <array>
#include <atomic>
#include <bitset>
#include <cstdint>
#include <string>

namespace troupe::simulation::cluster {

enum class feature : std::uint8_t {
  transactions,
  compaction,
  queues,
  caching,
  tiering,
  directories,
  balancing,
  registry,
  links,
  actor
};
inline constexpr std::array feature_names{"transactions", "compaction", "queues",   "caching", "tiering",
                                          "directories",  "balancing",  "registry", "links",   "actor"};

enum class disaster : std::uint8_t { lost_majority, older_node, older_cluster, clone, lost_disks, lagging_store };
inline constexpr std::array disaster_names{"lost-majority", "older-node", "older-cluster",
                                           "clone",         "lost-disks", "lagging-store"};

class feature_set {
public:
  feature_set(std::initializer_list<feature> all = {}) {
    for (auto one : all)
      set(one);
  }
  bool has(feature one) const { return bits_.test(static_cast<std::size_t>(one)); }
  void set(feature one, bool is_on = true) { bits_.set(static_cast<std::size_t>(one), is_on); }
  bool meets(const feature_set& other) const { return (bits_ & other.bits_).any(); }
  void add(const feature_set& other) { bits_ |= other.bits_; }
  void remove(const feature_set& other) { bits_ &= ~other.bits_; }

private:
  std::bitset<feature_names.size()> bits_;
};

/// What one run has exercised. Clients and observers report a feature when they see its effect.
class exercised {
public:
  /// A row for each feature and then for each disaster.
  using matrix = std::array<feature_set, feature_names.size() + disaster_names.size()>;

  void saw(feature one);
  /// It meets the features that were seen since the last one.
  void struck(disaster kind);
  const matrix& pairs() const { return pairs_; }

private:
  feature_set current_;
  matrix pairs_;
};

/// In how many seeds each pair was exercised, and each exception used. The processes of the seeds share it.
class coverage {
public:
  /// Lives in shared memory until the program ends.
  static coverage& create();

  void add(const exercised& run, const loss_counts& exceptions);
  std::string table() const;
  std::string exceptions_table() const;
  /// Empty if every pair was reached.
  std::string missing() const;

private:
  std::array<std::array<std::atomic<std::uint32_t>, feature_names.size()>, std::tuple_size_v<exercised::matrix>>
      counts_{};
  std::array<std::atomic<std::uint64_t>, loss_rows.size()> exception_seeds_{};
  std::array<std::atomic<std::uint64_t>, loss_rows.size()> exception_uses_{};
};

} // namespace troupe::simulation::cluster
