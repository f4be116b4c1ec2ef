// Makes an actor handle some of its inputs again, through NAME-replay, so that no other consumer sees them twice.
//
// For an actor with state, the selection is a set of keys. One transaction, written while the actor is paused, erases
// their rows from the changelog, copies their inputs, and marks the commits so that the copies come before any newer
// record. So an interrupted reset has changed either all or nothing. An actor without state is not paused.
#pragma once

#include "actors/admin_client/start_point.hpp"
#include "actors/operations/actor/handled_inputs.hpp"
#include "actors/operations/actor/repeats.hpp"

namespace troupe::operations {

/// An input is selected if it meets all of these that are given.
struct reset_selection {
  std::set<std::string, std::less<>> keys{};
  std::vector<std::string> conditions{}; ///< as in schema_client::field_condition
  std::optional<admin_requests::start_point> from{};
  std::optional<admin_requests::start_point> until{};

  bool takes_whole_keys = false; ///< for an actor with state: resets each key that has a selected input
  bool allows_gaps = false;      ///< also resets a key whose earlier inputs may be gone
  /// Each store that the handler has named must be in one of these.
  std::set<std::string, std::less<>> forgotten_stores{};
  std::set<std::string, std::less<>> left_stores{};

  bool filters_inputs() const { return !conditions.empty() || from || until; }
  bool is_empty() const { return keys.empty() && !filters_inputs(); }
};

struct selective_reset {
  metadata::actor_definition actor;
  reset_selection selection; ///< with state, only `keys` selects
  bool has_state = false;
  bool forwards = false; ///< each key has one instance as its home
  std::optional<handled_inputs> inputs{};

  std::size_t keys = 0;    ///< that have selected inputs or state
  std::size_t entries = 0; ///< of the stores, which it forgets
  std::size_t timers = 0;  ///< likewise
  /// The actors that get outputs a second time, from the first stage to the last.
  std::vector<repeat_receiver> receivers{};
  std::vector<std::string> warnings{};
};

/// Changes nothing.
result<selective_reset> plan_selective_reset(admin_client& admin, const std::string& name, reset_selection selection);
result<void> check_may_reset_selection(admin_client& admin, const selective_reset& plan);

/// What to do if the selected keys have got further inputs since the plan. Leaving those out would lose them.
enum class newer_inputs : std::uint8_t { refuse, include };

/// Returns the plan as it was carried out. Error: busy if it refuses newer inputs.
result<selective_reset> run_selective_reset(admin_client& admin, selective_reset plan, newer_inputs newer);

} // namespace troupe::operations
