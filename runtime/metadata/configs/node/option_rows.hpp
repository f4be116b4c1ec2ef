// The parts of node_option_table(), one per subject.
#pragma once

#include "runtime/metadata/configs/option_tables.hpp"

namespace troupe::metadata::rows {

using config::node_options;
using enum option_kind;
using enum config_access;

constexpr std::int64_t int32_max = INT32_MAX;
constexpr std::int64_t int64_max = INT64_MAX;
constexpr auto kib = static_cast<std::int64_t>(limits::kib);
constexpr auto gib = static_cast<std::int64_t>(limits::gib);

constexpr broker_view described{read_only};
constexpr broker_view alterable{dynamic};

std::span<const node_row> general_options() noexcept;
std::span<const node_row> network_options() noexcept;
std::span<const node_row> security_options() noexcept;
std::span<const node_row> storage_options() noexcept;
std::span<const node_row> tier_options() noexcept;
std::span<const node_row> coordinator_options() noexcept;

} // namespace troupe::metadata::rows
