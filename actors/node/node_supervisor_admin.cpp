// The admin listener is the first child to start and the last to stop, and it stays up when all others restart.
#include "actors/admin/admin_listener.hpp"
#include "actors/node/node_startup.hpp"
#include "actors/node/node_supervisor.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

void node_supervisor_state::start_admin() {
  auto where = config::parse_admin_listener(parts_->options.admin_listener, {});
  if (!parts_->ports.open_listeners || !where || !*where)
    return;
  stages_.emplace_back();
  adopt_restartable("admin_listener", [this, where = **where] {
    auto running = std::exchange(parts_->admin_listener, nullptr);
    auto listener = running ? running->take() : open_admin(where);
    admin_ = caf::actor_cast<caf::weak_actor_ptr>(listener);
    caf::anon_send(listener, admin::environment_update{parts_->watch});
    send_view_to_admin();
    return caf::actor_cast<caf::strong_actor_ptr>(listener);
  });
}

caf::actor node_supervisor_state::open_admin(const config::admin_address& where) {
  auto listener = spawn_admin_listener(self_->system(), *parts_, where);
  self_->request(listener, caf::infinite, admin::open_admin_listener{})
      .then([](std::uint16_t) {},
            [this, where](const caf::error& why) {
              if (why == caf::sec::request_receiver_down)
                return; // it is restarted
              auto address = config::to_string(config::listener_options{where.host, where.port, {}, 0, false});
              if (!where.may_fail) {
                fail("cannot listen at " + address + ": the port is in use or the address is not this machine's");
                return;
              }
              spdlog::info(
                  "admin_listener: {} is in use: no health, metrics and dashboard; admin_listener names another",
                  address);
              if (!stopping_)
                release_admin();
              parts_->admin_listener = nullptr;
            });
  return listener;
}

void node_supervisor_state::send_view_to_admin() {
  if (auto admin = admin_.lock())
    self_->send(caf::actor_cast<view_subscriber>(admin), view_update{view_ ? view_ : std::make_shared<broker_view>()});
}

/// Takes the listener out of the supervision tree and leaves it running in parts_.
void node_supervisor_state::release_admin() {
  auto listener = find({"admin_listener"});
  if (!listener)
    return;
  stages_.front().clear();
  self_->demonitor(listener->address());
  parts_->watch.supervision->stopped(node_supervisor_state::name, "admin_listener");
  parts_->admin_listener = std::make_shared<admin_handover>(caf::actor_cast<caf::actor>(listener));
  admin_.reset();
}

} // namespace troupe
