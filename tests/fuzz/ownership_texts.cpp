// An entry that names an ACL names exactly that one, and a Git origin never holds the password of its URL.
#include "runtime/base/strings.hpp"
#include "runtime/metadata/declarations.hpp"
#include "runtime/metadata/input_ends.hpp"
#include "runtime/topology/repository_path.hpp"
#include <troupe/check.hpp>

#include <cstdint>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe;
  const std::string text{reinterpret_cast<const char*>(data), size};
  if (const auto acl = metadata::declared_acl(text))
    CHECK(metadata::declared_entry(*acl) == text);
  const auto ends = metadata::input_ends::parse(text).to_string();
  CHECK(metadata::input_ends::parse(ends).to_string() == ends);
  const auto origin = topology::origin_in_git_config(text);
  CHECK(!origin || !origin->empty());
  if (strings::lower(text).find("sesame") == text.npos) {
    const auto with_login = topology::origin_in_git_config("[remote \"origin\"]\nurl = https://ci:sesame@" + text);
    CHECK(with_login.value_or("").find("sesame") == text.npos);
  }
  return 0;
}
