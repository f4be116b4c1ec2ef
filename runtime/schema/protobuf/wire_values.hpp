// The fields of one encoded message, without decoding the messages inside it.
#pragma once

#include "runtime/schema/fault.hpp"

#include <span>

#include <google/protobuf/descriptor.h>

namespace troupe::schema::protobuf {

struct wire_value {
  const google::protobuf::FieldDescriptor* field = nullptr;
  std::uint64_t bits = 0;  ///< of a number
  std::string_view data{}; ///< of a string, a message or a group
};

/// As Protobuf's parsers do, it skips unknown fields and those of another wire type, unpacks numbers, and keeps only
/// the last field of each oneof.
class wire_values {
public:
  /// The parts of a message are merged. Spends one step for each value.
  bool read(const google::protobuf::Descriptor& type, std::span<const wire_value> parts, budget& work, fault& failure);

  /// In the order of the record.
  std::span<const wire_value> of(const google::protobuf::FieldDescriptor& field) const;
  /// Ordered by their numbers.
  std::span<const wire_value> all() const { return values_; }

private:
  bool read_part(const google::protobuf::Descriptor& type, std::string_view data, budget& work, fault& failure);
  bool unpack(const wire_value& packed, budget& work);
  void drop_replaced_oneof_fields();

  std::vector<wire_value> values_;
};

} // namespace troupe::schema::protobuf
