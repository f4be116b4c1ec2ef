// Writes rows in as few statements as possible, and finds those that the database refuses.
#pragma once

#include "runtime/postgres/sink_rows.hpp"

#include <functional>
#include <span>

namespace troupe::postgres {

constexpr std::size_t sink_statement_rows_max = 5'000;

/// Writes all of the rows, which have one shape, or none of them. It throws for an error that no row is to blame for.
using sink_attempt = std::function<std::optional<sink_refusal>(std::span<const sink_row> rows)>;

enum class on_refusal : std::uint8_t { go_on, stop };

/// Returns the refusals by the index of their row. All other rows are written in order; with `stop`, only those before
/// the first refusal, which is then the only one.
std::map<std::size_t, sink_refusal> write_sink_rows(std::span<const sink_row> rows, on_refusal then,
                                                    const sink_attempt& attempt);

/// For an error of a statement that writes rows. Nothing unless it is the fault of a row.
std::optional<sink_refusal> refusal_for(std::string_view sqlstate, const std::string& message);
/// For any other error: whether it comes from the user's own code in the database, and so may quote a row.
bool may_quote_row(std::string_view sqlstate);

} // namespace troupe::postgres
