// Counts the connections of one server and the memory that they hold, and chooses those that have to go. It owns no
// socket, and is used only on the server's thread.
//
// A client beyond the limit gets a spare connection, on which it may send one health probe and otherwise gets 503. So
// no number of other clients locks out a probe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>

namespace troupe::http {

class connection_tracker {
public:
  using id = std::uint64_t;

  /// What a partial request still lacks. A header has not shown its login yet.
  enum class input_kind : std::uint8_t { header, upload };

  struct actions {
    std::function<void()> close;       ///< the tracker has forgotten the connection by then
    std::function<void()> evict_input; ///< refuses its partial request, whose memory no longer counts
  };

  /// `spare_max` is a number of connections. Partial requests and unsent responses may each take `buffer_max_bytes`.
  connection_tracker(std::size_t spare_max, std::size_t buffer_max_bytes)
      : spare_max_(spare_max), buffer_max_bytes_(buffer_max_bytes) {}

  /// Ids ascend.
  void add(id connection, const std::string& host, bool is_spare, std::int64_t now_ms, actions on);
  void remove(id connection);
  /// Its last response has been sent.
  void set_finished(id connection);

  /// Whether a spare connection can be added now. A finished one makes room, or else one that has had time for a probe.
  bool has_spare_room(std::int64_t now_ms) const;
  /// If the partial request has grown, and all of them together take too much memory, evicts those that began first,
  /// provided that they have had their time. Headers go before uploads, and give way to an upload at once. Returns
  /// false if that does not make room, or if this request has been evicted.
  bool set_input(id connection, std::size_t size_bytes, std::int64_t now_ms, input_kind kind = input_kind::upload);
  /// If unsent responses take too much memory, closes the connections that have waited longest for their clients.
  /// `has_moved`: the client has taken something since the last call.
  void set_output(id connection, std::size_t size_bytes, bool has_moved);

  /// Without the spare ones.
  std::size_t size() const noexcept { return all_.size() - spare_.size(); }
  std::size_t size_of(const std::string& host) const;
  std::size_t buffered_bytes() const noexcept { return input_bytes_ + output_bytes_; }

private:
  struct entry {
    std::string host;
    std::int64_t accepted_ms = 0;
    actions on;
    bool is_finished = false;
    std::size_t input_bytes = 0;
    std::int64_t input_since_ms = 0;      ///< while input_bytes is not 0
    input_kind kind = input_kind::header; ///< likewise
    bool is_evicted = false;              ///< until the connection reports that it has no partial request
    std::size_t output_bytes = 0;
    std::uint64_t blocked_turn = 0; ///< its key in `blocked_`, or 0
  };

  id spare_to_close() const;
  void close(id connection);
  void count_input(id connection, entry& of, std::size_t size_bytes, std::int64_t now_ms, input_kind kind);
  std::optional<id> input_to_evict(id grown, std::int64_t now_ms) const;

  std::size_t spare_max_;
  std::size_t buffer_max_bytes_;
  std::map<id, entry> all_;
  std::set<id> spare_;
  std::map<std::string, std::size_t> by_host_;
  std::map<std::uint64_t, id> blocked_; ///< those with unsent output, in the order of their last progress
  std::set<std::tuple<input_kind, std::int64_t, id>>
      partial_; ///< those with a partial request, in the order of eviction
  std::uint64_t last_turn_ = 0;
  std::size_t input_bytes_ = 0;
  std::size_t output_bytes_ = 0;
};

} // namespace troupe::http
