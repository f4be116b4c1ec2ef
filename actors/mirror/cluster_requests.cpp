#include "actors/mirror/cluster_requests.hpp"

#include "actors/remote/cluster_picture.hpp"
#include "actors/remote/native_link.hpp"
#include "actors/remote/request_router.hpp"
#include "runtime/mirror/source_access.hpp"

namespace troupe::mirror {

namespace {

result<remote::router_settings> source_router_settings(const metadata::link_settings& link,
                                                       const link_environment& environment) {
  auto access = read_source_access(link, environment.config_directory);
  if (!access)
    return fail(std::move(access));
  remote::router_settings settings{{}, {}, environment.open_source, {}};
  settings.options.servers = std::move(access->servers);
  settings.options.security = std::move(access->security);
  settings.options.client_id = "troupe-link";
  if (auto valid = remote::check(settings.options); !valid)
    return fail(errc::invalid_config, valid.error().detail);
  for (const auto& server : settings.options.servers)
    settings.servers.push_back(*remote::server_address::parse(server));
  return settings;
}

} // namespace

void cluster_requests::set_source(const metadata::link_settings& settings) {
  if (!source_ || source_->source != settings.source || source_->source_config != settings.source_config)
    close();
  source_ = settings;
}

void cluster_requests::learn_brokers(const wire::metadata_response& response) {
  wire::metadata_response brokers;
  brokers.brokers = response.brokers;
  brokers.cluster_id = response.cluster_id;
  if (auto picture = remote::picture_of(brokers, metadata::metadata_version{1})) {
    auto view = std::make_shared<broker_view>();
    view->image = picture->image;
    caf::anon_send(access_.requests, view_update{std::move(view)});
  }
}

result<void> cluster_requests::open() {
  if (std::exchange(is_rejected_, false))
    close();
  if (access_.requests)
    return {};
  auto settings =
      source_
          ? source_router_settings(*source_, environment_)
          : remote::router_settings{{},
                                    {remote::any_native_broker()},
                                    remote::native_links(environment_.native_listener, security::principal::internal()),
                                    environment_.views};
  if (!settings)
    return fail(std::move(settings));
  access_.requests = remote::spawn_request_router(environment_.views->home_system(), std::move(*settings));
  return {};
}

void cluster_requests::close() {
  if (access_.requests)
    caf::anon_send_exit(std::exchange(access_.requests, nullptr), caf::exit_reason::user_shutdown);
}

} // namespace troupe::mirror
