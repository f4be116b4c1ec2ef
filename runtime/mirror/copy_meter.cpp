#include "runtime/mirror/copy_meter.hpp"

namespace troupe::mirror {

namespace {

constexpr std::int64_t rate_sample_ms = 1'000;

} // namespace

void copy_meter::copied(std::int64_t size_bytes, std::int64_t records, std::int64_t offsets) {
  totals_.copied_bytes += size_bytes;
  totals_.copied_records += records;
  offsets_ += offsets;
}

// Under steady writes the log may never reach the source's current end, but it keeps reaching earlier ones.
void copy_meter::fetched(offset log_end, offset source_end, instant now) {
  totals_.source_end = source_end.value();
  if (log_end >= source_end)
    goal_ = {source_end, now};
  if (goal_ && log_end >= goal_->first) {
    caught_up_at_ = goal_->second.wall;
    current_ms_ = goal_->second.ms;
    goal_.reset();
  }
  if (!goal_ && log_end < source_end)
    goal_ = {source_end, now};
}

wire::mirror_report copy_meter::report(std::int64_t now_ms, bool is_following) {
  if (auto elapsed_ms = now_ms - sampled_ms_; elapsed_ms >= rate_sample_ms) {
    auto smooth = [elapsed_ms](std::int64_t& rate, std::int64_t total, std::int64_t& sampled) {
      auto latest = (total - std::exchange(sampled, total)) * 1'000 / elapsed_ms;
      rate = rate == 0 ? latest : (rate + latest) / 2;
    };
    smooth(totals_.bytes_per_second, totals_.copied_bytes, sampled_bytes_);
    smooth(totals_.offsets_per_second, offsets_, sampled_offsets_);
    sampled_ms_ = now_ms;
  }
  totals_.behind_ms = is_following && !goal_ && caught_up_at_ != no_timestamp ? 0 : now_ms - current_ms_;
  return totals_;
}

} // namespace troupe::mirror
