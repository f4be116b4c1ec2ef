// The records of __transaction_state, in Kafka's format with two tagged fields of our own (docs/design/formats.md).
#pragma once

#include "runtime/coordinator/shard.hpp"
#include "runtime/coordinator/transaction/transaction_commands.hpp"
#include <troupe/error.hpp>

namespace troupe::coordinator {

struct transaction_record {
  std::string transactional_id;
  std::optional<transaction_state> state; ///< nothing: the id has expired

  friend bool operator==(const transaction_record&, const transaction_record&) = default;
};

encoded_record encode_transaction(const transaction_record& record);

/// Errors: unsupported_version, malformed.
result<transaction_record> decode_transaction(std::string_view key, std::optional<std::string_view> value);

} // namespace troupe::coordinator
