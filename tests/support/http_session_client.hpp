// Drives an http_session without a socket, on a manual clock.
#pragma once

#include "actors/http/session.hpp"
#include "tests/support/manual_clock.hpp"

namespace troupe::test {

/// Takes every request, and leaves responding to the test.
struct plain_site : http::site {
  void handle(http::http_request, http::responder) override {}
  http::http_response error(unsigned status, std::string_view why) const override {
    return {status, "text/plain", std::string{why}};
  }
};

template <class Site = plain_site>
struct http_session_client {
  manual_clock clock;
  Site site;
  http::http_session session{clock, site};
  std::string reply; ///< the newest

  /// Sends, and takes what comes back at once.
  unsigned send(std::string_view text) {
    session.receive(text);
    return status();
  }
  unsigned tick(std::int64_t ms) {
    clock.advance_ms(ms);
    session.tick();
    return status();
  }
  /// Takes all output. 0 if there is none.
  unsigned status() {
    for (reply.clear(); !session.output().empty(); session.consume(session.output().size()))
      reply += session.output();
    return reply.empty() ? 0 : static_cast<unsigned>(std::stoul(reply.substr(9, 3)));
  }
  bool closes() const { return session.is_finished() || session.is_aborted(); }
};

} // namespace troupe::test
