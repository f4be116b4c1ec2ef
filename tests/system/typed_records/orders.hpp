// One order in each of the three formats, for the tests of the codecs.
#pragma once

#include <troupe/avro_codec.hpp>
#include <troupe/json_optional.hpp>
#include <troupe/json_schema_codec.hpp>
#include <troupe/protobuf_codec.hpp>

#include <shop/order.pb.h>

namespace shop {

using protobuf_order = Basket::Order;

struct avro_order {
  std::int64_t id = 0;
  std::int64_t placed_at = 0;
  std::map<std::string, int> items{};
  std::optional<std::string> note{};
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(avro_order, id, placed_at, items, note)

struct json_order {
  std::int64_t id = 0;
  std::string note{};
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(json_order, id, note)

} // namespace shop

template <>
struct troupe::codec<shop::protobuf_order> : troupe::protobuf_codec<shop::protobuf_order> {};

template <>
struct troupe::codec<shop::avro_order> : troupe::avro_codec<shop::avro_order> {
  static constexpr auto schema = R"({"type": "record", "name": "Order", "namespace": "shop", "fields": [
    {"name": "id", "type": "long"},
    {"name": "placed_at", "type": {"type": "long", "logicalType": "timestamp-millis"}, "default": 0},
    {"name": "items", "type": {"type": "map", "values": "int"}, "default": {}},
    {"name": "note", "type": ["null", "string"], "default": null}]})";
};

template <>
struct troupe::codec<shop::json_order> : troupe::json_schema_codec<shop::json_order> {
  static constexpr auto schema = R"({"title": "Order", "type": "object",
    "properties": {"id": {"type": "integer", "minimum": 0}, "note": {"type": "string"}}, "required": ["id"]})";
};
