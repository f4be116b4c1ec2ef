#include "actors/node/run_node.hpp"

#include "actors/node/directory_exposure.hpp"
#include "actors/node/logging.hpp"
#include "actors/node/memory_governor.hpp"
#include "actors/node/memory_heir.hpp"
#include "actors/node/node_check.hpp"
#include "actors/node/node_startup.hpp"
#include "actors/node/node_supervisor.hpp"
#include "actors/node/node_system.hpp"
#include "actors/node/password_reset.hpp"
#include "actors/node/service_manager.hpp"
#include "actors/node/temporary_storage.hpp"
#include "actors/security/audit_log.hpp"
#include "actors/security/node_security.hpp"
#include "runtime/base/random.hpp"

#include <troupe/application.hpp>
#include <troupe/check.hpp>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <mutex>
#include <thread>

#include <caf/all.hpp>
#include <poll.h>
#include <spdlog/spdlog.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <unistd.h>

namespace troupe {

namespace {

constexpr int exit_failed = 1;
constexpr int exit_misconfigured = 2; ///< systemd does not retry it
constexpr int exit_forced = 130;

/// Until the node runs there is nothing to end in order: what is cut short here the next start does again, however long
/// it takes, or the disk hangs. Not the default action, which the first process of a container does not have.
void end_at_signals() {
  ::signal(SIGXFSZ, SIG_IGN); // the write fails with an error instead
  for (int number : {SIGTERM, SIGINT})
    ::signal(number, [](int) { ::_exit(0); });
}

/// The signals that end a node, as something to wait for. Made before any thread that stays, so that all of them block
/// these.
class stop_signals {
public:
  stop_signals() {
    sigemptyset(&set_);
    sigaddset(&set_, SIGTERM);
    sigaddset(&set_, SIGINT);
    mask(SIG_BLOCK);
    descriptor_ = ::signalfd(-1, &set_, SFD_CLOEXEC);
    CHECK(descriptor_ >= 0, "the kernel has signalfd");
  }
  ~stop_signals() { ::close(descriptor_); }
  stop_signals(const stop_signals&) = delete;
  stop_signals& operator=(const stop_signals&) = delete;

  int descriptor() const { return descriptor_; }
  /// Blocks or unblocks them in the calling thread.
  void mask(int how) const { CHECK(::pthread_sigmask(how, &set_, nullptr) == 0); }
  /// Blocks them in the calling thread, and makes threads that were started while they were unblocked pass them on.
  void reclaim() const {
    static pthread_t waiter;
    waiter = ::pthread_self();
    mask(SIG_BLOCK);
    for (int number : {SIGTERM, SIGINT})
      ::signal(number, [](int received) { ::pthread_kill(waiter, received); });
  }
  void take() const {
    signalfd_siginfo info;
    CHECK(::read(descriptor_, &info, sizeof info) == static_cast<ssize_t>(sizeof info));
  }

private:
  sigset_t set_{};
  int descriptor_;
};

/// SIGHUP asks for a reload, or stops a node that has lost its terminal. A program's own handler is left alone.
/// Create it before any lasting thread, so that all of them block the signal.
class hangup_signal {
public:
  hangup_signal() {
    struct sigaction before {};
    ::sigaction(SIGHUP, nullptr, &before);
    ends_with_terminal_ = before.sa_handler == SIG_DFL && has_terminal(); // nohup ignores the signal
    sigemptyset(&set_);
    if (before.sa_handler != SIG_DFL && before.sa_handler != SIG_IGN)
      return;
    sigaddset(&set_, SIGHUP);
    ::pthread_sigmask(SIG_BLOCK, &set_, nullptr);
    ::signal(SIGHUP, [](int) {}); // for threads that the program has started before
  }

  void serve(std::function<void()> reload) const {
    std::thread{[*this, reload = std::move(reload)] {
      ::pthread_setname_np(::pthread_self(), "troupe-reload");
      for (int number = 0; ::sigwait(&set_, &number) == 0 && (!ends_with_terminal_ || has_terminal());)
        reload();
      ::kill(::getpid(), SIGTERM);
    }}.detach();
  }

private:
  static bool has_terminal() { return std::ifstream{"/dev/tty"}.is_open(); }

  sigset_t set_{};
  bool ends_with_terminal_ = false;
};

/// Listeners and the object store's client follow their files within a second anyway, so those are only checked here.
void reload_credentials(const config::node_options& options, const security::node_security& services) {
  if (auto done = services.reload_signing_keys(options).and_then([&] { return check_node_credentials(options); }))
    spdlog::info("node: reloaded the certificates and secrets; changed options need a restart");
  else
    spdlog::error("node: cannot reload a certificate or secret: {}", done.error().detail);
}

/// Told by the supervisor that the node has ended, and why.
class ending {
public:
  ending() : descriptor_(::eventfd(0, EFD_CLOEXEC)) { CHECK(descriptor_ >= 0, "the kernel has eventfd"); }
  ~ending() { ::close(descriptor_); }
  ending(const ending&) = delete;
  ending& operator=(const ending&) = delete;

