#include "cli/common/progress.hpp"

#include "actors/operations/moment.hpp"
#include "runtime/base/text.hpp"

#include <ostream>

#include <unistd.h>

namespace troupe::command {

namespace {

constexpr std::int64_t progress_interval_ms = 1000;

} // namespace

progress::progress(std::ostream& err, bool is_wanted)
    : err_(err), is_terminal_(::isatty(STDERR_FILENO) == 1),
      next_ms_(operations::monotonic_ms() + progress_interval_ms) {
  is_shown_ = is_wanted || is_terminal_;
}

progress::~progress() {
  if (has_written_ && is_terminal_)
    err_ << "\r\x1b[K" << std::flush;
}

void progress::show(const std::function<std::string()>& text) {
  auto now = is_shown_ ? operations::monotonic_ms() : 0;
  if (!is_shown_ || now < next_ms_)
    return;
  next_ms_ = now + progress_interval_ms;
  has_written_ = true;
  if (is_terminal_)
    err_ << '\r' << text() << "\x1b[K" << std::flush;
  else
    err_ << text() << std::endl;
}

void progress::warn(const std::string& text) {
  err_ << (has_written_ && is_terminal_ ? "\r\x1b[K" : "") << "warning: " << printable(text) << '\n';
}

} // namespace troupe::command
