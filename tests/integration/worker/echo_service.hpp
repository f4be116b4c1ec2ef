// An HTTP service on loopback that responds with the request's body, which must be a flat JSON object.
// It first refuses one body in five.
#pragma once

#include "runtime/base/crc32c.hpp"
#include <troupe/check.hpp>

#include <array>
#include <atomic>
#include <set>
#include <string>
#include <thread>

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::test {

class echo_service {
public:
  echo_service() {
    sockaddr_in address{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
    socklen_t size = sizeof address;
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    CHECK(::bind(listener_, generic, size) == 0 && ::listen(listener_, 16) == 0
          && ::getsockname(listener_, generic, &size) == 0);
    url_ = "http://127.0.0.1:" + std::to_string(ntohs(address.sin_port)) + "/";
    ::setenv("no_proxy", "127.0.0.1", 1);
    thread_ = std::thread{[this] {
      for (int client = 0; (client = ::accept(listener_, nullptr, nullptr)) >= 0; ::close(client))
        respond(client);
    }};
  }
  echo_service(const echo_service&) = delete;
  echo_service& operator=(const echo_service&) = delete;
  ~echo_service() {
    ::shutdown(listener_, SHUT_RDWR);
    thread_.join();
    ::close(listener_);
  }

  const std::string& url() const { return url_; }
  /// Meanwhile, it refuses one body in five every time.
  void set_degraded(bool is_degraded) { is_degraded_ = is_degraded; }

private:
  void respond(int client) {
    std::string request;
    for (std::array<char, 4'096> buffer{}; !request.ends_with('}');) {
      const auto size = ::read(client, buffer.data(), buffer.size());
      if (size <= 0)
        return;
      request.append(buffer.data(), static_cast<std::size_t>(size));
    }
    const auto body = request.substr(request.rfind('{'));
    const auto is_refused = crc32c(body) % 5 == 0 && (refused_.insert(body).second || is_degraded_);
    const std::string status = is_refused ? "503" : "200";
    const auto response = "HTTP/1.1 " + status + " \r\nConnection: close\r\nContent-Length: "
                          + std::to_string(body.size()) + "\r\n\r\n" + body;
    ::send(client, response.data(), response.size(), MSG_NOSIGNAL);
  }

  int listener_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::string url_;
  std::set<std::string> refused_;
  std::atomic<bool> is_degraded_ = false;
  std::thread thread_;
};

} // namespace troupe::test
