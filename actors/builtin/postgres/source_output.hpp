// Sends the records of a source, or their dead letters.
#pragma once

#include "runtime/postgres/row_format.hpp"

#include <troupe/context.hpp>

namespace troupe::builtin {

/// A call of the handler takes about this much from the server. It bounds the memory of a transaction of any size.
constexpr std::size_t source_batch_max_bytes = 256 << 10;

/// The source cannot go on. What it has sent and stored before is consistent, and must be kept.
struct source_stop {
  std::string why;
};

/// Nothing if the record was sent, or its dead letter.
std::optional<source_stop> send_source_record(context& in, const postgres::source_record& record);

} // namespace troupe::builtin
