// What a handler can do: send records, keep state and set timers.
//
// Each call of a handler is atomic: if it throws, its sends and store changes are discarded. Use a context or a store
// only during a call. A violated limit or precondition throws, which fails that call. That, and a store entry or
// option that cannot be decoded, is not the fault of the record, so it never makes a dead letter.
#pragma once

#include <troupe/message.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <typeinfo>

namespace troupe {

namespace worker {
class call_state;
class state_table;
} // namespace worker

class context;

namespace detail {

/// Throws std::logic_error, for a mistake that is not the fault of the current record.
[[noreturn]] void reject_use(const context& in, const std::string& why);

class byte_store {
public:
  explicit byte_store(worker::state_table& table) : table_(&table) {}

  const std::string* find(std::string_view key) const;
  void set(std::string_view key, std::optional<std::string_view> value);
  std::vector<std::string> keys() const;
  std::size_t size() const;

  /// Decodes the key or the value of an entry.
  template <class T>
  T decode(std::string_view key, std::string_view data) const {
    try {
      return codec<T>::decode(data);
    } catch (...) {
      note_unreadable(key);
      throw;
    }
  }

private:
  void note_unreadable(std::string_view key) const;

  worker::state_table* table_;
};

template <class T>
using argument = std::conditional_t<std::is_same_v<T, std::string>, std::string_view, const T&>;

} // namespace detail

/// A key-value store in memory, private to one instance. Its changes are committed to the actor's changelog topic
/// together with the input offsets, and restored wherever the instance runs next.
template <class Key, class Value>
class key_value_store {
public:
  explicit key_value_store(worker::state_table& table) : bytes_(table) {}

  std::optional<Value> get(detail::argument<Key> key) const {
    const auto raw_key = encoded(key);
    const auto* found = bytes_.find(raw_key);
    return found ? std::optional<Value>{bytes_.decode<Value>(raw_key, *found)} : std::nullopt;
  }
  /// Throws std::length_error for an entry above 1,000,000 bytes, or if the stores would exceed store_max_bytes.
  void put(detail::argument<Key> key, detail::argument<Value> value) { bytes_.set(encoded(key), encoded(value)); }
  void erase(detail::argument<Key> key) { bytes_.set(encoded(key), std::nullopt); }
  std::size_t size() const { return bytes_.size(); }

  /// Calls visit(key, value) in the order of the encoded keys, which it copies and sorts. `visit` may change the store.
  template <class Visitor>
  void for_each(Visitor&& visit) const {
    for (const auto& key : bytes_.keys())
      if (const auto* value = bytes_.find(key))
        visit(bytes_.decode<Key>(key, key), bytes_.decode<Value>(key, *value));
  }

private:
  detail::byte_store bytes_;
};

/// A handle; copies refer to the same instance.
class context {
public:
  using timer_id = std::uint64_t;
  using timer_action = std::function<void(context&)>;

  context() = default;
  explicit context(std::shared_ptr<worker::call_state> state) : state_(std::move(state)) {}

  /// The input is committed only after the record is written. If the actor lists outputs, `topic` must be one of them.
  /// One call of a handler may send 64 MiB.
  void send(std::string_view topic, const outgoing_message& what);
  template <class Key, class Value>
  void send(std::string_view topic, const Key& key, const Value& value) {
    send(topic, {.key = encoded(key), .value = encoded(value)});
  }

  bool has_stores() const;
  /// The store with this name, which must not contain '/'. Not available in cluster::consume() or a queue.
  template <class Key, class Value>
  key_value_store<Key, Value>& store(std::string_view name) {
    using typed = key_value_store<Key, Value>;
    auto& slot = store_slot(name, typeid(typed));
    if (!slot)
      slot = std::make_shared<typed>(table(name));
    return *static_cast<typed*>(slot.get());
  }

  /// Timers run between records and wait while outputs are backed up. They end with their handler: set them in start().
  timer_id after(std::chrono::milliseconds delay, timer_action action);
  timer_id every(std::chrono::milliseconds period, timer_action action);
  void cancel(timer_id timer);
  /// Milliseconds since 1970; virtual in tests.
  std::int64_t now() const;

  /// The actor's name, or the consumer's group.
  const std::string& name() const;
  /// The partition that this instance reads of each input; 0 if there is only one instance. In a queue, its number.
  std::int32_t instance() const;
  bool is_exactly_once() const;
  const std::vector<std::string>& outputs() const;
  /// The `options` table of the [[actor]].
  const std::map<std::string, std::string, std::less<>>& options() const;
  template <class T = std::string>
  std::optional<T> option(std::string_view key) const {
    auto found = options().find(key);
    try {
      return found == options().end() ? std::nullopt : std::optional<T>{codec<T>::decode(found->second)};
    } catch (...) {
      note_unreadable_option(key);
      throw;
    }
  }

  /// With commit_policy::manual: commits the partition up to and including this record.
  void commit(const message& handled);
  /// Commits and ends the job after this call. In a placed actor, it stops this instance until it is restarted or
  /// moved.
  void stop();

  /// In a queue: when this call returns, its record is delivered again instead of accepted, up to the delivery limit.
  void release();
  /// In a queue: when this call returns, its record fails for good and goes to the dead-letter topic, if there is one.
  void reject();
  /// Gives this call another handler_timeout_ms from now. A queue worker renews the record's lock for that long.
  void renew();

private:
  friend void detail::reject_use(const context& in, const std::string& why);

  void note_unreadable_option(std::string_view key) const;
  std::shared_ptr<void>& store_slot(std::string_view name, const std::type_info& type);
  worker::state_table& table(std::string_view name);

  std::shared_ptr<worker::call_state> state_;
};

} // namespace troupe
