#define CAF_SUITE boxed_message
#include "caf/test/unit_test.hpp"

#include "actors/scheduler/precompiled.hpp"
#include "tests/unit/actors/scheduler/counted_message.hpp"

using troupe::test::counted_message;

CAF_TEST(a box matches like a message of CAF) {
  const counted_message sent{std::make_shared<int>(7)};
  auto boxed = caf::make_message(sent);
  auto plain = caf::make_message(sent, 1).take(1);
  CAF_CHECK(boxed.match_elements<counted_message>() && !boxed.match_elements<int>());
  CAF_CHECK(boxed.type(0) == plain.type(0) && boxed.type_token() == plain.type_token());
  CAF_CHECK_EQUAL(reinterpret_cast<std::uintptr_t>(boxed.at(0)) % alignof(counted_message), 0u);
  auto seen = 0;
  boxed.apply({[&](const counted_message& got) { seen = *got.value; }});
  CAF_CHECK_EQUAL(seen, 7);
}

CAF_TEST(a shared box is copied before it is changed) {
  auto first = caf::make_message(counted_message{std::make_shared<int>(7)});
  auto second = first;
  second.get_mutable_as<counted_message>(0).value = nullptr;
  CAF_CHECK(first.get_as<counted_message>(0).value && !second.get_as<counted_message>(0).value);
}

CAF_TEST(an element moves or copies its value and destroys it once) {
  auto value = std::make_shared<int>(7);
  {
    auto element = caf::make_mailbox_element(nullptr, caf::make_message_id(), {}, counted_message{value});
    CAF_CHECK_EQUAL(value.use_count(), 2);
    auto copied = element->copy_content_to_message();
    auto alone = element->content().copy(0);
    CAF_CHECK_EQUAL(value.use_count(), 4);
    auto moved = element->move_content_to_message();
    CAF_CHECK_EQUAL(value.use_count(), 4);
    CAF_CHECK(moved.get_as<counted_message>(0).value == value && alone->get_as<counted_message>().value == value);
  }
  CAF_CHECK_EQUAL(value.use_count(), 1);
}
