#include "cli/consume/queue_reader.hpp"

#include "cli/consume/job_pool.hpp"

#include <troupe/share_consumer.hpp>

namespace troupe::command {

namespace {

constexpr std::int32_t queue_poll_ms = 100;
constexpr std::int64_t queue_check_ms = 3'000;
/// Kafka reports no start offset until a record is acknowledged, so such a partition is at its end after this silence.
constexpr std::int64_t unstarted_patience_ms = 10'000;

class queue_reader {
public:
  queue_reader(admin_client& admin, const queue_read_options& options)
      : admin_(admin), options_(options), reading_(options.reading), self_(admin.access().system()) {}

  result<void> run() {
    auto consumer = plan().and_then([this] {
      return client::spawn_share_consumer(self_->system(), admin_.access(),
                                          {.group_id = *reading_.group,
                                           .topics = reading_.topics,
                                           .topic_pattern = reading_.pattern,
                                           .renew_locks = true, // the output may be a pager, and a job may be slow
                                           .fetch_max_wait_ms = queue_poll_ms},
                                          caf::actor_cast<client::share_worker>(self_));
    });
    if (!consumer)
      return fail(std::move(consumer));
    self_->monitor(consumer_ = *consumer);
    acquire({});
    for (auto behavior = make_behavior(); consumer_;)
      self_->receive(behavior);
    return status_;
  }

private:
  result<void> plan() {
    admin_client::topic_offsets starts;
    for (const auto& name : reading_.topics) {
      auto topic = admin_.await_topic(name);
      auto from =
          topic.and_then([this](const topic_info& found) { return resolve_start(admin_, found, reading_.from); });
      auto ends = from ? admin_.list_offsets(*topic, admin_client::latest) : from;
      if (!ends)
        return fail(std::move(ends));
      for (auto [partition, first] : *from)
        starts[name][partition] = std::min(first, (*ends)[partition]);
      ends_[name] = std::move(*ends);
    }
    // The second attempt finds the offsets that another member has set meanwhile.
    return !options_.sets_start || set_missing_starts(starts) ? result<void>{} : set_missing_starts(starts);
  }

  result<void> set_missing_starts(const admin_client::topic_offsets& starts) {
    return admin_.share_offsets(*reading_.group).and_then([&](admin_client::share_positions known) {
      admin_client::topic_offsets missing;
      for (const auto& [topic, partitions] : starts)
        for (auto [partition, first] : partitions)
          if (known[topic][partition].start == no_offset)
            missing[topic][partition] = first;
      return missing.empty() ? result<void>{} : admin_.alter_share_offsets(*reading_.group, missing);
    });
  }

  caf::behavior make_behavior() {
    return {[this](const client::records_acquired& acquired) {
              std::vector<client::acknowledgement> done(options_.on_records(acquired.records));
              for (std::size_t i = 0; i < done.size(); ++i)
                done[i] = {acquired.records[i].id, options_.verdict};
              served_at_ms_ = received_at_ms_ = monotonic_ms();
              check_group(queue_check_ms);
              acquire(std::move(done));
            },
            [this](const client::acknowledgement_failed& failed) {
              options_.on_warning("records may be delivered again: " + failed.why.message());
            },
            [this](const client::group_failed& failed) {
              status_ = fail(failed.why.code, "group '" + *reading_.group + "': " + failed.why.detail);
            },
            [this](caf::ok_atom) { acquire({}); }, // a job has ended
            [this](client::share_consumer_drained) {
              is_drained_ = true;
              acquire({});
            },
            [this](client::share_consumer_closed) { consumer_ = nullptr; },
            [this](const caf::down_msg&) {
              status_ = fail(errc::shutting_down, "the consumer stopped unexpectedly");
              consumer_ = nullptr;
            },
            caf::after(std::chrono::milliseconds{queue_poll_ms}) >>
                [this] {
                  check_group(reading_.until.empty() ? std::min(reading_.give_up_ms / 4, queue_check_ms) : 0);
                  acquire({});
                }};
  }

  void acquire(std::vector<client::acknowledgement> done) {
    if (is_closing_)
      return;
    auto* jobs = options_.jobs;
    if (jobs) {
      done = jobs->advance([self = caf::actor_cast<caf::actor>(self_)] { caf::anon_send(self, caf::ok_atom::value); });
      status_ = status_ ? jobs->status() : status_;
    }
    auto wanted = status_ && !is_at_end_ ? options_.wanted() : 0;
    client::acquire_records next{.acknowledgements = std::move(done)};
    if (auto room = jobs ? std::min<std::uint64_t>(wanted, jobs->free_places()) : wanted;
        std::cmp_less(room, next.max_records))
      next.max_records = static_cast<std::int32_t>(room);
    self_->send(consumer_, std::move(next));
    if (wanted == 0 && !std::exchange(is_draining_, true))
      self_->send(consumer_, client::drain_share_consumer{});
    if (jobs && !jobs->is_idle()) {
      received_at_ms_ = monotonic_ms();
    } else if (is_drained_) {
      is_closing_ = true;
      self_->send(consumer_, client::close_share_consumer{admin_.options().timeout_ms});
    }
  }

  /// The consumer retries for ever, and does not know what other members have finished.
  void check_group(std::int64_t interval_ms) {
    if (is_draining_ || !status_ || monotonic_ms() - checked_at_ms_ < interval_ms)
      return;
    auto positions =
        admin_client{admin_.access(), {.timeout_ms = queue_check_ms, .bootstrap_wait_ms = 0}}.share_offsets(
            *reading_.group);
    checked_at_ms_ = monotonic_ms();
    if (positions) {
      served_at_ms_ = checked_at_ms_;
      is_at_end_ = !reading_.until.empty() && has_finished(*positions);
    } else if (checked_at_ms_ - served_at_ms_ > reading_.give_up_ms) {
      status_ = fail(errc::timed_out, "giving up: " + positions.error().detail);
    }
  }

  bool has_finished(admin_client::share_positions& positions) const {
    for (const auto& [topic, partitions] : ends_)
      for (auto [partition, end] : partitions) {
        auto [start, lag] = positions[topic][partition];
        if (start == no_offset ? checked_at_ms_ - received_at_ms_ < unstarted_patience_ms : start < end && lag != 0)
          return false;
      }
    return true;
  }

  admin_client& admin_;
  const queue_read_options& options_;
  const read_options& reading_;
  caf::scoped_actor self_;
  client::share_consumer_actor consumer_;
  admin_client::topic_offsets ends_;
  result<void> status_;
  std::int64_t received_at_ms_ = monotonic_ms();
  std::int64_t served_at_ms_ = received_at_ms_;
  std::int64_t checked_at_ms_ = received_at_ms_;
  bool is_at_end_ = false;
  bool is_draining_ = false;
  bool is_drained_ = false;
  bool is_closing_ = false;
};

} // namespace

result<void> read_queue(admin_client& admin, const queue_read_options& options) {
  return queue_reader{admin, options}.run();
}

} // namespace troupe::command
