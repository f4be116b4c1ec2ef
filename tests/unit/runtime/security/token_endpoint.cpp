#define CAF_SUITE token_endpoint
#include "caf/test/unit_test.hpp"

#include "runtime/net/socket.hpp"
#include "tests/support/paths.hpp"
#include <troupe/client_security.hpp>

#include <array>
#include <cstdio>
#include <fstream>
#include <thread>

#include <poll.h>

namespace {

bool becomes_readable(int descriptor) {
  pollfd wanted{descriptor, POLLIN, 0};
  return ::poll(&wanted, 1, 10'000) == 1;
}

void serve_http_status(int listener, int status) {
  becomes_readable(listener);
  auto client = troupe::net::accept_from(listener);
  if (!client || !*client)
    return;
  auto descriptor = (*client)->socket.get();
  auto response = "HTTP/1.1 " + std::to_string(status) + " Error\r\nContent-Length: 0\r\n\r\n";
  std::array<char, 4096> request{};
  while (becomes_readable(descriptor) && ::recv(descriptor, request.data(), request.size(), 0) > 0) {
    ::send(descriptor, response.data(), response.size(), MSG_NOSIGNAL);
    response.clear();
  }
}

troupe::errc token_error_for(int status) {
  auto listener = troupe::net::listen_at(troupe::net::address{"127.0.0.1", 0}).value();
  auto port = std::to_string(troupe::net::port_of(listener.get()));
  auto path = troupe::test::build_path("token-endpoint-" + port + ".properties");
  std::ofstream{path} << "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n"
                      << "sasl.oauthbearer.token.endpoint.url=http://127.0.0.1:" << port;
  auto properties = troupe::security::read_client_properties(path);
  std::remove(path.c_str());
  const std::jthread server{serve_http_status, listener.get(), status};
  auto token = properties.value().security.token();
  CAF_REQUIRE(!token);
  CAF_CHECK(token.error().detail.ends_with("(HTTP " + std::to_string(status) + ")"));
  return token.error().code;
}

} // namespace

CAF_TEST(an outage of the token endpoint is not a rejected login) {
  for (auto status : {408, 429, 500, 503})
    CAF_CHECK(token_error_for(status) == troupe::errc::io_error);
  for (auto status : {400, 401})
    CAF_CHECK(token_error_for(status) == troupe::errc::authentication_failed);
}
