#include "runtime/object_store/http_transfers.hpp"

#include "runtime/base/clock.hpp"
#include "runtime/object_store/http_exchange.hpp"
#include <troupe/check.hpp>

#include <array>
#include <csignal>
#include <future>
#include <mutex>

#include <pthread.h>

namespace troupe::objects {

namespace {

/// By lane.
constexpr std::array<std::size_t, 3> running_max{48, 16, 1};
constexpr long connections_max = 72;
constexpr std::uint64_t speed_min_bytes_per_ms = 4;
constexpr std::int64_t poll_max_ms = 60'000;

std::int64_t monotonic_ms() { return system_clock{}.monotonic_ns() / ns_per_ms; }

CURLM* new_multi_handle() {
  auto* multi = security::initialize_curl() ? curl_multi_init() : nullptr;
  CHECK(multi, "cannot initialize libcurl");
  curl_multi_setopt(multi, CURLMOPT_MAXCONNECTS, connections_max);
  return multi;
}

} // namespace

class http_transfers::event_loop {
public:
  struct queued_call {
    http_call call;
    std::function<void(http_outcome)> done;
  };

  void submit(queued_call queued) {
    std::lock_guard lock{mutex_};
    if (is_stopped_)
      return;
    inbox_.push_back(std::move(queued));
    curl_multi_wakeup(multi_.get());
  }

  void stop() {
    std::lock_guard lock{mutex_};
    if (!std::exchange(is_stopped_, true))
      curl_multi_wakeup(multi_.get());
  }

  void run() {
    while (take_inbox()) {
      for (std::size_t index = 0; index < lanes_.size(); ++index)
        start_ready(index);
      int active = 0;
      curl_multi_perform(multi_.get(), &active);
      finish_completed();
      finish_stalled();
      curl_multi_poll(multi_.get(), nullptr, 0, static_cast<int>(next_event_in_ms()), nullptr);
    }
    for (const auto& [handle, transfer] : running_)
      curl_multi_remove_handle(multi_.get(), handle);
    running_.clear();
    lanes_ = {};
    multi_.reset();
  }

private:
  struct lane_state {
    std::multimap<std::int64_t, queued_call> waiting; ///< by the time from which it may start
    std::size_t running = 0;
    std::int64_t progress_at_ms = 0;
  };

  struct running_call {
    std::unique_ptr<http_exchange> exchange;
    std::function<void(http_outcome)> done;
    std::size_t lane_index = 0;
    std::int64_t idle_max_ms = 0;
    std::int64_t progress_at_ms = 0;
    std::uint64_t progress_bytes = 0;
  };

  bool take_inbox() {
    std::lock_guard lock{mutex_};
    for (auto& queued : inbox_) {
      auto ready_at_ms = monotonic_ms() + queued.call.delay_ms;
      auto& waiting = lanes_[static_cast<std::size_t>(queued.call.queue)].waiting;
      waiting.emplace(ready_at_ms, std::move(queued));
    }
    inbox_.clear();
    return !is_stopped_;
  }

  void start_ready(std::size_t index) {
    auto& state = lanes_[index];
    auto now_ms = monotonic_ms();
    while (state.running < running_max[index] && !state.waiting.empty() && state.waiting.begin()->first <= now_ms) {
      auto next = state.waiting.extract(state.waiting.begin());
      auto& [call, done] = next.mapped();
      auto progress_at_ms = std::max(next.key(), state.progress_at_ms);
      if (auto idle_ms = now_ms - progress_at_ms; idle_ms >= call.idle_max_ms) {
        done({.failure = error{errc::timed_out, "earlier requests made no progress"}, .idle_ms = idle_ms});
        continue;
      }
      running_call transfer{nullptr, std::move(done), index, call.idle_max_ms, progress_at_ms};
      transfer.exchange = std::make_unique<http_exchange>(std::move(call));
      auto* handle = transfer.exchange->handle();
      running_.emplace(handle, std::move(transfer));
      ++state.running;
      curl_multi_add_handle(multi_.get(), handle);
    }
  }

