#include "cli/bench/bench_load.hpp"

#include "cli/common/outcome.hpp"
#include "cli/consume/record_reader.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/base/cursor.hpp"
#include "runtime/base/random.hpp"

#include <algorithm>
#include <cmath>
#include <cstring>

#include <future>
#include <sys/prctl.h>

namespace troupe::command {

namespace {

constexpr std::int64_t ns_per_us = 1000;
constexpr std::size_t pool_bytes = 1 * limits::mib;
/// Between two looks at the reports.
constexpr std::size_t burst_bytes = 256 * limits::kib;
/// After the producers are done, what is still on its way arrives within this time.
constexpr std::int64_t arrival_patience_ms = 2000;

/// Text of about six bits of entropy a byte, so that a codec has something to do.
std::string random_text(std::size_t size) {
  constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789 .";
  random_source random{1};
  std::string text(size, ' ');
  for (auto& c : text)
    c = letters[random.below(letters.size())];
  return text;
}

} // namespace

std::uint64_t due_times::count_at(std::int64_t now_ns) const noexcept {
  if (now_ns < start_ns_)
    return 0;
  return static_cast<std::uint64_t>(static_cast<double>(now_ns - start_ns_) / interval_ns_) + 1;
}

void bench_result::add(const bench_result& other) {
  records += other.records;
  failed += other.failed;
  bytes += other.bytes;
  duration_ns = std::max(duration_ns, other.duration_ns);
  latency.add(other.latency);
  if (problem.empty())
    problem = other.problem;
}

namespace {

class bench_producer {
public:
  bench_producer(admin_client& client, const bench_options& options, std::int64_t start_ns,
                 std::atomic<std::uint64_t>& acknowledged)
      : options_(options), size_bytes_(static_cast<std::size_t>(options.record_size_bytes)),
        due_(start_ns, options.rate / options.producers), count_from_ns_(start_ns + options.warmup_ms * ns_per_ms),
        pool_(bytes::copy_of(random_text(pool_bytes + size_bytes_))), acknowledged_(acknowledged),
        writer_(client.access(), options.producing, [this](auto& done, auto sent_ns) { count(done, sent_ns); }) {}

  bench_result run() {
    ::prctl(PR_SET_TIMERSLACK, 1, 0, 0, 0); // timers must be as exact as the latencies
    const auto end_ns = count_from_ns_ + options_.duration_ms * ns_per_ms;
    result<void> polled;
    while (polled && operations::monotonic_ns() < end_ns) {
      auto until = std::min(due_.has_rate() ? due_.count_at(operations::monotonic_ns()) : UINT64_MAX,
                            made_ + 1 + burst_bytes / (size_bytes_ + 64));
      for (; made_ < until && writer_.has_room(); ++made_)
        writer_.add(made_, {.value = next_value()});
      auto wake_ns = writer_.has_room() ? std::min(due_.of(made_), end_ns) : end_ns;
      polled = writer_.poll(
          std::chrono::microseconds{std::max<std::int64_t>(wake_ns - operations::monotonic_ns(), 0) / ns_per_us});
    }
    writer_.flush();
    while (polled && writer_.unreported_bytes() > 0)
      polled = writer_.poll(std::chrono::seconds{1});
    if (!polled)
      result_.problem = operations::sentence_of(polled.error());
    return result_;
  }

private:
  bytes next_value() const {
    auto value = pool_.slice(made_ * 7919 % pool_bytes, size_bytes_);
    if (options_.has_stamps) {
      value = bytes::copy_of(value.view());
      store_be(value.mutable_data(), due_.has_rate() ? due_.of(made_) : operations::monotonic_ns());
    }
    return value;
  }

  void count(const client::delivery& done, std::int64_t sent_ns) {
    if (!done.is_written()) {
      result_.failed += done.count;
      result_.problem = failure_text(done);
      return;
    }
    acknowledged_ += done.count;
    auto now_ns = operations::monotonic_ns();
    if ((due_.has_rate() ? due_.of(done.first_id) : now_ns) < count_from_ns_)
      return;
    result_.duration_ns = now_ns - count_from_ns_;
    result_.records += done.count;
    result_.bytes += done.count * size_bytes_;
    if (!due_.has_rate())
      result_.latency.add(now_ns - sent_ns, done.count);
    for (std::uint64_t i = 0; i < done.count && due_.has_rate(); ++i)
      result_.latency.add(now_ns - due_.of(done.first_id + i));
  }

  const bench_options& options_;
  std::size_t size_bytes_;
  due_times due_;
  std::int64_t count_from_ns_;
  bytes pool_;
  std::atomic<std::uint64_t>& acknowledged_;
  std::uint64_t made_ = 0;
  bench_result result_;
  record_writer writer_;
};

} // namespace

bench_result measure_writing(admin_client& client, const bench_options& options, std::int64_t start_ns,
                             std::atomic<std::uint64_t>& acknowledged) {
  return bench_producer{client, options, start_ns, acknowledged}.run();
}

bench_result measure_arrivals(admin_client& client, const bench_options& options,
                              const std::function<std::uint64_t(std::int64_t)>& produce) {
  bench_result total;
  std::uint64_t arrived = 0;
  std::int64_t count_from_ns = 0;
  std::int64_t active_ns = 0;
  auto count = [&](const client::record_batch& batch, offset) {
    active_ns = operations::monotonic_ns();
    arrived += batch.record_count();
    for (const auto& record : batch) {
      auto value = record.value.value_or("");
      if (auto due = value.size() < stamp_bytes ? active_ns : load_be<std::int64_t>(value.data());
          due >= count_from_ns) {
        ++total.records;
        total.latency.add(active_ns - due);
      }
    }
    return batch.next_offset();
  };
  record_reader reader{client, {.topics = {options.producing.topic}}, count};
  const auto start_ns = operations::monotonic_ns();
  count_from_ns = start_ns + options.warmup_ms * ns_per_ms;
  auto producing = std::async(std::launch::async, produce, start_ns);
  while (reader.has_more() && producing.wait_for(std::chrono::seconds{0}) != std::future_status::ready)
    reader.poll();
  const auto acknowledged = producing.get();
  active_ns = operations::monotonic_ns();
  while (reader.has_more() && arrived < acknowledged
         && operations::monotonic_ns() - active_ns < arrival_patience_ms * ns_per_ms)
    reader.poll();
  if (auto closed = reader.close(); !closed)
    total.problem = operations::sentence_of(closed.error());
  else if (arrived < acknowledged)
    total.problem = std::to_string(acknowledged - arrived) + " acknowledged records did not arrive";
  return total;
}

bench_result measure_reading(admin_client& client, const bench_options& options,
                             const std::function<void(std::uint64_t)>& watch) {
  bench_result total;
  auto count = [&](const client::record_batch& batch, offset) {
    for (const auto& record : batch)
      total.bytes += record.value.value_or("").size();
    watch(total.records += batch.record_count());
    return batch.next_offset();
  };
  using enum admin_requests::start_point::kind;
  record_reader reader{
      client,
      {.topics = {options.producing.topic}, .from = {beginning}, .until = {admin_requests::start_point{end}}},
      count};
  for (auto start_ns = operations::monotonic_ns();
       reader.has_more() && total.duration_ns < options.duration_ms * ns_per_ms;) {
    reader.poll();
    total.duration_ns = operations::monotonic_ns() - start_ns;
  }
  if (auto closed = reader.close(); !closed)
    total.problem = operations::sentence_of(closed.error());
  return total;
}

} // namespace troupe::command
