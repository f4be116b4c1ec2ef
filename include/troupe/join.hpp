// Pairs the records of two streams that have the same key and are close in event time. Declare it as a member of a
// handler:
//
//     struct paid_orders {
//       troupe::join<order, payment> pairs{"pairs", 10min, {.grace = 1min}};
//
//       void operator()(const troupe::message& input, troupe::context& context) {
//         auto send = [&](const order& one, const payment& paid) { context.send("paid", input.key(), paid.cents); };
//         if (input.topic() == "orders")
//           pairs.left(input, context, send);
//         else
//           pairs.right(input, context, send);
//       }
//     };
//
// The records that may still find a partner are part of the instance's stores.
#pragma once

#include <troupe/windows.hpp>

namespace troupe {

namespace detail {

class byte_join {
public:
  using visitor = std::function<void(const byte_store& from, std::string_view partner)>;

  /// Throws std::invalid_argument for a time that is out of range.
  byte_join(std::string name, std::chrono::milliseconds window, window_options options);

  bool add(bool is_left, std::string_view value, const message& input, context& in, const visitor& visit) const;

private:
  std::string name_;
  std::int64_t window_ms_;
  window_options options_;
};

} // namespace detail

template <class Left, class Right>
class join {
public:
  /// Two records pair if their times are at most `window` apart. A record is late if it is more than `options.grace`
  /// behind the watermark.
  join(std::string name, std::chrono::milliseconds window, window_options options = {})
      : bytes_(std::move(name), window, std::move(options)) {}

  /// Calls pair(const Left&, const Right&) for each partner that came before the current record. False if the record
  /// is late. Throws as windows::update().
  template <std::invocable<const Left&, const Right&> Pair>
  bool left(const message& input, context& in, const Pair& pair) const {
    return add<Left, Right>(true, input, in, pair);
  }
  template <std::invocable<const Left&, const Right&> Pair>
  bool right(const message& input, context& in, const Pair& pair) const {
    return add<Right, Left>(false, input, in, [&](const Right& own, const Left& partner) { pair(partner, own); });
  }

private:
  template <class Own, class Partner, class Pair>
  bool add(bool is_left, const message& input, context& in, const Pair& pair) const {
    const auto own = input.value<Own>();
    return bytes_.add(is_left, encoded(own), input, in, [&](const detail::byte_store& from, std::string_view partner) {
      pair(own, from.decode<Partner>(input.key(), partner));
    });
  }

  detail::byte_join bytes_;
};

} // namespace troupe
