// One connection to a node: the actor around a pipeline and a socket. When the connection is lost,
// whatever has not been answered fails. The actor then ends, and later calls fail as they are dropped.
#pragma once

#include "actors/remote/link_security.hpp"
#include "actors/remote/pipeline.hpp"
#include "actors/remote/server_address.hpp"

#include <functional>
#include <memory>
#include <string>

#include <caf/all.hpp>

namespace troupe {
class metadata_watch;
}

namespace troupe::remote {

/// To a link: sends a request. A link that is not connected yet keeps it.
struct link_call {
  call_ptr call;
};

/// To a link: it is not needed any more. It first sends what it has, as it does after an exit message.
struct link_close {};

/// To a link: nothing more comes; it is to end when everything is answered.
struct link_leave {};

using link_handle = caf::typed_actor<caf::reacts_to<link_call>, caf::reacts_to<link_close>, caf::reacts_to<link_leave>>;

/// To the owner: the node has answered for the first time.
struct link_up {
  link_handle link;
};

/// To the owner: the connection is lost, why in a sentence.
struct link_trouble {
  link_handle link;
  std::string why;
  errc code = errc::io_error; ///< authentication_failed: TLS or SASL has failed, and will again
};

/// To the owner, again and again: the node has owed an answer for longer than one should wait without a look
/// at who leads.
struct link_slow {
  link_handle link;
};

struct link_settings {
  server_address server;
  pipeline_options options;
  /// Counts the attempts: each takes the next one of a host's addresses.
  std::size_t attempt = 0;
  caf::actor owner;
  std::int32_t node = -1;                      ///< the broker at `server`; -1: not known
  std::weak_ptr<const metadata_watch> watch{}; ///< for a native link
};

/// How links are made: by open_link(), or over a native stream.
using link_factory = std::function<link_handle(caf::actor_system&, link_settings)>;
/// A link on a socket. It runs on a thread of link_threads.hpp, as do the completions of its calls.
link_handle open_link(caf::actor_system& system, link_settings settings);

} // namespace troupe::remote

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::remote::link_call)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::remote::link_up)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::remote::link_trouble)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::remote::link_close)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::remote::link_leave)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::remote::link_slow)
