// The declaration of an option. Parsing, range checks, DescribeConfigs, AlterConfigs and the manual all read these
// rows.
#pragma once

#include "runtime/metadata/configs/config_option.hpp"
#include "runtime/metadata/metadata_version.hpp"

#include <optional>
#include <string>
#include <type_traits>
#include <variant>

namespace troupe::metadata {

/// How a value is written in a file. A size or a duration may have a unit.
enum class option_kind { boolean, integer, size, duration, text, choice, list };

/// Of an option that is declared with Kafka's type. Its name gives the unit.
option_kind written_kind(const config_option& option);

/// Where an option's value is kept: nowhere, in a member, or wherever a function puts it.
template <class Struct>
using option_member =
    std::variant<std::monostate, bool Struct::*, std::uint16_t Struct::*, std::int32_t Struct::*,
                 std::int64_t Struct::*, double Struct::*, std::string Struct::*, void (*)(Struct&, std::string_view)>;

/// The member's value as Kafka's protocol has it.
template <class Struct>
std::string read_member(const option_member<Struct>& member, const Struct& from) {
  auto read = [&]<class Pointer>(Pointer pointer) -> std::string {
    if constexpr (std::is_same_v<Pointer, std::string Struct::*>)
      return from.*pointer;
    else if constexpr (std::is_same_v<Pointer, bool Struct::*>)
      return from.*pointer ? "true" : "false";
    else if constexpr (std::is_member_object_pointer_v<Pointer>)
      return std::to_string(from.*pointer);
    else
      return {};
  };
  return std::visit(read, member);
}

/// `value` has passed validate_value().
template <class Struct>
void write_member(const option_member<Struct>& member, Struct& to, std::string_view value) {
  auto write = [&]<class Pointer>(Pointer pointer) {
    if constexpr (std::is_same_v<Pointer, std::string Struct::*>)
      to.*pointer = value;
    else if constexpr (std::is_same_v<Pointer, bool Struct::*>)
      to.*pointer = to_flag(value);
    else if constexpr (std::is_same_v<Pointer, double Struct::*>)
      to.*pointer = to_float64(value).value();
    else if constexpr (std::is_member_object_pointer_v<Pointer>)
      to.*pointer = static_cast<std::remove_reference_t<decltype(to.*pointer)>>(to_int64(value).value());
    else if constexpr (std::is_pointer_v<Pointer>)
      pointer(to, value);
  };
  std::visit(write, member);
}

enum class config_access : std::uint8_t {
  hidden,    ///< DescribeConfigs leaves it out, as it must for a secret
  read_only, ///< DescribeConfigs shows it
  identity,  ///< likewise, and as set even where it has its default value
  dynamic,   ///< AlterConfigs changes it in a running broker
};

/// A node option as a broker config, whose name has dots for the underscores.
struct broker_view {
  config_access access = config_access::hidden;
  /// The metadata.version from which every broker knows a dynamic config. Zero: at every level that is served.
  metadata_level since = {};
  /// Kafka's type, where it does not follow from the kind and the range.
  std::optional<option_type> type = {};
  /// The lowest value for AlterConfigs, where that is above a file's.
  std::optional<std::int64_t> least_dynamic = {};
  /// The lowest value for a program that fills node_options itself, where that is below a file's.
  std::optional<std::int64_t> least_in_code = {};
};

/// An option that is kept in a member of `Struct`. Its default is what a new `Struct` has there.
template <class Struct>
struct option_row : config_option {
  /// The range includes both ends and applies to numbers. `words` are the comma-separated choices.
  constexpr option_row(std::string_view key, option_kind written_as, option_member<Struct> kept_in, std::int64_t min,
                       std::int64_t max, std::string_view words, std::string_view sentence, broker_view for_kafka = {})
      : config_option{key,
                      for_kafka.type.value_or(type_of(written_as, max)),
                      {},
                      min,
                      max,
                      written_as == option_kind::boolean ? "true,false" : words,
                      option_effect::full,
                      sentence},
        kind(written_as), member(kept_in), view(for_kafka) {}

  option_kind kind;
  option_member<Struct> member;
  broker_view view;

private:
  static constexpr option_type type_of(option_kind written_as, std::int64_t max) {
    switch (written_as) {
    case option_kind::boolean:
      return option_type::boolean;
    case option_kind::text:
    case option_kind::choice:
      return option_type::text;
    case option_kind::list:
      return option_type::list;
    default:
      return max > INT32_MAX ? option_type::int64 : option_type::int32;
    }
  }
};

} // namespace troupe::metadata
