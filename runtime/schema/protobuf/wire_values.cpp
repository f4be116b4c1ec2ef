#include "runtime/schema/protobuf/wire_values.hpp"

#include <algorithm>
#include <map>

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format.h>

namespace troupe::schema::protobuf {

namespace {

namespace pb = google::protobuf;
using wire_format = pb::internal::WireFormatLite;

const std::uint8_t* unsigned_data(std::string_view data) { return reinterpret_cast<const std::uint8_t*>(data.data()); }

std::size_t position_of(const pb::io::CodedInputStream& in) { return static_cast<std::size_t>(in.CurrentPosition()); }

bool read_bits(pb::io::CodedInputStream& in, wire_format::WireType type, std::uint64_t& bits) {
  if (type == wire_format::WIRETYPE_VARINT)
    return in.ReadVarint64(&bits);
  if (type == wire_format::WIRETYPE_FIXED64)
    return in.ReadLittleEndian64(&bits);
  std::uint32_t half = 0;
  auto is_read = type == wire_format::WIRETYPE_FIXED32 && in.ReadLittleEndian32(&half);
  bits = half;
  return is_read;
}

/// `in` reads `data`.
bool read_value(pb::io::CodedInputStream& in, std::string_view data, std::uint32_t tag, wire_value& value) {
  const auto type = wire_format::GetTagWireType(tag);
  if (type == wire_format::WIRETYPE_LENGTH_DELIMITED) {
    int size = 0;
    if (!in.ReadVarintSizeAsInt(&size))
      return false;
    value.data = data.substr(position_of(in), static_cast<std::size_t>(size));
    return in.Skip(size);
  }
  if (type != wire_format::WIRETYPE_START_GROUP)
    return read_bits(in, type, value.bits);
  const auto start = position_of(in);
  if (!wire_format::SkipField(&in, tag))
    return false;
  value.data = data.substr(start, position_of(in) - start - pb::io::CodedOutputStream::VarintSize32(tag));
  return true;
}

const pb::FieldDescriptor* field_numbered(const pb::Descriptor& type, int number) {
  const auto* field = type.FindFieldByNumber(number);
  return field || type.extension_range_count() == 0 ? field : type.file()->pool()->FindExtensionByNumber(&type, number);
}

int number_of(const wire_value& value) { return value.field->number(); }

} // namespace

bool wire_values::read(const pb::Descriptor& type, std::span<const wire_value> parts, budget& work, fault& failure) {
  for (const auto& part : parts)
    if (!read_part(type, part.data, work, failure))
      return false;
  if (type.real_oneof_decl_count() > 0)
    drop_replaced_oneof_fields();
  if (!std::ranges::is_sorted(values_, {}, number_of))
    std::ranges::stable_sort(values_, {}, number_of);
  return true;
}

std::span<const wire_value> wire_values::of(const pb::FieldDescriptor& field) const {
  auto [first, end] = std::ranges::equal_range(values_, field.number(), {}, number_of);
  return {first, end};
}

bool wire_values::read_part(const pb::Descriptor& type, std::string_view data, budget& work, fault& failure) {
  pb::io::CodedInputStream in{unsigned_data(data), static_cast<int>(data.size())};
  while (position_of(in) < data.size()) {
    const auto start = position_of(in);
    const auto tag = in.ReadTag();
    const auto wire_type = wire_format::GetTagWireType(tag);
    wire_value value{field_numbered(type, wire_format::GetTagFieldNumber(tag))};
    auto is_intact = wire_format::GetTagFieldNumber(tag) != 0 && read_value(in, data, tag, value);
    if (is_intact && value.field) {
      if (wire_type == pb::internal::WireFormat::WireTypeForFieldType(value.field->type()))
        values_.push_back(value);
      else if (wire_type == wire_format::WIRETYPE_LENGTH_DELIMITED && value.field->is_packable())
        is_intact = unpack(value, work);
    }
    // Each enclosing group has scanned a group's bytes once before.
    if (!work.spend_on_bytes(wire_type == wire_format::WIRETYPE_START_GROUP ? value.data.size() : 0))
      return failure.set(errc::too_large, "the record has too many values");
    if (!is_intact) {
      failure.set(errc::invalid_record,
                  "the data is truncated or malformed at byte " + std::to_string(start) + " of its message");
      return value.field && failure.in_field(value.field->name());
    }
  }
  return true;
}

bool wire_values::unpack(const wire_value& packed, budget& work) {
  pb::io::CodedInputStream in{unsigned_data(packed.data), static_cast<int>(packed.data.size())};
  while (position_of(in) < packed.data.size() && work.spend()) {
    values_.push_back({packed.field});
    if (!read_bits(in, pb::internal::WireFormat::WireTypeForFieldType(packed.field->type()), values_.back().bits))
      return false;
  }
  return true;
}

void wire_values::drop_replaced_oneof_fields() {
  // From the end: a oneof keeps its last field, back to where another of its fields was set.
  std::map<const pb::OneofDescriptor*, const pb::FieldDescriptor*> kept;
  for (auto value = values_.rbegin(); value != values_.rend(); ++value)
    if (const auto* oneof = value->field->real_containing_oneof())
      if (auto& last = kept.try_emplace(oneof, value->field).first->second; last != value->field)
        last = value->field = nullptr;
  std::erase_if(values_, [](const wire_value& value) { return !value.field; });
}

} // namespace troupe::schema::protobuf
