#include "runtime/schema/protobuf/decoder.hpp"

#include "runtime/schema/json/value.hpp"
#include "runtime/schema/limits.hpp"
#include "runtime/schema/protobuf/well_known.hpp"
#include "runtime/schema/protobuf/wire_values.hpp"

#include <bit>
#include <map>

#include <google/protobuf/stubs/strutil.h>
#include <google/protobuf/wire_format_lite.h>

namespace troupe::schema::protobuf {

namespace {

namespace pb = google::protobuf;
using value_list = std::span<const wire_value>;

/// By Protobuf's own library, like from_base64(), so that schemas do not depend on runtime/security and OpenSSL.
std::string base64_of(std::string_view data) {
  std::string text;
  pb::Base64Escape({data.data(), data.size()}, &text);
  return text;
}

wire_value last_of(value_list values) { return values.empty() ? wire_value{} : values.back(); }

std::string integer_text(const pb::FieldDescriptor& field, std::uint64_t bits) {
  using wire_format = pb::internal::WireFormatLite;
  const auto half = static_cast<std::uint32_t>(bits);
  if (field.type() == pb::FieldDescriptor::TYPE_SINT32)
    return std::to_string(wire_format::ZigZagDecode32(half));
  if (field.type() == pb::FieldDescriptor::TYPE_SINT64)
    return std::to_string(wire_format::ZigZagDecode64(bits));
  switch (field.cpp_type()) {
  case pb::FieldDescriptor::CPPTYPE_BOOL:
    return bits != 0 ? "true" : "false";
  case pb::FieldDescriptor::CPPTYPE_UINT32:
    return std::to_string(half);
  case pb::FieldDescriptor::CPPTYPE_UINT64:
    return std::to_string(bits);
  case pb::FieldDescriptor::CPPTYPE_INT64:
    return std::to_string(static_cast<std::int64_t>(bits));
  default:
    return std::to_string(static_cast<std::int32_t>(half));
  }
}

class message_decoder {
public:
  message_decoder(const pb::DescriptorPool& pool, json_style style)
      : pool_(pool), is_exact_(style == json_style::exact) {}

  result<std::string> run(const pb::Descriptor& type, std::string_view data) {
    const wire_value whole{.data = data};
    if (!print_message(type, {&whole, 1}, 0) || !is_within_limits())
      return failure_.report(type.full_name());
    return std::move(out_);
  }

private:
  bool is_within_limits(std::size_t fields = 0) {
    if (!declared_fields_.spend(fields))
      return failure_.set(errc::too_large, "the record has too many values");
    return out_.size() <= limits::record_bytes
           || failure_.set(errc::too_large,
                           "the record has more than " + std::to_string(limits::record_bytes) + " bytes as JSON");
  }

  bool print_text(std::string_view text) {
    return json::print_string(out_, text) || failure_.set(errc::invalid_record, "the string is not UTF-8");
  }

  bool print_key(std::string_view key) {
    if (out_.back() != '{')
      out_ += ',';
    auto is_printed = print_text(key);
    out_ += ':';
    return is_printed;
  }

  bool read(const pb::Descriptor& type, value_list parts, std::size_t depth, wire_values& values) {
    if (depth > limits::depth)
      return failure_.set(errc::too_large,
                          "the record is nested more than " + std::to_string(limits::depth) + " levels deep");
    return is_within_limits(static_cast<std::size_t>(type.field_count())) && values.read(type, parts, work_, failure_);
  }

  bool print_message(const pb::Descriptor& declared, value_list parts, std::size_t depth) {
    const auto& type = trusted_definition(declared);
    wire_values values;
    if (!read(type, parts, depth, values))
      return false;
    switch (type.well_known_type()) {
    case pb::Descriptor::WELLKNOWNTYPE_UNSPECIFIED:
      break;
    case pb::Descriptor::WELLKNOWNTYPE_ANY:
      return print_any(last_of(values.of(*type.field(0))).data, last_of(values.of(*type.field(1))), depth + 1);
    case pb::Descriptor::WELLKNOWNTYPE_VALUE: {
      const auto* set = values.all().empty() ? type.field(0) : values.all().back().field;
      return print_field(*set, values.of(*set), depth);
    }
    case pb::Descriptor::WELLKNOWNTYPE_DURATION:
    case pb::Descriptor::WELLKNOWNTYPE_FIELDMASK:
    case pb::Descriptor::WELLKNOWNTYPE_TIMESTAMP:
      if (auto text = well_known_text(type, joined(parts)))
        return print_text(*text);
      break;
    default: // a wrapper, Struct or ListValue
      return print_field(*type.field(0), values.of(*type.field(0)), depth);
    }
    out_ += '{';
    return print_members(type, values, depth + 1);
  }

  static std::string joined(value_list parts) {
    std::string data;
    for (const auto& part : parts)
      data += part.data;
    return data;
  }

  bool print_any(std::string_view url, const wire_value& content, std::size_t depth) {
    out_ += '{';
    if ((!url.empty() || !content.data.empty()) && !(print_key("@type") && print_text(url)))
      return false;
    const auto* type = type_of_url(pool_, url);
    if (wire_values values; type && !is_well_known(*type))
      return read(*type, {&content, 1}, depth, values) && print_members(*type, values, depth);
    if (type && !(print_key("value") && print_message(*type, {&content, 1}, depth)))
      return false;
    if (!type && !content.data.empty() && print_key(any_bytes_key))
      print_text(base64_of(content.data));
    out_ += '}';
    return true;
  }

