// A link over a native stream instead of a socket, for clients inside a node.
#pragma once

#include "actors/interface/native_stream.hpp"
#include "actors/remote/link.hpp"

namespace troupe::remote {

/// `listener` handles open_stream. The links go by link_settings::node and ignore the address.
link_factory native_links(caf::actor listener, security::principal principal);

/// The bootstrap server of native links; it appears only in error messages.
inline server_address any_native_broker() { return {"in-process", 0}; }

} // namespace troupe::remote
