// What a session receives from a share-partition. The requests are in share_messages.hpp.
#pragma once

#include "actors/interface/session_messages.hpp"
#include "runtime/share/outcome.hpp"

namespace troupe {

struct share_reply {
  request_tag tag;
  share::outcome what;
  idle_mark idle = {}; ///< set if nothing is left to deliver; a fetch_wakeup follows its end
};

using share_client = caf::typed_actor<caf::reacts_to<share_reply>>;

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::share_reply)
