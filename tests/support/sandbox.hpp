#pragma once

#include <cstdlib>

namespace troupe::test {

/// Whether sandbox.py has given this test a network namespace. Only then may it name an outside address or host.
inline bool has_own_network() { return std::getenv("TROUPE_TEST_OWN_NETWORK") != nullptr; }

} // namespace troupe::test
