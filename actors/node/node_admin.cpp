#include "actors/node/node_admin.hpp"

#include "actors/admin/admin_listener.hpp"
#include "actors/admin/console/relay.hpp"
#include "actors/node/node_startup.hpp"
#include "actors/node/node_wiring.hpp"
#include "actors/supervision/tree.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

void node_admin::start() {
  auto where = config::parse_admin_listener(parts_->options.admin_listener, {});
  if (!parts_->ports.open_listeners || !where || !*where)
    return;
  if (auto running = std::exchange(parts_->admin_listener, nullptr))
    listener_ = running->take();
  if (id_ == 0)
    id_ = children_.add(supervision::tree::admin_listener, {.start = [this, where = **where] { return open(where); }},
                        listener_);
  publish();
}

void node_admin::connect(const metadata_actors& cluster) {
  if (!parts_->ports.open_listeners)
    return;
  auto start_relay = [this, gate = cluster.gate, cache = cluster.cache, native = cluster.native_listener] {
    auto relay = admin::spawn_admin_relay(root_->system(), parts_->watch, gate, cache);
    console_ = std::make_shared<admin::console_backend>(admin::console_backend{native, relay});
    publish();
    return relay;
  };
  children_.add(supervision::tree::admin_relay, {.start = start_relay});
}

void node_admin::publish() {
  auto environment = parts_->watch;
  environment.console = console_;
  if (listener_)
    caf::anon_send(listener_, admin::environment_update{std::move(environment)});
}

void node_admin::show(view_ptr view) {
  view_ = std::move(view);
  if (listener_)
    caf::anon_send(listener_, view_update{view_});
}

result<caf::actor> node_admin::open(const config::admin_address& where) {
  auto spawned = spawn_admin_listener(root_->system(), *parts_, where);
  if (!spawned)
    return spawned;
  listener_ = std::move(*spawned);
  publish();
  show(view_);
  root_->request(listener_, caf::infinite, admin::open_admin_listener{})
      .then([](std::uint16_t) {},
            [this, where](const caf::error& why) {
              if (why == caf::sec::request_receiver_down)
                return; // it is restarted
              auto address = config::to_string(config::listener_options{where.host, where.port, {}, 0, false});
              if (!where.may_fail) {
                fail_("cannot listen at " + address + ": the port is in use or the address is not this machine's");
                return;
              }
              spdlog::info("admin_listener: {} is in use: no health, metrics and dashboard; set admin_listener to a "
                           "free address",
                           address);
              children_.remove(std::exchange(id_, 0));
              listener_ = nullptr;
            });
  return listener_;
}

} // namespace troupe
