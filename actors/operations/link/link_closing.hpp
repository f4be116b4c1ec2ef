// The checks and the request that promote or fail over a link.
#pragma once

#include "actors/operations/link/link_poller.hpp"
#include "runtime/mirror/report/losses.hpp"

#include <nlohmann/json_fwd.hpp>

namespace troupe::operations {

struct promotion_plan {
  std::vector<std::string> topics;
  std::vector<mirror::problem> obstacles; ///< that remain when waiting has ended
  std::vector<std::string> notes;
  bool was_promoted = false;
};

/// Takes two sync rounds or more. Errors: a pattern selects no topic, or the user may not promote.
result<promotion_plan> plan_promotion(admin_client& admin, const link_selection& link, link_poller& watch,
                                      bool checks_once);

nlohmann::ordered_json losses_json(const mirror::loss_plan& plan);

/// Asks the controller to promote or fail over `topics`, or the whole link if it is selected without patterns.
result<void> request_closing(admin_client& admin, const link_selection& link, metadata::link_action action,
                             const std::vector<std::string>& topics, bool validate_only);

/// Also waits until the topics are writable.
result<void> close_mirrors(admin_client& admin, const link_selection& link, metadata::link_action action,
                           const std::vector<std::string>& topics, link_poller& watch);

} // namespace troupe::operations
