// troupe::producer: threads fill a queue, and an actor empties it into a client::producer_actor.
#include "actors/application/guarded.hpp"
#include "actors/worker/any_thread/output_writer.hpp"
#include "actors/worker/any_thread/state_actor.hpp"

#include <troupe/cluster.hpp>

#include <spdlog/spdlog.h>

namespace troupe {

struct detail::send_queue {
  struct topic_records {
    std::vector<client::new_record> records;
    std::map<std::uint64_t, producer::callback> callbacks; ///< by index
  };
  /// The records that the actor takes at once.
  struct round {
    std::size_t unreported = 0;
    std::size_t cost_bytes = 0;
  };
  struct contents {
    std::map<std::string, topic_records, std::less<>> topics;
    std::uint64_t filling = 0;
    std::map<std::uint64_t, round> rounds;
    std::size_t cost_bytes = 0;
    result<void> outcome;
    result<void> is_open; ///< the error of invalid options, or of an actor that has terminated
  };

  guarded<contents> shared;
  std::size_t limit_bytes = 0;
  caf::actor sender;
};

namespace {

using queue_contents = detail::send_queue::contents;

/// Every record is reported within its delivery timeout, and the end of the actor ends all waits.
constexpr std::chrono::years until_reported{100};
/// Longer than a failover of the schema registry.
constexpr std::chrono::milliseconds registry_wait_max{30'000};

struct queue_sender_settings {
  std::shared_ptr<detail::send_queue> queue;
  client::producer_actor target;
};

class queue_sender {
public:
  static constexpr const char* name = "queue_sender";

  queue_sender(caf::event_based_actor* self, queue_sender_settings settings)
      : self_(self), settings_(std::move(settings)), shared_(settings_.queue->shared), writer_(self) {}
  ~queue_sender() {
    shared_.update(
        [](queue_contents& queue) { queue.is_open = fail(errc::shutting_down, "the producer has terminated"); });
  }

  caf::behavior start() {
    self_->link_to(settings_.target);
    return {
        [this](caf::tick_atom) { take(); },
        [this](caf::flush_atom) {
          take();
          caf::anon_send(settings_.target, client::flush_producer{});
        },
        [this](const client::delivery_report& report) {
          std::ignore = writer_.on_report(report); // each record's observer gets its error
          take();
        },
    };
  }

private:
  void take() {
    if (writer_.is_backed_up())
      return;
    auto [round, topics] = shared_.update([](queue_contents& queue) {
      return std::pair{queue.filling++, std::exchange(queue.topics, {})};
    });
    for (auto& [topic, taken] : topics) {
      auto callbacks = std::make_shared<decltype(taken.callbacks)>(std::move(taken.callbacks));
      writer_.write(settings_.target, topic, std::move(taken.records),
                    [this, number = round, callbacks](const client::delivery& delivery, const result<void>& outcome) {
                      call_back(*callbacks, delivery, outcome);
                      count(number, delivery.count, outcome);
                    });
    }
  }

  static void call_back(const std::map<std::uint64_t, producer::callback>& callbacks, const client::delivery& delivery,
                        const result<void>& outcome) {
    auto end = callbacks.lower_bound(delivery.first_id + delivery.count);
    for (auto one = callbacks.lower_bound(delivery.first_id); one != end; ++one) {
      auto at = delivery.base_offset;
      if (at != no_offset)
        at = at + static_cast<std::int64_t>(one->first - delivery.first_id);
      try {
        one->second(outcome.transform([&] { return record_position{delivery.partition.value(), at.value()}; }));
      } catch (const std::exception& thrown) {
        spdlog::error("producer: a delivery callback threw an exception: {}", thrown.what());
      }
    }
  }

  void count(std::uint64_t round, std::size_t records, const result<void>& outcome) {
    shared_.update([&](queue_contents& queue) {
      if (queue.outcome)
        queue.outcome = outcome;
      if ((queue.rounds.at(round).unreported -= records) == 0)
        queue.cost_bytes -= queue.rounds.extract(round).mapped().cost_bytes;
    });
  }

  caf::event_based_actor* self_;
  queue_sender_settings settings_;
  detail::guarded<queue_contents>& shared_;
  worker::output_writer writer_;
};

} // namespace

producer::producer(const cluster& target, client::producer_options options)
    : access_(target.access_), queue_(std::make_shared<detail::send_queue>()),
      schemas_{target.schemas_, std::min(std::chrono::milliseconds{options.delivery_timeout_ms}, registry_wait_max)} {
  queue_->limit_bytes = options.buffer_memory_bytes;
  auto actor = target.is_valid_.and_then([&] {
    return client::spawn_producer(access_->system(), *access_, worker::output_writer::suitable(std::move(options)));
  });
  if (actor)
    queue_->sender = worker::spawn_state<queue_sender>(access_->system(), queue_sender_settings{queue_, *actor});
  else
    queue_->shared.update([&](queue_contents& queue) { queue.is_open = fail(std::move(actor)); });
}

producer::~producer() {
  if (!queue_ || !queue_->sender)
    return;
  if (auto flushed = flush(); !flushed)
    spdlog::error("producer: {}", flushed.error().detail);
  caf::anon_send_exit(std::exchange(queue_->sender, {}), caf::exit_reason::user_shutdown);
}

void producer::send(std::string_view topic, const outgoing_message& what, callback on_delivery) {
  auto record = worker::to_record(what);
  auto cost_bytes = client::credit_cost_bytes(record);
  auto has_room = [this](const queue_contents& queue) {
    return !queue.is_open || queue.cost_bytes <= queue_->limit_bytes;
  };
  bool is_first = false;
  bool is_full = false;
  auto added = queue_->shared.update([&](queue_contents& queue) -> result<void> {
    if (!queue.is_open)
      return queue.is_open;
    is_first = queue.topics.empty();
    auto found = queue.topics.find(topic);
    auto& to = found != queue.topics.end() ? found->second : queue.topics[std::string{topic}];
    if (on_delivery)
      to.callbacks[to.records.size()].swap(on_delivery);
    to.records.push_back(std::move(record));
    auto& round = queue.rounds[queue.filling];
    ++round.unreported;
    round.cost_bytes += cost_bytes;
    queue.cost_bytes += cost_bytes;
    is_full = !has_room(queue);
    return {};
  });
  if (!added && on_delivery)
    on_delivery(fail(std::move(added)));
  if (is_first)
    caf::anon_send(queue_->sender, caf::tick_atom::value);
  if (is_full)
    queue_->shared.wait(*access_, until_reported, has_room);
}

void producer::report_unsent(const error& why, const callback& on_delivery) {
  queue_->shared.update([&](queue_contents& queue) {
    if (queue.outcome)
      queue.outcome = std::unexpected{why};
  });
  if (on_delivery)
    on_delivery(std::unexpected{why});
}

result<void> producer::flush() {
  auto last = queue_->shared.update([](const queue_contents& queue) { return queue.filling; });
  caf::anon_send(queue_->sender, caf::flush_atom::value);
  queue_->shared.wait(*access_, until_reported, [last](const queue_contents& queue) {
    return !queue.is_open || queue.rounds.empty() || queue.rounds.begin()->first > last;
  });
  return queue_->shared.update(
      [](queue_contents& queue) { return queue.is_open ? std::exchange(queue.outcome, {}) : queue.is_open; });
}

} // namespace troupe
