// The threads that run the links of an actor system.
#pragma once

#include "actors/remote/server_address.hpp"
#include "actors/scheduler/loop_threads.hpp"

namespace troupe::remote {

/// One for every two CPUs, between two and eight; one on a single CPU.
std::size_t link_threads_max();

/// The thread for a link to `server`. All links to one server share a thread, and each server gets its own up to
/// link_threads_max(). A thread starts with its first link and ends with its last. Thread-safe. Errors: io_error.
result<loop_threads::lease> link_thread_for(caf::actor_system& system, const server_address& server);

} // namespace troupe::remote
