// One handler with its stores and timers, and no cluster.
//
//     auto accounts = troupe::testing::test_handler::entity<account>({.outputs = {"auditor"}});
//     auto reply = accounts.ask("ada", 100);
//     auto state = accounts.get<account>("ada");
//     auto told = accounts.sent("auditor");
//
// Time is virtual. If the handler throws, its call is discarded and the exception reaches the test. The definition's
// `outputs` also name the actors that the handler may tell. For tables, schemas and failures, use a test_cluster.
#pragma once

#include <troupe/troupe.hpp>

namespace troupe::testing {

class test_handler {
public:
  /// Calls start(). Without `name` and `inputs`, both are "tested".
  explicit test_handler(const handler_type& type, actor_definition definition = {});
  test_handler(test_handler&& other) noexcept;
  ~test_handler();

  template <class T>
  static test_handler entity(actor_definition definition = {}) {
    return test_handler{application{}.add_entity<T>("tested").types().at("tested"), std::move(definition)};
  }

  /// A record of any input, followed by flush().
  void handle(std::string_view topic, const outgoing_message& record);

  /// To the first input. `options.timeout` is not used.
  template <class Key, class Value>
  void tell(const Key& key, const Value& value, const ask_options& options = {}) {
    send(encoded(key), encoded(value), detail::message_name<Value>(), options, false);
  }
  /// Nothing if the handler has deferred its reply.
  template <class Reply = std::string, class Key, class Value>
  std::optional<Reply> ask(const Key& key, const Value& value, const ask_options& options = {}) {
    return decoded<Reply>(send(encoded(key), encoded(value), detail::message_name<Value>(), options, true));
  }
  /// Takes the deferred replies that were given since the last call.
  std::vector<std::string> replies();
  /// Takes what was sent to a topic, or told to an actor, since the last call.
  std::vector<message> sent(const std::string& output);

  template <class Value = std::string, class Key>
  std::optional<Value> get(const Key& key, std::string_view store = "state") const {
    return decoded<Value>(find(store, encoded(key)));
  }

  /// Fires the timers that come due.
  void advance(std::chrono::milliseconds time);

private:
  class parts;

  template <class T>
  static std::optional<T> decoded(const std::optional<std::string>& data) {
    return data ? std::optional<T>{detail::codec_of<T>::decode(*data)} : std::nullopt;
  }

  std::optional<std::string> send(std::string_view key, std::string_view value, std::string_view type,
                                  const ask_options& options, bool wants_reply);
  std::optional<std::string> find(std::string_view store, std::string_view key) const;

  std::unique_ptr<parts> parts_;
};

} // namespace troupe::testing
