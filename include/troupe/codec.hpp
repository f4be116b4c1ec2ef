// Converts between C++ values and the bytes of keys, values and store entries.
//
// Strings are stored as they are, numbers as decimal text. For a type of your own, specialize troupe::codec:
//
//     TROUPE_JSON(order, customer, amount)                                       // <troupe/json_codec.hpp>
//     template <> struct troupe::codec<order> : troupe::boost_codec<order> {};   // <troupe/boost_codec.hpp>
//     template <> struct troupe::codec<order> {
//       static std::string encode(const order& value);
//       static order decode(std::string_view data);                              // throws decode_error
//     };
//
// For the wire format of a schema registry, see <troupe/avro_codec.hpp>, <troupe/protobuf_codec.hpp> and
// <troupe/json_schema_codec.hpp>.
#pragma once

#include <charconv>
#include <chrono>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>

namespace troupe {

/// The bytes are not a value of the requested type.
class decode_error : public std::runtime_error {
public:
  /// The message names the expected format and quotes the start of `data`. A node's log and `troupe status` show only
  /// `expected`, so that must not quote the data.
  decode_error(std::string_view expected, std::string_view data, std::string_view reason = {});

  const std::string& expected() const noexcept { return expected_; }

private:
  std::string expected_;
};

template <class T>
struct codec;

template <>
struct codec<std::string> {
  static std::string encode(const std::string& value) { return value; }
  static std::string decode(std::string_view data) { return std::string{data}; }
};

template <>
struct codec<bool> {
  static std::string encode(bool value) { return value ? "true" : "false"; }
  static bool decode(std::string_view data) {
    if (data != "true" && data != "false")
      throw decode_error{"true or false", data};
    return data == "true";
  }
};

template <class T>
requires std::is_arithmetic_v<T>
struct codec<T> {
  static std::string encode(T value) {
    char text[64];
    return {text, std::to_chars(text, text + sizeof text, value).ptr};
  }
  static T decode(std::string_view data) {
    T value{};
    auto [end, code] = std::from_chars(data.data(), data.data() + data.size(), value);
    if (code != std::errc{} || end != data.data() + data.size())
      throw decode_error{std::is_integral_v<T> ? "an integer" : "a number", data,
                         code == std::errc::result_out_of_range ? "out of range" : ""};
    return value;
  }
};

namespace detail {

template <class T>
concept has_codec = requires {
  sizeof(codec<T>);
};

/// Only a declaration: the assertion stops the build before a program could call it.
template <class T>
struct missing_codec {
  static_assert(has_codec<T>, "this type has no codec: include <troupe/json_codec.hpp> and add `TROUPE_JSON(T, "
                              "fields...)`, or see <troupe/codec.hpp> for others");
  static std::string encode(const T& value);
  static T decode(std::string_view data);
};

template <class T>
struct empty_codec {
  static std::string encode(const T& /*value*/) { return {}; }
  static T decode(std::string_view /*data*/) { return {}; }
};

template <class T>
using codec_of = std::conditional_t<has_codec<T>, codec<T>,
                                    std::conditional_t<std::is_empty_v<T>, empty_codec<T>, missing_codec<T>>>;

} // namespace detail

/// The bytes of `value`: a view of it if it is text, else a string from its codec.
template <class T>
auto encoded(const T& value) {
  if constexpr (std::is_convertible_v<const T&, std::string_view>)
    return std::string_view{value};
  else
    return detail::codec_of<T>::encode(value);
}

namespace detail {

class registry_link;

struct schema_access {
  std::shared_ptr<registry_link> link{};
  std::chrono::milliseconds patience{}; ///< how long a codec may wait for the registry
};

/// Where a key or value is in a topic.
struct record_site {
  const schema_access& schemas;
  std::string_view topic;
  bool is_key = false;
  std::optional<std::string_view> id_header{}; ///< of a received record
};

/// Such a codec has a second encode() and decode(), with a record_site, for topics.
template <class T>
concept uses_registry = (!std::is_convertible_v<const T&, std::string_view>)&&requires {
  requires codec<T>::uses_schema_registry;
};

/// `site()` is called only if the codec needs it.
template <class T, class Site>
auto encoded_for(const T& value, [[maybe_unused]] const Site& site) {
  if constexpr (uses_registry<T>)
    return codec<T>::encode(value, site());
  else
    return encoded(value);
}

template <class T, class Site>
T decoded_from(std::string_view data, [[maybe_unused]] const Site& site) {
  if constexpr (uses_registry<T>)
    return codec<T>::decode(data, site());
  else
    return codec_of<T>::decode(data);
}

} // namespace detail

} // namespace troupe
