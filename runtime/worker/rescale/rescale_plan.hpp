// Which rows of an actor's changelog move when its keys are divided among another number of instances. Pure.
#pragma once

#include <troupe/error.hpp>

#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

namespace troupe::worker {

/// The latest value of each changelog key of one instance.
using changelog_rows = std::unordered_map<std::string, std::string>;

struct rescale_choices {
  std::int32_t instances = 0;
  std::set<std::string> moved_stores{};       ///< besides "state", those whose keys are the keys of the records
  std::set<std::string> left_stores{};        ///< those that stay with their instance
  std::map<std::string, std::int32_t> kept{}; ///< for a key with several states, the instance whose state it keeps
  std::int32_t former_instances =
      0;                      ///< the partitions of the repartition topic, which an interrupted rescale has not changed
  bool is_in_place = false;   ///< no row moves, and the keys get no homes
  bool assigns_homes = false; ///< the type is no entity and has no key_of()
};

struct changelog_write {
  std::int32_t instance = 0;
  std::string key{};
  std::optional<std::string> value{};
};

struct rescale_plan {
  std::vector<changelog_write> writes;
  std::size_t moved_rows = 0;
  std::size_t discarded_rows = 0; ///< because of rescale_choices::kept
};

/// `state` is by instance. Error: invalid_argument, which says what the user has to decide.
result<rescale_plan> plan_rescale(const std::vector<changelog_rows>& state, const rescale_choices& choices);

} // namespace troupe::worker
