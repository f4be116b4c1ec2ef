#include "actors/builtin/file_sink/rolling_sink.hpp"

#include "runtime/base/backoff.hpp"

namespace troupe::builtin {

namespace {

using std::chrono::milliseconds;

/// Of all open files together, compressed.
constexpr std::size_t roll_max_bytes = 16 << 20;
/// Above this, the input waits.
constexpr std::size_t sealed_max_bytes = 64 << 20;
/// Bounds the memory between two commits.
constexpr std::size_t unstored_max_bytes = 4 << 20;

constexpr std::size_t uploads_in_flight_max = 16;
constexpr milliseconds upload_poll{20};
constexpr std::int64_t upload_backoff_first_ms = 100;
constexpr std::int64_t upload_backoff_max_ms = 10'000;

/// The instances start together, so instance 0 has ten seconds to prepare a new directory.
constexpr milliseconds first_instance_poll{250};
constexpr int first_instance_polls = 40;

std::unique_ptr<destination> open_destination(const file_sink_options& options, const node_permissions& node,
                                              bucket_pool& buckets, const context& in) {
  if (options.url.empty())
    return open_directory(options.directory, node, in);
  return open_bucket(options.url, node, buckets, in);
}

} // namespace

rolling_sink::rolling_sink(file_sink_options options, const node_permissions& node, bucket_pool& buckets, context& in)
    : roll_(options.roll), lines_(std::move(options.columns), options.folders), held_(in),
      to_(open_destination(options, node, buckets, in)), guard_(*to_, node.name, in) {}

void rolling_sink::start(context& in) {
  has_started_ = true;
  const auto was_established = guard_.is_established();
  await_first_instance(in, first_instance_polls);
  schedule_roll(in);
  report_gauges(in);
  if (was_established) // otherwise the new destination must be committed first
    committed(in);
}

void rolling_sink::await_first_instance(context& in, int attempts_left) {
  if (guard_.establish(held_.open_roll()))
    return;
  if (attempts_left == 0)
    guard_.reject_unshared_directory();
  in.after(first_instance_poll, [=, this](context& turn) { await_first_instance(turn, attempts_left - 1); });
}

// --- lines ---

void rolling_sink::add(const message& input, context& in) {
  if (held_.sealed_bytes() > sealed_max_bytes)
    throw outage{"more than 64 MiB of files wait to be written to " + to_->name()
                 + (last_failure_.empty() ? "" : ": " + last_failure_)};
  const auto line = lines_.line_of(input); // the last step that may throw without replacing this handler
  held_.add(lines_.folder_of(input.timestamp()), line, in.now());
  if (!roll_timer_)
    schedule_roll(in);
  if (held_.unstored_bytes() >= unstored_max_bytes)
    store_lines(in);
}

void rolling_sink::flush(context& in) {
  store_lines(in);
  report_gauges(in);
}

void rolling_sink::store_lines(context& in) {
  held_.store_lines();
  if (held_.open_bytes() >= roll_max_bytes)
    seal(in);
}

void rolling_sink::schedule_roll(context& in) {
  const auto opened_ms = held_.opened_ms();
  if (!opened_ms)
    return;
  // Another node's clock may have been ahead.
  const auto delay = std::clamp(roll_ - milliseconds{in.now() - *opened_ms}, milliseconds{0}, roll_);
  roll_timer_ = in.after(delay, [this](context& turn) {
    roll_timer_.reset();
    seal(turn);
  });
}

void rolling_sink::seal(context& in) {
  if (const auto timer = std::exchange(roll_timer_, {}))
    in.cancel(*timer);
  held_.seal(guard_.file_stem());
}

// --- uploads ---

void rolling_sink::committed(context& in) {
  if (!has_started_ || !guard_.is_established())
    return;
  committed_rolls_ = held_.open_roll();
  if (held_.sealed_bytes() > 0)
    schedule_uploads(in, milliseconds{0});
}

void rolling_sink::schedule_uploads(context& in, milliseconds delay) {
  if (std::exchange(has_upload_timer_, true))
    return;
  in.after(delay, [this](context& turn) {
    has_upload_timer_ = false;
    continue_uploads(turn);
  });
}

/// The input goes on while a bucket is slow or down, because this never waits for one.
void rolling_sink::continue_uploads(context& in) {
  if (uploads_.empty())
    begin_uploads();
  if (uploads_.empty())
    return;
  auto is_in_flight = [](const upload& one) {
    return one.outcome.wait_for(milliseconds{0}) != std::future_status::ready;
  };
  if (std::ranges::any_of(uploads_, is_in_flight))
    return schedule_uploads(in, upload_poll);
  const auto has_files = uploads_.front().file.has_value();
  const auto ended = end_uploads(in);
  if (ended) {
    if (has_files) {
      failures_ = 0;
      last_failure_.clear();
      in.report_problem("");
    }
    return schedule_uploads(in, milliseconds{1});
  }
  last_failure_ = ended.error().detail;
  const auto problem = "cannot write its files to " + to_->name() + ", and keeps them until it can: " + last_failure_;
  if (failures_ == 0)
    in.warn(problem);
  in.report_problem(problem);
  schedule_uploads(in, milliseconds{doubled_backoff(failures_, upload_backoff_first_ms, upload_backoff_max_ms)});
  ++failures_;
}

void rolling_sink::begin_uploads() {
  for (const auto& file : held_.oldest(committed_rolls_, uploads_in_flight_max)) {
    if (file.roll >= announced_rolls_)
      return uploads_.push_back({std::nullopt, file.roll, guard_.announce(file.roll)});
    uploads_.push_back({file, file.roll, to_->put(file.key, held_.content_of(file))});
  }
}

result<void> rolling_sink::end_uploads(context& in) {
  result<void> all;
  for (auto& one : std::exchange(uploads_, {})) {
    if (auto outcome = await_renewing(std::move(one.outcome), in); !outcome) {
      all = std::move(outcome);
    } else if (one.file) {
      held_.erase(*one.file);
      guard_.note_written(*one.file);
      ++files_written_;
    } else {
      announced_rolls_ = one.roll + 1;
    }
  }
  return all;
}

bool rolling_sink::retire(context& in) {
  if (!held_.opened_ms() && held_.sealed_bytes() == 0)
    return true;
  if (held_.opened_ms()) {
    seal(in);
    return false;
  }
  if (!guard_.establish(held_.open_roll()))
    guard_.reject_unshared_directory();
  committed_rolls_ = held_.open_roll();
  while (held_.sealed_bytes() > 0) {
    begin_uploads();
    if (const auto ended = end_uploads(in); !ended)
      throw outage{"cannot write the files that it holds to " + to_->name() + ": " + ended.error().detail};
  }
  return true;
}

void rolling_sink::report_gauges(context& in) const {
  in.report_gauge("open_bytes", static_cast<std::int64_t>(held_.open_bytes()));
  in.report_gauge("sealed_bytes", static_cast<std::int64_t>(held_.sealed_bytes()));
  in.report_gauge("files_written", files_written_);
}

} // namespace troupe::builtin
