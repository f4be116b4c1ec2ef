// Sending messages to a placed actor and reading its state, from anywhere. troupe::cluster has these functions.
//
//     auto answer = cluster.ask("accounts", "ada", -30);          // waits for context::reply()
//     auto state = cluster.get<account>("accounts", "ada");       // committed state; writes nothing
//
// They need a Troupe cluster and an [[actor]]. Sending needs Write on its first input, and reading needs Read on its
// changelog. The `detail` of an error is a complete message.
#pragma once

#include <troupe/entity_ref.hpp>
#include <troupe/error.hpp>
#include <troupe/messages.hpp>
#include <troupe/store.hpp>

#include <memory>

namespace caf {
class actor;
}

namespace troupe {

struct cluster_access;

namespace worker {
class caf_turn;
}
namespace detail {
class turn_hold;
}

struct ask_options {
  std::chrono::milliseconds timeout{10'000};
  /// At most 255 bytes. A repeat with the same key and value has no effect and gets the first reply, for a day unless
  /// the actor's type says otherwise. With another value it is an error. Each principal has its own keys.
  std::string idempotency_key{};
  std::string type{};        ///< of the message, for <troupe/messages.hpp>; empty: the name of the value's struct
  std::string traceparent{}; ///< W3C Trace Context; it passes to all that the message causes
};

struct read_options {
  std::string store{}; ///< empty: the only one, or else that of an entity. An unknown one is errc::not_found
  /// -1: in get(), the one that the key hashes to as a record's key would; in scan(), all.
  std::int32_t instance = -1;
  std::size_t limit = SIZE_MAX; ///< scan() returns at most this many entries
  std::chrono::milliseconds timeout{10'000};
};

namespace detail {

using header_list = std::vector<std::pair<std::string_view, std::string>>;

/// `type` counts unless the options have one.
header_list headers_for(const ask_options& options, std::string_view type);

/// Only in a catch block.
error caught_codec_error();

template <class T>
result<T> decoded_reply(const std::string& data) {
  try {
    return codec_of<T>::decode(data);
  } catch (const std::exception& thrown) {
    return fail(errc::malformed, thrown.what());
  }
}

template <class Key, class Value>
result<std::pair<std::string, std::string>> encode_record(const schema_access& schemas, std::string_view topic,
                                                          const Key& key, const Value& value) {
  try {
    return std::pair<std::string, std::string>{encoded_for(key,
                                                           [&] {
                                                             return record_site{schemas, topic, true};
                                                           }),
                                               encoded_for(value, [&] {
                                                 return record_site{schemas, topic, false};
                                               })};
  } catch (const std::exception&) {
    return std::unexpected{caught_codec_error()};
  }
}

} // namespace detail

/// Thread-safe. Messages of one thread to one key keep their order.
class actor_calls {
public:
  /// The access must outlive it. Calls that are in flight when its last copy is destroyed fail.
  explicit actor_calls(const cluster_access& access);
  /// With the principal of the actor that is being called. Its messages are not part of that call's commit.
  explicit actor_calls(const context& in);

  /// Writes a record to the actor's first input, and waits until its effects are committed. It takes effect once, also
  /// across failovers. Without context::reply(), the reply is empty. Errors: not_found (the actor);
  /// topic_authorization_failed; invalid_record (the handler failed, and nothing took effect); timed_out (it may have
  /// taken effect, or may still); malformed (it took effect, but the reply is not a Reply).
  template <class Reply = std::string, class Key, class Value>
  result<Reply> ask(std::string_view actor, const Key& key, const Value& value, const ask_options& options = {}) const {
    return encode(actor, key, value, options)
        .and_then([&](const encoded_row& row) {
          return send_and_wait(actor, row, detail::message_name<Value>(), true, options);
        })
        .and_then(detail::decoded_reply<Reply>);
  }
  /// Returns at once. `done(result<Reply>)` is called once, on another thread, and must not block. 100,000 asks may be
  /// in flight. With a codec that uses the schema registry, a call may wait for lookups, and their failure calls `done`
  /// at once.
  template <class Reply = std::string, class Key, class Value, std::invocable<result<Reply>> Done>
  void ask(std::string_view actor, const Key& key, const Value& value, Done done,
           const ask_options& options = {}) const {
    auto row = encode(actor, key, value, options);
    if (!row)
      return void(done(result<Reply>{fail(std::move(row))}));
    send(actor, *row, detail::message_name<Value>(), true, options,
         [done = std::move(done)](const result<std::string>& reply) mutable {
           done(reply.and_then(detail::decoded_reply<Reply>));
         });
  }

  /// Waits only until the record is written.
  template <class Key, class Value>
  result<void> tell(std::string_view actor, const Key& key, const Value& value, const ask_options& options = {}) const {
    return encode(actor, key, value, options)
        .and_then([&](const encoded_row& row) {
          return send_and_wait(actor, row, detail::message_name<Value>(), false, options);
        })
        .transform([](const auto&) {});
  }

