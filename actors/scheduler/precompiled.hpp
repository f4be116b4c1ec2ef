// The precompiled header of everything that uses CAF. It also keeps each unit from compiling the same templates again.
#pragma once

// Before the rest of CAF, whose templates must see its overloads.
#include "actors/scheduler/boxed_message.hpp"

#include <filesystem>
#include <optional>
#include <span>
#include <variant>

#include <caf/all.hpp>
#include <spdlog/spdlog.h>

// The library of fmt 9 lacks this function, which spdlog calls. Later versions have it.
#if FMT_VERSION / 10'000 == 9
extern template void fmt::detail::vformat_to(buffer<char>&, string_view, format_args, locale_ref);
#endif
