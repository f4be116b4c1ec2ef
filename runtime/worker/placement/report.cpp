#include "runtime/worker/placement/report.hpp"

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

std::string record_id::to_string() const {
  if (topic.empty())
    return "the timer, window or result " + std::to_string(offset) + " of instance " + std::to_string(partition);
  return topic + "-" + std::to_string(partition) + " offset " + std::to_string(offset);
}

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(record_id, topic, partition, offset)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(crashed_record, time_ms, actor, record)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(quoted_errors, last_error, call_error)

void to_json(nlohmann::json& out, const instance_status& status) {
  out = {{"actor", status.actor},
         {"instance", status.instance},
         {"state", status.state},
         {"restarts", status.restarts},
         {"handled", status.handled},
         {"dead_letters", status.dead_letters},
         {"store_bytes", status.store_bytes},
         {"last_error", status.last_error},
         {"input_gaps", status.input_gaps},
         {"is_state_lost", status.is_state_lost},
         {"needs_operator", status.needs_operator},
         {"timers", status.timers},
         {"late_records", status.late_records},
         {"watermark_ms", status.watermark_ms}};
  if (status.version != 1)
    out["version"] = status.version;
  if (!status.slow_call.empty())
    out["slow_call"] = status.slow_call;
  if (status.open_calls > 0)
    out.update({{"open_calls", status.open_calls},
                {"oldest_call_ms", status.oldest_call_ms},
                {"call_error", status.call_error}});
  if (status.blocked_at)
    out["blocked_at"] = *status.blocked_at;
  if (status.stalled_input)
    out["stalled_input"] = *status.stalled_input;
  if (status.dropped_late_records > 0)
    out["dropped_late_records"] = status.dropped_late_records;
  if (status.waiting_keys > 0)
    out.update({{"waiting_keys", status.waiting_keys}, {"waiting_since_ms", status.waiting_since_ms}});
  if (status.failing_calls > 0)
    out.update({{"failing_calls", status.failing_calls}, {"failing_since_ms", status.failing_since_ms}});
  if (status.expired_calls > 0)
    out["expired_calls"] = status.expired_calls;
  if (status.rescale_backlog != 0)
    out["rescale_backlog"] = status.rescale_backlog;
  if (!status.problem.empty())
    out["problem"] = status.problem;
  if (!status.waits_for.empty())
    out.update({{"waits_for", status.waits_for}, {"waits_since_ms", status.waits_since_ms}});
  if (!status.gauges.empty())
    out["gauges"] = status.gauges;
  if (status.retiring_epoch)
    out.update({{"retiring_epoch", *status.retiring_epoch}, {"is_retired", status.is_retired}});
  if (status.quoted != quoted_errors{})
    out.update({{"quoted", status.quoted}, {"quoted_topics", status.quoted_topics}});
}

