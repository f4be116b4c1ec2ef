#include "actors/admin_client/tier_admin.hpp"

#include "actors/admin_client/routing.hpp"
#include "runtime/client/broker_errors.hpp"
#include "runtime/metadata/deleted_names.hpp"
#include "runtime/wire/scram_credentials.hpp"

namespace troupe::admin_requests {

namespace {

error explain_missing_api(error problem) {
  if (problem == errc::unsupported_version)
    problem.detail = "the broker does not support Troupe's object store: it is Apache Kafka or an older Troupe node";
  return problem;
}

/// So that one batch of the metadata log stays small, even with the longest command.
constexpr std::size_t holds_per_request = 200;

void merge_restores(tier_overview& all, std::int32_t broker, const wire::describe_tiers_response& response) {
  const auto is_newest =
      std::ranges::all_of(all.metadata_offsets, [&](const auto& one) { return one.second < response.metadata_offset; });
  all.metadata_offsets[broker] = response.metadata_offset;
  if (!is_newest)
    return;
  all.records_restores = response.records_restores;
  all.restores.clear();
  for (const auto& [command, entries] : response.restores)
    all.restores[command].insert(entries.begin(), entries.end());
}

void merge_tier_topic(wire::describe_tiers_response::topic& known, wire::describe_tiers_response::topic more) {
  if (known.partitions.size() < more.partitions.size() || known.name.empty())
    std::swap(known, more);
  for (std::size_t i = 0; i < more.partitions.size(); ++i) {
    auto& merged = known.partitions[i];
    auto other = std::move(more.partitions[i]);
    if (other.has_report)
      std::swap(merged, other);
    // A leader of an older release does not report what its partition borrows.
    merged.is_borrowing = merged.is_borrowing || (other.is_borrowing && !other.is_copying);
  }
}

} // namespace

result<tier_overview> describe_tiers(admin_client& admin, std::optional<std::vector<std::string>> topics) {
  auto brokers = admin.live_brokers();
  if (!brokers)
    return fail(std::move(brokers));
  const wire::describe_tiers_request request{std::move(topics)};
  tier_overview all;
  auto has_any = false;
  error last{errc::busy, "the cluster has no active broker"};
  for (auto broker : *brokers) {
    auto about = "broker " + std::to_string(broker) + ": ";
    auto response =
        admin.call_broker<wire::describe_tiers_response>(broker, request).transform_error(explain_missing_api);
    if (!response) {
      last = response.error();
      all.unreachable.push_back(about + last.detail);
    } else if (auto served = kafka_result(response->error_code); !served) {
      last = {served.error().code, response->error_message.value_or(served.error().detail)};
      all.problems.push_back(last.detail);
    } else {
      has_any = true;
      if (response->object_store)
        all.stores[broker] = *response->object_store;
      all.writer = metadata::writer_token{static_cast<std::uint32_t>(response->writer)};
      all.generation = std::max(all.generation, static_cast<std::uint64_t>(response->generation));
      all.is_claim_missing |= response->is_claim_missing;
      all.retention_ms = std::min(all.retention_ms, static_cast<std::uint64_t>(response->retention_ms));
      all.retention_bytes = std::min(all.retention_bytes, static_cast<std::uint64_t>(response->retention_bytes));
      merge_restores(all, broker, *response);
      all.is_starting |= response->is_starting;
      auto is_repeated = std::exchange(all.is_detached, all.is_detached || response->is_detached);
      all.warnings.insert(response->warnings.begin(), response->warnings.end());
      for (const auto& problem : response->problems)
        if (!is_repeated
            || std::ranges::none_of(all.problems, [&](const auto& known) { return known.ends_with(problem); }))
          all.problems.push_back(about + problem);
      for (auto& topic : response->topics) {
        auto& known = all.topics[topic.name];
        merge_tier_topic(known, std::move(topic));
      }
    }
  }
  if (!has_any)
    return std::unexpected<error>{last};
  return all;
}

bool is_unavailable(const error& why) { return client::is_transient(why.code); }

result<void> restore_topic(admin_client& admin, wire::restore_topic_request request) {
  request.timeout_ms = admin.options().wire_timeout_ms();
  result<void> verdict;
  auto take = [&](const wire::restore_topic_response& response) {
    verdict = kafka_result(response.error_code, response.error_message);
    auto has_moved = response.error_code == wire::number(wire::error_code::not_controller);
    return has_moved ? retriable_result(response.error_code, response.error_message) : result<void>{};
  };
  return admin_routing{admin}
      .to_controller<wire::restore_topic_response>(request, take)
      .transform_error(explain_missing_api)
      .and_then([&] { return verdict; });
}

result<bool> has_unfinished_restore(admin_client& admin) {
  auto response =
      admin.call_any<wire::describe_tiers_response>(wire::describe_tiers_request{std::vector<std::string>{}});
  if (!response && response.error() == errc::unsupported_version)
    return false;
  return response.transform([](const auto& described) { return !described.restores.empty(); });
}

result<void> alter_restore_holds(admin_client& admin, const std::string& command, const std::set<std::string>& held,
                                 const std::set<std::string>& released) {
  auto next_held = held.begin();
  // Backwards, so that the entry of the whole cluster outlasts those of its topics.
  auto next_released = released.rbegin();
  while (next_held != held.end() || next_released != released.rend()) {
    wire::restore_topic_request request{.restore_command = command};
    while (next_held != held.end() && request.held_entries.size() < holds_per_request)
      request.held_entries.push_back(*next_held++);
    while (next_held == held.end() && next_released != released.rend()
           && request.released_entries.size() < holds_per_request)
      request.released_entries.push_back(*next_released++);
    if (auto sent = restore_topic(admin, std::move(request)); !sent)
      return sent;
  }
  return {};
}

result<void> confirm_unused_topic(admin_client& admin, const std::string& topic, bool validate_only) {
  auto send = [&](std::int32_t leader, const std::vector<std::int32_t>& partitions) {
    const wire::restore_topic_request request{.name = topic,
                                              .timeout_ms = admin.options().wire_timeout_ms(),
                                              .validate_only = validate_only,
                                              .unused_partitions = partitions};
    return admin.call_broker<wire::restore_topic_response>(leader, request)
        .and_then([](const auto& response) -> result<void> {
          if (response.error_code == wire::number(wire::error_code::policy_violation))
            return fail(errc::in_use, response.error_message.value_or("it has had records"));
          return retriable_result(response.error_code, response.error_message);
        });
  };
  return admin.describe_topic(topic).and_then(
      [&](const admin_client::topic_info& described) { return admin_routing{admin}.to_leaders(described, send); });
}

result<std::set<std::string>> names_deleted(admin_client& admin, const std::string& kind) {
  auto entries = admin.describe_configs({admin_client::resource_type{metadata::deletions_resource}, kind});
  if (!entries && entries.error() != errc::invalid_request && entries.error() != errc::permission_denied)
    return fail(std::move(entries));
  std::set<std::string> names;
  for (const auto& one : entries.value_or(std::vector<admin_client::config_entry>{}))
    names.insert(one.name);
  return names;
}

result<void> set_verifiers(admin_client& admin, const std::string& user,
                           const std::map<metadata::scram_hash, metadata::scram_credential>& verifiers) {
  wire::alter_user_scram_credentials_request request;
  for (const auto& [hash, one] : verifiers)
    request.upsertions.push_back({user,
                                  static_cast<std::int8_t>(hash),
                                  one.iterations,
                                  bytes::copy_of(one.salt),
                                  {},
                                  bytes::copy_of(one.stored_key),
                                  bytes::copy_of(one.server_key)});
  auto response = admin.call_any<wire::alter_user_scram_credentials_response>(request);
  if (!response)
    return fail(std::move(response));
  for (const auto& one : response->results)
    if (one.error_code != 0)
      return kafka_result(one.error_code, one.error_message);
  return {};
}

} // namespace troupe::admin_requests
