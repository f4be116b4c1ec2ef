// Finds the broker for an admin request, and finds it again while the response says that it has moved.
#pragma once

#include "runtime/wire/metadata.hpp"

#include <algorithm>
#include <troupe/admin.hpp>

namespace troupe {

/// Like kafka_result(), but a code that may pass becomes errc::busy, which admin_client::retry() retries.
result<void> retriable_result(std::int16_t code, const std::optional<std::string>& message = {});

/// For map_error(): puts "KIND 'NAME': " before the detail.
std::function<error(error)> error_about(const std::string& kind, const std::string& name);
/// For map_error(): names the missing permission in a denial, which many responses report with only a code.
std::function<error(error)> naming_permission(wire::api_key api);

admin_client::outcome make_outcome(std::string name, std::int16_t code, const std::optional<std::string>& message,
                                   std::int32_t partition = -1);

/// The first error in the topics of a response.
template <class Topics>
result<void> first_partition_error(const Topics& topics) {
  for (const auto& topic : topics)
    for (const auto& partition : topic.partitions)
      if (partition.error_code != 0)
        return retriable_result(partition.error_code);
  return {};
}

/// For a response that must describe exactly the one thing that was requested.
template <class Entries>
result<void> only_entry_error(const Entries& entries) {
  if (entries.size() != 1)
    return fail(errc::malformed, "the response has " + std::to_string(entries.size()) + " results instead of one");
  return retriable_result(entries.front().error_code);
}

template <class T>
std::vector<T> sorted_values(std::map<std::string, T> by_name) {
  std::vector<T> values;
  for (auto& entry : by_name)
    values.push_back(std::move(entry.second));
  return values;
}

enum class coordinator_type : std::int8_t { group, transaction };

/// A `take` function gets a response and returns result<void>. A transient error from it repeats the request.
class admin_routing {
public:
  explicit admin_routing(admin_client& admin) : admin_(admin) {}

  /// Of no topic.
  result<wire::metadata_response> broker_metadata();
  result<admin_client::topic_info> topic_metadata(const std::string& name, bool auto_create);

  template <class Response, class Request, class Take>
  result<void> to_controller(const Request& request, Take take) {
    auto send = [&](std::int32_t broker) { return admin_.call_broker<Response>(broker, request).and_then(take); };
    return admin_.retry([&] { return find_controller().and_then(send); });
  }

  /// For a controller request with one verdict per item: `collect(response, outcomes)`.
  template <class Response, class Request, class Collect>
  result<admin_client::outcomes> change(const Request& request, Collect collect) {
    admin_client::outcomes all;
    auto take = [&](const Response& response) -> result<void> {
      if constexpr (requires { response.error_message; })
        if (response.error_code != 0)
          return retriable_result(response.error_code, response.error_message);
      if constexpr (requires { response.error_code; })
        if (response.error_code != 0)
          return retriable_result(response.error_code);
      all.clear();
      collect(response, all);
      return unless_postponed(all);
    };
    return to_controller<Response>(request, take).transform([&] { return std::move(all); });
  }

  /// `is_computed`: the partitions are not pinned.
  result<admin_client::outcomes> reassign(const admin_client::reassignments& targets, bool is_computed);

  /// Returns the coordinator's id.
  template <class Response, class Request, class Take>
  result<std::int32_t> to_coordinator(coordinator_type type, const std::string& key, const Request& request, Take take,
                                      wire::api_version max_version = INT16_MAX) {
    std::int32_t coordinator = -1;
    auto send = [&](std::int32_t broker) {
      coordinator = broker;
      return admin_.call_broker<Response>(broker, request, max_version).and_then(take);
    };
    return admin_.retry([&] { return find_coordinator(type, key).and_then(send); })
        .transform([&] { return coordinator; })
        .transform_error(naming_permission(Request::api))
        .transform_error(error_about(type == coordinator_type::group ? "group" : "transactional id", key));
  }

  /// `take(broker, response)` may see a broker more than once.
  template <class Response, class Request, class Take>
  result<void> to_all_brokers(const Request& request, Take take) {
    return admin_.retry([&]() -> result<void> {
      auto brokers = admin_.live_brokers();
      if (!brokers)
        return fail(std::move(brokers));
      for (auto broker : *brokers) {
        auto taken = admin_.call_broker<Response>(broker, request).and_then([&](const Response& response) {
          return retriable_result(response.error_code).and_then([&] { return take(broker, response); });
        });
        if (!taken)
          return taken.transform_error(error_about("broker", std::to_string(broker)));
      }
      return {};
    });
  }

  using leader_call = std::function<result<void>(std::int32_t leader, const std::vector<std::int32_t>& partitions)>;
  /// Calls `send` until it has succeeded once for each partition in `topic`.
  result<void> to_leaders(const admin_client::topic_info& topic, const leader_call& send);
  result<void> to_leaders(const std::string& topic, const std::vector<partition_id>& partitions,
                          const leader_call& send);

private:
  result<std::int32_t> find_controller();
  result<std::int32_t> find_coordinator(coordinator_type type, const std::string& key);
  /// A transient error if the controller has executed none of the items because it moved or throttled them.
  static result<void> unless_postponed(const admin_client::outcomes& all);

  admin_client& admin_;
};

} // namespace troupe
