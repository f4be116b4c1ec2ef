// RE2 finds nothing wrong with a translated pattern but what the pattern itself has.
#include "actors/builtin/lua/pattern_syntax.hpp"
#include <troupe/check.hpp>

#include <re2/re2.h>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto regex = troupe::builtin::lua::pattern_to_regex({reinterpret_cast<const char*>(data), size});
  if (!regex)
    return 0;
  RE2::Options options{RE2::Latin1};
  options.set_log_errors(false);
  const auto code = RE2{*regex, options}.error_code();
  CHECK(code == RE2::NoError || code == RE2::ErrorMissingParen || code == RE2::ErrorUnexpectedParen
        || code == RE2::ErrorPatternTooLarge);
  return 0;
}
