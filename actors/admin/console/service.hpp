// Runs /v2/ requests. The admin client blocks, so they get a few threads of their own, which start on demand; a slow
// request delays neither /metrics nor any actor.
#pragma once

#include "actors/admin/admin_environment.hpp"
#include "actors/admin/http.hpp"
#include "actors/http/site.hpp"
#include "actors/interface/broker_view.hpp"
#include "runtime/base/worker_pool.hpp"
#include "runtime/security/principal.hpp"

#include <chrono>
#include <functional>
#include <mutex>

namespace troupe::admin {

struct api_route;
struct cluster_stats;
class fetch_cache;

/// A request that has passed admit().
struct console_request {
  const api_route* route = nullptr;
  http_request http;
  security::principal user;
  admin_environment environment;
  view_ptr view;
  http::responder respond;
  std::chrono::steady_clock::time_point received = std::chrono::steady_clock::now();
};

/// Its destructor drops the queued requests and waits for the running ones.
class console_service {
public:
  console_service();
  void submit(console_request request);
  /// Runs any job that blocks. False if the queue is full.
  bool run(std::function<void()> job) { return workers_.post(std::move(job)); }

private:
  http_response serve(const console_request& request);
  /// Shared by all users, and collected at most once a second.
  std::shared_ptr<const cluster_stats> current_stats(const caf::actor& relay);

  std::mutex stats_mutex_;
  std::shared_ptr<const cluster_stats> stats_;
  std::chrono::steady_clock::time_point stats_expiry_;
  std::shared_ptr<fetch_cache> fetched_;
  // Last, since their jobs use the other members.
  worker_pool workers_{"console", {.threads_max = 4, .waiting_max = 64}};
  worker_pool actor_callers_{"actor-calls", {.threads_max = 32, .waiting_max = 64}};
};

} // namespace troupe::admin
