// What the error codes of a broker mean to a client.
#pragma once

#include "runtime/wire/error_code.hpp"
#include <troupe/error.hpp>

#include <optional>

namespace troupe::client {

/// invalid_request stands for every code without a counterpart.
errc errc_of(std::int16_t code) noexcept;

/// With Kafka's name of the code, and the broker's message, as the detail. No error for 0.
error broker_error(std::int16_t code, const std::optional<std::string>& message = {});

/// Whether a request to a coordinator may succeed when it is sent again unchanged.
bool is_transient(errc code) noexcept;

/// The first error of any partition in a response's `topics`.
template <class Topics>
error first_partition_error(const Topics& topics) {
  for (auto& topic : topics)
    for (auto& partition : topic.partitions)
      if (partition.error_code != 0 && partition.error_code != wire::number(wire::error_code::operation_not_attempted))
        return broker_error(partition.error_code, topic.name + "-" + std::to_string(partition.partition_index));
  return {};
}

} // namespace troupe::client
