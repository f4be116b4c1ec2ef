// Stored timers and closed windows, as a handler receives them. Times are milliseconds since 1970.
#pragma once

#include <troupe/store.hpp>

#include <variant>

namespace troupe {

/// By the clock of context::now().
struct wall_time {
  std::int64_t ms = 0;
};

/// By the times of the records: see context::watermark().
struct event_time {
  std::int64_t ms = 0;
};

using timer_time = std::variant<std::chrono::milliseconds, wall_time, event_time>;

/// Valid during the call of expired().
class timer {
public:
  timer(detail::byte_store from, std::string_view key, std::int64_t due_ms, std::string_view name = {})
      : from_(from), key_(key), due_ms_(due_ms), name_(name) {}

  /// Empty unless it was set by context::schedule_named().
  std::string_view name() const noexcept { return name_; }
  std::string_view key() const noexcept { return key_; }
  template <class T>
  T key() const {
    return from_.decode<T>(key_, key_);
  }
  std::int64_t due() const noexcept { return due_ms_; }

private:
  detail::byte_store from_;
  std::string_view key_;
  std::int64_t due_ms_;
  std::string_view name_;
};

/// The final aggregate of one key in one window. Valid during the call of closed().
class window {
public:
  struct parts {
    std::string_view name;
    std::string_view key;
    std::int64_t start_ms = 0;
    std::int64_t end_ms = 0;
    std::string_view value;
  };

  window(detail::byte_store from, parts of) : from_(from), parts_(of) {}

  /// Of the troupe::windows or troupe::sessions that it belongs to.
  std::string_view name() const noexcept { return parts_.name; }
  std::int64_t start() const noexcept { return parts_.start_ms; }
  /// Exclusive. Of a session, the time of its last record.
  std::int64_t end() const noexcept { return parts_.end_ms; }

  std::string_view key() const noexcept { return parts_.key; }
  std::string_view value() const noexcept { return parts_.value; }
  template <class T>
  T key() const {
    return from_.decode<T>(parts_.key, parts_.key);
  }
  template <class T>
  T value() const {
    return from_.decode<T>(parts_.key, parts_.value);
  }

private:
  detail::byte_store from_;
  parts parts_;
};

} // namespace troupe
