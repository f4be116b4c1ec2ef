// The part of plan_restore() that concerns topics.
#pragma once

#include "actors/operations/restore/restore_plan.hpp"

namespace troupe::operations {

/// A topic that becomes tiered changes its partitions one by one, so some may still have a backup. Both kinds have the
/// same objects, except that a backup may be compacted. Such a backup can only be loaded, so the topic is then loaded.
metadata::tier_kind restored_kind(const stored_topic& topic);

/// Adds the topics, and the notes and problems about them.
void plan_restored_topics(const restore_source& source, const std::optional<restore_target>& target,
                          restore_plan& plan);

/// The topic folders whose objects it uses, its own included.
std::set<std::string> folders_of(const backup& source, const stored_topic& stored);

/// Throttles belong to a reassignment of the source, and name its brokers.
inline bool is_throttle_config(std::string_view key) { return key.find(".throttled.") != std::string_view::npos; }

/// "a, b, c and 4 more", unless the choices ask for whole lists.
std::string some_names(const restore_choices& choices, const std::vector<std::string>& names);

} // namespace troupe::operations
