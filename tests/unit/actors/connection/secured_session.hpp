// A session with users and quotas, on virtual time and without a socket.
#pragma once

#include "actors/kafka/server/authenticator.hpp"
#include "runtime/security/crypto.hpp"
#include "tests/unit/actors/kafka/kafka_node.hpp"
#include <troupe/node_options.hpp>

namespace troupe {

struct secured_session : kafka_node {
  secured_session() {
    environment.lost = nullptr; // or Metadata responses would wait for news of failed peers
    environment.security = security::node_security::create({}, clock).value();
    environment.self = caf::actor_cast<session_client>(
        sys.spawn([this]() -> caf::behavior { return {[this](request_deadline& timer) { session->on(timer); }}; }));
    for (const auto* user : {"alice", "bob"})
      for (auto hash : {security::scram_hash::sha_256, security::scram_hash::sha_512})
        commit(metadata::credential_record{user, hash, security::make_credential(hash, "secret")});
    reconnect();
  }

  ~secured_session() override {
    caf::anon_send_exit(environment.self, caf::exit_reason::kill); // the base class fires the remaining timers
    sched.run();
  }

  void commit(const metadata::record& change) {
    CHECK(core.replay(std::vector{change}, ++version).has_value());
    show();
  }

  void reconnect() {
    session = std::make_unique<kafka::session>(environment, std::make_shared<broker_view>());
    show();
  }

  void advance(std::int64_t ms) {
    clock.now_ns += ms * ns_per_ms;
    sched.advance_time(std::chrono::milliseconds{ms});
    sched.run();
  }

  kafka::session_environment environment = session->environment();
};

} // namespace troupe
