#include "actors/worker/any_thread/stack_trace.hpp"

#include <bit>
#include <span>
#include <stacktrace>

#include <dlfcn.h>
#include <spdlog/fmt/fmt.h>
#include <unwind.h>

namespace troupe::worker {

namespace {

/// The name of a template's instance can fill a page.
constexpr std::size_t function_name_max_bytes = 240;

/// The offset that addr2line takes.
std::string call_without_name(std::uintptr_t address) {
  Dl_info file{};
  if (::dladdr(reinterpret_cast<void*>(address), &file) == 0 || file.dli_fname == nullptr)
    return fmt::format("{:#x}", address);
  return fmt::format("{}+{:#x}", file.dli_fname, address - reinterpret_cast<std::uintptr_t>(file.dli_fbase));
}

std::string call_at(std::uintptr_t address) {
  const auto call = std::bit_cast<std::stacktrace_entry>(address); // its native handle, in libstdc++
  auto name = call.description();
  if (name.empty())
    return call_without_name(address);
  if (name.size() > function_name_max_bytes)
    name = name.substr(0, function_name_max_bytes) + "...";
  const auto file = call.source_file();
  return file.empty() ? name : fmt::format("{} at {}:{}", name, file, call.source_line());
}

} // namespace

void stack_trace::prepare() {
  stack_trace{}.capture(0); // the unwinder initializes itself at its first use
}

// std::stacktrace::current() allocates, and loses the calls that it has found if the unwinder faults.
[[gnu::noinline]] void stack_trace::capture(int skipped) noexcept {
  const auto add = [](_Unwind_Context* frame, void* into) {
    auto& trace = *static_cast<stack_trace*>(into);
    int was_interrupted = 0; // otherwise the address is that of the instruction after the call
    const auto address = ::_Unwind_GetIPInfo(frame, &was_interrupted);
    if (trace.skips_left_-- <= 0 && address != 0)
      trace.addresses_[trace.count_++] = was_interrupted != 0 ? address : address - 1;
    return trace.count_ == calls_max ? _URC_END_OF_STACK : _URC_NO_REASON;
  };
  count_ = 0;
  skips_left_ = skipped + 1;
  const volatile auto outcome = ::_Unwind_Backtrace(add, this);
  static_cast<void>(outcome); // no tail call, which would leave one call less to skip
}

std::vector<std::string> stack_trace::lines() const {
  std::vector<std::string> lines;
  for (const auto address : std::span{addresses_}.first(count_))
    lines.push_back(fmt::format("#{} {}", lines.size(), call_at(address)));
  return lines;
}

} // namespace troupe::worker
