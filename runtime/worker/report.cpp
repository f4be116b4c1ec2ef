#include "runtime/worker/report.hpp"

#include <array>

#include <nlohmann/json.hpp>

namespace troupe::worker {

namespace {

constexpr std::array<std::string_view, 7> instance_state_names{"starting", "restoring", "running", "restarting",
                                                               "paused",   "stopped",   "failed"};
static_assert(instance_state_names.size() == static_cast<std::size_t>(instance_state::failed) + 1);

} // namespace

std::string_view name(instance_state state) noexcept { return instance_state_names[static_cast<std::size_t>(state)]; }

void to_json(nlohmann::json& out, instance_state state) { out = name(state); }

void from_json(const nlohmann::json& in, instance_state& state) {
  auto found = std::ranges::find(instance_state_names, in.get<std::string>());
  if (found == instance_state_names.end())
    throw std::invalid_argument{"unknown instance state"};
  state = static_cast<instance_state>(found - instance_state_names.begin());
}

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(instance_status, actor, instance, state, restarts, handled, dead_letters,
                                   store_bytes, last_error)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(node_report, node, name, types, instances)

std::string encode_report(const node_report& report) {
  return nlohmann::json(report).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

result<node_report> decode_report(std::string_view text) {
  try {
    return nlohmann::json::parse(text).get<node_report>();
  } catch (const std::exception& thrown) {
    return fail(errc::malformed, std::string{"invalid worker report: "} + thrown.what());
  }
}

void worker_board::set(node_report report) {
  std::lock_guard lock{mutex_};
  auto node = report.node;
  reports_[node] = std::move(report);
}

void worker_board::erase(std::int32_t node) {
  std::lock_guard lock{mutex_};
  reports_.erase(node);
}

void worker_board::clear() {
  std::lock_guard lock{mutex_};
  reports_.clear();
}

std::vector<node_report> worker_board::reports() const {
  std::lock_guard lock{mutex_};
  std::vector<node_report> all;
  for (const auto& [node, report] : reports_)
    all.push_back(report);
  return all;
}

} // namespace troupe::worker
