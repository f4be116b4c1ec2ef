// What one client gets: the events for the items of a reader's window that lie beyond its position, cut into pieces.
// The position moves backwards only with a `reset` event. Pure.
#pragma once

#include "actors/http_listener/stream_reader.hpp"

#include <unordered_set>

namespace troupe::http_listener {

enum class event_style : std::uint8_t {
  /// An event that only carries the position has no data, since a script may take every data line for a record.
  plain,
  /// For libraries of server-sent events, many of which ignore an event without data or report it as a message. Some
  /// also adopt an id before its event is complete, so an event that takes several pieces has its id last.
  event_source,
};

class event_stream {
public:
  /// With a `key`, only the records with that key are sent.
  event_stream(stream_position start, std::optional<std::string> key, event_style style, id_format ids)
      : position_(std::move(start)), key_(std::move(key)), style_(style), ids_(ids) {}

  /// After the last event that has been begun.
  const stream_position& position() const noexcept { return position_; }
  bool has_key() const noexcept { return key_.has_value(); }
  /// The number of the next item in its reader's window.
  std::uint64_t item() const noexcept { return item_; }
  /// For each new reader.
  void start_at(std::uint64_t item) noexcept;

  /// Up to `max_bytes` of whole events, or a part of a larger one. `from` may be null. `is_shared` is as for
  /// stream_reader::event_of().
  std::string next(stream_reader* from, bool is_shared, std::size_t max_bytes);
  /// Passes the next item if that has no event for this stream. `keys` are those of the item's records.
  bool try_to_pass(const window_item& item, const std::unordered_set<std::string_view>& keys);
  /// The next piece starts with the position, as the first one does.
  void send_position() noexcept { owes_position_ = true; }

  /// The reader's next item disagrees with this stream's position.
  bool needs_own_reader(const stream_reader& from) const;
  /// The event that has been begun and not sent completely; null if there is none.
  const event_lines& unsent_event() const noexcept { return unsent_.lines; }

  /// No further event is begun.
  void end() noexcept { is_ending_ = true; }
  /// Also drops the rest of the current one.
  void abort();
  bool is_ending() const noexcept { return is_ending_; }
  bool has_ended() const noexcept { return is_ending_ && !unsent_.lines; }

private:
  /// The text is `before`, the lines and `after`.
  struct unsent_text {
    std::string before{};
    event_lines lines{};
    std::string after{};
    std::size_t sent_bytes = 0;
  };

  event_lines next_event(stream_reader& from, bool is_shared);
  event_lines next_record_event(stream_reader& from, bool is_shared);
  void begin_event(event_lines lines, std::size_t max_bytes);
  bool append_unsent(std::string& piece, std::size_t max_bytes);

  stream_position position_;
  std::optional<std::string> key_;
  event_style style_;
  id_format ids_;
  std::uint64_t item_ = 0;
  std::optional<client::record_batch::iterator> record_; ///< the next one within that item
  std::size_t record_index_ = 0;
  unsent_text unsent_;
  bool owes_position_ = true;
  bool is_ending_ = false;
};

} // namespace troupe::http_listener
