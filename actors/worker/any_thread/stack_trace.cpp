#include "actors/worker/any_thread/stack_trace.hpp"

#include <span>

#include <backtrace.h>
#include <boost/core/demangle.hpp>
#include <dlfcn.h>
#include <spdlog/fmt/fmt.h>

namespace troupe::worker {

namespace {

/// The name of a template's instance can fill a page.
constexpr std::size_t function_name_max_bytes = 240;

/// libbacktrace cannot free it.
backtrace_state* symbol_reader = nullptr;

/// A trace shows what is known, so missing debug information is no error.
void ignore_trace_error(void* /*data*/, const char* /*message*/, int /*code*/) {}

std::string function_name(const char* symbol) {
  const auto name = boost::core::demangle(symbol);
  return name.size() > function_name_max_bytes ? name.substr(0, function_name_max_bytes) + "..." : name;
}

/// From the debug information. One address has several calls if the compiler has inlined them.
std::vector<std::string> calls_with_source(std::uintptr_t address) {
  std::vector<std::string> calls;
  const auto add = [](void* into, std::uintptr_t, const char* file, int line, const char* symbol) {
    if (file != nullptr && symbol != nullptr)
      static_cast<std::vector<std::string>*>(into)->push_back(
          fmt::format("{} at {}:{}", function_name(symbol), file, line));
    return 0;
  };
  ::backtrace_pcinfo(symbol_reader, address, add, ignore_trace_error, &calls);
  return calls;
}

/// From the symbol table, or else as the offset that addr2line takes.
std::string call_without_source(std::uintptr_t address) {
  std::string name;
  const auto set = [](void* into, std::uintptr_t, const char* symbol, std::uintptr_t, std::uintptr_t) {
    if (symbol != nullptr)
      *static_cast<std::string*>(into) = function_name(symbol);
  };
  ::backtrace_syminfo(symbol_reader, address, set, ignore_trace_error, &name);
  if (!name.empty())
    return name;
  Dl_info file{};
  if (::dladdr(reinterpret_cast<void*>(address), &file) == 0 || file.dli_fname == nullptr)
    return fmt::format("{:#x}", address);
  return fmt::format("{}+{:#x}", file.dli_fname, address - reinterpret_cast<std::uintptr_t>(file.dli_fbase));
}

} // namespace

void stack_trace::prepare() {
  symbol_reader = ::backtrace_create_state(nullptr, /*threaded=*/1, ignore_trace_error, nullptr);
  stack_trace{}.capture(0); // the unwinder initializes itself at its first use
}

[[gnu::noinline]] void stack_trace::capture(int skipped) noexcept {
  const auto add = [](void* into, std::uintptr_t address) {
    auto& trace = *static_cast<stack_trace*>(into);
    if (address != UINTPTR_MAX) // which follows the outermost call
      trace.addresses_[trace.count_++] = address;
    return trace.count_ == calls_max ? 1 : 0;
  };
  count_ = 0;
  const volatile int outcome = ::backtrace_simple(symbol_reader, skipped + 1, add, ignore_trace_error, this);
  static_cast<void>(outcome); // no tail call, which would leave one call less to skip
}

std::vector<std::string> stack_trace::lines() const {
  std::vector<std::string> lines;
  for (const auto address : std::span{addresses_}.first(count_)) {
    auto calls = calls_with_source(address);
    if (calls.empty())
      calls.push_back(call_without_source(address));
    for (const auto& call : calls)
      lines.push_back(fmt::format("#{} {}", lines.size(), call));
  }
  return lines;
}

} // namespace troupe::worker
