// An entity is an object for each key, kept in a store by its codec. Add its type with application::add_entity().
//
//     struct account {
//       std::int64_t balance = 0;
//       void operator()(const troupe::message& change, troupe::context& context) {
//         balance += change.value<std::int64_t>();
//         context.reply(balance);
//       }
//     };
//
// Each call loads the object of the record's key, or of the timer's in expired(), and saves it afterwards. A key starts
// as T{}, and an object that equals T{} is not stored, so `*this = {}` deletes it. The objects are in the
// store "state"; a migrate() is called once for each instance, on a T{}, to rewrite that.
#pragma once

#include <troupe/handler.hpp>

namespace troupe::detail {

template <class T>
concept entity_code = std::default_initializable<T> &&(
    std::invocable<T&, const message&, context&> || std::invocable<T&, const message&>);

template <entity_code T>
class entity_handler {
public:
  static constexpr int version = traits_of<T>().version;

  void migrate(int from, context& in) const requires migrates<T> { T{}.migrate(from, in); }

  void operator()(const message& input, context& in) const {
    if (!input.has_key())
      throw decode_error{"a message to an entity", input.value(), "it has no key"};
    change(input.key(), in, [&](T& entity) {
      if constexpr (std::invocable<T&, const message&, context&>)
        entity(input, in);
      else
        entity(input);
    });
  }

  void expired(const timer& due, context& in) const requires takes_timers<T> {
    change(due.key(), in, [&](T& entity) {
      if constexpr (requires { entity.expired(due, in); })
        entity.expired(due, in);
      else
        entity.expired(due);
    });
  }

private:
  template <class Call>
  void change(std::string_view key, context& in, const Call& call) const {
    auto entity = in.store<std::string, T>("state").get(key).value_or(T{});
    call(entity);
    auto& stored = in.store<std::string, std::string>("state");
    if (const std::string data{encoded(entity)}; data == initial_)
      stored.erase(key);
    else if (stored.get(key) != data)
      stored.put(key, data);
  }

  std::string initial_{encoded(T{})};
};

} // namespace troupe::detail
