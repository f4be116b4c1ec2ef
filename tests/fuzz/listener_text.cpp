// Addresses, listeners and connection limits as users write them. What parses can be written and parsed again.
#include "config/node/listener.hpp"
#include "config/node/listener_security.hpp"
#include <troupe/check.hpp>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe;
  const std::string text(data, data + size);
  if (auto listener = config::parse_listener(text, "--listen")) {
    CHECK((net::parse_address(to_string(*listener)) == net::address{listener->host, listener->port}));
    config::check_listeners({config::with_node_defaults(*listener, {})}, {});
  }
  if (auto overrides = config::parse_connection_overrides(text))
    for (const auto& entry : *overrides)
      CHECK(net::canonical_ip(entry.first) == entry.first);
  return 0;
}
