// A message type that is never serialized.
#pragma once

#include <memory>

#include <caf/allowed_unsafe_message_type.hpp>

namespace troupe::test {

struct alignas(16) counted_message {
  std::shared_ptr<int> value; ///< its use count is that of the living copies
};

} // namespace troupe::test

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::test::counted_message)
