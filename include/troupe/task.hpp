// Durable calls: a handler starts a task that calls an outside service, and gets its result as a message.
//
//     receipt charge_card(const charge& what, const troupe::attempt& attempt);    // may block
//     application.add_task("charge_card", charge_card, {.concurrency = 64});
//
//     using messages = troupe::messages<held, receipt, troupe::call_failed>;
//     void operator()(const held&, troupe::context& context) { context.call("charge_card", charge{card, cents}); }
//     void operator()(const receipt&, troupe::context& context);
//     void operator()(const troupe::call_failed& why, troupe::context& context);
//
// A task starts after the commit. It is repeated after an exception, a timeout or a failover, until the deadline. The
// calling key then gets exactly one message: the result, or call_failed. Tasks run on several threads at once.
#pragma once

#include <troupe/messages.hpp>

#include <atomic>
#include <functional>
#include <map>

namespace troupe {

namespace worker {
class task_runner;
}

/// Of a call's result: the id that context::call() has returned.
constexpr std::string_view call_header = "troupe.call";

class attempt {
public:
  explicit attempt(std::string id, std::chrono::milliseconds timeout = std::chrono::seconds{30},
                   std::int64_t number = 1)
      : id_(std::move(id)), timeout_(timeout), number_(number) {}

  /// The same in every attempt of one call. Give it to the service as its idempotency key.
  const std::string& id() const noexcept { return id_; }
  /// Give it to the service's client, because a thread that hangs cannot be stopped.
  std::chrono::milliseconds timeout() const noexcept { return timeout_; }
  /// From 1. A number can repeat after a failover.
  std::int64_t number() const noexcept { return number_; }
  /// Blocks the task. In a test_cluster it returns at once, and the task's outcome is delayed in virtual time instead.
  void sleep_for(std::chrono::milliseconds time) const;

private:
  friend class worker::task_runner;

  std::string id_;
  std::chrono::milliseconds timeout_;
  std::int64_t number_;
  std::shared_ptr<std::chrono::milliseconds> virtual_sleep_; ///< null if the task has a thread
};

/// Throw it from a task when the service has refused for good. The call then fails without another attempt.
class call_refused : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
};

enum class service_failure : std::uint8_t {
  error,       ///< as HTTP's 500 or 503: retried
  overloaded,  ///< as 429: retried, and an adaptive task slows down
  no_response, ///< as 504: retried; the request may still be running, and counts as timed out if it took long
  denied,      ///< as 401: retried for `grace`, but only for `short_grace` once another call has succeeded
  conflict,    ///< as 409: retried for `grace` after an attempt that may still be running, and otherwise refused
  permanent,   ///< not retried, although the request may have taken effect
  not_found,   ///< as 404: retried for `short_grace`
};

/// Throw it from a task to say how the service has failed. `delay` is the pause that the service has asked for.
class service_error : public std::runtime_error {
public:
  service_error(service_failure kind, const std::string& message, std::chrono::milliseconds delay = {})
      : std::runtime_error(message), kind_(kind), delay_(delay) {}

  service_failure kind() const noexcept { return kind_; }
  std::chrono::milliseconds delay() const noexcept { return delay_; }

private:
  service_failure kind_;
  std::chrono::milliseconds delay_;
};

/// The result of a task that returns void.
struct call_done {};

enum class call_failure : std::uint8_t {
  refused,   ///< the task has thrown call_refused, or a service_error that is not retried
  deadline,  ///< no attempt has succeeded before the call's deadline
  cancelled, ///< by `troupe actor cancel`
  crashed,   ///< the task has crashed its process max_attempts times
  result_too_large,
};

struct call_failed {
  std::string task{};
  std::string error{};
  bool may_have_happened = true; ///< false if no attempt has run, or if the only one was refused
  call_failure reason = call_failure::refused;
  std::string argument{}; ///< encoded; empty unless the task has task_options::returns_argument
};

template <>
struct codec<call_failed> {
  static std::string encode(const call_failed& why);
  static call_failed decode(std::string_view data);
};

struct task_options {
  int concurrency = 16;                      ///< attempts at a time for each instance; at most 1,024
  std::chrono::milliseconds timeout{30'000}; ///< of one attempt
  std::chrono::milliseconds backoff{100};    ///< doubles with each failed attempt
  std::chrono::milliseconds backoff_max{30'000};
  bool returns_argument = false; ///< in call_failed
  /// Adapts the number of attempts to the service, up to `concurrency`, and sends only probes while it is down.
  bool is_adaptive = false;
  double rate = 0; ///< attempts per second, for all instances of an actor together; 0: unlimited
  std::chrono::milliseconds grace = std::chrono::minutes{10};       ///< see service_failure
  std::chrono::milliseconds short_grace = std::chrono::seconds{30}; ///< at most `grace`
};

struct call_options {
  std::chrono::milliseconds deadline = std::chrono::hours{1}; ///< from now
  /// The call starts only after the earlier ordered calls of its key have ended. Its deadline runs meanwhile.
  bool is_ordered = false;
};

namespace detail {

struct task_definition {
  std::function<std::string(std::string_view argument, const attempt&)> run;
  std::string_view argument_type;
  std::string_view result_type;
  task_options options;
  std::shared_ptr<std::atomic<int>> threads = std::make_shared<std::atomic<int>>(0); ///< in this process
};

using task_table = std::map<std::string, task_definition, std::less<>>;

template <class Result, class Argument>
task_definition define_task(std::function<Result(Argument, const attempt&)> code, const task_options& options) {
  using argument = std::remove_cvref_t<Argument>;
  auto run = [code = std::move(code)](std::string_view data, const attempt& current) {
    if constexpr (std::is_void_v<Result>) {
      code(codec_of<argument>::decode(data), current);
      return std::string{};
    } else {
      return std::string{encoded(code(codec_of<argument>::decode(data), current))};
    }
  };
  using outcome = std::conditional_t<std::is_void_v<Result>, call_done, std::remove_cvref_t<Result>>;
  return {std::move(run), message_name<argument>(), message_name<outcome>(), options};
}

template <class Code>
concept task_code = requires(Code code) {
  define_task(std::function{code}, {});
};

} // namespace detail

} // namespace troupe
