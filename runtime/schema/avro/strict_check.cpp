#include "runtime/schema/avro/encoder.hpp"
#include "runtime/schema/avro/parser.hpp"

namespace troupe::schema::avro {

namespace {

/// Like Apache Avro's Java library, this allows letters beyond ASCII.
bool is_valid_name(std::string_view name) {
  auto is_letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || (c & 0x80); };
  return !name.empty() && is_letter(name[0])
         && std::ranges::all_of(name, [&](char c) { return is_letter(c) || (c >= '0' && c <= '9'); });
}

std::optional<std::string_view> invalid_name_in(const node& type) {
  for (std::string_view rest = type.full_name; !rest.empty();) {
    auto part = rest.substr(0, rest.find('.'));
    if (!is_valid_name(part))
      return part;
    rest.remove_prefix(std::min(rest.size(), part.size() + 1));
  }
  for (const auto& member : type.fields)
    if (!is_valid_name(member.name))
      return member.name;
  for (const auto& symbol : type.symbols)
    if (!is_valid_name(symbol))
      return symbol;
  return std::nullopt;
}

} // namespace

result<void> check_names_and_defaults(const document& parsed, std::size_t text_bytes) {
  auto work = budget::for_record(text_bytes);
  for (const auto* type : parsed.named) {
    if (auto name = invalid_name_in(*type))
      return fail(errc::malformed, excerpt(type->full_name) + ": the name " + in_quotes(*name)
                                       + " must start with a letter or _ and contain only letters, digits and _");
    for (const auto& member : type->fields) {
      fault failure;
      if (member.default_value && !encode_default(member, work, failure))
        return fail(failure.is_limit() ? errc::too_large : errc::malformed, excerpt(type->simple_name()) + '.'
                                                                                + excerpt(member.name) + ": "
                                                                                + failure.describe("invalid default"));
    }
  }
  return {};
}

} // namespace troupe::schema::avro
