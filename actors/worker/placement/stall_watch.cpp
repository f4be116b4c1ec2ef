#include "actors/worker/placement/stall_watch.hpp"

#include "actors/supervision/supervisor.hpp"
#include "runtime/worker/commit/crash_mark.hpp"

#include <troupe/blocking.hpp>

namespace troupe::worker {

namespace {

constexpr std::chrono::seconds stall_poll_interval{10};
constexpr std::chrono::seconds recovery_poll_interval{1};

} // namespace

void stall_watch::start() {
  supervision::run_after(self_, has_stalled_ ? recovery_poll_interval : stall_poll_interval, [this] { poll(); });
}

/// Records behind an open transaction are no lag, because some producers keep theirs open for minutes.
void stall_watch::poll() {
  end_query query{.partitions = {}, .read_committed = true};
  for (const auto& [input, status] : owner_.inputs())
    query.partitions.insert(input);
  list_ends(self_, *actor_.cluster, *owner_.image(), query, [this](const partition_offsets& ends) {
    if (ends.empty())
      return judge({}, ends);
    list_commits(self_, *actor_.cluster, actor_.definition.name, has_failed_,
                 [this, ends](const result<client::offset_map>& commits) {
                   has_failed_ = !commits;
                   commits ? judge(*commits, ends) : start();
                 });
  });
}

void stall_watch::judge(client::offset_map commits, const partition_offsets& ends) {
  const auto now_ms = client::monotonic_ms(self_->system());
  const auto& options = actor_.definition;
  const auto patience_ms = std::max(progress_patience_ms, options.handler_timeout_ms + 2 * options.commit_interval_ms);
  const auto inputs = owner_.inputs();
  auto earlier = std::exchange(behind_since_ms_, {});
  std::map<std::int32_t, std::optional<record_id>> stalled;
  for (const auto& [input, entry] : inputs) {
    const auto status = entry->get();
    const record_id next{input.topic, input.partition.value(), std::max(commits[input].next, offset{0}).value()};
    if (!ends.contains(input) || next.offset >= ends.at(input).value() || status.state == instance_state::restoring)
      continue;
    if (const auto cuts = parse_crash_mark(commits[input].metadata).cuts;
        status.rescale_backlog > 0 && !cuts.empty() && next.offset >= cuts.rbegin()->second)
      continue; // it waits for the backlog of other instances
    const auto has_handled = std::exchange(handled_[input], status.handled) != status.handled;
    if (!status.blocked_at && status.slow_call.empty() && (has_handled || !status.waits_for.empty()))
      earlier.erase(next); // it awaits its turn
    behind_since_ms_[next] = earlier.try_emplace(next, now_ms).first->second;
    if (now_ms - behind_since_ms_[next] >= patience_ms)
      stalled[status.instance] = next;
  }
  has_stalled_ = !stalled.empty();
  for (const auto& [input, entry] : inputs)
    entry->update([&](instance_status& status) { status.stalled_input = stalled[status.instance]; });
  start();
}

} // namespace troupe::worker