  void set(const std::string& why) {
    const std::lock_guard lock{mutex_};
    why_ = why;
    std::uint64_t one = 1;
    CHECK(::write(descriptor_, &one, sizeof one) == static_cast<ssize_t>(sizeof one));
  }
  int descriptor() const { return descriptor_; }
  /// Empty until the descriptor can be read.
  std::string why() const {
    const std::lock_guard lock{mutex_};
    return why_;
  }

private:
  int descriptor_;
  mutable std::mutex mutex_;
  std::string why_;
};

/// Shells give a process 1,024 descriptors by default, and allow it more. Each connection and each open segment takes
/// one.
void take_descriptors() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0)
    return;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

int refuse(const std::string& why, int code = exit_failed) {
  std::fprintf(stderr, "%stroupe: %s\n", logs_to_journal() ? "<3>" : "", why.c_str());
  return code;
}

/// Waits for the end, which the first signal asks for in order and the second one, or `limit_ms` later time, brings
/// about at once: whoever is in a call to a disk that hangs hears of nothing. Runs the governor meanwhile.
int wait_for_end(const stop_signals& signals, const ending& end, std::int64_t limit_ms, memory_governor& governor,
                 const std::function<void()>& stop) {
  constexpr std::int64_t forever = -1;
  const system_clock clock;
  for (auto until_ns = forever;;) {
    auto left_ms = (until_ns - clock.monotonic_ns()) / ns_per_ms + 1;
    auto wait_ms = until_ns == forever ? governor.tick(clock.monotonic_ns() / ns_per_ms)
                                       : std::clamp<std::int64_t>(left_ms, 0, 60'000);
    pollfd wait[2] = {{signals.descriptor(), POLLIN, 0}, {end.descriptor(), POLLIN, 0}};
    auto ready = ::poll(wait, 2, static_cast<int>(wait_ms));
    if (ready < 0)
      continue;
    if ((wait[1].revents & POLLIN) != 0)
      return end.why().empty() ? 0 : exit_failed;
    if (ready == 0) {
      if (until_ns == forever || clock.monotonic_ns() < until_ns)
        continue;
      spdlog::error("node: shutdown did not finish within shutdown_timeout_ms: exiting immediately");
      return exit_failed;
    }
    signals.take();
    if (until_ns != forever) {
      spdlog::warn("node: received a second signal: exiting immediately");
      return exit_forced;
    }
    until_ns = clock.monotonic_ns() + limit_ms * ns_per_ms;
    notify_service_manager("STOPPING=1");
    stop();
  }
}

} // namespace

int run_node_process(const config::node_options& options, const application* types,
                     const std::function<void()>& when_ready, std::shared_ptr<security::declared_acls> acls,
                     std::shared_ptr<const declared_names> declared) {
  end_at_signals();
  const hangup_signal hangup;
  appoint_memory_heir();
  set_up_logging(options);
  take_descriptors();
  system_clock clock;
  node_ports ports{&storage::posix_file_system(), &clock, system_seed()};
  const auto storage_warning = check_temporary_storage(options);
  if (!storage_warning)
    return refuse(storage_warning.error().detail, exit_misconfigured);
  ports.storage_warning = *storage_warning;
  ports.exposure = std::make_shared<directory_exposure>(options);
  ports.exposure->refresh();
  ports.declared_acls = std::move(acls);
  ports.declared = std::move(declared);
  ports.runs_actors = types != nullptr;
  if (types)
    ports.actor_types = std::make_shared<application>(*types);
  else
    spdlog::warn("node: running no actors because of --no-actors");
  ports.pools = std::make_shared<node_memory>(options, clock);
  memory_governor governor{ports.pools};
  stop_signals signals;
  ending end;
  node_system_config config{options.num_io_threads};
  caf::actor_system system{config};
  signals.mask(SIG_UNBLOCK); // during recovery end_at_signals() applies
  auto parts = prepare_node(system, options, ports);
  if (!parts)
    return refuse(parts.error().message() + sandbox_hint(parts.error().detail));
  signals.reclaim();
  auto security = parts->ports.security;
  hangup.serve([&options, security, exposure = ports.exposure] {
    reload_credentials(options, *security);
    exposure->refresh();
  });
  const auto connect_resets = serve_password_resets(options.data_directory, security);
  node_events events;
  events.ready = [&](const node_access& access) {
    connect_resets(access.native_listener);
    spdlog::info("node: ready");
    if (const auto* line = std::getenv("TROUPE_READY_MESSAGE")) // for tools that watch the output, at any log level
      std::fprintf(stderr, "%s\n", line);
    notify_service_manager("READY=1");
    when_ready();
  };
  events.ended = [&end](const std::string& why) { end.set(why); };
  int code = 0;
  {
    auto supervisor = system.spawn(node_supervisor, std::make_shared<node_parts>(std::move(*parts)), events);
    code = wait_for_end(signals, end, options.shutdown_timeout_ms, governor,
                        [&supervisor] { caf::anon_send(supervisor, stop_node{}); });
  }
  if (auto* audit = security->audit())
    audit->flush(std::chrono::seconds{2});
  if (!end.why().empty())
    refuse(end.why());
  else if (code == 0)
    spdlog::info("node: stopped");
  // All actors have ended, or what still runs must not be waited for: it may be what has failed. Nor for CAF: it keeps
  // brokers that a message still came for when they had ended, and with them the threads of actors that they know. What
  // still runs may log: the logger stays, and has written each line as it came.
  std::_Exit(code);
}

int run_node(const config::node_options& options, const std::function<void()>& when_ready) {
  return run_node(options, {}, when_ready);
}

int run_node(const config::node_options& options, const application& types, const std::function<void()>& when_ready) {
  return run_node_process(options, &types, when_ready);
}

} // namespace troupe
