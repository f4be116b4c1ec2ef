// Where an instance on disk keeps its committed state: an ordered map of bytes. The changelog is the
// truth and this is a cache, so it may lose its latest writes, or everything, as long as each write is atomic.
#pragma once

#include <troupe/error.hpp>

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::worker {

/// Thread-safe. After the first error, reads find nothing and writes do nothing: check failure() before relying on
/// them.
class state_backend {
public:
  using row = std::pair<std::string, std::string>;
  /// Without a value: a deletion.
  using change = std::pair<std::string, std::optional<std::string>>;

  virtual ~state_backend() = default;

  virtual std::optional<std::string> get(std::string_view key) = 0;
  /// The first `count` rows from `from` up to, but without, `end`.
  virtual std::vector<row> read(std::string_view from, std::string_view end, std::size_t count) = 0;
  virtual void write(const std::vector<change>& changes) = 0;

  /// Errors: corrupt, no_space, io_error; shutting_down after close().
  virtual std::optional<error> failure() const = 0;
  /// Lets another one open the same instance, even while a handler that never returns holds this one.
  virtual void close() = 0;
};

struct instance_name {
  std::string actor;
  std::int32_t instance = 0;

  friend auto operator<=>(const instance_name&, const instance_name&) = default;
};

/// Those of one node. Thread-safe.
class state_backends {
public:
  virtual ~state_backends() = default;

  /// Creates it if there is none. Errors: in_use, corrupt, no_space, io_error; not_found if the library is missing.
  virtual result<std::shared_ptr<state_backend>> open(const instance_name& name) = 0;
  /// Does nothing while it is open.
  virtual void remove(const instance_name& name) = 0;
  /// Those that exist and are not open.
  virtual std::vector<instance_name> list_closed() = 0;
};

} // namespace troupe::worker
