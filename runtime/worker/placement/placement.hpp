// Decides which member of an actor's group runs each instance.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::worker {

/// Members are numbered from 0.
struct instance_place {
  std::optional<std::size_t> owner{};  ///< runs it now
  std::optional<std::size_t> pinned{}; ///< must run it: the member on the partition's leader
  // The members that keep a copy of its state: those that have caught up, and the others.
  std::vector<std::size_t> warm{};
  std::vector<std::size_t> cold{};
};

/// The member of each instance. Instances that are not pinned even out the load, and move only for that.
/// `rotation` breaks ties, so that the first instances of different actors do not all go to one member.
std::vector<std::size_t> place_instances(const std::vector<instance_place>& instances, std::size_t members,
                                         std::size_t rotation);

struct warm_place {
  std::size_t member = 0;
  /// The members that keep a copy. One that is to take the instance over is among them until it has.
  std::vector<std::size_t> standbys{};
};

/// As place_instances(), but an instance moves only to a member that is warm, and one that has no owner goes to such a
/// member if there is one. Each instance gets `standbys` copies, as far as there are members.
std::vector<warm_place> place_with_standbys(std::vector<instance_place> instances, std::size_t members,
                                            std::size_t rotation, std::size_t standbys);

/// The copies of a member, as it announces them, or those that it is assigned, which are all `cold`.
///
///     text = { ' ' ('w' | 'c') instance }
struct standby_list {
  std::set<std::int32_t> warm{};
  std::set<std::int32_t> cold{};

  friend bool operator==(const standby_list&, const standby_list&) = default;
};

std::string to_words(const standby_list& list);
/// Ignores other words.
standby_list parse_standby_list(std::string_view text);

/// The instances that a member announces it cannot run.
///
///     text = { ' ' 'r' instance }
std::string refusal_words(const std::set<std::int32_t>& instances);
/// Ignores other words.
std::set<std::int32_t> parse_refusals(std::string_view text);
/// Pins the instance to a member that is not among those `refusing`, unless all are.
void avoid_members(instance_place& instance, const std::set<std::size_t>& refusing, std::size_t members);

} // namespace troupe::worker
