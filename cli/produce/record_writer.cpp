#include "cli/produce/record_writer.hpp"

#include "actors/operations/moment.hpp"
#include "cli/common/outcome.hpp"
#include "runtime/base/option_check.hpp"
#include "runtime/wire/error_code.hpp"

namespace troupe::command {

namespace {

client::producer_options to_producer_options(const write_options& from) {
  client::producer_options options;
  options.topic = from.topic;
  options.acks = static_cast<client::required_acks>(from.acks);
  options.enable_idempotence = !from.is_not_idempotent;
  options.compression_type = from.compression;
  // The flags accept more than the library's ranges.
  options.batch_size_bytes = std::clamp<std::size_t>(from.batch_max_bytes, 1, limits::large_batch_max_bytes);
  options.linger_ms = std::min(from.linger_ms, hour_ms);
  options.delivery_timeout_ms =
      options.linger_ms + std::clamp<std::int64_t>(from.delivery_timeout_ms, 1, day_ms - hour_ms);
  options.max_block_ms = options.delivery_timeout_ms;
  options.max_request_size_bytes = limits::large_batch_max_bytes;
  options.max_in_flight_requests_per_partition = 5; // Kafka deduplicates no more
  options.buffer_memory_bytes = 4 * limits::gib;    // never reached: the writer's window is the limit
  return options;
}

} // namespace

record_writer::record_writer(const cluster_access& cluster, const write_options& options, listener on_delivery)
    : self_(cluster.system()),
      producer_(client::spawn_producer(cluster.system(), cluster, to_producer_options(options))),
      on_delivery_(std::move(on_delivery)) {
  if (producer_)
    self_->monitor(*producer_);
}

record_writer::~record_writer() {
  if (producer_)
    caf::anon_send_exit(*producer_, caf::exit_reason::user_shutdown);
}

void record_writer::add(std::uint64_t id, client::new_record record) {
  if (id != queued_.first_id + queued_.records.size()) {
    send_queued();
    queued_.first_id = id;
  }
  auto cost_bytes = client::credit_cost_bytes(record);
  queued_bytes_ += cost_bytes;
  unreported_bytes_ += cost_bytes;
  queued_.records.push_back(std::move(record));
}

void record_writer::send_queued() {
  auto count = queued_.records.size();
  if (count == 0 || !producer_)
    return;
  chunks_[queued_.first_id] = {count, count, std::exchange(queued_bytes_, 0), operations::monotonic_ns()};
  queued_.reply_to = caf::actor_cast<client::delivery_listener>(self_);
  self_->send(*producer_, std::exchange(queued_, {}));
  queued_.records.reserve(count);
}

void record_writer::flush() {
  send_queued();
  if (producer_)
    caf::anon_send(*producer_, client::flush_producer{});
}

result<void> record_writer::poll(std::chrono::microseconds wait) {
  send_queued();
  for (auto has_more = true; has_more && producer_; wait = {})
    self_->receive(
        [&](const client::delivery_report& report) {
          for (const auto& done : report.deliveries)
            settle(done);
          if (report.refused_unnamed > 0)
            caf::anon_send_exit(*producer_, caf::exit_reason::user_shutdown);
        },
        [&](const caf::down_msg&) { producer_ = fail(errc::shutting_down, "the producer stopped unexpectedly"); },
        caf::after(wait) >> [&] { has_more = false; });
  return producer_.transform([](const client::producer_actor&) {});
}

void record_writer::settle(const client::delivery& done) {
  auto at = std::prev(chunks_.upper_bound(done.first_id));
  on_delivery_(done, at->second.sent_ns);
  for (auto id = done.first_id, end = id + done.count; id < end;) {
    auto& sent = at->second;
    auto count = std::min(end, at->first + sent.count) - id;
    auto share_bytes = sent.cost_bytes * count / sent.unreported;
    sent.cost_bytes -= share_bytes;
    unreported_bytes_ -= share_bytes;
    sent.unreported -= count;
    id += count;
    at = sent.unreported == 0 ? chunks_.erase(at) : std::next(at);
  }
}

std::string failure_text(const client::delivery& failed) {
  auto text = operations::sentence_of(failed.what);
  if (failed.what == errc::timed_out)
    text = "not acknowledged: " + text;
  else if (auto name = wire::name(wire::to_error_code(failed.what.code));
           text.find(name) == text.npos && failed.what != errc::permission_denied)
    text = name + ": " + text;
  if (text.find(sentence(errc::not_enough_replicas)) != text.npos)
    text += " for min.insync.replicas, by default a majority of the replicas (see `troupe status`)";
  if (failed.what == errc::permission_denied)
    text += "; producing needs Write on the topic";
  if (text.find(sentence(errc::io_error)) != text.npos)
    text += " (the broker's disk is full or has failed; see `troupe status`)";
  if (failed.what == errc::too_large)
    text += " (see the topic's max.message.bytes; the request limit is 100 MiB)";
  return text + (failed.may_be_written ? "; it may have been written" : "");
}

} // namespace troupe::command
