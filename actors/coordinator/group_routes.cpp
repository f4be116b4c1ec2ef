#include "actors/coordinator/group_routes.hpp"

namespace troupe {

void group_routes::route::deliver(group_call_ptr call) {
  ++sent;
  caf::anon_send(actor, std::move(call));
}

void group_routes::send(group_request request, const group_call_receiver& shard) {
  auto call = std::make_shared<group_call>(std::move(request));
  const std::lock_guard lock{mutex_};
  auto& to = routes_[call->request.group];
  if (to.actor && to.at_shard == 0 && !std::holds_alternative<coordinator::list_groups>(call->request.what)) {
    to.deliver(std::move(call));
  } else {
    ++to.at_shard;
    caf::anon_send(shard, std::move(call));
  }
}

void group_routes::forward(group_call_ptr call) {
  const std::lock_guard lock{mutex_};
  auto& to = routes_.at(call->request.group);
  to.deliver(std::move(call));
}

void group_routes::received(const std::string& group) {
  const std::lock_guard lock{mutex_};
  if (auto& to = routes_.at(group); --to.at_shard == 0 && !to.actor)
    routes_.erase(group);
}

void group_routes::open(const std::string& group, group_call_receiver actor, std::vector<group_call_ptr> held) {
  const std::lock_guard lock{mutex_};
  auto& to = routes_[group];
  to.actor = std::move(actor);
  to.sent = 0;
  for (auto& call : held)
    to.deliver(std::move(call));
}

bool group_routes::close(const std::string& group, std::optional<std::uint64_t> handled) {
  const std::lock_guard lock{mutex_};
  auto& to = routes_[group];
  if (handled && to.sent != *handled)
    return false;
  to.actor = nullptr;
  if (to.at_shard == 0)
    routes_.erase(group);
  return true;
}

} // namespace troupe
