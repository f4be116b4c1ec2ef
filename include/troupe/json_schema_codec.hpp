// JSON Schema in a schema registry's wire format, for every type that nlohmann::json converts.
//
//     template <> struct troupe::codec<order> : troupe::json_schema_codec<order> {
//       static constexpr auto schema = R"({"title": "Order", "type": "object", "properties": {...}})";
//     };
//
// Without `schema`, a record is written with its subject's latest version. See <troupe/schema_codec.hpp> for options
// and errors.
#pragma once

#include <troupe/json_codec.hpp>
#include <troupe/schema_codec.hpp>

namespace troupe {

template <class T>
struct json_schema_codec : detail::json_record_codec<T, json_codec<T>, detail::record_format::json_schema> {};

} // namespace troupe
