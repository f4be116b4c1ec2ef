#include "runtime/metadata/compiled_variant.hpp"

#include "runtime/metadata/commands.hpp"

namespace troupe::metadata {

template <class Variant>
compiled_variant<Variant>::compiled_variant() = default;
template <class Variant>
compiled_variant<Variant>::compiled_variant(const compiled_variant&) = default;
template <class Variant>
compiled_variant<Variant>::compiled_variant(compiled_variant&&) noexcept = default;
template <class Variant>
compiled_variant<Variant>& compiled_variant<Variant>::operator=(const compiled_variant&) = default;
template <class Variant>
compiled_variant<Variant>& compiled_variant<Variant>::operator=(compiled_variant&&) noexcept = default;
template <class Variant>
compiled_variant<Variant>::~compiled_variant() = default;

template class compiled_variant<record::plain_variant>;
template class compiled_variant<command::plain_variant>;
template class compiled_variant<reply::plain_variant>;

} // namespace troupe::metadata
