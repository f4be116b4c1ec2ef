#include "actors/http_listener/user_clients.hpp"

#include "actors/application/actor_caller.hpp"
#include "actors/worker/any_thread/output_writer.hpp"
#include "actors/worker/any_thread/state_actor.hpp"

namespace troupe::http_listener {

namespace {

constexpr int idle_ticks_max = 60;
constexpr std::size_t user_cost_bytes = 128 * limits::kib;

} // namespace

user_clients::user_clients(caf::event_based_actor* owner, const caf::actor& native_listener,
                           const security::principal& user)
    : owner_(owner), connection_(remote::connect_in_node(owner->system(), native_listener, user, http_client_id)) {}

const caf::actor& user_clients::caller() {
  if (!caller_)
    owner_->monitor(caller_ = detail::spawn_actor_caller(access()));
  return caller_;
}

const client::producer_actor& user_clients::producer() {
  if (!producer_) {
    auto options = worker::output_writer::suitable({});
    options.max_request_size_bytes = limits::large_batch_max_bytes; // the topic's max.message.bytes decides
    options.delivery_timeout_ms = options.request_timeout_ms = call_timeout_ms;
    owner_->monitor(producer_ = client::spawn_producer(owner_->system(), access(), options).value());
  }
  return producer_;
}

void user_clients::close() {
  worker::ask_to_finish(std::exchange(caller_, nullptr));
  caf::anon_send_exit(std::exchange(producer_, nullptr), caf::exit_reason::user_shutdown);
  connection_.reset();
}

client_pool::client_pool(caf::event_based_actor* owner, caf::actor native_listener, std::size_t limit_bytes)
    : owner_(owner), native_listener_(std::move(native_listener)), users_max_(limit_bytes / user_cost_bytes) {}

client_pool::~client_pool() {
  for (auto& [user, one] : users_)
    one.clients->close();
}

std::shared_ptr<user_clients> client_pool::of(const security::principal& user) {
  const std::tuple key{user.name, user.host, user.alias, user.alias_grants};
  if (users_.size() >= users_max_ && !users_.contains(key)) {
    const auto idlest = std::ranges::max_element(
        users_, {}, [](const auto& one) { return one.second.clients.use_count() > 1 ? -1 : one.second.idle_ticks; });
    if (idlest->second.clients.use_count() > 1)
      return nullptr;
    users_.extract(idlest).mapped().clients->close();
  }
  auto& found = users_[key];
  if (!found.clients)
    found.clients = std::make_shared<user_clients>(owner_, native_listener_, user);
  found.idle_ticks = 0;
  return found.clients;
}

void client_pool::tick() {
  for (auto next = users_.begin(); next != users_.end();) {
    auto& [clients, idle_ticks] = next->second;
    idle_ticks = clients.use_count() > 1 ? 0 : idle_ticks + 1;
    if (idle_ticks > idle_ticks_max)
      users_.extract(next++).mapped().clients->close();
    else
      ++next;
  }
}

} // namespace troupe::http_listener
