// Serves all streams of events from a few consumers. It owns no actor and no clock, and is used on one thread.
//
// Streams of one user that are at the same position share a reader: a consumer and a window of its latest batches. A
// reader fetches as fast as its fastest stream reads. A stream that falls out of the window keeps only its position,
// and gets another reader when its client asks for more. When the windows take too much memory, the readers that no
// client is waiting for are closed in the same way. So a slow client delays only itself.
#pragma once

#include "actors/http_listener/record_text.hpp"

#include <deque>
#include <functional>
#include <map>
#include <set>

namespace troupe::http_listener {

using reader_id = std::uint64_t;

struct stream_request {
  std::uint64_t user = 0;
  stream_position position;
  std::optional<std::string> key; ///< only records with this key are sent
  /// Starts a consumer that calls stream_hub::deliver() later, and runs until the result is destroyed.
  std::function<std::shared_ptr<void>(reader_id, const stream_position&)> open;
  std::function<bool()> is_allowed; ///< once it is false, the stream ends
};

class stream_hub {
public:
  using stream_id = std::uint64_t;

  explicit stream_hub(std::size_t limit_bytes) : limit_bytes_(limit_bytes) {}

  stream_id add(stream_request request);
  void remove(stream_id id);
  /// Whole events, or nothing if there are none now.
  std::string next(stream_id id);
  /// False at the end of the stream. Otherwise it calls `wake` when next() may have more.
  bool await(stream_id id, std::function<void()> wake);

  /// `acknowledge` asks the consumer for its next batch.
  void deliver(reader_id to, client::record_batch records, std::function<void()> acknowledge);
  void deliver(reader_id to, const client::partition_notice& notice);

  /// Ten times a second while there are streams: merges readers, frees memory and starts those that wait for it.
  void balance();
  /// Once a second: ends the streams that are no longer allowed, and keeps the silent ones alive.
  void tick();

  std::size_t size() const noexcept { return streams_.size(); }
  /// An estimate, as of the last balance().
  std::size_t used_bytes() const noexcept { return used_bytes_; }

private:
  struct stream : stream_request {
    reader_id reader = 0;                                   ///< 0: none
    std::uint64_t item = 0;                                 ///< the number of the next one in that reader's window
    std::optional<client::record_batch::iterator> record{}; ///< within that item
    std::function<void()> wake{};
    int ticks_to_heartbeat = 0;
    bool is_waiting = false; ///< its client has taken all that it was given
    bool is_queued = false;
    bool has_had_reader = false;
    bool has_ended = false;
  };

  struct window_item {
    partition_id partition;
    offset next; ///< no_offset ends the streams
    client::record_batch records{};
    std::string event{}; ///< sent after the records, without its id

    std::size_t size_bytes() const noexcept { return sizeof *this + records.size_bytes(); }
  };

  struct reader {
    std::uint64_t user = 0;
    stream_position position; ///< at the end of the window
    std::shared_ptr<void> consumer;
    std::set<stream*> streams{};
    std::deque<window_item> window{};
    std::uint64_t first_item = 0;
    std::size_t window_bytes = 0;
    std::function<void()> acknowledge{};
    int age = 0; ///< in calls of balance()
    bool has_stopped = false;

    std::uint64_t end_item() const noexcept { return first_item + window.size(); }
    std::size_t cost_bytes() const noexcept;
  };

  bool attach(stream& one, bool may_start);
  void join(stream& one, reader_id to);
  void detach(stream& one);
  void read(stream& one, std::string& piece);
  void append(reader& to, window_item item);
  static void offer_last_item(reader& from);
  void trim(reader& from);
  void merge_readers();
  static void wake(stream& one);

  std::size_t limit_bytes_;
  std::size_t used_bytes_ = 0;
  std::map<stream_id, stream> streams_;
  std::map<reader_id, reader> readers_;
  std::deque<stream_id> queue_; ///< of those that wait for memory; a new stream goes first
  std::uint64_t last_id_ = 0;
};

} // namespace troupe::http_listener
