// How an actor's instance makes its consumer gather records. It is not part of the consumer's public interface.
#pragma once

#include <caf/allowed_unsafe_message_type.hpp>

#include <cstdint>

namespace troupe::client {

/// The consumer fetches nothing for this long. It replaces an earlier rest, so 0 ends one.
struct consumer_rest {
  std::int64_t duration_ms = 0;
};

} // namespace troupe::client

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::consumer_rest)