  /// The committed value of a key in one of the actor's stores. It reflects every ask that has returned.
  template <class Value = std::string, class Key>
  result<std::optional<Value>> get(std::string_view actor, const Key& key, const read_options& options = {}) const {
    return get_encoded(actor, encoded(key), options).and_then([](const auto& found) -> result<std::optional<Value>> {
      if (!found)
        return std::optional<Value>{};
      return detail::decoded_reply<Value>(*found).transform(
          [](Value value) { return std::optional{std::move(value)}; });
    });
  }

  // The same for typed addresses: see <troupe/entity_ref.hpp>.
  template <class Reply = void, class T, class Value>
  auto ask(const entity_address<T>& to, const Value& value, const ask_options& options = {}) const {
    detail::require_message<T, Value>();
    return ask<detail::reply_of<Reply, T, Value>>(to.actor, to.key, value, options);
  }
  template <class Reply = void, class T, class Value, std::invocable<result<detail::reply_of<Reply, T, Value>>> Done>
  void ask(const entity_address<T>& to, const Value& value, Done done, const ask_options& options = {}) const {
    detail::require_message<T, Value>();
    ask<detail::reply_of<Reply, T, Value>>(to.actor, to.key, value, std::move(done), options);
  }
  template <class T, class Value>
  result<void> tell(const entity_address<T>& to, const Value& value, const ask_options& options = {}) const {
    detail::require_message<T, Value>();
    return tell(to.actor, to.key, value, options);
  }
  template <class T>
  result<std::optional<T>> get(const entity_address<T>& of, const read_options& options = {}) const {
    return get<T>(of.actor, of.key, options);
  }

  /// The entries from `from` up to, but without, `to`, ordered as by key_value_store::scan(). It is not a
  /// snapshot: each instance is read at another moment.
  template <class Key = std::string, class Value = std::string>
  result<std::vector<std::pair<Key, Value>>>
  scan(std::string_view actor, const std::optional<std::type_identity_t<Key>>& from = {},
       const std::optional<std::type_identity_t<Key>>& to = {}, const read_options& options = {}) const {
    auto bound = [](const auto& key) { return key ? std::optional{std::string{encoded(*key)}} : std::nullopt; };
    auto rows = scan_encoded(actor, detail::key_kind_of<Key>, bound(from), bound(to), options);
    if (!rows)
      return fail(std::move(rows));
    std::vector<std::pair<Key, Value>> entries;
    for (const auto& [raw_key, raw_value] : *rows) {
      auto key = detail::decoded_reply<Key>(raw_key);
      auto value = key.and_then([&raw = raw_value](const auto&) { return detail::decoded_reply<Value>(raw); });
      if (!value)
        return fail(std::move(value));
      entries.emplace_back(std::move(*key), std::move(*value));
    }
    return entries;
  }

  /// The stores that have entries in any instance, sorted.
  result<std::vector<std::string>> stores(std::string_view actor, const read_options& options = {}) const;

  /// A CAF handle for one key, wherever its instance runs. It answers a std::string with the reply of an ask, and a
  /// caf::get_atom with the entity's encoded state, which is empty if there is none. Failures are caf::error.
  caf::actor entity(std::string_view actor, std::string_view key, const ask_options& options = {}) const;

protected:
  actor_calls() = default;
  void connect(std::shared_ptr<const cluster_access> access);

  std::shared_ptr<detail::registry_link> schemas_;

private:
  friend class detail::turn_hold;

  struct shared_caller;
  using encoded_row = std::pair<std::string, std::string>;
  using encoded_rows = std::vector<encoded_row>;

  template <class Key, class Value>
  result<encoded_row> encode(std::string_view actor, const Key& key, const Value& value,
                             const ask_options& options) const {
    if constexpr (detail::uses_registry<Key> || detail::uses_registry<Value>)
      return input_of(actor, options).and_then([&](const std::string& topic) {
        return detail::encode_record({schemas_, options.timeout}, topic, key, value);
      });
    else
      return encoded_row{encoded(key), encoded(value)};
  }
  result<std::string> input_of(std::string_view actor, const ask_options& options) const;

  /// Error: not_found, if the actor has stores, and none of its instances knows the one that `options` name.
  result<void> check_store(std::string_view actor, const read_options& options) const;
  void send(std::string_view actor, const encoded_row& row, std::string_view type, bool wants_reply,
            const ask_options& options, std::function<void(result<std::string>)> done) const;
  result<std::string> send_and_wait(std::string_view actor, const encoded_row& row, std::string_view type,
                                    bool wants_reply, const ask_options& options) const;
  result<std::optional<std::string>> get_encoded(std::string_view actor, std::string_view key,
                                                 const read_options& options) const;
  result<encoded_rows> scan_encoded(std::string_view actor, detail::key_kind kind,
                                    const std::optional<std::string>& from, const std::optional<std::string>& to,
                                    const read_options& options) const;

  std::shared_ptr<shared_caller> caller_;
  std::shared_ptr<worker::caf_turn> turn_; ///< of the context that it was created from
};

} // namespace troupe
