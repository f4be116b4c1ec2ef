// CAF's test header, with comparisons that are safe for a part of a temporary, such as f().value(). CAF's own macros
// keep a reference to each operand beyond its full expression.
#pragma once

#include_next <caf/test/unit_test.hpp>

namespace troupe::test {

/// The braces of its initializer evaluate the operands from left to right.
template <class X, class Y>
struct operands {
  X&& x;
  Y&& y;
};

template <class X, class Y>
operands(X&&, Y&&) -> operands<X, Y>;

template <class Comparison, class X, class Y>
void compare_operands(const operands<X, Y>& both, const char* file, std::size_t line, const char* text,
                      bool is_required) {
  using caf::test::engine;
  if (!caf::test::detail::check(engine::current_test(), file, line, text, false, Comparison{}(both.x, both.y), both.x,
                                both.y)
      && is_required)
    caf::test::detail::requirement_failed(text);
  engine::last_check_file(file);
  engine::last_check_line(line);
}

} // namespace troupe::test

#undef CAF_CHECK_FUNC
#define CAF_CHECK_FUNC(func, x, y)                                                                                     \
  ::troupe::test::compare_operands<func>(::troupe::test::operands{x, y}, __FILE__, __LINE__,                           \
                                         CAF_FUNC_EXPR(func, x, y), false)

#undef CAF_REQUIRE_FUNC
#define CAF_REQUIRE_FUNC(func, x, y)                                                                                   \
  ::troupe::test::compare_operands<func>(::troupe::test::operands{x, y}, __FILE__, __LINE__,                           \
                                         CAF_FUNC_EXPR(func, x, y), true)