  bool is_shown(const pb::FieldDescriptor& field, value_list given) const {
    if (field.has_presence())
      return !given.empty();
    if (!is_exact_ || field.is_repeated())
      return !is_exact_ || !given.empty();
    return last_of(given).bits != 0 || !last_of(given).data.empty();
  }

  /// Closes the object.
  bool print_members(const pb::Descriptor& type, const wire_values& values, std::size_t depth) {
    for (int i = 0; i < type.field_count(); ++i) {
      const auto& field = *type.field(i);
      const auto given = values.of(field);
      if (given.empty() && field.is_required())
        return failure_.set(errc::invalid_record, "the required field is missing") || failure_.in_field(field.name());
      if (is_shown(field, given)
          && !(print_key(is_exact_ ? field.json_name() : field.name()) && print_field(field, given, depth)))
        return failure_.in_field(field.name());
    }
    for (auto rest = values.all(); type.extension_range_count() > 0 && !rest.empty();) {
      const auto& field = *rest.front().field;
      const auto given = values.of(field);
      if (field.is_extension() && !(print_key("[" + field.full_name() + "]") && print_field(field, given, depth)))
        return failure_.in_field(field.name());
      rest = rest.subspan(given.size());
    }
    out_ += '}';
    return true;
  }

  bool print_field(const pb::FieldDescriptor& field, value_list given, std::size_t depth) {
    if (field.is_map())
      return print_map(*field.message_type(), given, depth + 1);
    if (!field.is_repeated())
      return print_value(field, given, depth);
    out_ += '[';
    for (std::size_t i = 0; i < given.size(); ++i) {
      if (i > 0)
        out_ += ',';
      if (!print_value(field, given.subspan(i, 1), depth + 1))
        return failure_.in_item(i);
    }
    out_ += ']';
    return true;
  }

  /// Sorted by the text of the keys. The last entry of a key counts.
  bool print_map(const pb::Descriptor& entry_type, value_list entries, std::size_t depth) {
    const auto& key_field = *entry_type.map_key();
    std::map<std::string, wire_values> by_key;
    for (std::size_t i = 0; i < entries.size(); ++i) {
      wire_values entry;
      if (!read(entry_type, entries.subspan(i, 1), depth, entry))
        return failure_.in_item(i);
      const auto key = last_of(entry.of(key_field));
      auto is_text = key_field.type() == pb::FieldDescriptor::TYPE_STRING;
      by_key[is_text ? std::string{key.data} : integer_text(key_field, key.bits)] = std::move(entry);
    }
    out_ += '{';
    for (const auto& [key, entry] : by_key)
      if (!print_key(key) || !print_value(*entry_type.map_value(), entry.of(*entry_type.map_value()), depth))
        return failure_.in_field(key);
    out_ += '}';
    return true;
  }

  /// Several values of a message are merged. Otherwise the last one counts, or else zero.
  bool print_value(const pb::FieldDescriptor& field, value_list given, std::size_t depth) {
    if (field.message_type())
      return print_message(*field.message_type(), given, depth);
    const auto value = last_of(given);
    switch (field.cpp_type()) {
    case pb::FieldDescriptor::CPPTYPE_STRING:
      return print_text(field.type() == pb::FieldDescriptor::TYPE_BYTES ? base64_of(value.data) : value.data)
             && is_within_limits();
    case pb::FieldDescriptor::CPPTYPE_FLOAT:
      json::print_real(out_, std::bit_cast<float>(static_cast<std::uint32_t>(value.bits)));
      break;
    case pb::FieldDescriptor::CPPTYPE_DOUBLE:
      json::print_real(out_, std::bit_cast<double>(value.bits));
      break;
    case pb::FieldDescriptor::CPPTYPE_ENUM:
      print_enum(*field.enum_type(), static_cast<std::int32_t>(value.bits));
      break;
    case pb::FieldDescriptor::CPPTYPE_INT64:
    case pb::FieldDescriptor::CPPTYPE_UINT64:
      out_ += is_exact_ ? '"' + integer_text(field, value.bits) + '"' : integer_text(field, value.bits);
      break;
    default:
      out_ += integer_text(field, value.bits);
    }
    return is_within_limits();
  }

  void print_enum(const pb::EnumDescriptor& type, std::int32_t number) {
    if (is_null_value(&type))
      out_ += "null";
    else if (const auto* known = type.FindValueByNumber(number))
      print_text(known->name());
    else
      out_ += std::to_string(number);
  }

  const pb::DescriptorPool& pool_;
  const bool is_exact_;
  budget work_{limits::record_values};
  budget declared_fields_{10 * limits::record_values};
  fault failure_;
  std::string out_;
};

} // namespace

result<std::string> decode_message(const pb::Descriptor& type, std::string_view data, json_style style) {
  if (data.size() > limits::record_bytes)
    return fail(errc::too_large, "the record has more than " + std::to_string(limits::record_bytes) + " bytes");
  return message_decoder{*type.file()->pool(), style}.run(type, data);
}

} // namespace troupe::schema::protobuf
