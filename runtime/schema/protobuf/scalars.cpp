#include "runtime/schema/protobuf/scalars.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/schema/json/number.hpp"
#include "runtime/schema/protobuf/well_known.hpp"

#include <bit>
#include <charconv>
#include <limits>

#include <google/protobuf/stubs/strutil.h>
#include <google/protobuf/wire_format.h>

namespace troupe::schema::protobuf {

namespace {

namespace pb = google::protobuf;
using wire_format = pb::internal::WireFormatLite;

std::optional<json::number> number_in(const json::value& source) {
  return source.is(json::kind::number) || source.is(json::kind::string) ? json::number::parse(source.text)
                                                                        : std::nullopt;
}

/// A negative number is extended to 64 bits, as its varint needs.
template <class Integer>
std::optional<std::uint64_t> integer_bits(const json::value& source) {
  const auto number = number_in(source);
  const auto integer = strings::to_number<Integer>(number ? number->to_text() : "");
  return integer ? std::optional{static_cast<std::uint64_t>(*integer)} : std::nullopt;
}

template <class Real, class Bits>
std::optional<std::uint64_t> real_bits(const json::value& source) {
  using range = std::numeric_limits<Real>;
  if (source.text == "NaN")
    return std::bit_cast<Bits>(range::quiet_NaN());
  if (source.text == "Infinity" || source.text == "-Infinity")
    return std::bit_cast<Bits>(source.text.starts_with('-') ? -range::infinity() : range::infinity());
  const auto number = number_in(source);
  if (!number)
    return std::nullopt;
  Real real = 0; // it stays so for a number that is too small
  auto code = std::from_chars(source.text.data(), source.text.data() + source.text.size(), real).ec;
  if (code != std::errc{} && number->magnitude() > 0)
    return std::nullopt;
  return std::bit_cast<Bits>(real);
}

std::optional<std::uint64_t> enum_bits(const pb::EnumDescriptor& type, const json::value& source) {
  if (source.is(json::kind::null))
    return is_null_value(&type) ? std::optional<std::uint64_t>{0} : std::nullopt;
  if (const auto* named = source.is(json::kind::string) ? type.FindValueByName(source.text) : nullptr)
    return static_cast<std::uint64_t>(named->number());
  return integer_bits<std::int32_t>(source);
}

std::optional<std::uint64_t> bits_of(const pb::FieldDescriptor& field, const json::value& source) {
  switch (field.cpp_type()) {
  case pb::FieldDescriptor::CPPTYPE_BOOL:
    return source.is(json::kind::boolean) ? std::optional<std::uint64_t>{source.is_true()} : std::nullopt;
  case pb::FieldDescriptor::CPPTYPE_INT32:
    return integer_bits<std::int32_t>(source);
  case pb::FieldDescriptor::CPPTYPE_INT64:
    return integer_bits<std::int64_t>(source);
  case pb::FieldDescriptor::CPPTYPE_UINT32:
    return integer_bits<std::uint32_t>(source);
  case pb::FieldDescriptor::CPPTYPE_UINT64:
    return integer_bits<std::uint64_t>(source);
  case pb::FieldDescriptor::CPPTYPE_FLOAT:
    return real_bits<float, std::uint32_t>(source);
  case pb::FieldDescriptor::CPPTYPE_DOUBLE:
    return real_bits<double, std::uint64_t>(source);
  default:
    return enum_bits(*field.enum_type(), source);
  }
}

} // namespace

void append_varint(std::string& out, std::uint64_t value) {
  std::uint8_t data[10];
  out.append(data, pb::io::CodedOutputStream::WriteVarint64ToArray(value, data));
}

std::optional<std::string> from_base64(const json::value& source) {
  std::string data;
  if (source.is(json::kind::string)
      && (pb::Base64Unescape(source.text, &data) || pb::WebSafeBase64Unescape(source.text, &data)))
    return data;
  return std::nullopt;
}

std::optional<std::string> scalar_data(const pb::FieldDescriptor& field, const json::value& source) {
  if (field.type() == pb::FieldDescriptor::TYPE_BYTES)
    return from_base64(source);
  if (field.type() == pb::FieldDescriptor::TYPE_STRING)
    return source.is(json::kind::string) ? std::optional{source.text} : std::nullopt;
  const auto bits = bits_of(field, source);
  if (!bits)
    return std::nullopt;
  std::string data;
  const auto wire_type = pb::internal::WireFormat::WireTypeForFieldType(field.type());
  if (field.type() == pb::FieldDescriptor::TYPE_SINT32 || field.type() == pb::FieldDescriptor::TYPE_SINT64)
    append_varint(data, wire_format::ZigZagEncode64(static_cast<std::int64_t>(*bits)));
  else if (wire_type == wire_format::WIRETYPE_VARINT)
    append_varint(data, *bits);
  else
    for (unsigned shift = 0; shift < (wire_type == wire_format::WIRETYPE_FIXED32 ? 32U : 64U); shift += 8)
      data += static_cast<char>(*bits >> shift);
  return data;
}

std::string scalar_expectation(const pb::FieldDescriptor& field) {
  constexpr int listed_max = 10;
  const auto* type = field.enum_type();
  if (!type)
    return field.type() == pb::FieldDescriptor::TYPE_BYTES ? "bytes in base64" : field.type_name();
  std::string text = "one of ";
  for (int i = 0; i < std::min(type->value_count(), listed_max); ++i)
    text += (i == 0 ? "" : ", ") + type->value(i)->name();
  return text + (type->value_count() > listed_max ? ", ..." : "");
}

} // namespace troupe::schema::protobuf
