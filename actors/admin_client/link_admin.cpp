#include "actors/admin_client/link_admin.hpp"

#include "actors/admin_client/routing.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "runtime/client/broker_errors.hpp"

namespace troupe::admin_requests {

namespace {

error explain_missing_links(error problem) {
  if (problem == errc::unsupported_version)
    problem.detail = "the broker has no cluster links: it is Apache Kafka or an older Troupe node. Send link commands "
                     "to the cluster that holds the mirrors";
  return problem;
}

result<void> link_verdict(const auto& response, const std::string& permission) {
  return kafka_result(response.error_code, response.error_message).transform_error([&](error problem) {
    if (response.error_code == wire::number(wire::error_code::cluster_authorization_failed))
      problem.detail = "CLUSTER_AUTHORIZATION_FAILED: this needs " + permission + " on the cluster";
    else if (!response.error_message.value_or("").empty())
      problem.detail = *response.error_message;
    return problem;
  });
}

/// A broker that does not respond is left out: it may have failed a moment ago.
result<void> validate_on_all_brokers(admin_client& admin, wire::alter_link_request request) {
  auto brokers = admin.live_brokers();
  if (!brokers)
    return fail(std::move(brokers));
  request.validate_only = true;
  auto has_passed_elsewhere = false;
  for (auto broker : *brokers) {
    auto response =
        admin.call_broker<wire::alter_link_response>(broker, request).transform_error(explain_missing_links);
    if (response ? response->error_code == wire::number(wire::error_code::not_controller)
                 : client::is_transient(response.error().code))
      continue;
    auto verdict = response.and_then([](const auto& given) { return link_verdict(given, "Alter"); });
    if (!verdict)
      return has_passed_elsewhere ? verdict.transform_error(error_about("broker", std::to_string(broker))) : verdict;
    has_passed_elsewhere = true;
  }
  return {};
}

} // namespace

result<mirror::overview> describe_links(admin_client& admin, const wire::describe_links_request& request) {
  auto brokers = admin.live_brokers();
  if (!brokers)
    return fail(std::move(brokers));
  std::map<std::int32_t, wire::describe_links_response> responses;
  std::vector<std::string> unreachable;
  error last{errc::busy, "the cluster has no active broker"};
  for (auto broker : *brokers) {
    auto response =
        admin.call_broker<wire::describe_links_response>(broker, request).transform_error(explain_missing_links);
    if (!response) {
      last = response.error();
      if (last != errc::unsupported_version)
        unreachable.push_back("broker " + std::to_string(broker) + " does not respond: " + last.detail);
    } else if (auto served = link_verdict(*response, "Describe"); !served) {
      return fail(std::move(served));
    } else {
      responses.emplace(broker, std::move(*response));
    }
  }
  if (responses.empty())
    return std::unexpected<error>{last};
  auto all = mirror::merge(responses);
  all.unreachable = std::move(unreachable);
  if (auto cluster = all.links.empty() ? admin_client::cluster_info{} : admin.describe_cluster())
    for (const auto& broker : cluster->brokers)
      if (!broker.sickness.empty())
        all.sick.push_back("broker " + std::to_string(broker.id) + " is sick: " + broker.sickness);
  return all;
}

result<mirror::link_status> describe_link(admin_client& admin, const std::string& name,
                                          const std::vector<std::string>& topics) {
  auto all = describe_links(admin, {name});
  if (!all)
    return fail(std::move(all));
  if (all->links.empty())
    return fail(errc::not_found, "there is no cluster link " + name + "; see `troupe link list`");
  return mirror::status_of(*all, all->links.front(), topics);
}

result<std::string> find_mirroring_link(admin_client& admin, const std::string& topic) {
  auto all = describe_links(admin, {{}, std::vector{topic}});
  if (!all && is_unavailable(all.error()))
    return fail(std::move(all));
  for (const auto& one : all.value_or(mirror::overview{}).topics)
    if (static_cast<metadata::mirror_state>(one.state) != metadata::mirror_state::promoted)
      return one.link;
  return std::string{};
}

result<void> alter_link(admin_client& admin, metadata::link_action action, wire::alter_link_request request) {
  request.action = static_cast<std::int8_t>(action);
  request.timeout_ms = admin.options().wire_timeout_ms();
  if (action <= metadata::link_action::alter)
    if (auto valid = validate_on_all_brokers(admin, request); !valid)
      return valid;
  result<void> verdict;
  auto take = [&](const wire::alter_link_response& response) {
    verdict = link_verdict(response, "Alter");
    auto has_moved = response.error_code == wire::number(wire::error_code::not_controller);
    return has_moved ? retriable_result(response.error_code, response.error_message) : result<void>{};
  };
  return admin_routing{admin}
      .to_controller<wire::alter_link_response>(request, take)
      .transform_error(explain_missing_links)
      .and_then([&] { return verdict; });
}

} // namespace troupe::admin_requests
