#include "runtime/metadata/actor_version.hpp"

#include "runtime/base/crc32c.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/actor_secrets.hpp"

#include <array>

namespace troupe::metadata {

std::string version_of(const actor_definition& actor) {
  std::string text;
  for (const auto& [key, value] : masked_configs(actor))
    if (!is_actor_state(key))
      text.append(strings::join(std::array{key.size(), value.size()}, " ")).append(" ").append(key).append(value);
  std::array<char, 8> digits{};
  auto* end = std::to_chars(digits.data(), digits.data() + digits.size(), crc32c(text), 16).ptr;
  return strings::zero_padded({digits.data(), end}, digits.size());
}

} // namespace troupe::metadata
