// Handlers, producers, consumers and applications. It includes no CAF header, so it compiles quickly.
//
// Also see <troupe/json_codec.hpp>, <troupe/boost_codec.hpp>, <troupe/actor_handler.hpp>, <troupe/embedded_node.hpp>,
// <troupe/test_handler.hpp> and <troupe/test_cluster.hpp>.
#pragma once

#include <troupe/admin.hpp>
#include <troupe/application.hpp>
#include <troupe/cluster.hpp>
#include <troupe/join.hpp>
#include <troupe/refusal.hpp>
#include <troupe/windows.hpp>
