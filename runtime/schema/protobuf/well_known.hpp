// The types of google/protobuf that have a JSON form of their own.
#pragma once

#include <optional>
#include <string>

#include <google/protobuf/descriptor.h>

namespace troupe::schema::protobuf {

/// The member of an Any that holds the base64 bytes of a type that the schema does not import.
inline constexpr std::string_view any_bytes_key = "@bytes";

/// libprotobuf's own definition of a well-known type, since a schema can declare another under its name. Any other
/// type is returned as it is.
const google::protobuf::Descriptor& trusted_definition(const google::protobuf::Descriptor& type);

bool is_well_known(const google::protobuf::Descriptor& type);
bool is_wrapper(const google::protobuf::Descriptor& type);
bool is_null_value(const google::protobuf::EnumDescriptor* type);

/// The type that an Any names, or null.
const google::protobuf::Descriptor* type_of_url(const google::protobuf::DescriptorPool& pool, std::string_view url);

/// Nothing unless `data` is a valid Timestamp, Duration or FieldMask.
std::optional<std::string> well_known_text(const google::protobuf::Descriptor& type, const std::string& data);

/// The reverse.
std::optional<std::string> well_known_data(const google::protobuf::Descriptor& type, const std::string& text);

} // namespace troupe::schema::protobuf
