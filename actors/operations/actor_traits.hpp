// What a stored actor does, for a program that may not have its type.
#pragma once

#include "actors/admin_client/actor_admin.hpp"

#include <troupe/handler_traits.hpp>

namespace troupe::operations {

/// Those of its built-in type, or as a node reports them. Nothing if no node does.
std::optional<handler_traits> known_traits(const metadata::actor_definition& actor,
                                           const std::vector<worker::node_report>& workers);
/// As topology::actor_problems().
std::vector<std::string> actor_problems(const std::vector<worker::node_report>& workers,
                                        const admin_requests::actors_by_name& actors);

/// As known_traits(), or those of a type without any.
handler_traits read_traits(admin_client& admin, const metadata::actor_definition& actor);
/// Likewise, also if there is no such actor.
handler_traits read_traits(admin_client& admin, const std::string& actor);

/// The actors that keep the state of keys by the partitions of this input, or may do so.
result<std::vector<std::string>> stateful_readers(admin_client& admin, const std::string& topic);
/// As topology::discards_of() for new partitions of this topic.
result<std::optional<std::string>> row_loss_by_growth(admin_client& admin, const std::string& topic);

} // namespace troupe::operations
