// What the parts of a group member share, and the interface of a group protocol.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/wire/consumer_group_heartbeat.hpp"
#include "runtime/wire/heartbeat.hpp"
#include "runtime/wire/join_group.hpp"
#include "runtime/wire/leave_group.hpp"
#include "runtime/wire/offset_commit.hpp"
#include "runtime/wire/offset_fetch.hpp"
#include "runtime/wire/sync_group.hpp"
#include <troupe/group_options.hpp>

#include <algorithm>
#include <iterator>
#include <variant>

namespace troupe::client {

/// The alternatives of the two correspond by position.
using member_request =
    std::variant<wire::join_group_request, wire::sync_group_request, wire::heartbeat_request, wire::leave_group_request,
                 wire::offset_commit_request, wire::offset_fetch_request, wire::consumer_group_heartbeat_request>;
using member_response = std::variant<wire::join_group_response, wire::sync_group_response, wire::heartbeat_response,
                                     wire::leave_group_response, wire::offset_commit_response,
                                     wire::offset_fetch_response, wire::consumer_group_heartbeat_response>;

inline partition_set without(const partition_set& all, const partition_set& some) {
  partition_set rest;
  std::ranges::set_difference(all, some, std::inserter(rest, rest.end()));
  return rest;
}

/// The protocol sets `target`; member_core moves `owned` towards it through notices to the application.
struct membership {
  group_options options;
  metadata::image_ptr image{}; ///< null until the cluster has responded
  std::set<std::string> topics{};
  group_identity identity{};
  partition_set owned{}; ///< including those that are being revoked
  partition_set target{};
  std::string assignor_data{};
  bool has_news = false; ///< a rebalance has ended, and the application has not been told
  bool is_lost = false;  ///< all of `owned`
  std::int64_t heartbeat_at_ms = INT64_MIN;

  /// The application holds nothing that it has to give up.
  bool is_settled() const { return !is_lost && std::ranges::includes(target, owned); }

  void release_all() {
    target.clear();
    has_news = false;
  }

  /// The group has moved on without this member.
  void lose() {
    release_all();
    is_lost = !owned.empty();
    identity.generation = -1;
  }
};

class membership_protocol {
public:
  virtual ~membership_protocol() = default;

  /// The request to send now, if any. Not called while another one is in flight.
  virtual std::optional<member_request> next_request(std::int64_t now_ms) = 0;
  /// Returns the error unless the protocol has dealt with it.
  virtual error on_response(const member_response& response, std::int64_t now_ms) = 0;
  /// The image, the subscribed topics or the user data may have changed.
  virtual void on_change() = 0;
  virtual bool must_join() const { return false; }
  virtual std::optional<member_request> leave_request(bool remove_static_member) = 0;
};

} // namespace troupe::client
