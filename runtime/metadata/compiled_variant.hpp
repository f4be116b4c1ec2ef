// A std::variant whose copying, moving and destruction are compiled once, in compiled_variant.cpp.
//
// For a variant of 30 types, these cost two seconds in each unit that uses them. A class that is derived from this one
// can also be declared forward, unlike an alias. All functions and traits of <variant> work on it.
#pragma once

#include <cstddef>
#include <variant>

namespace troupe::metadata {

template <class Variant>
class compiled_variant : public Variant {
public:
  using plain_variant = Variant;
  using Variant::Variant;

  compiled_variant();
  compiled_variant(const compiled_variant& other);
  compiled_variant(compiled_variant&& other) noexcept;
  compiled_variant& operator=(const compiled_variant& other);
  compiled_variant& operator=(compiled_variant&& other) noexcept;
  ~compiled_variant();
};

template <class T>
concept is_compiled_variant = requires {
  typename T::plain_variant;
};

} // namespace troupe::metadata

template <troupe::metadata::is_compiled_variant T>
struct std::variant_size<T> : std::variant_size<typename T::plain_variant> {};

template <std::size_t Index, troupe::metadata::is_compiled_variant T>
struct std::variant_alternative<Index, T> : std::variant_alternative<Index, typename T::plain_variant> {};
