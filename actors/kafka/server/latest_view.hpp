// A listener's newest view, shared with its connections.
#pragma once

#include "actors/interface/broker_view.hpp"
#include "actors/supervision/latest_value.hpp"

namespace troupe::kafka {

/// Connections get their view_update messages one by one, on other threads. Each also looks here before it reads a
/// request, so a change that one connection has confirmed is visible on all.
class latest_view : public supervision::latest_value<broker_view> {};

} // namespace troupe::kafka
