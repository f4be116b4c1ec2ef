// One handler with its stores and timers, and no cluster.
//
//     auto accounts = troupe::testing::test_handler::entity<account>({.outputs = {"auditor"}});
//     auto reply = accounts.ask("ada", 100);
//     auto state = accounts.get<account>("ada");
//     auto told = accounts.sent("auditor");
//
// Time is virtual. If the handler throws, its call is discarded and the exception reaches the test. The definition's
// `outputs` also name the actors that the handler may tell. For schemas and failures, use a test_cluster.
//
// A CAF actor runs in the test's thread, with the actors that it spawns, which must not be detached. Its delayed
// messages follow the virtual time, which also passes while the actor defers a response. If the definition has no
// `inputs`, the actor gets troupe::started, and then its turns in advance(). To ask an entity, it needs a test_cluster.
//
// A record takes the same steps as on a node. Reading a result counts as a quiet second for event time.
#pragma once

#include <troupe/troupe.hpp>

namespace troupe::command {
class local_topology;
} // namespace troupe::command

namespace troupe::testing {

/// A durable call that the handler has made. Its task does not run.
struct made_call {
  std::string id;
  std::string key;
  std::string task;
  std::string data;

  template <class T = std::string>
  T argument() const {
    return detail::codec_of<T>::decode(data);
  }
};

struct test_handler_options {
  std::int64_t start_ms = 1'800'000'000'000;      ///< of the virtual clock
  bool is_import = false;                         ///< records do not move the watermark, so none is late
  std::vector<actor_definition> actors{};         ///< further actors that the handler may tell
  std::map<std::string, handler_traits> traits{}; ///< of those actors, by name; one without an entry may have windows
};

class test_handler {
public:
  /// Calls start(). Without `name` and `inputs`, both are "tested".
  explicit test_handler(const handler_type& type, actor_definition definition = {});
  test_handler(const handler_type& type, actor_definition definition, const test_handler_options& options);
  test_handler(test_handler&& other) noexcept;
  ~test_handler();

  template <class T>
  static test_handler entity(actor_definition definition = {}) {
    return test_handler{application{}.add_entity<T>("tested").types().at("tested"), std::move(definition)};
  }

  /// A record of any input, followed by flush() and committed(), or a row of one of the `tables`.
  void handle(std::string_view topic, const outgoing_message& record);

  /// To the first input. `options.timeout` is not used.
  template <class Key, class Value>
  void tell(const Key& key, const Value& value, const ask_options& options = {}) {
    send(encoded(key), encoded(value), detail::message_name<Value>(), options, false);
  }
  /// As from an entity, which tell_sender() answers. Its actor must be in `outputs`.
  template <class T, class Key, class Value>
  void tell_from(const entity_address<T>& sender, const Key& key, const Value& value) {
    send_from(sender.actor, sender.key, {.key = encoded(key), .value = encoded(value)}, detail::message_name<Value>());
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

  /// The open ones, by key.
  std::vector<made_call> calls() const;
  /// Ends a call with its result, or with a call_failed.
  template <class Result>
  void complete(const made_call& call, const Result& result) {
    complete_encoded(call, {detail::message_name<Result>(), encoded(result)});
  }

  template <class Value = std::string, class Key>
  std::optional<Value> get(const Key& key, std::string_view store = "state") const {
    return decoded<Value>(find(store, encoded(key)));
  }
  /// The names of those that have entries, sorted.
  std::vector<std::string> stores() const;
  /// Encoded and sorted.
  std::vector<std::string> keys(std::string_view store = "state") const;

  /// Fires the timers that come due.
  void advance(std::chrono::milliseconds time);
  /// Closes all open windows, and fires the event timers before them.
  void close_windows();
  /// Replaces the handler by a new one, which finds the same stores, and calls its start().
  void restart();
  /// As before a deletion: calls retire() of a new handler, with a commit after each call, until it returns true.
  void retire();

private:
  class parts;
  using text_pair = std::pair<std::string, std::string>;

  // For `troupe try`, which runs several handlers by one clock.
  friend class command::local_topology;
  /// It fires no timer.
  void set_clock(std::int64_t wall_ms);
  std::optional<std::int64_t> next_timer_ms() const;
  /// Fires that timer, which must be due. If it fails, it is removed, and its key and the error are returned.
  std::optional<text_pair> fire_next_timer();
  /// The replies to the asks that handle() has got since the last call, each with the id in its ask's header.
  std::vector<text_pair> take_stored_replies();

  template <class T>
  static std::optional<T> decoded(const std::optional<std::string>& data) {
    return data ? std::optional<T>{detail::codec_of<T>::decode(*data)} : std::nullopt;
  }

  std::optional<std::string> send(std::string_view key, std::string_view value, std::string_view type,
                                  const ask_options& options, bool wants_reply);
  void send_from(const std::string& actor, const std::string& key, outgoing_message record, std::string_view type);
  void complete_encoded(const made_call& call, std::pair<std::string_view, std::string_view> type_and_value);
  std::optional<std::string> find(std::string_view store, std::string_view key) const;

  std::unique_ptr<parts> parts_;
};

} // namespace troupe::testing
