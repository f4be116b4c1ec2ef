// A test message that makes an actor ask a consumer for its position.
#pragma once

#include <troupe/consumer.hpp>

namespace troupe::test {

struct position_wanted {
  client::consumer_actor of;
  client::get_position what;
};

} // namespace troupe::test

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::test::position_wanted)
