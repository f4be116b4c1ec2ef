// Serves all streams of events from a few readers. It owns no actor and no clock, and is used on one thread.
//
// The rule: a stream delivers each record once and in order, or ends, and it costs only its own client.
//
// - A stream joins a reader that is at its position or a little behind, and skips what it has. Streams that find none
//   wait for the next round, which starts one reader for all that are close to each other.
// - A reader fetches as fast as its fastest stream reads. A stream that falls out of the window keeps only its
//   position, and looks for a reader again when its client asks for more.
// - A stream leaves a reader that does not catch up with it, or whose leader epochs disagree with its own.
// - When memory is short, the streams that lag are detached, beginning with those whose clients have stalled.
#pragma once

#include "actors/http_listener/event_stream.hpp"

#include <map>

namespace troupe::http_listener {

using consumer_id = std::uint64_t;

struct stream_request {
  std::uint64_t source = 0; ///< the streams of one source read the same topic, and may share readers
  stream_position position;
  std::optional<std::string> key{}; ///< only records with this key are sent
  event_style style = event_style::plain;
  /// Starts a consumer that calls stream_hub::deliver() later, and runs until the result is destroyed.
  std::function<std::shared_ptr<void>(consumer_id, const stream_position&)> open;
  std::function<bool()> is_allowed; ///< once it is false, the stream ends
  id_format ids = id_format::offsets_and_epochs;
};

class stream_hub {
public:
  using stream_id = std::uint64_t;

  /// The readers, the large events that are being sent, and the pieces that clients have not taken, each stay near
  /// `limit_bytes` or below.
  explicit stream_hub(std::size_t limit_bytes) : limit_bytes_(limit_bytes) {}

  stream_id add(stream_request request);
  void remove(stream_id id);
  /// The next piece of the stream's text, or nothing if there is none now. The client has taken the previous one.
  std::string next(stream_id id);
  /// False at the end of the stream. Otherwise it calls `wake` when next() may have more.
  bool await(stream_id id, std::function<void()> wake);

  /// `acknowledge` asks the consumer for its next batch.
  void deliver(consumer_id from, client::record_batch records, std::function<void()> acknowledge);
  void deliver(consumer_id from, const client::partition_notice& notice);

  /// A round, ten times a second while there are streams: merges readers, frees memory and starts readers.
  void balance();
  /// Once a second: as end_disallowed(). It also keeps silent streams alive, and retries what leaders have refused.
  void tick();
  void end_disallowed();
  /// Its readers continue with new consumers.
  void replace_consumers(std::uint64_t source);

  std::size_t size() const noexcept { return streams_.size(); }
  /// An estimate, as of the last round.
  std::size_t used_bytes() const noexcept { return reader_bytes_ + unsent_event_bytes_; }

private:
  struct shared_reader;

  struct stream {
    stream_id id = 0;
    std::uint64_t source = 0;
    event_stream events;
    decltype(stream_request::open) open;
    std::function<bool()> is_allowed;
    double wait_max_bytes = 0;     ///< how far behind it a reader may be
    shared_reader* from = nullptr; ///< which lists it in `streams`, and has its next item in the window
    std::function<void()> wake{};
    std::size_t piece_bytes = 0; ///< of the piece that its client is taking; 0: it waits for the next one
    std::int64_t read_round = 0; ///< of the last call of next()
    int ticks_to_heartbeat = 0;
    int ticks_held_up = 0; ///< in a row, by a reader that does not catch up
    bool is_queued = false;
    bool has_had_reader = false;

    bool is_waiting() const noexcept { return piece_bytes == 0; }
  };

  struct shared_reader {
    stream_reader reader;
    std::uint64_t source = 0;
    std::int64_t start_round = 0;
    std::map<stream_id, stream*> streams{};
  };

  /// It exists while it has readers.
  struct source_state {
    std::vector<shared_reader*> readers{};
    double bytes_per_offset = 1'024; ///< of the latest batch, and until then a guess
  };

  enum class history : std::uint8_t { keep, drop };

  // Finding a reader.
  void seek_reader(stream& one);
  bool join_nearest(stream& one);
  void start_reader(stream& one, const stream_position& start);
  stream_position start_for(const stream& one, const std::deque<stream_id>& others) const;
  double bytes_ahead(std::uint64_t source, const stream_position& ahead, const stream_position& behind) const;
  void serve_queue();
  void merge_readers(source_state& source);
  void leave_if_held_up(stream& one);
  void restart_consumers();
  static void join(stream& one, shared_reader& to);
  static void detach(stream& one);
  static void wake(stream& one);

  // Memory.
  static void offer_last_item(shared_reader& from);
  void trim(shared_reader& from, history passed);
  std::size_t cost_bytes_of(const shared_reader& one) const;
  void close_unused_readers();
  void detach_lagging(std::int64_t idle_rounds_min, std::size_t target_bytes);
  void limit_unsent_events();
  std::size_t piece_max_bytes() const;

  std::size_t limit_bytes_;
  std::size_t reader_bytes_ = 0;
  std::size_t unsent_event_bytes_ = 0;
  std::size_t piece_bytes_ = 0; ///< the sum of the streams'
  std::map<stream_id, stream> streams_;
  std::map<consumer_id, shared_reader> readers_;
  std::map<std::uint64_t, source_state> sources_;
  std::deque<stream_id> queue_; ///< of those that wait for a reader; a new stream goes first
  std::uint64_t last_id_ = 0;
  std::int64_t round_ = 0;
};

} // namespace troupe::http_listener
