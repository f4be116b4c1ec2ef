// Boost.Serialization for every type with a serialize() function. The text archive is portable between platforms and
// supports class versions. Boost trusts the sizes in its input, so use it only for topics whose writers you trust.
#pragma once

#include <troupe/codec.hpp>

#include <sstream>

#include <boost/archive/text_iarchive.hpp>
#include <boost/archive/text_oarchive.hpp>

namespace troupe {

template <class T>
struct boost_codec {
  static std::string encode(const T& value) {
    std::ostringstream out;
    boost::archive::text_oarchive{out} << value;
    return std::move(out).str();
  }

  static T decode(std::string_view data) {
    constexpr std::string_view signature = "22 serialization::archive "; // else Boost takes any number for a length
    if (!data.starts_with(signature))
      throw decode_error{"a Boost text archive", data};
    try {
      std::istringstream in{std::string{data}};
      T value{};
      boost::archive::text_iarchive{in} >> value;
      return value;
    } catch (const std::exception& thrown) {
      throw decode_error{"a Boost text archive", data, thrown.what()};
    }
  }
};

} // namespace troupe