void from_json(const nlohmann::json& in, instance_status& status) {
  in.at("actor").get_to(status.actor);
  in.at("instance").get_to(status.instance);
  in.at("state").get_to(status.state);
  in.at("restarts").get_to(status.restarts);
  in.at("handled").get_to(status.handled);
  in.at("dead_letters").get_to(status.dead_letters);
  in.at("store_bytes").get_to(status.store_bytes);
  in.at("last_error").get_to(status.last_error);
  status.input_gaps = in.value("input_gaps", std::uint64_t{0});
  status.is_state_lost = in.value("is_state_lost", false);
  status.needs_operator = in.value("needs_operator", false);
  status.timers = in.value("timers", std::uint64_t{0});
  status.late_records = in.value("late_records", std::uint64_t{0});
  status.watermark_ms = in.value("watermark_ms", std::int64_t{-1});
  status.version = in.value("version", 1);
  status.slow_call = in.value("slow_call", "");
  status.open_calls = in.value("open_calls", std::uint64_t{0});
  status.oldest_call_ms = in.value("oldest_call_ms", std::int64_t{-1});
  status.call_error = in.value("call_error", "");
  if (in.contains("blocked_at"))
    status.blocked_at = in.at("blocked_at").get<record_id>();
  if (in.contains("stalled_input"))
    status.stalled_input = in.at("stalled_input").get<record_id>();
  status.dropped_late_records = in.value("dropped_late_records", std::uint64_t{0});
  status.waiting_keys = in.value("waiting_keys", std::uint64_t{0});
  status.waiting_since_ms = status.waiting_keys > 0 ? in.at("waiting_since_ms").get<std::int64_t>() : -1;
  status.failing_calls = in.value("failing_calls", std::uint64_t{0});
  status.failing_since_ms = status.failing_calls > 0 ? in.at("failing_since_ms").get<std::int64_t>() : -1;
  status.rescale_backlog = in.value("rescale_backlog", std::int64_t{0});
  status.expired_calls = in.value("expired_calls", std::uint64_t{0});
  status.problem = in.value("problem", std::string{});
  status.waits_for = in.value("waits_for", std::string{});
  status.waits_since_ms = status.waits_for.empty() ? -1 : in.at("waits_since_ms").get<std::int64_t>();
  status.gauges = in.value("gauges", decltype(status.gauges){});
  if (in.contains("retiring_epoch"))
    status.retiring_epoch = in.at("retiring_epoch").get<std::int64_t>();
  status.is_retired = in.value("is_retired", false);
  status.quoted = in.value("quoted", quoted_errors{});
  status.quoted_topics = in.value("quoted_topics", std::vector<std::string>{});
}

void to_json(nlohmann::json& out, const node_report& report) {
  out = {{"node", report.node},   {"name", report.name},       {"types", report.types}, {"instances", report.instances},
         {"trial", report.trial}, {"crashed", report.crashed}, {"level", report.level}};
  if (!report.standbys.empty())
    out["standbys"] = report.standbys;
  if (!report.keyed_types.empty())
    out["keyed_types"] = report.keyed_types;
  if (!report.own_types.empty())
    out["own_types"] = report.own_types;
  if (!report.messages.empty())
    out["messages"] = report.messages;
  if (!report.traits.empty())
    out["traits"] = report.traits;
  if (!report.program_version.empty())
    out["program_version"] = report.program_version;
  if (report.has_tasks)
    out["has_tasks"] = true;
}

void from_json(const nlohmann::json& in, node_report& report) {
  in.at("node").get_to(report.node);
  in.at("name").get_to(report.name);
  in.at("types").get_to(report.types);
  in.at("instances").get_to(report.instances);
  report.trial = in.value("trial", trial_claim::none);
  report.standbys = in.value("standbys", std::vector<instance_status>{});
  report.keyed_types = in.value("keyed_types", std::vector<std::string>{});
  report.own_types = in.value("own_types", std::vector<std::string>{});
  report.messages = in.value("messages", decltype(report.messages){});
  report.traits = in.value("traits", decltype(report.traits){});
  report.program_version = in.value("program_version", std::string{});
  report.level = in.value("level", std::int16_t{0});
  report.has_tasks = in.value("has_tasks", false);
  report.crashed = in.value("crashed", std::vector<crashed_record>{});
}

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

std::optional<std::pair<std::int32_t, instance_status>> worker_board::find(std::string_view actor,
                                                                           std::int32_t instance) const {
  std::lock_guard lock{mutex_};
  std::optional<std::pair<std::int32_t, instance_status>> found;
  for (const auto& [node, report] : reports_)
    for (const auto& one : report.instances) {
      if ((one.instance != instance && one.instance != no_instance) || one.actor != actor)
        continue;
      if (one.state == instance_state::running)
        return std::pair{node, one};
      if (!found || one.instance == instance)
        found = {node, one};
    }
  return found;
}

void worker_board::set_reader(reader to) {
  std::lock_guard lock{mutex_};
  reader_ = std::move(to);
}

worker_board::reader worker_board::current_reader() const {
  std::lock_guard lock{mutex_};
  return reader_;
}

} // namespace troupe::worker
