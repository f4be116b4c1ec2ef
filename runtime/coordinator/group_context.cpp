#include "runtime/coordinator/group_context.hpp"

namespace troupe::coordinator {

std::string new_member_id(const member_name& who, const std::string& client_id, random_source& ids) {
  constexpr std::string_view digits = "0123456789abcdef";
  constexpr std::size_t suffix_bytes = 37;
  auto id = who.instance.value_or(client_id).substr(0, text_max_bytes - suffix_bytes) + "-";
  for (int half = 0; half < 2; ++half) {
    auto bits = ids.next();
    for (int i = 0; i < 16; ++i, bits >>= 4) {
      auto at = half * 16 + i;
      if (at == 8 || at == 12 || at == 16 || at == 20)
        id += '-';
      id += at == 12 ? '4' : digits[at == 16 ? 8 | (bits & 3) : bits & 15];
    }
  }
  return id;
}

} // namespace troupe::coordinator
