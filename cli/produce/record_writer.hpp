// Feeds the client library's producer from a command's own thread.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <troupe/producer.hpp>

namespace troupe::command {

/// The producer's command-line options.
struct write_options {
  std::string topic;
  std::int16_t acks = -1;
  bool is_not_idempotent = false;
  record::compression compression = record::compression::none;
  std::int64_t batch_max_bytes = 512 * limits::kib;
  std::int64_t linger_ms = 5;
  std::int64_t delivery_timeout_ms = 120'000;
};

class record_writer {
public:
  /// Gets each delivery, and the monotonic time at which its first record went to the producer.
  using listener = std::function<void(const client::delivery&, std::int64_t sent_ns)>;

  record_writer(const cluster_access& cluster, const write_options& options, listener on_delivery);
  ~record_writer();

  /// Queues a record until the next poll(). Ids must increase.
  void add(std::uint64_t id, client::new_record record);
  /// False while the caller should poll() instead of adding more.
  bool has_room() const noexcept { return unreported_bytes_ < window_bytes; }
  std::size_t unreported_bytes() const noexcept { return unreported_bytes_; }

  /// Sends what was added, waits up to `wait` for a report, and handles all reports. Error: the producer has stopped.
  result<void> poll(std::chrono::microseconds wait);
  /// Ends the lingering of what was added.
  void flush();

private:
  static constexpr std::size_t window_bytes = 32 * limits::mib;

  /// The records of one message to the producer.
  struct chunk {
    std::uint64_t count = 0;
    std::uint64_t unreported = 0;
    std::size_t cost_bytes = 0;
    std::int64_t sent_ns = 0;
  };

  void send_queued();
  void settle(const client::delivery& done);

  caf::scoped_actor self_;
  result<client::producer_actor> producer_;
  listener on_delivery_;
  client::send_records queued_;
  std::size_t queued_bytes_ = 0;
  std::map<std::uint64_t, chunk> chunks_; ///< by first id
  std::size_t unreported_bytes_ = 0;
};

/// Why the records were not written, with Kafka's name for the error.
std::string failure_text(const client::delivery& failed);

} // namespace troupe::command
