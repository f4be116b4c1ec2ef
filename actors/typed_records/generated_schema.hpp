// The schemas of the classes that protoc generates.
#pragma once

#include "runtime/schema_client/registry_client.hpp"

#include <troupe/schema_codec.hpp>

#include <google/protobuf/descriptor.h>

namespace troupe::typed_records {

inline const google::protobuf::Descriptor& message_of(const detail::record_type& type) {
  return *static_cast<const google::protobuf::Descriptor*>(type.descriptor);
}

inline schema_client::normalized normalization_of(const schema_options& options) {
  return options.normalize ? schema_client::normalized::yes : schema_client::normalized::no;
}

/// Registers the schema, or looks it up, as the options say.
schema_client::reply<std::int32_t> id_under(const schema_client::registry_client& registry, const std::string& subject,
                                            const schema_client::schema_source& source, const schema_options& options);

/// The message's file. Its imports are registered first, or looked up, under their paths.
schema_client::reply<schema_client::schema_source> generated_source(const schema_client::registry_client& registry,
                                                                    const detail::record_type& type);

std::string own_indexes(const detail::record_type& type);
/// In another version of the schema, which must be able to read the class's bytes.
result<std::string> indexes_in(const schema::parsed_schema& other, const detail::record_type& type);

} // namespace troupe::typed_records
