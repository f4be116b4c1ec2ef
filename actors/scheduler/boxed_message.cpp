#include "actors/scheduler/boxed_message.hpp"

#include <caf/error.hpp>
#include <caf/type_erased_value.hpp>

namespace troupe::boxing {

namespace {

/// The base of a `Self` that has its value behind it, in the same allocation.
template <class Self>
class box {
public:
  box(const box&) = delete;
  box& operator=(const box&) = delete;

  static void* operator new(std::size_t, const source& from) {
    return ::operator new(offset() + from.type->size_bytes);
  }
  static void operator delete(void* memory, const source&) { ::operator delete(memory); }
  static void operator delete(void* memory) { ::operator delete(memory); } // NOLINT(misc-new-delete-overloads)

protected:
  box(Self* self, const source& from) : type_(from.type), value_(reinterpret_cast<std::byte*>(self) + offset()) {
    if (from.may_move)
      type_->move(value_, const_cast<void*>(from.value));
    else
      type_->copy(value_, from.value);
  }
  ~box() { type_->destroy(value_); }

  source content_source(bool may_move) const { return {type_, value_, may_move}; }
  caf::rtti_pair rtti() const { return {0, type_->id}; }
  std::string type_name() const { return type_->id->name(); }
  void* value() const { return value_; }

private:
  static constexpr std::size_t offset() {
    return (sizeof(Self) + alignof(std::max_align_t) - 1) / alignof(std::max_align_t) * alignof(std::max_align_t);
  }

  const value_type* type_;
  void* value_;
};

class boxed_value final : public caf::type_erased_value, public box<boxed_value> {
public:
  explicit boxed_value(const source& from) : box(this, from) {}

  static caf::type_erased_value_ptr make(const source& from) {
    return caf::type_erased_value_ptr{new (from) boxed_value{from}};
  }

  void* get_mutable() override { return value(); }
  const void* get() const override { return value(); }
  caf::rtti_pair type() const override { return rtti(); }
  std::string stringify() const override { return type_name(); }
  caf::type_erased_value_ptr copy() const override { return make(content_source(false)); }
  caf::error load(caf::deserializer&) override { return {}; }
  caf::error save(caf::serializer&) const override { return {}; }
};

/// Like CAF, it serializes nothing of a type that is marked as unsafe.
template <class Self, class Tuple>
class boxed_tuple : public Tuple, public box<Self> {
public:
  using Tuple::load;
  using Tuple::save;

  std::size_t size() const noexcept override { return 1; }
  std::uint32_t type_token() const noexcept override { return caf::make_type_token<source>(); } // of any user type
  caf::rtti_pair type(std::size_t) const noexcept override { return this->rtti(); }
  void* get_mutable(std::size_t) override { return this->value(); }
  const void* get(std::size_t) const noexcept override { return this->value(); }
  std::string stringify(std::size_t) const override { return this->type_name(); }
  caf::type_erased_value_ptr copy(std::size_t) const override { return boxed_value::make(this->content_source(false)); }
  caf::error load(std::size_t, caf::deserializer&) override { return {}; }
  caf::error save(std::size_t, caf::serializer&) const override { return {}; }

protected:
  boxed_tuple(Self* self, const source& from) : box<Self>(self, from) {}
};

class boxed_data final : public boxed_tuple<boxed_data, caf::detail::message_data> {
public:
  explicit boxed_data(const source& from) : boxed_tuple(this, from) {}

  using boxed_tuple::copy;
  boxed_data* copy() const override {
    auto from = content_source(false);
    return new (from) boxed_data{from};
  }
};

class boxed_element final : public caf::mailbox_element, public boxed_tuple<boxed_element, caf::type_erased_tuple> {
public:
  boxed_element(caf::strong_actor_ptr&& from, caf::message_id id, forwarding_stack&& route, const source& content)
      : caf::mailbox_element(std::move(from), id, std::move(route)), boxed_tuple(this, content) {}

  caf::type_erased_tuple& content() override { return *this; }
  const caf::type_erased_tuple& content() const override { return *this; }
  caf::message move_content_to_message() override { return make_boxed_message(content_source(true)); }
  caf::message copy_content_to_message() const override { return make_boxed_message(content_source(false)); }
};

} // namespace

caf::message make_boxed_message(const source& from) {
  return caf::message{caf::detail::message_data::cow_ptr{new (from) boxed_data{from}, false}};
}

caf::mailbox_element_ptr make_boxed_element(caf::strong_actor_ptr sender, caf::message_id id,
                                            std::vector<caf::strong_actor_ptr> stages, const source& from) {
  return caf::mailbox_element_ptr{new (from) boxed_element{std::move(sender), id, std::move(stages), from}};
}

} // namespace troupe::boxing
