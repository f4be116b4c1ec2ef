// One difference between a topology file and the cluster, as a plan shows it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace troupe::topology {

/// `remove` needs --prune, unless it is a revocation. `start` and `restart` are left to the operator.
enum class change_action : std::uint8_t { create, update, remove, reassign, start, restart };

struct change {
  change_action action = change_action::create;
  std::string kind = {}; ///< "topic", "actor", "node", ...
  std::string name = {};
  std::vector<std::string> details = {}; ///< one line each; never a secret
  bool discards_data = false;
  std::int64_t bytes_to_move = 0;
  std::string deletion_name = {}; ///< as in runtime/metadata/deleted_names.hpp; empty: `name`
  bool is_revocation = false;     ///< a removal of access that is carried out without --prune
  bool is_refused = false;        ///< it would stall a running actor; the details say why

  /// Marks the change, so that it needs confirmation.
  void discard(std::string what_is_lost) {
    details.push_back(std::move(what_is_lost));
    discards_data = true;
  }

  bool is_manual() const { return action == change_action::start || action == change_action::restart; }
};

} // namespace troupe::topology
