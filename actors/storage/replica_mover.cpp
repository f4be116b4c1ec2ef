#include "actors/storage/replica_mover.hpp"

#include "actors/interface/threads.hpp"
#include "actors/supervision/supervisor.hpp"
#include "runtime/replication/token_bucket.hpp"

#include <algorithm>
#include <map>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

class mover_state {
public:
  static inline const char* name = "replica_mover";

  explicit mover_state(replica_mover_actor::pointer self) : self_(self) {}

  replica_mover_actor::behavior_type start(storage::file_system* files) {
    files_ = files;
    return {
        [this](copy_replica& m) { return add(m); },
        [this](finish_copy& m) { return finish(m); },
        [this](discard_copy m) { discard(m.id); },
        [this](copy_on) { go_on(); },
    };
  }

private:
  using promise = caf::typed_response_promise<copy_outcome>;

  struct job {
    copy_replica order;
    storage::replica_copy copy;
    promise caught_up;
  };

  promise add(copy_replica& order) {
    auto response = self_->make_response_promise<copy_outcome>();
    jobs_.emplace(order.id, job{order, {*files_, order.options}, response});
    if (!std::exchange(is_busy_, true))
      self_->send(self_, copy_on{});
    return response;
  }

  copy_outcome finish(finish_copy& order) {
    auto found = jobs_.find(order.id);
    if (found == jobs_.end())
      return {fail(errc::busy, "the replica mover has restarted")};
    return {found->second.copy.finish(std::move(order.source), order.options, order.now)};
  }

  void discard(std::uint64_t id) {
    auto gone = jobs_.extract(id);
    if (!gone)
      return;
    if (gone.mapped().caught_up.pending())
      gone.mapped().caught_up.deliver(copy_outcome{fail(errc::shutting_down)});
    if (auto removed = files_->remove_all(gone.mapped().order.options.staging); !removed)
      spdlog::warn("replica_mover: cannot remove a partial copy: {}", removed.error().message());
  }

  void go_on() {
    constexpr std::int64_t recheck_ns = 200'000'000; // the rate may be raised meanwhile
    constexpr std::int64_t step_min_bytes = 16 * limits::kib;
    auto next = std::ranges::find_if(jobs_, [](auto& one) { return one.second.caught_up.pending(); });
    is_busy_ = next != jobs_.end();
    if (!is_busy_)
      return;
    auto& [order, copy, caught_up] = next->second;
    const std::int64_t rate = *order.bytes_per_second;
    auto now_ns = std::chrono::nanoseconds{self_->clock().now().time_since_epoch()}.count();
    throttle_.set_rate(rate, now_ns);
    if (auto wait_ns = throttle_.free_at_ns() - now_ns; wait_ns > 0)
      return self_->delayed_send(self_, std::chrono::nanoseconds{std::min(wait_ns, recheck_ns)}, copy_on{});
    auto copied = copy.step(static_cast<std::size_t>(std::max(rate / 10, step_min_bytes)));
    throttle_.pay(static_cast<std::int64_t>(copied.value_or(0)), now_ns);
    order.on_progress(copy);
    if (!copied)
      std::exchange(caught_up, {}).deliver(copy_outcome{fail(std::move(copied))});
    else if (copy.has_caught_up())
      std::exchange(caught_up, {}).deliver(copy_outcome{});
    self_->send(self_, copy_on{});
  }

  replica_mover_actor::pointer self_;
  storage::file_system* files_ = nullptr;
  std::map<std::uint64_t, job> jobs_;
  replication::token_bucket throttle_;
  bool is_busy_ = false; ///< a copy_on is on its way
};

/// Stands in for the partition. A truncation in the journal first voids the batches of an earlier log of it.
class installer_state {
public:
  static inline const char* name = "replica_installer";

  explicit installer_state(caf::event_based_actor* self) : self_(self) {}

  caf::behavior start(const disk_actor& disk, const flusher_actor& flusher) {
    return {
        [this, disk](install_replica& order) { begin(disk, order); },
        [this, flusher](journal_durable) {
          if (response_.pending())
            self_->send(flusher, flush_order{request_, as_partition()});
        },
        [this](flush_done& m) { end({m.outcome.transform([this](auto&) { return request_.checkpoint; })}); },
        // The disk takes this actor for the partition. caf::drop would answer with an error, which ends the disk.
        [](journal_room) {},
        [](flush_now) {},
    };
  }

private:
  partition_internal as_partition() const { return caf::actor_cast<partition_internal>(self_); }

  void begin(const disk_actor& disk, install_replica& order) {
    response_ = self_->make_response_promise();
    request_.partition = order.partition;
    request_.adopted_from = std::move(order.files);
    request_.checkpoint = std::move(order.checkpoint);
    request_.moves_log_start = true;
    auto log_end = request_.checkpoint.flushed_end;
    self_->send(disk, journal_append{order.partition, log_end, log_end, {}, as_partition()});
    supervision::run_after(self_, std::chrono::seconds{10},
                           [this] { end({fail(errc::timed_out, "the data directory does not respond")}); });
  }

  void end(copy_outcome outcome) {
    if (response_.pending())
      std::exchange(response_, {}).deliver(std::move(outcome));
  }

  caf::event_based_actor* self_;
  storage::flush_request request_;
  caf::response_promise response_;
};

} // namespace

replica_mover_actor spawn_replica_mover(caf::actor_system& system, bool own_thread, storage::file_system* files) {
  auto behavior = [files, own_thread](replica_mover_actor::stateful_pointer<mover_state> self) {
    if (own_thread)
      name_thread(self->name());
    return self->state.start(files);
  };
  return own_thread ? system.spawn<caf::detached>(behavior) : system.spawn(behavior);
}

caf::actor spawn_replica_installer(caf::actor_system& system, disk_actor disk, flusher_actor flusher) {
  return system.spawn([disk = std::move(disk), flusher = std::move(flusher)](
                          caf::stateful_actor<installer_state>* self) { return self->state.start(disk, flusher); });
}

} // namespace troupe
