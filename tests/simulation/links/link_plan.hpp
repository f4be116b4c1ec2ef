// What a seed decides for a link to a second cluster.
#pragma once

#include "tests/simulation/cluster/plan.hpp"

#include <array>

namespace troupe::simulation::cluster {

/// Topics of the link's own clients. The second can lose records in an unclean election. The third is compacted until
/// the operator also lets its records expire.
constexpr auto linked_topic = "linked";
constexpr auto fragile_topic = "fragile";
constexpr auto expiring_topic = "expiring";

constexpr std::int32_t linked_partitions_max = 8; ///< of all these topics
/// The operator deletes these.
constexpr auto unlinked_topics = "doomed|.*[.].*";

enum class link_ending : std::uint8_t { promotion, failover, source_lost, repair_and_promotion };
enum class promotion_step : std::uint8_t { closing, offset_stored, aborts_appended, closed, promoted };
enum class promotion_victim : std::uint8_t { partition_leader, link_coordinator, controller };

inline constexpr std::array link_ending_names{"promotion", "failover", "failover without the source",
                                              "unclean election, repair and promotion"};
inline constexpr std::array promotion_step_names{"closing", "promotion offset stored", "aborts appended", "closed",
                                                 "promoted"};
inline constexpr std::array promotion_victim_names{"partition leader", "link coordinator", "controller"};

struct promotion_crash {
  promotion_step step = promotion_step::closing;
  promotion_victim victim = promotion_victim::partition_leader;

  std::string to_string() const;
};

struct link_plan {
  link_ending ending = link_ending::promotion;
  promotion_crash crash;
  bool fails_back = false;
  promotion_crash second_crash;

  std::int64_t sync_interval_ms = 0;
  std::int64_t bytes_per_second = 0;
  bool keeps_deleted = false;

  bool deletions_overtake = false; ///< DeleteRecords removes what the mirror may not have yet
  bool moves_group = false;        ///< a group commits at the mirror while it still does at the source
  bool pauses_link = false;
  bool kills_actors = false; ///< those of the link
  bool breaks_connections = false;
  std::int64_t delay_max_us = 0; ///< between the clusters

  std::string to_string() const;
};

/// Sixty consecutive seeds have every combination of an ending, a step and a victim.
link_plan draw_link_plan(std::uint64_t seed, random_source& random);
/// Adds the link's topics to its source.
void plan_link_source(plan& source, const link_plan& link);
/// The cluster that gets the mirrors. It has the features of the complete `source` that concern them.
plan draw_standby(const plan& source, bool has_three_voters, random_source& random);

} // namespace troupe::simulation::cluster
