// Lines of a file descriptor, without blocking: for standard input beside sockets.
#pragma once

#include <troupe/error.hpp>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::command {

class line_input {
public:
  /// With `is_whole`, all the input is one line, even if it is empty.
  /// With `detects_cr`, CR ends the lines of a text that has no LF at all.
  explicit line_input(int fd, bool is_whole = false, bool detects_cr = false) noexcept
      : fd_(fd), is_whole_(is_whole), detects_cr_(detects_cr) {}

  /// Reads once what there is, waiting up to `wait_ms` for it. io_error; too_large: a line that no record can hold.
  result<void> fill(int wait_ms = 0);
  /// The next whole line without its end, or what is left at the end of the input. Valid until `fill`.
  std::optional<std::string_view> next();
  /// Nothing more will come; `next` may still have something.
  bool ended() const noexcept { return ended_; }
  int fd() const noexcept { return fd_; }

private:
  int fd_;
  bool is_whole_;
  bool detects_cr_; // until the first line is returned
  char line_end_ = '\n';
  std::string buffer_;
  std::size_t position_ = 0;
  std::size_t searched_ = 0; // no line ends before this
  bool ended_ = false;
};

} // namespace troupe::command
