// Avro in a schema registry's wire format, for every type that nlohmann::json converts.
//
//     template <> struct troupe::codec<order> : troupe::avro_codec<order> {
//       static constexpr auto schema = R"({"type": "record", "name": "Order", "fields": [...]})";
//     };
//
// Records of other versions are resolved to `schema` by Avro's rules. Without `schema`, a record is read as it was
// written, and written with its subject's latest version. See <troupe/schema_codec.hpp> for options and errors.
#pragma once

#include <troupe/json_codec.hpp>
#include <troupe/schema_codec.hpp>

namespace troupe {

template <class T>
struct avro_codec : detail::json_record_codec<T, json_codec<T>, detail::record_format::avro> {};

} // namespace troupe
