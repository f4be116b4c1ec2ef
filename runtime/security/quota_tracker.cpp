#include "runtime/security/quota_tracker.hpp"

#include "runtime/net/address.hpp"

#include <cmath>

namespace troupe::security {

namespace {

constexpr double quota_second_ns = 1e9;
constexpr std::int64_t quota_sweep_interval_ns = 10'000'000'000;

/// How many seconds of quota an idle client may use at once. Kafka measures a rate over at least ten of its eleven
/// windows of a second, and gives mutations all eleven.
double burst_seconds(quota_type type) { return type == quota_type::controller_mutation_rate ? 11 : 10; }

} // namespace

std::optional<client_quota> find_quota(const metadata::security_image& image, quota_type type, const principal& client,
                                       std::string_view client_id) {
  if (image.quotas().empty() || client.is_internal)
    return std::nullopt;
  using part = std::optional<std::string>;
  auto rate_of = [&](const quota_entity& entity) {
    auto* values = image.quotas().find(entity);
    auto unit = type == quota_type::request_percentage ? quota_second_ns / 100 : 1;
    return values && values->contains(type) ? values->at(type) * unit : 0;
  };
  if (type == quota_type::connection_creation_rate) {
    const part address = net::canonical_ip(client.host).value_or(client.host);
    for (const auto& ip : {address, part{""}})
      if (auto rate = rate_of({.ip = ip}); rate > 0)
        return client_quota{type, {.ip = address}, rate};
    return std::nullopt;
  }
  const part own_user{client.user()};
  const part own_id{client_id.substr(0, metadata::security_name_max_bytes)};
  auto find_for = [&](const part& user) -> std::optional<client_quota> {
    for (const auto& id : {own_id, part{""}, part{}})
      if (auto rate = rate_of({user, id}); rate > 0)
        return client_quota{type, {user ? own_user : user, id ? own_id : id}, rate};
    return std::nullopt;
  };
  if (auto own = find_for(own_user))
    return own;
  if (auto aliased = client.alias.empty() ? std::nullopt : find_for(client.alias.substr(user_prefix.size())))
    return aliased;
  if (auto by_default = find_for(""))
    return by_default;
  return find_for(std::nullopt);
}

double quota_tracker::bucket::used_at(std::int64_t now_ns) const {
  return std::max(0.0, used - per_second * static_cast<double>(now_ns - at_ns) / quota_second_ns);
}

std::int32_t quota_tracker::charge(const client_quota& quota, double amount, std::int64_t now_ns) {
  if (now_ns >= sweep_at_ns_) {
    std::erase_if(buckets_, [now_ns](const auto& entry) { return entry.second.used_at(now_ns) <= 0; });
    sweep_at_ns_ = now_ns + quota_sweep_interval_ns;
  }
  std::pair key{quota.type, quota.group};
  if (buckets_.size() >= buckets_max && !buckets_.contains(key))
    key.second = {};
  auto& own = buckets_[key];
  own = {own.used_at(now_ns) + amount, quota.per_second, now_ns};
  auto excess_ms = std::round((own.used / own.per_second - burst_seconds(quota.type)) * 1000);
  // As in Kafka, a pause of the broker must not silence a client for long.
  auto longest_ms = quota.type == quota_type::request_percentage ? 1000.0 : double{INT32_MAX};
  return static_cast<std::int32_t>(std::clamp(excess_ms, 0.0, longest_ms));
}

} // namespace troupe::security
