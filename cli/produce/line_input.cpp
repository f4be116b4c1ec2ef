#include "cli/produce/line_input.hpp"
#include "runtime/base/limits.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <poll.h>
#include <unistd.h>

namespace troupe::command {

namespace {

constexpr std::size_t input_chunk_bytes = 256 * 1024;

/// Whether its only control characters are tabs and carriage returns.
bool is_text_without_lf(std::string_view input) {
  return std::ranges::all_of(input, [](unsigned char c) { return c >= ' ' || c == '\t' || c == '\r'; });
}

} // namespace

result<void> line_input::fill(int wait_ms) {
  pollfd entry{fd_, POLLIN, 0};
  if (ended_ || ::poll(&entry, 1, wait_ms) != 1)
    return {};
  buffer_.erase(0, position_);
  searched_ -= position_;
  position_ = 0;
  auto size = buffer_.size();
  if (size > 2 * limits::large_batch_max_bytes) // JSON is longer than the record that it holds
    return fail(errc::too_large, "the input has a record that is larger than the limit of 100 MiB");
  buffer_.resize(size + input_chunk_bytes);
  auto got = ::read(fd_, buffer_.data() + size, input_chunk_bytes);
  auto problem = errno;
  buffer_.resize(size + static_cast<std::size_t>(got > 0 ? got : 0));
  if (got < 0 && problem != EINTR && problem != EAGAIN)
    return fail(errc::io_error, std::string{"cannot read the input: "} + std::strerror(problem));
  ended_ = got == 0;
  return {};
}

std::optional<std::string_view> line_input::next() {
  if (is_whole_) {
    if (!ended_)
      return std::nullopt;
    is_whole_ = false;
    position_ = searched_ = buffer_.size();
    return buffer_;
  }
  if (ended_ && std::exchange(detects_cr_, false) && is_text_without_lf(buffer_)) {
    line_end_ = '\r';
    searched_ = 0;
  }
  auto end = buffer_.find(line_end_, searched_);
  if (end == std::string::npos) {
    searched_ = buffer_.size();
    if (!ended_ || position_ == buffer_.size())
      return std::nullopt;
    end = buffer_.size();
  }
  std::string_view line{buffer_.data() + position_, end - position_};
  position_ = std::min(end + 1, buffer_.size());
  searched_ = position_;
  detects_cr_ = false;
  return line;
}

} // namespace troupe::command
