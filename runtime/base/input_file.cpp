#include "runtime/base/input_file.hpp"

#include "runtime/base/clock.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe {

namespace {

std::unexpected<error> input_system_error() { return fail(errc::io_error, std::generic_category().message(errno)); }

std::unexpected<error> input_too_large(const input_limits& limit) {
  return fail(errc::too_large, "it is larger than " + std::to_string(limit.max_bytes / limits::mib) + " MiB");
}

/// True once there is data, or a writer has closed its end.
bool await_input(int descriptor, std::int64_t wait_ms) {
  pollfd entry{descriptor, POLLIN, 0};
  return ::poll(&entry, 1, static_cast<int>(wait_ms)) == 1;
}

result<std::string> read_descriptor(int descriptor, const input_limits& limit) {
  struct stat file {};
  if (::fstat(descriptor, &file) != 0)
    return input_system_error();
  if (S_ISREG(file.st_mode) && static_cast<std::size_t>(file.st_size) > limit.max_bytes)
    return input_too_large(limit);
  const system_clock clock;
  const auto start_ns = clock.monotonic_ns();
  auto awaits_writer = S_ISFIFO(file.st_mode); // without one, a read looks like the end of the file
  std::string content;
  std::array<char, 16 * limits::kib> part{};
  while (content.size() <= limit.max_bytes) {
    awaits_writer = awaits_writer && !await_input(descriptor, 0);
    auto size = ::read(descriptor, part.data(), part.size());
    if (size < 0 && errno != EAGAIN && errno != EINTR)
      return input_system_error();
    awaits_writer = awaits_writer && size == 0;
    if (size == 0 && !awaits_writer)
      return content;
    if (size > 0) {
      content.append(part.data(), static_cast<std::size_t>(size));
      continue;
    }
    auto wait_ms = awaits_writer ? limit.writer_wait_ms : limit.end_wait_ms;
    auto left_ms = wait_ms - (clock.monotonic_ns() - start_ns) / ns_per_ms;
    if (left_ms <= 0)
      return fail(errc::timed_out, awaits_writer ? "it is a named pipe, and no process writes to it"
                                                 : "it did not end within " + std::to_string(wait_ms / 1000) + " s");
    await_input(descriptor, left_ms);
  }
  return input_too_large(limit);
}

} // namespace

result<std::string> read_input_file(const std::string& path, const input_limits& limit) {
  auto descriptor = ::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
  if (descriptor < 0)
    return input_system_error();
  auto content = read_descriptor(descriptor, limit);
  ::close(descriptor);
  return content;
}

bool is_json_too_deep(std::string_view text) noexcept {
  std::size_t depth = 0;
  auto is_in_string = false;
  for (std::size_t i = 0; i < text.size() && depth <= input_depth_max; ++i) {
    auto c = text[i];
    if (c == '"')
      is_in_string = !is_in_string;
    else if (is_in_string)
      i += c == '\\' ? 1 : 0;
    else if (c == '[' || c == '{')
      ++depth;
    else if (c == ']' || c == '}')
      depth -= std::min<std::size_t>(depth, 1);
  }
  return depth > input_depth_max;
}

} // namespace troupe
