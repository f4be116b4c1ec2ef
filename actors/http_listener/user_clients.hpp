// The in-process Kafka clients through which the listener acts for a user. The brokers apply ACLs and quotas to them,
// and audit them, as they do for any other client.
#pragma once

#include "actors/remote/cluster_connection.hpp"

#include <troupe/producer.hpp>

#include <map>

namespace troupe::http_listener {

constexpr auto http_client_id = "troupe-http";
/// The address of a principal whose own address makes no difference, so that all visitors of a site share its clients.
constexpr auto any_address = "0.0.0.0";
/// For whatever a request waits for, unless an ask has its own timeout.
constexpr std::int64_t call_timeout_ms = 10'000;

/// `owner` monitors the clients that it starts, and alone calls the functions.
class user_clients {
public:
  user_clients(caf::event_based_actor* owner, const caf::actor& native_listener, const security::principal& user);

  const cluster_access& access() const { return connection_->access(); }
  /// These two start at their first use.
  const caf::actor& caller();
  const client::producer_actor& producer();
  /// Fails whatever is in flight. No other function may be called afterwards.
  void close();

private:
  caf::event_based_actor* owner_;
  std::optional<remote::cluster_connection> connection_;
  caf::actor caller_;
  client::producer_actor producer_;
};

/// A user's clients are shared by all its requests or streams, which hold them while they need them.
class client_pool {
public:
  /// Takes as many users as fit into `limit_bytes`.
  client_pool(caf::event_based_actor* owner, caf::actor native_listener, std::size_t limit_bytes);
  client_pool(const client_pool&) = delete;
  client_pool& operator=(const client_pool&) = delete;
  ~client_pool();

  std::size_t users_max() const noexcept { return users_max_; }
  /// Null if users_max() others are held.
  std::shared_ptr<user_clients> of(const security::principal& user);
  /// Once a second: closes those that have been idle for a minute.
  void tick();

private:
  struct entry {
    std::shared_ptr<user_clients> clients;
    int idle_ticks = 0;
  };

  caf::event_based_actor* owner_;
  caf::actor native_listener_;
  std::size_t users_max_;
  std::map<std::tuple<std::string, std::string, std::string, bool>, entry> users_; ///< by the fields of the principal
};

} // namespace troupe::http_listener
