// A consumer whose partitions come from a consumer group, which it can share with any Kafka client.
//
//     auto consumer = client::spawn_group_consumer(system, cluster,
//                                                  {.group = {.group_id = "billing", .topics = {"orders"}}},
//                                                  [](caf::actor_system& s) { return s.spawn(my_handler); });
//
// Batches, credit and handler restarts work as in <troupe/consumer.hpp>. A group_handler also gets the notices of
// <troupe/group_member.hpp> and answers them with rebalance_done:
//   - partitions_assigned comes before any batch of the added partitions. A restarted handler first gets one that adds
//     all owned partitions, with the acknowledged positions as `committed`.
//   - partitions_revoked comes once all batches of these partitions are acknowledged, or at once if they are lost.
//     close_consumer revokes all partitions in this way, commits, and leaves the group.
#pragma once

#include <troupe/consumer.hpp>
#include <troupe/group_member.hpp>

#include <type_traits>

namespace troupe::client {

enum class commit_mode : std::uint8_t {
  /// Commits the start positions and what the handler has acknowledged: periodically, on revocation and on close.
  after_handling,
  /// Commits only commit_offsets and rebalance_done::offsets. An application that stores its own offsets sends neither
  /// and passes them in rebalance_done::starts.
  manual,
};

struct group_consumer_options {
  group_options group{};
  /// `assignments` must be empty. A partition without a commit starts according to `auto_offset_reset`.
  consumer_options consumer{};
  commit_mode commit = commit_mode::after_handling;
  std::int64_t auto_commit_interval_ms = 1'000; ///< Kafka's default is 5,000
};

using group_handler = batch_handler::extend_with<group_listener>;
using group_consumer_actor = consumer_actor::extend_with<group_control>;

namespace detail {
result<group_consumer_actor> spawn_group_consumer(caf::actor_system& system, const cluster_access& cluster,
                                                  group_consumer_options options, handler_factory make_handler,
                                                  bool handles_notices);

template <class Type, class... Types>
inline constexpr bool is_one_of = (std::is_same_v<Type, Types> || ...);

template <class List, class Wanted>
inline constexpr bool has_all = false;
template <template <class...> class List, class... Types, class... Wanted>
inline constexpr bool has_all<List<Types...>, List<Wanted...>> = (is_one_of<Wanted, Types...> && ...);
} // namespace detail

/// `make_handler` is like a handler_factory and returns a group_handler or a batch_handler. With a batch_handler, a
/// failure of the group is logged and returned by close_consumer. Errors: invalid_argument, naming the option.
template <class Factory>
result<group_consumer_actor> spawn_group_consumer(caf::actor_system& system, const cluster_access& cluster,
                                                  group_consumer_options options, Factory make_handler) {
  using signatures = typename std::invoke_result_t<Factory&, caf::actor_system&>::signatures;
  return detail::spawn_group_consumer(system, cluster, std::move(options), std::move(make_handler),
                                      detail::has_all<signatures, group_listener::signatures>);
}

} // namespace troupe::client
