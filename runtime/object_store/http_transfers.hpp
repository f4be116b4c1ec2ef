// Concurrent HTTP requests on one thread, with libcurl's multi interface. Connections are reused, and redirects are
// never followed.
#pragma once

#include "runtime/base/bytes.hpp"
#include <troupe/error.hpp>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <thread>
#include <vector>

namespace troupe::objects {

/// Names are in lower case.
using header_map = std::map<std::string, std::string>;

/// Each lane has its own queue and connections, so that one kind of request cannot starve another.
enum class lane : std::uint8_t { read, write, credentials };

struct http_call {
  lane queue = lane::read;
  std::string method = "GET";
  std::string url;
  /// Called on the transfer thread when the request leaves its queue, so that a signature is fresh.
  std::function<header_map()> headers{};
  std::vector<bytes> body{};
  std::size_t response_max_bytes = 0; ///< for a status 2xx; the body of an error has its own limit
  std::int64_t delay_ms = 0;
  /// The call fails after so long below the minimum speed. In the queue, the progress of its lane counts.
  std::int64_t idle_max_ms = 0;
  std::string ca_file{}; ///< empty: the system's certificate authorities are trusted
};

struct http_outcome {
  /// Why the exchange is incomplete: timed_out, too_large, io_error, or invalid_config for a TLS setting.
  std::optional<error> failure{};
  int status = 0;
  header_map headers{}; ///< only those that the object store reads
  bytes body{};
  std::int64_t idle_ms = 0; ///< since the last progress

  bool is_success() const { return status / 100 == 2; }
  /// Empty if it is absent.
  std::string header(const std::string& name) const;
};

class http_transfers {
public:
  http_transfers();
  http_transfers(const http_transfers&) = delete;
  http_transfers& operator=(const http_transfers&) = delete;
  ~http_transfers();

  /// Thread-safe. `done` runs on the transfer thread and must be quick.
  void submit(http_call call, std::function<void(http_outcome)> done);
  /// Blocks. Fails with errc::shutting_down once the transfers are stopped.
  http_outcome fetch(http_call call);
  /// Drops outstanding and later calls.
  void stop();

private:
  class event_loop;

  std::unique_ptr<event_loop> loop_;
  std::thread thread_;
};

} // namespace troupe::objects
