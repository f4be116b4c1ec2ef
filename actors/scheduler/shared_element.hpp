// A message element whose address outlives the message, so that a continuation can capture it by reference.
#pragma once

#include <caf/all.hpp>
#include <caf/detail/dynamic_message_data.hpp>

namespace troupe {

template <class T>
class shared_element final : public caf::detail::type_erased_value_impl<std::reference_wrapper<T>> {
public:
  explicit shared_element(std::shared_ptr<T> owner)
      : caf::detail::type_erased_value_impl<std::reference_wrapper<T>>(*owner), owner_(std::move(owner)) {}
  caf::type_erased_value_ptr copy() const override { return std::make_unique<shared_element>(owner_); }

private:
  std::shared_ptr<T> owner_;
};

/// Copies of the elements of `first`, and then `*last` itself.
template <class T>
caf::message with_shared_element(const caf::message& first, std::shared_ptr<T> last) {
  auto elements = caf::make_counted<caf::detail::dynamic_message_data>();
  for (std::size_t i = 0; i < first.size(); ++i)
    elements->append(first.content().copy(i));
  elements->append(std::make_unique<shared_element<T>>(std::move(last)));
  return caf::message{caf::detail::message_data::cow_ptr{elements.release(), false}};
}

} // namespace troupe
