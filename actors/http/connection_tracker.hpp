// Counts the connections of one server and the memory that they hold, and chooses those that have to go. It owns no
// socket, and is used only on the server's thread.
//
// A client beyond the limit gets a spare connection, on which it may send one health probe and otherwise gets 503. So
// no number of other clients locks out a probe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

namespace troupe::http {

class connection_tracker {
public:
  using id = std::uint64_t;

  /// `spare_max` is a number of connections. Partial requests and unsent responses may each take `buffer_max_bytes`.
  connection_tracker(std::size_t spare_max, std::size_t buffer_max_bytes)
      : spare_max_(spare_max), buffer_max_bytes_(buffer_max_bytes) {}

  /// Ids ascend. `close` is called if the connection has to go, and the tracker has forgotten it by then.
  void add(id connection, const std::string& host, bool is_spare, std::int64_t now_ms, std::function<void()> close);
  void remove(id connection);
  /// Its last response has been sent.
  void set_finished(id connection);

  /// Whether a spare connection can be added now. A finished one makes room, or else one that has had time for a probe.
  bool has_spare_room(std::int64_t now_ms) const;
  /// Returns false if the partial request has grown, and all of them together take too much memory.
  bool set_input(id connection, std::size_t size_bytes);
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
    std::function<void()> close;
    bool is_finished = false;
    std::size_t input_bytes = 0;
    std::size_t output_bytes = 0;
    std::uint64_t blocked_turn = 0; ///< its key in `blocked_`, or 0
  };

  id spare_to_close() const;
  void close(id connection);

  std::size_t spare_max_;
  std::size_t buffer_max_bytes_;
  std::map<id, entry> all_;
  std::set<id> spare_;
  std::map<std::string, std::size_t> by_host_;
  std::map<std::uint64_t, id> blocked_; ///< those with unsent output, in the order of their last progress
  std::uint64_t last_turn_ = 0;
  std::size_t input_bytes_ = 0;
  std::size_t output_bytes_ = 0;
};

} // namespace troupe::http