  void finish(CURL* handle, CURLcode code) {
    auto transfer = std::move(running_.extract(handle).mapped());
    curl_multi_remove_handle(multi_.get(), handle);
    auto outcome = transfer.exchange->finish(code);
    auto now_ms = monotonic_ms();
    outcome.idle_ms = now_ms - transfer.progress_at_ms;
    auto& state = lanes_[transfer.lane_index];
    --state.running;
    if (code == CURLE_OK)
      state.progress_at_ms = now_ms;
    transfer.exchange.reset();
    transfer.done(std::move(outcome));
  }

  void finish_completed() {
    int left = 0;
    while (const auto* message = curl_multi_info_read(multi_.get(), &left))
      finish(message->easy_handle, message->data.result);
  }

  void finish_stalled() {
    auto now_ms = monotonic_ms();
    std::vector<CURL*> stalled;
    for (auto& [handle, transfer] : running_) {
      auto step_bytes = static_cast<std::uint64_t>(transfer.idle_max_ms) * speed_min_bytes_per_ms;
      if (auto moved = transfer.exchange->moved_bytes(); moved - transfer.progress_bytes >= step_bytes) {
        transfer.progress_bytes = moved;
        transfer.progress_at_ms = lanes_[transfer.lane_index].progress_at_ms = now_ms;
      }
      if (now_ms - transfer.progress_at_ms >= transfer.idle_max_ms)
        stalled.push_back(handle);
    }
    for (auto* handle : stalled)
      finish(handle, CURLE_OPERATION_TIMEDOUT);
  }

  std::int64_t next_event_in_ms() const {
    auto now_ms = monotonic_ms();
    auto next_ms = now_ms + poll_max_ms;
    for (const auto& [handle, transfer] : running_)
      next_ms = std::min(next_ms, transfer.progress_at_ms + transfer.idle_max_ms);
    for (std::size_t index = 0; index < lanes_.size(); ++index)
      if (const auto& state = lanes_[index]; state.running < running_max[index] && !state.waiting.empty())
        next_ms = std::min(next_ms, state.waiting.begin()->first);
    return std::max<std::int64_t>(next_ms - now_ms, 0);
  }

  std::unique_ptr<CURLM, security::freed_by<curl_multi_cleanup>> multi_{new_multi_handle()};
  std::array<lane_state, running_max.size()> lanes_;
  std::map<CURL*, running_call> running_;

  std::mutex mutex_; ///< for the members below
  std::vector<queued_call> inbox_;
  bool is_stopped_ = false;
};

std::string http_outcome::header(const std::string& name) const {
  auto found = headers.find(name);
  return found == headers.end() ? std::string{} : found->second;
}

http_transfers::http_transfers()
    : loop_(std::make_unique<event_loop>()), thread_([this] {
        pthread_setname_np(pthread_self(), "objects-http");
        // OpenSSL writes to its sockets without MSG_NOSIGNAL.
        sigset_t broken_pipe;
        sigemptyset(&broken_pipe);
        sigaddset(&broken_pipe, SIGPIPE);
        pthread_sigmask(SIG_BLOCK, &broken_pipe, nullptr);
        loop_->run();
      }) {}

http_transfers::~http_transfers() { stop(); }

void http_transfers::submit(http_call call, std::function<void(http_outcome)> done) {
  loop_->submit({std::move(call), std::move(done)});
}

http_outcome http_transfers::fetch(http_call call) {
  auto promise = std::make_shared<std::promise<http_outcome>>();
  auto future = promise->get_future();
  submit(std::move(call), [promise = std::move(promise)](http_outcome got) { promise->set_value(std::move(got)); });
  try {
    return future.get();
  } catch (const std::future_error&) {
    return {.failure = error{errc::shutting_down, "the object store is closed"}};
  }
}

void http_transfers::stop() {
  loop_->stop();
  if (thread_.joinable())
    thread_.join();
}

} // namespace troupe::objects
