// Protobuf in a schema registry's wire format, for the classes that protoc generates.
//
//     template <> struct troupe::codec<shop::Order> : troupe::protobuf_codec<shop::Order> {};
//
// The schema is the class's .proto file. Each file that it imports is registered under its path, as Confluent's
// serializers do. See <troupe/schema_codec.hpp> for options and errors.
#pragma once

#include <troupe/schema_codec.hpp>

#include <google/protobuf/message.h>

namespace troupe {

namespace detail {

/// Map entries are sorted, so that equal keys of a record or a store have equal bytes.
void append_protobuf(std::string& out, const google::protobuf::Message& value);
void parse_protobuf(std::string_view data, google::protobuf::Message& value);

} // namespace detail

template <std::derived_from<google::protobuf::Message> T>
struct protobuf_codec {
  static constexpr bool uses_schema_registry = true;

  static std::string encode(const T& value) {
    std::string data;
    detail::append_protobuf(data, value);
    return data;
  }
  static T decode(std::string_view data) {
    T value;
    detail::parse_protobuf(data, value);
    return value;
  }

  static std::string encode(const T& value, const detail::record_site& site) {
    auto data = detail::protobuf_prefix(type(), site);
    detail::append_protobuf(data, value);
    return data;
  }
  static T decode(std::string_view data, const detail::record_site& site) {
    return decode(detail::protobuf_data(type(), data, site));
  }

private:
  static const detail::record_type& type() {
    return detail::record_type_of<T>(detail::record_format::protobuf, T::descriptor());
  }
};

} // namespace troupe
