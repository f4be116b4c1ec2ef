// What follows from a topic's name. A feature asks for a trait here, and keeps no list of special topics.
#pragma once

#include <string_view>

namespace troupe::metadata {

/// The defaults are those of an ordinary topic.
struct topic_traits {
  bool is_internal = false;      ///< only coordinators write or resize it; it is never tiered or listed by default
  bool is_always_synced = false; ///< write.caching does not apply
  /// Other topics' records are unreadable without it: it is uploaded at once, and mirrored and restored before them.
  bool is_backed_up_first = false;
  /// Its records give out ids. Only its own config allows an unclean election, which then leaves an epoch gap.
  bool gives_out_ids = false;
  bool is_backed_up = true;  ///< if the cluster has an object store
  bool is_restorable = true; ///< `troupe restore` creates it
  bool is_mirrored = true;   ///< a cluster link may copy it
  bool is_prunable = true;   ///< `troupe apply --prune` may delete it
};

topic_traits traits_of(std::string_view topic_name) noexcept;

} // namespace troupe::metadata
