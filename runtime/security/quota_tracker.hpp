// Finds the quota of a client and turns its usage into throttle times. Pure: the time is passed in.
#pragma once

#include "runtime/metadata/security_image.hpp"
#include "runtime/security/principal.hpp"
#include "runtime/security/quota.hpp"

namespace troupe::security {

struct client_quota {
  quota_type type = quota_type::producer_byte_rate;
  quota_entity group;    ///< the clients that share it; a default quota applies to each name separately
  double per_second = 0; ///< bytes, nanoseconds, partitions or connections
};

/// The most specific quota, in Kafka's order: user before client id, and a name before the default.
std::optional<client_quota> find_quota(const metadata::security_image& image, quota_type type, const principal& client,
                                       std::string_view client_id);

/// One token bucket for each group. Usage is paid for afterwards, so a large request passes and delays the next.
class quota_tracker {
public:
  /// Beyond this, new groups of a type share one bucket until others have been idle.
  static constexpr std::size_t buckets_max = 50'000;

  /// Returns the milliseconds until the group is within its quota again.
  std::int32_t charge(const client_quota& quota, double amount, std::int64_t now_ns);

  std::size_t size() const { return buckets_.size(); }

private:
  struct bucket {
    double used = 0;
    double per_second = 0;
    std::int64_t at_ns = 0;

    double used_at(std::int64_t now_ns) const;
  };

  std::map<std::pair<quota_type, quota_entity>, bucket> buckets_;
  std::int64_t sweep_at_ns_ = 0;
};

} // namespace troupe::security
