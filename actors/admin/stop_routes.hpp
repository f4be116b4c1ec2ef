// The routes that let an orchestrator restart nodes safely: docs/self-healing.md.
#pragma once

#include "actors/admin/admin_environment.hpp"
#include "actors/admin/http.hpp"
#include "runtime/metadata/image.hpp"

#include <optional>

namespace troupe::admin {

/// What a node tells the others through its relay.
constexpr std::string_view stop_intent_target = "/stop-intent";

/// Whether the node serves, knows a quorum and is in the ISR of each of its partitions that has a leader.
bool is_caught_up(const admin_environment& environment, const metadata::metadata_image& image);

/// The verdict on this node. Blocks.
http_response ok_to_stop_page(const admin_environment& environment, const http_request& request);

std::string stop_intent_page(const admin_environment& environment);

/// Gives one node at a time its turn to stop. A node announces its claim before it reads the others', so two cannot
/// both miss each other. If every running node waits, the whole cluster is being shut down, and all may stop.
class stop_turn {
public:
  /// 200 once it is this node's turn. Blocks; safe from any thread.
  http_response ask(const admin_environment& environment);

private:
  /// Empty if the node may stop.
  std::string find_obstacle(const admin_environment& environment, std::int64_t now_ms);

  std::mutex mutex_;
  std::int64_t waits_since_ms_ = 0;
  std::optional<std::int64_t> all_wait_since_ms_;
  std::int64_t none_stays_since_ms_ = 0;
  std::string logged_;
};

} // namespace troupe::admin
