// Other versions of the Avro order, and codecs with options.
#pragma once

#include "tests/system/typed_records/orders.hpp"

namespace shop {

struct old_order {
  int id = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(old_order, id)

struct new_order {
  std::int64_t id = 0;
  std::string coupon;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(new_order, id, coupon)

template <troupe::subject_strategy>
struct named_order : old_order {};
struct looked_up_order : old_order {};
struct latest_order : old_order {};

struct wrapped_order {
  old_order order;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(wrapped_order, order)

} // namespace shop

template <>
struct troupe::codec<shop::old_order> : troupe::avro_codec<shop::old_order> {
  static constexpr auto schema =
      R"({"type": "record", "name": "shop.Order", "fields": [{"name": "id", "type": "int"}]})";
};

template <>
struct troupe::codec<shop::new_order> : troupe::avro_codec<shop::new_order> {
  static constexpr auto schema = R"({"type": "record", "name": "shop.Order", "fields": [
    {"name": "coupon", "type": "string", "default": ""}, {"name": "id", "type": "long"}]})";
};

template <troupe::subject_strategy Strategy>
struct troupe::codec<shop::named_order<Strategy>> : troupe::avro_codec<shop::named_order<Strategy>> {
  static constexpr auto schema = codec<shop::old_order>::schema;
  static inline const troupe::schema_options options{.subjects = Strategy};
};

template <>
struct troupe::codec<shop::looked_up_order> : troupe::avro_codec<shop::looked_up_order> {
  static constexpr auto schema = codec<shop::old_order>::schema;
  static inline const troupe::schema_options options{.writer = troupe::writer_schema::look_up_own};
};

template <>
struct troupe::codec<shop::latest_order> : troupe::avro_codec<shop::latest_order> {};

template <>
struct troupe::codec<shop::wrapped_order> : troupe::avro_codec<shop::wrapped_order> {
  static constexpr auto schema =
      R"({"type": "record", "name": "Box", "fields": [{"name": "order", "type": "shop.Order"}]})";
  static inline const troupe::schema_options options{.subject = "boxes",
                                                     .references = {{"shop.Order", "shop.Order", 1}}};
};

template <>
struct troupe::codec<shop::Receipt> : troupe::protobuf_codec<shop::Receipt> {};

template <>
struct troupe::codec<shop::Customer> : troupe::protobuf_codec<shop::Customer> {
  static inline const troupe::schema_options options{.writer = troupe::writer_schema::latest};
};
