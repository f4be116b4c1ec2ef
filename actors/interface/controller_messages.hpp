// What the controller is asked, and its answer.
#pragma once

#include "actors/interface/metadata_messages.hpp"
#include "runtime/metadata/commands.hpp"

namespace troupe {

/// Answers controller_request: at once with an error, or once what was decided is committed.
struct controller_reply {
  request_tag tag;
  errc code = errc::none; ///< not_leader, busy, shutting_down: then `what` means nothing
  metadata::reply what;
  metadata::metadata_version version; ///< images from this version on show the change
};

/// Asks the controller to decide something.
struct controller_request {
  request_tag tag;
  metadata::command what;
  controller_client reply_to;
  std::string requester{}; ///< the client's principal and address, for the log; empty if there is none
};

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::controller_reply)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::controller_request)
