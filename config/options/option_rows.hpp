// The parts of node_option_table(), one per subject.
#pragma once

#include "config/options/option_table.hpp"

namespace troupe::config::rows {

using enum option_kind;
using node_row = option<node_options>;

constexpr std::int64_t int32_max = INT32_MAX;
constexpr std::int64_t int64_max = INT64_MAX;
constexpr auto kib = static_cast<std::int64_t>(limits::kib);
constexpr auto gib = static_cast<std::int64_t>(limits::gib);

std::span<const node_row> general_options() noexcept;
std::span<const node_row> network_options() noexcept;
std::span<const node_row> security_options() noexcept;
std::span<const node_row> storage_options() noexcept;
std::span<const node_row> coordinator_options() noexcept;

} // namespace troupe::config::rows
