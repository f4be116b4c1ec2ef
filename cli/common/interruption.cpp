#include "cli/common/interruption.hpp"

namespace troupe::command {

namespace {

volatile std::sig_atomic_t came = 0;

void note(int) noexcept { came = 1; }

} // namespace

interruption::interruption() noexcept {
  came = 0;
  struct sigaction once {};
  once.sa_handler = note;
  once.sa_flags = static_cast<int>(SA_RESETHAND);
  ::sigaction(SIGINT, &once, &interrupt_before_);
  ::sigaction(SIGTERM, &once, &terminate_before_);
}

interruption::~interruption() {
  ::sigaction(SIGINT, &interrupt_before_, nullptr);
  ::sigaction(SIGTERM, &terminate_before_, nullptr);
}

bool interruption::has_come() const noexcept { return came != 0; }

} // namespace troupe::command
