// What a rescale and a rename share: an actor's topics, and the state and offsets that it has committed.
#pragma once

#include "actors/application/bulk_records.hpp"
#include "runtime/metadata/metadata_version.hpp"
#include "runtime/worker/rescale/rescale_plan.hpp"

namespace troupe::application_support {

using optional_topic = std::optional<admin_client::topic_info>;

result<optional_topic> topic_if_any(admin_client& admin, const std::string& name);
std::int32_t partitions_of(const optional_topic& topic);
result<metadata::metadata_level> metadata_level_of(admin_client& admin);
/// Whether the cluster's `metadata.version` is at least `level`.
result<bool> has_metadata_level(admin_client& admin, metadata::metadata_level level);
/// Polls until `holds` is true.
result<void> await_condition(admin_client& admin, const std::string& what, const std::function<result<bool>()>& holds);
/// The ends of a topic's partitions once no transaction is open in it.
result<admin_client::partition_offsets> settled_ends(admin_client& admin, const std::string& topic);

struct committed_state {
  client::offset_map commits{};
  optional_topic changelog{};
  std::vector<worker::changelog_rows> rows{}; ///< by instance
  admin_client::partition_offsets ends{};     ///< of the changelog
};

/// The transactional id of a rescale or a rename.
std::string move_transaction(const std::string& actor);
/// Whether to keep the row with this key of a changelog. It runs on another thread, while its caller waits.
using row_filter = std::function<bool(std::string_view)>;
/// With `is_stopped`, first aborts the transactions of instances that were killed. Without `keeps`, it keeps all rows.
result<committed_state> read_committed_state(admin_client& admin, const std::string& name, bool is_stopped,
                                             const row_filter& keeps = {});
/// Error: busy while inputs that a reset of some keys has repeated are yet to be handled. They would lose their place
/// before the newer records.
result<void> check_no_pending_repeats(const std::string& name, const client::offset_map& commits);
/// Makes each commit name the end of its instance's changelog partition.
client::offset_map with_marks(client::offset_map commits, const admin_client::topic_info& changelog,
                              admin_client::partition_offsets ends, const atomic_write::written_ends& written);

} // namespace troupe::application_support
