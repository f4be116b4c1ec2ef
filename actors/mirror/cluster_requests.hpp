// Sends Kafka requests to a link's source or to this cluster, and runs their completions in the actor that owns it.
#pragma once

#include "actors/mirror/link_environment.hpp"
#include "actors/scheduler/posted_job.hpp"
#include "runtime/metadata/link_settings.hpp"
#include "runtime/wire/metadata.hpp"
#include <troupe/kafka_request.hpp>

namespace troupe::mirror {

/// The owner must run every posted_job.
class cluster_requests {
public:
  /// `environment` outlives it. Without set_source(), the requests go to this cluster, unchecked by ACLs.
  cluster_requests(caf::actor_addr owner, const link_environment& environment)
      : owner_(std::move(owner)), environment_(environment) {}
  cluster_requests(const cluster_requests&) = delete;
  cluster_requests& operator=(const cluster_requests&) = delete;
  ~cluster_requests() { close(); }

  /// Connects again if the address or the properties file is another one.
  void set_source(const metadata::link_settings& settings);
  /// Spares later requests the lookup of their broker's address.
  void learn_brokers(const wire::metadata_response& response);

  /// Calls `done` once, later, unless this object is gone by then. Errors as those of client::send_request, and
  /// invalid_config.
  template <class Response, class Request>
  void ask(client::destination to, Request request, const client::request_options& options,
           std::function<void(result<Response>)> done) {
    auto post = [this, owner = owner_, alive = std::weak_ptr{alive_},
                 done = std::move(done)](result<Response> response) mutable {
      auto run = [this, alive, done = std::move(done), response = std::move(response)]() mutable {
        if (alive.expired())
          return;
        if (!response && response.error() == errc::authentication_failed)
          is_rejected_ = true;
        done(std::move(response));
      };
      caf::anon_send(caf::actor_cast<caf::actor>(owner), posted_job{std::move(run)});
    };
    if (auto opened = open(); !opened)
      post(fail(std::move(opened)));
    else
      client::send_request<Response>(access_, std::move(to), std::move(request), options, std::move(post));
  }

private:
  result<void> open();
  void close();

  caf::actor_addr owner_;
  const link_environment& environment_;
  std::optional<metadata::link_settings> source_;
  cluster_access access_;
  bool is_rejected_ = false; ///< the properties file is read again, since it may have a new password or certificate
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

} // namespace troupe::mirror
