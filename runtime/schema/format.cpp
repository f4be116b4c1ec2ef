#include "runtime/schema/format.hpp"

#include "runtime/schema/letter_case.hpp"

namespace troupe::schema {

namespace {

constexpr std::array<std::string_view, 3> format_names{"AVRO", "PROTOBUF", "JSON"};

} // namespace

std::string_view name(format type) noexcept { return format_names[static_cast<std::size_t>(type)]; }

std::optional<format> parse_format(std::string_view text) noexcept {
  return enumerator_named<format>(format_names, text);
}

} // namespace troupe::schema
