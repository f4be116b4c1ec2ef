#include "actors/worker/placement/stall_watch.hpp"

#include "actors/supervision/supervisor.hpp"
#include "runtime/base/aligned_delay.hpp"
#include "runtime/worker/commit/input_mark.hpp"

#include <troupe/blocking.hpp>

namespace troupe::worker {

namespace {

constexpr std::int64_t stall_poll_interval_ms = 10'000;
constexpr std::int64_t recovery_poll_interval_ms = 1'000;

} // namespace

void stall_watch::start() {
  const auto delay_ms = aligned_delay_ms(client::monotonic_ms(self_->system()),
                                         has_stalled_ ? recovery_poll_interval_ms : stall_poll_interval_ms);
  supervision::run_after(self_, std::chrono::milliseconds{delay_ms}, [this] { poll(); });
}

/// Records behind an open transaction are no lag, because some producers keep theirs open for minutes.
void stall_watch::poll() {
  end_query query{.partitions = {}, .read_committed = true};
  for (const auto& [input, status] : owner_.inputs())
    query.partitions.insert(input);
  list_ends(self_, *actor_.cluster, *owner_.image(), query, [this](const partition_offsets& ends) {
    if (ends.empty())
      return judge({}, ends);
    if (is_still_caught_up(ends))
      return start();
    list_commits(self_, *actor_.cluster, actor_.definition.name, has_failed_,
                 [this, ends](const result<client::offset_map>& commits) {
                   has_failed_ = !commits;
                   commits ? judge(*commits, ends) : start();
                 });
  });
}

/// An idle actor need not ask for its commits again. One in trouble does, because they may have been lost since.
bool stall_watch::is_still_caught_up(const partition_offsets& ends) const {
  auto is_untroubled = [](const auto& input) {
    const auto status = input.second->get();
    return status.state == instance_state::running && !status.blocked_at && status.slow_call.empty();
  };
  return ends == caught_up_at_ && std::ranges::all_of(owner_.inputs(), is_untroubled);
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
    if (const auto cuts = parse_input_mark(commits[input].metadata).cuts;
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
  auto is_reached = [&](const auto& end) { return std::max(commits[end.first].next, offset{0}) >= end.second; };
  caught_up_at_ = std::ranges::all_of(ends, is_reached) ? ends : partition_offsets{};
  for (const auto& [input, entry] : inputs)
    entry->update([&](instance_status& status) { status.stalled_input = stalled[status.instance]; });
  start();
}

} // namespace troupe::worker
