#include "actors/storage/flusher.hpp"

#include "actors/supervision/supervisor.hpp"
#include "runtime/base/io_threads.hpp"
#include "runtime/storage/segment/flush_task.hpp"
#include "runtime/storage/segment/removal_task.hpp"

#include <algorithm>
#include <chrono>

#include <caf/send.hpp>
#include <spdlog/spdlog.h>

namespace troupe {

namespace {

constexpr auto retry_after = std::chrono::milliseconds{500};
constexpr auto removal_retry_after = std::chrono::seconds{5};
/// Checkpoints are not written more often than that: one serves many flushes. With very many partitions one takes long,
/// and the pause behind it is so many times as long.
constexpr auto checkpoint_interval = std::chrono::milliseconds{100};
constexpr auto longest_checkpoint_interval = std::chrono::milliseconds{300};
constexpr int checkpoint_pause_factor = 20;
/// A task is answered as a whole, and its batches stay in memory until then.
constexpr std::uint64_t task_max_bytes = 16 * limits::mib;
/// What an order costs besides its batches.
constexpr std::uint64_t order_overhead_bytes = 16 * limits::kib;

} // namespace

flusher_state::~flusher_state() {
  for (auto& task : running_) {
    task.done.wait();
    static_cast<void>(segments_->end_flush(*task.work));
    metrics_->scheduler->flush_finished(0, 0);
  }
  if (removal_done_.valid())
    removal_done_.wait();
}

void flusher_state::start(std::shared_ptr<storage::segment_store> segments, disk_actor disk, reader_actor reader,
                          storage_metrics_ptr metrics) {
  metrics_ = std::move(metrics);
  segments_ = std::move(segments);
  disk_ = std::move(disk);
  reader_ = std::move(reader);
  arm(); // an earlier life may have left files that are to go
}

void flusher_state::add(flush_order& order) {
  (order.request.bypassed_bytes > 0 ? bypassing_ : background_).push_back(std::move(order));
  arm();
}

// A full disk must not stop the removal, which may be the only way to free space.
result<void> flusher_state::set_aside(const storage::aside_request& request) {
  auto kept = request.logs.empty() ? "" : segments_->set_aside(request);
  if (kept && !kept->empty())
    spdlog::warn("flusher: {}; the records are set aside {} in {}", request.reason,
                 request.refill_epoch ? "until it is in sync" : "for a day", *kept);
  else if (!kept && kept.error() == errc::io_error)
    die(kept.error());
  else if (!kept)
    spdlog::error("flusher: {}; not all records could be set aside: {}", request.reason, kept.error().message());
  return kept.transform([](const std::string&) {});
}

// The files go once the checkpoint that does not know them is durable; nobody may read them from now on.
void flusher_state::remove(const remove_partitions& message) {
  end_tasks(true);
  if (!is_broken_)
    static_cast<void>(set_aside(message.aside));
  if (is_broken_)
    return;
  for (auto& partition : message.partitions) {
    segments_->remove_partition(partition);
    removed_.partitions.push_back(partition);
  }
  self_->send(reader_, partitions_forgotten{message.partitions});
  arm();
}

// The message to itself lands behind the orders that are queued by then: they share syncs and one checkpoint.
void flusher_state::arm() {
  if (!std::exchange(armed_, true))
    self_->send(self_, flush_group{});
}

void flusher_state::flush_all(flush_group why) {
  do {
    end_tasks(true);
    flush_round(why);
  } while (!is_broken_ && !running_.empty());
}

void flusher_state::flush_round(flush_group why) {
  (why.alarm ? alarm_set_ : armed_) = false;
  end_tasks(false);
  if (is_broken_)
    return;
  auto count = [&](bool is_bypass) { return std::ranges::count(running_, is_bypass, &running_task::is_bypass); };
  while (std::cmp_less(count(true), io_threads::concurrency) && start_task(true)) {
  }
  if (count(false) == 0)
    start_task(false);
  if (segments_->has_news() && self_->clock().now() >= next_checkpoint_)
    write_checkpoint();
  else
    tidy_up();
}

bool flusher_state::start_task(bool is_bypass) {
  auto& queue = is_bypass ? bypassing_ : background_;
  if (queue.empty())
    return false;
  running_task task{segments_->begin_flush(), {}, is_bypass, self_->clock().now()};
  const auto limit_bytes = is_bypass ? 1 : task_max_bytes;
  for (std::uint64_t taken = 0;
       !queue.empty() && taken < limit_bytes && segments_->can_add(*task.work, queue.front().request.partition);
       queue.pop_front()) {
    auto& [request, reply_to] = queue.front();
    taken += request.size_bytes + order_overhead_bytes;
    task.clients.push_back({std::move(reply_to), request.moves_log_start});
    segments_->add(*task.work, std::move(request));
  }
  if (task.clients.empty())
    return false;
  auto& started = running_.emplace_back(std::move(task));
  auto job = std::make_shared<std::packaged_task<void()>>([&started, address = self_->address()] {
    try {
      started.work->run();
    } catch (...) {
      started.thrown = std::current_exception();
    }
    started.has_run->store(true);
    caf::anon_send(caf::actor_cast<flusher_actor>(address), flush_group{});
  });
  started.done = job->get_future();
  metrics_->scheduler->flush_started();
  metrics_->scheduler->start([job] { (*job)(); }, is_bypass);
  return true;
}

void flusher_state::end_tasks(bool waits) {
  for (auto next = running_.begin(); next != running_.end() && !is_broken_;) {
    if (!waits && !*next->has_run) {
      ++next;
      continue;
    }
    next->done.wait();
    if (next->thrown)
      std::rethrow_exception(next->thrown);
    auto task = std::move(*next);
    next = running_.erase(next);
    auto results = segments_->end_flush(*task.work);
    metrics_->flush_duration.observe(std::chrono::nanoseconds{self_->clock().now() - task.began}.count());
    count(*task.work);
    answer(task.clients, results);
  }
}

/// Starts to remove some more files, and wakes up for the next checkpoint.
void flusher_state::tidy_up() {
  if (auto task = segments_->begin_removal())
    start_removal(std::move(task));
  if (segments_->has_failed_removal())
    retry_removals_later();
  if (segments_->has_news())
    wake_after(std::chrono::ceil<std::chrono::milliseconds>(next_checkpoint_ - self_->clock().now()));
}

void flusher_state::retry_removals_later() {
  if (std::exchange(awaits_removal_retry_, true))
    return;
  supervision::run_after(self_, removal_retry_after, [this] {
    awaits_removal_retry_ = false;
    segments_->request_checkpoint();
    arm();
  });
}

void flusher_state::start_removal(std::shared_ptr<storage::removal_task> task) {
  if (removal_done_.valid()) // its files are gone, so at most its message is left to send
    removal_done_.wait();
  auto job = std::make_shared<std::packaged_task<void()>>([task = std::move(task), address = self_->address()] {
    task->run();
    caf::anon_send(caf::actor_cast<flusher_actor>(address), flush_group{});
  });
  removal_done_ = job->get_future();
  metrics_->scheduler->start_removal([job] { (*job)(); });
}

void flusher_state::answer(std::vector<client>& clients, std::vector<result<storage::flush_result>>& results) {
  for (std::size_t i = 0; i < results.size(); ++i) {
    if (results[i]) {
      synced_.ends.emplace_back(results[i]->partition, results[i]->flushed_end);
      reported_full_ = false;
    } else if (results[i].error() == errc::unknown_topic_or_partition) {
      continue; // its topic was deleted while the order was on its way: nobody waits for the answer
    } else if (storage::may_pass(results[i].error())) {
      if (results[i].error() == errc::no_space)
        metrics_->wait->flush_was_refused = true;
      if (!std::exchange(reported_full_, true))
        spdlog::warn("flusher: {}", results[i].error().message());
    } else if (results[i].error() == errc::corrupt || results[i].error() == errc::not_found) {
      // One partition's file is not as it was left. The others go on, and the journal keeps what this one has.
      spdlog::error("flusher: {}", results[i].error().message());
    } else {
      die(results[i].error());
      return;
    }
    flush_done message{std::move(results[i])};
    if (clients[i].waits_for_checkpoint && message.outcome)
      unconfirmed_.emplace_back(std::move(clients[i].actor), std::move(message));
    else
      self_->send(clients[i].actor, std::move(message));
  }
}

void flusher_state::count(const storage::flush_task& task) {
  std::uint64_t size_bytes = 0;
  std::uint64_t bypassed_bytes = 0;
  for (const auto& one : task.flushes) {
    if (!one.outcome) {
      metrics_->flush_failures.add_alone();
      continue;
    }
    metrics_->flushes.add_alone();
    size_bytes += one.request.size_bytes;
    bypassed_bytes += one.request.bypassed_bytes;
    metrics_->removed_segments.add_alone(one.request.removed.size());
  }
  metrics_->flushed_bytes.add_alone(size_bytes);
  metrics_->bypassed_bytes.add_alone(bypassed_bytes);
  metrics_->scheduler->flush_finished(size_bytes, bypassed_bytes);
}

void flusher_state::write_checkpoint() {
  auto begin = self_->clock().now();
  segments_->forget_removals(metrics_->released_removal);
  auto written = segments_->commit_checkpoint();
  auto end = self_->clock().now();
  if (!written && !storage::may_pass(written.error())) {
    die(written.error());
    return;
  }
  auto pause = std::chrono::duration_cast<std::chrono::milliseconds>(checkpoint_pause_factor * (end - begin));
  next_checkpoint_ =
      end + (written ? std::clamp(pause, checkpoint_interval, longest_checkpoint_interval) : retry_after);
  if (written)
    tell_checkpoint();
  tidy_up();
}

void flusher_state::tell_checkpoint() {
  metrics_->checkpoints.add_alone();
  metrics_->checkpoint_bytes.set(static_cast<std::int64_t>(segments_->checkpoint_bytes()));
  removed_.removal = segments_->last_removal();
  if (!synced_.ends.empty())
    self_->send(disk_, std::exchange(synced_, {}));
  if (!removed_.partitions.empty()) // before a partition that was adopted again can append
    self_->send(disk_, std::exchange(removed_, {}));
  for (auto& [client, message] : std::exchange(unconfirmed_, {}))
    self_->send(client, std::move(message));
}

void flusher_state::wake_after(std::chrono::milliseconds delay) {
  if (!std::exchange(alarm_set_, true))
    self_->delayed_send(self_, delay, flush_group{.alarm = true});
}

void flusher_state::cut(cut_order& order) {
  flush_all({});
  if (is_broken_) // tasks may still be running
    return;
  if (order.aside) {
    auto kept = set_aside(*order.aside);
    if (!is_broken_)
      self_->send(order.reply_to, cut_done{kept.transform([] { return storage::segment_cut_result{}; })});
    return;
  }
  auto done = segments_->cut(order.request);
  auto why = done ? errc::none : done.error().code;
  if (done)
    write_checkpoint();
  if ((!done && storage::may_pass(done.error()))
      || (done && segments_->has_news())) { // it is cut again, to the same place
    supervision::run_after(self_, retry_after, [this, order]() mutable { cut(order); });
    return;
  }
  if (why != errc::none && why != errc::corrupt && why != errc::unknown_topic_or_partition) {
    die(done.error());
    return;
  }
  self_->send(reader_, partitions_forgotten{{order.request.partition}}); // what is there next is read anew
  self_->send(order.reply_to, cut_done{std::move(done)});
}

// What cannot be patched is no worse than before: the partition hears of it, and the node goes on.
void flusher_state::patch(const patch_order& order) {
  end_tasks(true);
  if (is_broken_)
    return;
  auto done = segments_->patch(order.patch);
  self_->send(reader_, partitions_forgotten{{order.patch.where.partition}}); // what is there now is read anew
  self_->send(order.reply_to, patch_done{order.round, std::move(done)});
}

// The checkpoint file must say all that was flushed before the partition is read back: else it would be flushed again,
// to places that are taken.
void flusher_state::recall(const recall_partition& message) {
  flush_all({});
  if (segments_->has_news())
    write_checkpoint();
  if (segments_->has_news())
    supervision::run_after(self_, retry_after, [this, message] { recall(message); });
  else
    self_->send(disk_, message);
}

void flusher_state::stop(const caf::error& reason) {
  flush_all({});
  if (segments_->checkpoint_due()) {
    segments_->end_removal();
    write_checkpoint();
    segments_->end_removal();
  }
  if (running_.empty())
    segments_->close();
  self_->quit(reason);
}

void flusher_state::die(const error& why) {
  is_broken_ = true;
  spdlog::critical("flusher: fatal error writing segments: {}", why.message());
  metrics_->on_fatal_error(why);
  self_->quit(caf::exit_reason::unhandled_exception);
}

flusher_actor::behavior_type flusher(flusher_actor::stateful_pointer<flusher_state> self,
                                     std::shared_ptr<storage::segment_store> segments, disk_actor disk,
                                     reader_actor reader, storage_metrics_ptr metrics) {
  auto* state = &self->state;
  state->start(std::move(segments), std::move(disk), std::move(reader), std::move(metrics));
  self->set_exit_handler([state](caf::exit_msg& message) { state->stop(message.reason); });
  return {
      [state](flush_order& m) { state->add(m); },
      [state](cut_order& m) { state->cut(m); },
      [state](const patch_order& m) { state->patch(m); },
      [state](const remove_partitions& m) { state->remove(m); },
      [state](const recall_partition& m) { state->recall(m); },
      [state](flush_group why) { state->flush_round(why); },
  };
}

} // namespace troupe
