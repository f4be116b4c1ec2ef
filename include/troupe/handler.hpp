// A handler is a lambda, or a struct with any of these members:
//
// clang-format off
//     void operator()(const troupe::message&, troupe::context&);      // each record
//     void start(troupe::context&);                                   // first, with the stores restored
//     void flush(troupe::context&);                                   // before each commit; may send and change stores
//     void assigned(std::string_view topic, std::int32_t partition);  // in a consumer, may return the first offset
//     void revoked(std::string_view topic, std::int32_t partition);
//     static constexpr bool stateless = true;                         // uses no store, so needs no changelog topic
// clang-format on
//
// Each context parameter may be left out.
//
// Each instance has its own handler object and thread, so a handler may block. One that throws is destroyed and
// replaced. Its successor continues at the failed record or, if the type has flush(), at the last commit.
// For a handler that is a CAF actor, see <troupe/actor_handler.hpp>.
#pragma once

#include <troupe/context.hpp>

#include <concepts>

namespace troupe {

namespace detail {

class any_handler {
public:
  virtual ~any_handler() = default;

  virtual void start(context&) {}
  virtual void handle(const message&, context&) {}
  virtual void flush(context&) {}
  virtual bool has_flush() const { return false; }
  virtual std::optional<std::int64_t> assigned(std::string_view, std::int32_t) { return std::nullopt; }
  virtual void revoked(std::string_view, std::int32_t) {}
};

// clang-format off
template <class T>
concept has_start = requires(T& code, context& in) { code.start(in); } || requires(T& code) { code.start(); };

template <class T>
concept flushes = requires(T& code, context& in) { code.flush(in); } || requires(T& code) { code.flush(); };
// clang-format on

template <class T>
concept handler_code =
    std::invocable<T&, const message&, context&> || std::invocable<T&, const message&> || has_start<T>;

template <class T>
class handler_of final : public any_handler {
public:
  template <class Factory>
  explicit handler_of(const Factory& make) : code_(make()) {}

  void start([[maybe_unused]] context& in) override {
    if constexpr (requires { code_.start(in); })
      code_.start(in);
    else if constexpr (has_start<T>)
      code_.start();
  }
  void handle([[maybe_unused]] const message& input, [[maybe_unused]] context& in) override {
    if constexpr (std::invocable<T&, const message&, context&>)
      code_(input, in);
    else if constexpr (std::invocable<T&, const message&>)
      code_(input);
    else
      reject_use(in, "the actor has inputs, but its type has no operator()(const troupe::message&)");
  }
  void flush([[maybe_unused]] context& in) override {
    if constexpr (requires { code_.flush(in); })
      code_.flush(in);
    else if constexpr (flushes<T>)
      code_.flush();
  }
  bool has_flush() const override { return flushes<T>; }
  std::optional<std::int64_t> assigned([[maybe_unused]] std::string_view topic,
                                       [[maybe_unused]] std::int32_t partition) override {
    std::optional<std::int64_t> first;
    if constexpr (requires { first = code_.assigned(topic, partition); })
      first = code_.assigned(topic, partition);
    else if constexpr (requires { code_.assigned(topic, partition); })
      code_.assigned(topic, partition);
    return first;
  }
  void revoked([[maybe_unused]] std::string_view topic, [[maybe_unused]] std::int32_t partition) override {
    if constexpr (requires { code_.revoked(topic, partition); })
      code_.revoked(topic, partition);
  }

private:
  T code_;
};

} // namespace detail

/// Creates a handler for each instance and each restart.
class handler_type {
public:
  using factory = std::function<std::unique_ptr<detail::any_handler>()>;

  /// Each handler is a copy of `prototype`.
  template <detail::handler_code T>
  handler_type(T prototype) : handler_type(from([prototype = std::move(prototype)] { return prototype; })) {}
  handler_type(factory make, bool is_stateless) : make_(std::move(make)), is_stateless_(is_stateless) {}

  /// Each handler is the result of make(), which several threads may call at once.
  template <class Factory>
  requires detail::handler_code<std::invoke_result_t<Factory>>
  static handler_type from(Factory make) {
    using code = std::invoke_result_t<Factory>;
    constexpr bool is_stateless = requires { requires code::stateless; };
    return {[make = std::move(make)] { return std::make_unique<detail::handler_of<code>>(make); }, is_stateless};
  }

  std::unique_ptr<detail::any_handler> create() const { return make_(); }
  bool is_stateless() const noexcept { return is_stateless_; }

private:
  factory make_;
  bool is_stateless_;
};

} // namespace troupe
