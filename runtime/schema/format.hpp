// The schema languages of the registry, and how a schema names another one.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::schema {

enum class format : std::uint8_t { avro, protobuf, json };

/// The `schemaType` of Confluent's API: AVRO, PROTOBUF or JSON.
std::string_view name(format type) noexcept;

/// The reverse of `name`, in any letter case.
std::optional<format> parse_format(std::string_view text) noexcept;

struct reference {
  std::string name; // an Avro full name, a Protobuf import path or a JSON Schema $ref
  std::string subject;
  std::int32_t version = 0;

  friend auto operator<=>(const reference&, const reference&) = default;
};

} // namespace troupe::schema
