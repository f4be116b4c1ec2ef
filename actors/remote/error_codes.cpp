#include "actors/remote/error_codes.hpp"

#include "runtime/client/broker_errors.hpp"

namespace troupe::remote {

errc errc_of(std::int16_t code) noexcept { return client::errc_of(code); }

bool means_other_leader(errc code) noexcept {
  return code == errc::not_leader || code == errc::unknown_topic_or_partition || code == errc::unknown_topic_id
         || code == errc::fenced_leader_epoch || code == errc::unknown_leader_epoch;
}

} // namespace troupe::remote
