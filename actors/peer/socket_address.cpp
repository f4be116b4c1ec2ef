#include "actors/peer/socket_address.hpp"

#include <algorithm>

namespace troupe::peer {

std::string to_string(const std::string& host, std::uint16_t port) { return net::written_address(host, port); }

result<std::vector<socket_address>> only_loopback(result<std::vector<socket_address>> addresses,
                                                  const std::string& host) {
  if (addresses && !std::all_of(addresses->begin(), addresses->end(), [](auto& one) { return one.is_loopback(); }))
    return fail(errc::invalid_argument,
                host
                    + " is another machine, and without TLS nodes talk on one machine only: give the "
                      "peer listener a certificate, a key and a CA");
  return addresses;
}

} // namespace troupe::peer
