// What the Kafka listeners of a node share: threads and connection counts. Thread-safe.
#pragma once

#include "actors/interface/login_failure_log.hpp"
#include "actors/kafka/server/invalid_request_log.hpp"
#include "actors/scheduler/loop_threads.hpp"

#include <map>

#include <caf/fwd.hpp>

namespace troupe::kafka {

class login_queue;

struct thread_counts {
  std::size_t network = 1;
  /// For TLS handshakes and SASL exchanges, whose cryptography would delay the clients of a network thread.
  std::size_t login = 1;
};

/// For the option num_network_threads.
thread_counts thread_counts_for(std::size_t configured);

/// The threads that run one connection.
struct connection_threads {
  std::shared_ptr<net::event_loop> network;
  std::shared_ptr<net::event_loop> login;
};

class client_network : public std::enable_shared_from_this<client_network> {
public:
  /// Counts a connection, and keeps its threads running, until the last copy is destroyed.
  using ticket = std::shared_ptr<const connection_threads>;

  /// Starts the threads. They end with this object, and `system` waits for them when it is destroyed.
  static result<std::shared_ptr<client_network>> start(caf::actor_system& system, thread_counts counts);

  /// Sets the number of network threads for new connections; 0 restores the initial number. Surplus threads end with
  /// their last connection. Errors: io_error if a thread cannot start.
  result<void> resize(std::size_t network_threads);

  /// Assigns a connection to the network thread that has the fewest. Errors: busy if `total_max` are open,
  /// policy_violation if `host_max` are open from that host.
  result<ticket> admit(const std::string& host, std::size_t total_max, std::size_t host_max);

  const std::shared_ptr<net::event_loop>& accept_loop() const { return accept_loop_; }
  login_queue& logins() { return *logins_; }
  login_failure_log& failed_logins() { return failed_logins_; }
  invalid_request_log& invalid_requests() { return invalid_requests_; }

private:
  client_network(caf::actor_system& system, std::size_t network_threads);
  void release(const std::string& host);

  const std::size_t initial_threads_;
  loop_threads network_;
  loop_threads login_;
  std::shared_ptr<net::event_loop> accept_loop_;
  std::shared_ptr<login_queue> logins_;
  login_failure_log failed_logins_;
  invalid_request_log invalid_requests_;
  std::mutex mutex_;
  std::map<std::string, std::size_t> open_by_host_;
  std::size_t open_ = 0;
};

} // namespace troupe::kafka
