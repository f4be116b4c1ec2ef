#include "runtime/worker/state/state_version.hpp"

#include <charconv>

namespace troupe::worker {

namespace {

std::optional<int> parse_state_version(std::string_view text) {
  int version = 0;
  auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), version);
  return problem == std::errc{} && end == text.data() + text.size() && version >= 1 ? std::optional{version}
                                                                                    : std::nullopt;
}

} // namespace

result<int> state_version(state_store& stores, int supported) {
  const auto* row = stores.table(version_table).find(version_key);
  auto version = row ? parse_state_version(*row) : 1;
  if (!version)
    return fail(errc::malformed, "the state's version is unreadable: another producer wrote to the changelog");
  if (*version > supported)
    return fail(errc::unsupported_version, "the state has version " + std::to_string(*version)
                                               + ", and this program has version " + std::to_string(supported)
                                               + " of the type: start the newer program");
  return *version;
}

result<void> set_state_version(state_store& stores, int version) {
  return stores.table(version_table).set(version_key, std::to_string(version));
}

std::string announce_version(int version) { return version == 1 ? "" : std::to_string(version); }

int announced_version(std::string_view text) { return parse_state_version(text.substr(0, text.find(' '))).value_or(1); }

} // namespace troupe::worker
