// What a share consumer's core and its sessions have in common.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/wire/share_fetch.hpp"
#include "runtime/wire/share_group.hpp"

#include <troupe/share_types.hpp>

#include <variant>

namespace troupe::client {

using share_member_request =
    std::variant<wire::share_group_heartbeat_request, wire::share_fetch_request, wire::share_acknowledge_request>;
using share_member_response =
    std::variant<wire::share_group_heartbeat_response, wire::share_fetch_response, wire::share_acknowledge_response>;

/// To be applied in the order of the members.
struct share_effects {
  struct request {
    std::optional<node_id> broker; ///< empty: the coordinator. Each has at most one request in flight
    share_member_request body;
    bool is_retry = false;
  };

  std::vector<request> requests;
  std::vector<std::string> warnings;
  std::vector<acquired_record> records;
  error unacknowledged;
  error failure; ///< set once
  bool is_closed = false;
};

struct share_member {
  share_options options;
  metadata::image_ptr image = metadata::metadata_image::empty();
  share_effects out{};
  std::int32_t demand = 0; ///< records
  std::uint64_t last_delivery = 0;
  bool is_closing = false;
  bool has_failed = false;
  bool undoes_deliveries = false;                ///< when it closes
  std::uint64_t last_redelivery = 0;             ///< the last delivery with a count above 1
  retry_order order = retry_order::by_partition; ///< this and the next are as in acquire_records
  std::optional<timestamp_ms> skips_spent_since{};
  bool takes_only_new = false; ///< in the next fetch

  bool wants_records() const { return demand > 0 && !is_closing && !has_failed; }
  void stop(error why) {
    if (!std::exchange(has_failed, true))
      out.failure = std::move(why);
  }
};

} // namespace troupe::client
