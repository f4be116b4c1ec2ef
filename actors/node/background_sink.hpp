// Writes log lines on a thread of its own, so that a frozen volume or a full pipe stalls no request.
#pragma once

#include <chrono>
#include <condition_variable>
#include <csignal>
#include <deque>
#include <thread>
#include <utility>

#include <spdlog/details/log_msg_buffer.h>
#include <spdlog/sinks/sink.h>

namespace troupe {

/// Unlike with spdlog's async logger, a caller waits for its line while the output works, so a crash loses none.
class background_sink final : public spdlog::sinks::sink {
public:
  static constexpr std::chrono::milliseconds wait_max{250};
  static constexpr std::size_t backlog_max_lines = 10'000;

  /// `target` is thread-safe, and flushes each line. The result lives as long as the process.
  static spdlog::sink_ptr around(spdlog::sink_ptr target) {
    std::shared_ptr<background_sink> made{new background_sink{std::move(target)}};
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    ::pthread_sigmask(SIG_BLOCK, &all, &before);
    std::thread{&background_sink::run, made}.detach();
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    return made;
  }

  void log(const spdlog::details::log_msg& line) override {
    std::unique_lock lock{mutex_};
    if (backlog_.size() >= backlog_max_lines) {
      ++dropped_;
      return;
    }
    backlog_.emplace_back(line);
    const auto number = written_ + backlog_.size();
    added_.notify_one();
    if (!is_stalled_ && !removed_.wait_for(lock, wait_max, [&] { return written_ >= number; }))
      is_stalled_ = true;
  }
  void flush() override {}
  void set_pattern(const std::string& pattern) override { target_->set_pattern(pattern); }
  void set_formatter(std::unique_ptr<spdlog::formatter> formatter) override {
    target_->set_formatter(std::move(formatter));
  }

private:
  explicit background_sink(spdlog::sink_ptr target) : target_(std::move(target)) {}

  [[noreturn]] void run() {
    ::pthread_setname_np(::pthread_self(), "troupe-log");
    for (std::unique_lock lock{mutex_};; removed_.notify_all()) {
      added_.wait(lock, [this] { return !backlog_.empty(); });
      const auto& line = backlog_.front();
      lock.unlock();
      target_->log(line);
      lock.lock();
      backlog_.pop_front();
      ++written_;
      if (auto count = std::exchange(dropped_, 0); count > 0)
        backlog_.emplace_back(spdlog::details::log_msg{"troupe", spdlog::level::warn,
                                                       "node: dropped " + std::to_string(count)
                                                           + " log lines while the output was blocked"});
      is_stalled_ &= !backlog_.empty();
    }
  }

  const spdlog::sink_ptr target_;
  std::mutex mutex_; ///< guards the members below
  std::condition_variable added_;
  std::condition_variable removed_;
  std::deque<spdlog::details::log_msg_buffer> backlog_;
  std::size_t written_ = 0;
  std::size_t dropped_ = 0;
  bool is_stalled_ = false;
};

} // namespace troupe
