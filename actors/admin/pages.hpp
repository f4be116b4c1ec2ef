// Makes the pages: metrics, JSON, the console. An actor with a thread of its own, so that a page of thousands of
// lines holds up neither connections nor partitions.
#pragma once

#include "actors/admin/admin_environment.hpp"
#include "actors/admin/cluster_security.hpp"
#include "actors/admin/console/service.hpp"
#include "actors/admin/http.hpp"
#include "actors/admin/stop_routes.hpp"
#include "actors/http/site.hpp"
#include "actors/interface/broker_view.hpp"

#include <memory>
#include <vector>

namespace troupe::admin {

struct page_request {
  http_request what;
  http::responder respond;
};

/// Comes about once a second: it repeats a probe of the brokers. The actor sets no timer of its own, which would keep
/// it, and with it the process, alive.
struct pages_tick {};

/// Replaces what the listener and its pages report on. Sent each time the node has recovered.
struct environment_update {
  admin_environment environment;
};

/// INTERNAL: what the brokers that responded require of their clients.
struct security_probed {
  security_reports reports;
};

using pages_actor =
    caf::typed_actor<caf::reacts_to<page_request>, caf::reacts_to<view_update>, caf::reacts_to<pages_tick>,
                     caf::reacts_to<environment_update>, caf::reacts_to<security_probed>>;

class pages_state {
public:
  static inline const char* name = "admin_pages";

  explicit pages_state(pages_actor::pointer self) : self_(self) {}

  void start(admin_environment environment);
  void update(const view_update& update);
  void request(page_request& request);
  void take(const security_probed& probed);
  /// Starts to ask the brokers for their rules, if those are needed and unknown.
  void probe();

private:
  void serve(page_request& request);
  /// The routes that need no login; false for all others.
  bool serve_probe(const page_request& request);
  void serve_blocking(const http::responder& respond, std::function<http_response()> page);
  http_response page(const http_request& request) const;

  pages_actor::pointer self_;
  admin_environment environment_; ///< with the access policy that applies now
  access_policy own_access_;
  cluster_security brokers_;
  bool is_probing_ = false;
  std::vector<page_request> awaiting_probe_;
  view_ptr view_ = std::make_shared<broker_view>();
  bool has_caught_up_ = false; ///< since the node started
  std::shared_ptr<stop_turn> stop_turn_ = std::make_shared<stop_turn>();
  console_service console_;
};

pages_actor::behavior_type pages(pages_actor::stateful_pointer<pages_state> self, admin_environment environment);

} // namespace troupe::admin

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::admin::page_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::admin::pages_tick)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::admin::security_probed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::admin::environment_update)
