// Tells the handlers of an actor whether they may write to NAME-failed, and has that topic created when they first need
// it. Thread-safe.
#pragma once

#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace troupe::worker {

class failed_topic_access {
public:
  /// `open` makes the placed actor try once, and then call set().
  explicit failed_topic_access(std::function<void()> open) : open_(std::move(open)) {}

  /// Why the topic cannot be written yet; empty if it can. With `is_gone`, the caller knows that it is not there.
  std::optional<std::string> obstacle(bool is_gone) {
    const std::lock_guard lock{mutex_};
    if (is_gone && !obstacle_)
      obstacle_ = being_created;
    if (obstacle_ && !std::exchange(is_opening_, true))
      open_();
    return obstacle_;
  }

  void set(std::optional<std::string> obstacle) {
    const std::lock_guard lock{mutex_};
    obstacle_ = std::move(obstacle);
    is_opening_ = false;
  }

  static constexpr const char* being_created = "it is being created";

private:
  const std::function<void()> open_;
  std::mutex mutex_;
  std::optional<std::string> obstacle_ = being_created;
  bool is_opening_ = false;
};

} // namespace troupe::worker
