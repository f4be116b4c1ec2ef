// One node's share of an [[actor]]: joins the actor's group and supervises the instances that it is assigned. Its
// definition never changes. After finish_work it lets its instances commit, leaves the group and terminates.
#pragma once

#include "actors/worker/any_thread/placed_settings.hpp"

namespace troupe::worker {

/// `on_error` gets the reason before the actor terminates by itself with an error.
caf::actor spawn_placed_actor(
    placed_settings settings, std::function<void(const error&)> on_error = [](const error&) {});

} // namespace troupe::worker
