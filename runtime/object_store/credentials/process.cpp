#include "runtime/object_store/credentials/process.hpp"

#include "runtime/base/clock.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/net/socket.hpp"

#include <csignal>
#include <cstring>

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

namespace troupe::objects {

namespace {

constexpr std::size_t process_output_max_bytes = 64 * limits::kib;
constexpr int process_poll_ms = 10;

/// The child gets neither the node's files and sockets nor its signal settings.
result<pid_t> spawn_shell(std::string& command, int output) {
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t signals;
  sigemptyset(&signals);
  posix_spawnattr_setsigmask(&attributes, &signals);
  sigfillset(&signals);
  posix_spawnattr_setsigdefault(&attributes, &signals);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  char shell[] = "/bin/sh";
  char flag[] = "-c";
  char* arguments[] = {shell, flag, command.data(), nullptr};
  pid_t child = 0;
  auto code = posix_spawn(&child, shell, &files, &attributes, arguments, environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  if (code != 0)
    return fail(errc::io_error, std::string{"cannot run credential_process with /bin/sh: "} + std::strerror(code));
  return child;
}

void read_available(int input, std::string& output) {
  char buffer[4 * limits::kib];
  for (pollfd wanted{input, POLLIN, 0}; output.size() <= process_output_max_bytes && ::poll(&wanted, 1, 0) > 0;)
    output.append(buffer, static_cast<std::size_t>(std::max<ssize_t>(::read(input, buffer, sizeof buffer), 0)));
}

} // namespace

result<std::string> run_credential_process(std::string command, std::int64_t timeout_ms,
                                           const std::atomic<bool>& is_cancelled) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0)
    return fail(errc::io_error, std::string{"cannot run credential_process: "} + std::strerror(errno));
  // Both ends stay open. The exit ends the output, because the command may leave an agent that holds the pipe.
  const net::unique_socket reader{ends[0]};
  const net::unique_socket writer{ends[1]};
  auto child = spawn_shell(command, writer.get());
  if (!child)
    return fail(std::move(child));
  auto deadline_ns = system_clock{}.monotonic_ns() + timeout_ms * ns_per_ms;
  std::string output;
  int status = 0;
  while (::waitpid(*child, &status, WNOHANG) == 0) {
    ::poll(nullptr, 0, process_poll_ms);
    read_available(reader.get(), output);
    auto is_too_long = output.size() > process_output_max_bytes;
    if (!is_too_long && !is_cancelled && system_clock{}.monotonic_ns() < deadline_ns)
      continue;
    ::kill(-*child, SIGKILL);
    ::waitpid(*child, &status, 0);
    return is_too_long ? fail(errc::invalid_config, "credential_process printed more than 64 KiB")
                       : fail(errc::timed_out, "credential_process did not end within object_store_timeout_ms");
  }
  if (status != 0)
    return fail(errc::authentication_failed,
                WIFEXITED(status) ? "credential_process exited with status " + std::to_string(WEXITSTATUS(status))
                                  : "credential_process was killed by signal " + std::to_string(WTERMSIG(status)));
  read_available(reader.get(), output);
  return output;
}

} // namespace troupe::objects
