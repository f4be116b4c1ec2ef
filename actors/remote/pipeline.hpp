// The client's side of one connection, from calls to bytes and from bytes to answers: agrees on versions,
// writes requests one behind the other without waiting, and matches the answers, which come in the order of
// the requests. Owns no socket.
#pragma once

#include "actors/remote/request_call.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/wire/frame.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::remote {

struct link_security;

struct pipeline_options {
  std::string client_id = "troupe";
  std::int64_t connect_timeout_ms = 3'000;
  std::int64_t request_timeout_ms = 30'000;
  /// A connection that is quiet for so long is used for a small request, lest the node closes it.
  std::int64_t keep_alive_ms = 20'000;
  /// Requests that wait for their answer, together. One is always taken.
  std::size_t buffer_memory_bytes = 64 * limits::mib;
  std::shared_ptr<const link_security> security{}; ///< applied by the link; null: plaintext
};

/// Correlation ids wrap to 0, as in Kafka's clients.
constexpr std::int32_t correlation_id_after(std::int32_t id) noexcept { return id == INT32_MAX ? 0 : id + 1; }

class pipeline {
public:
  /// Begins by asking for the versions that the node has: calls wait until then.
  pipeline(pipeline_options options, std::int64_t now_ns);

  /// Takes a call, or refuses it: busy (no room), unsupported_version.
  void submit(call_ptr call);
  /// While calls are held, only that of submit_login() is sent.
  void hold_calls(bool hold) noexcept { holds_calls_ = hold; }
  void submit_login(call_ptr call) { login_ = std::move(call); }
  /// Appends requests until `out` has about `max_bytes` or nothing more may be sent.
  /// Calls without a response succeed at once, or go to `unsent` for the caller to settle with sent().
  void drain(std::vector<char>& out, std::size_t max_bytes, std::int64_t now_ns,
             std::vector<call_ptr>* unsent = nullptr);
  /// Bytes from the node. An error, which is one sentence: the connection is of no use any more.
  result<void> receive(std::string_view data, std::int64_t now_ns);
  /// Time has passed. Errors as above.
  result<void> tick(std::int64_t now_ns);

  bool is_ready() const noexcept { return ready_; }
  /// For how long the oldest request has been waiting beyond what its answer may be kept back; 0: nothing
  /// waits.
  std::int64_t late_ms(std::int64_t now_ns) const { return std::max<std::int64_t>(0, -patience_left_ms(now_ns)); }
  /// For how much longer the answer to the oldest request may be kept back; negative once it is late.
  std::int64_t patience_left_ms(std::int64_t now_ns) const;
  std::size_t unanswered() const noexcept { return expected_.size(); }
  bool has_unwritten() const noexcept { return !waiting_.empty(); }
  /// No call is under way.
  bool is_idle() const noexcept {
    return waiting_.empty()
           && std::none_of(expected_.begin(), expected_.end(), [](auto& one) { return one.call != nullptr; });
  }

private:
  struct expected_answer {
    call_ptr call;
    wire::api_version version;
    std::int32_t correlation_id;
    std::size_t size_bytes;
    std::int64_t written_ns;
  };

  result<void> learn_versions(const bytes& body);
  result<void> take(const bytes& frame);
  void write(call_ptr call, std::vector<char>& out, std::int64_t now_ns, std::vector<call_ptr>* unsent = nullptr);

  pipeline_options options_;
  std::int64_t began_ns_;
  std::int64_t last_moved_ns_;
  bool ready_ = false;
  bool asks_ = true; ///< for the versions: they are asked for with the next drain()
  std::map<wire::api_key, wire::api_version> versions_;
  bool holds_calls_ = false;
  call_ptr login_;
  std::deque<call_ptr> waiting_;
  std::deque<expected_answer> expected_; ///< a null call: the answer to ApiVersions
  std::size_t held_bytes_ = 0;           ///< of both
  std::int32_t next_correlation_id_ = 0;
  wire::frame_reader frames_{limits::response_max_bytes};
};

} // namespace troupe::remote
