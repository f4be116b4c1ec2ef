#include "actors/worker/placement/member_evictor.hpp"

#include "actors/supervision/supervisor.hpp"
#include "actors/worker/any_thread/actor_request.hpp"
#include "actors/worker/placement/ownership.hpp"
#include "runtime/base/text.hpp"
#include "runtime/wire/describe_groups.hpp"
#include "runtime/wire/error_code.hpp"
#include "runtime/wire/leave_group.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

constexpr std::chrono::milliseconds eviction_interval{50};
constexpr int eviction_rounds = 20;
constexpr client::request_options eviction_request{.timeout_ms = 2'000};

} // namespace

void member_evictor::check(std::vector<std::string> groups) {
  groups_ = std::move(groups);
  if (std::exchange(rounds_left_, eviction_rounds) == 0)
    describe();
}

void member_evictor::describe() {
  auto on_response = [this](result<wire::describe_groups_response> response) {
    if (response)
      evict(*response);
    if (--rounds_left_ > 0)
      supervision::run_after(self_, eviction_interval, [this] { describe(); });
  };
  request_in<wire::describe_groups_response>(self_, *cluster_, client::destination::broker(here_),
                                             wire::describe_groups_request{groups_}, eviction_request, on_response);
}

void member_evictor::evict(const wire::describe_groups_response& described) {
  std::set<std::string> alive{member_name_of(here_)};
  for (auto node : connected_.nodes())
    alive.insert(member_name_of(node));
  for (const auto& group : described.groups) {
    if (wire::error_code{group.error_code} == wire::error_code::coordinator_load_in_progress)
      rounds_left_ = eviction_rounds;
    wire::leave_group_request request;
    request.group_id = group.group_id;
    for (const auto& member : group.members)
      if (const auto& id = member.group_instance_id;
          id && id->starts_with(node_member_prefix) && !alive.contains(*id)) {
        spdlog::info("actor {}: {} is disconnected: moving its instances", group.group_id, printable(*id));
        request.members.push_back({member.member_id, id, "the node is disconnected"});
      }
    if (!request.members.empty()) // a failure shows in the next round
      client::send_request<wire::leave_group_response>(*cluster_, client::destination::broker(here_),
                                                       std::move(request), eviction_request, [](const auto&) {});
  }
}

} // namespace troupe::worker
