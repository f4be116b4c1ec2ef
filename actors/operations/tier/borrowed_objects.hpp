// The restored topics that still read objects in the folders of their sources, and the wait for their copies.
#pragma once

#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/number_text.hpp"

namespace troupe::operations {

struct borrowing_topic {
  std::string name;
  bool is_copying = true;          ///< all its partitions that borrow do so without being asked
  std::int64_t uncopied_bytes = 0; ///< then: at most
  std::int64_t remote_bytes = 0;   ///< of the partitions that borrow
};

std::vector<borrowing_topic> borrowing_topics(const admin_requests::tier_overview& overview);
/// Says what the topic depends on, and how that ends.
std::string borrowing_text(const borrowing_topic& topic);

/// Has the topic copy what it borrows from other clusters, too.
result<void> request_copy(admin_client& admin, const std::string& topic);

/// Topics that are in none of these own all their objects.
struct copy_outcome {
  /// By topic and partition: the offsets whose objects the source has lost, as text. The others have been copied.
  std::map<std::string, std::map<std::size_t, std::string>> lost{};
  std::map<std::string, std::string> stalled{}; ///< by topic, the reason
  std::vector<borrowing_topic> not_copying{};
  bool is_detached = false; ///< so nothing is copied, and the others say nothing
};

/// Waits as long as the copies make progress within `stall_timeout_ms`. They go on whatever becomes of the caller.
copy_outcome await_copies(admin_client& admin, const std::set<std::string>& topics, std::int64_t stall_timeout_ms,
                          progress_sink& shown);

/// For an entry of copy_outcome::lost.
std::string lost_at_source_text(const std::string& topic, std::size_t partition, const std::string& offsets);
/// For an entry of copy_outcome::stalled.
std::string stalled_copy_text(const std::string& topic, const std::string& reason);

} // namespace troupe::operations
