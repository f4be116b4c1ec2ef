// Which names topics may have.
#pragma once

#include <troupe/error.hpp>

#include <string_view>

namespace troupe::metadata {

constexpr std::string_view offsets_topic_name = "__consumer_offsets";
constexpr std::string_view transaction_topic_name = "__transaction_state";
/// See actor_history.hpp.
constexpr std::string_view actor_history_topic_name = "__actor_history";
/// An ordinary topic unless the built-in schema registry is on, because an external registry may use it.
constexpr std::string_view schemas_topic_name = "_schemas";

/// invalid_topic with a sentence, or none.
error check_topic_name(std::string_view name);
/// Also refuses the name of the metadata log.
error check_new_topic_name(std::string_view name);

/// Equal for names that differ only in '.' and '_'. No two topics may have the same one.
std::string lookalike_key(std::string_view name);
error lookalike_error(std::string_view name, std::string_view other);

/// Those that the cluster keeps for itself: clients read them and write nothing there.
bool is_internal_topic(std::string_view name) noexcept;

} // namespace troupe::metadata
