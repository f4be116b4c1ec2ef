// Feeds an actor's own producers without overrunning them, and tracks what is not yet written.
#pragma once

#include "actors/worker/any_thread/output_buffer.hpp"

#include <troupe/producer.hpp>

#include <deque>

namespace troupe::worker {

/// Whether an output was rejected for its own content.
bool is_fault_of_record(const client::delivery& failed);

class output_writer {
public:
  /// `first_id` counts the records of one write() from 0.
  using observer = std::function<void(const client::delivery&, const result<void>& outcome)>;

  /// Adapts the options of a producer that only a writer sends to.
  static client::producer_options suitable(client::producer_options options);

  /// `self` passes its delivery reports to on_report().
  explicit output_writer(caf::event_based_actor* self) : self_(self) {}
  /// For writes that do not depend on each other. Its window is so wide that those which wait for an offline partition
  /// do not hold up the others. With the chunks' frames, it must be less than the 512 MiB that a suitable() producer
  /// admits.
  static output_writer for_independent_writes(caf::event_based_actor* self,
                                              std::size_t window_bytes = 64 * limits::mib);

  void write(const client::producer_actor& to, const std::string& topic, std::vector<client::new_record> records,
             const observer& observe = {});
  /// Returns the first failure, with a complete message as its detail.
  result<void> on_report(const client::delivery_report& report);

  bool is_idle() const noexcept { return unreported_.empty(); }
  /// The owner should stop producing until the next report.
  bool is_backed_up() const noexcept { return !waiting_.empty(); }

private:
  struct chunk {
    client::producer_actor to;
    std::string topic;
    observer observe;
    std::size_t first_index = 0;
    std::size_t records_left = 0;
    std::size_t cost_bytes = 0;
  };

  void send_waiting();

  caf::event_based_actor* self_;
  std::map<std::uint64_t, chunk> unreported_; ///< by the id of the first record
  std::deque<client::send_records> waiting_;
  std::uint64_t next_id_ = 0;
  std::size_t in_flight_bytes_ = 0;
  std::size_t window_bytes_ = 2 * limits::mib;
  std::size_t window_chunks_ = 128;
};

} // namespace troupe::worker
