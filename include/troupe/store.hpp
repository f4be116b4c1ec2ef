// The key-value stores of a handler. See context::store().
#pragma once

#include <troupe/codec.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace troupe {

namespace worker {
class call_state;
class state_table;
} // namespace worker

struct put_options {
  /// The entry is erased this long after now, by the wall clock. Nothing: never.
  std::optional<std::chrono::milliseconds> ttl{};
};

namespace detail {

enum class key_kind : std::uint8_t { bytes, integer, real };

template <class Key>
constexpr auto key_kind_of = std::is_floating_point_v<Key>                           ? key_kind::real
                             : std::is_integral_v<Key> && !std::is_same_v<Key, bool> ? key_kind::integer
                                                                                     : key_kind::bytes;

template <class T>
concept keeps_unknown_fields = requires(const std::string& data) {
  codec<T>::with_unknown_fields(data, data, data);
};

class byte_store {
public:
  using visitor = std::function<bool(std::string_view key, std::string_view value)>;

  explicit byte_store(worker::state_table& table, const worker::call_state* call = nullptr)
      : table_(&table), call_(call) {}

  const std::string* find(std::string_view key) const;
  /// Without options, the key keeps its expiry time.
  void set(std::string_view key, std::optional<std::string_view> value,
           const std::optional<put_options>& options = put_options{});
  std::vector<std::string> keys() const;
  std::size_t size() const;
  /// Until `visit` returns false. Its views are valid until it changes the store.
  void scan(key_kind kind, std::optional<std::string_view> from, std::optional<std::string_view> to,
            std::string_view prefix, const visitor& visit) const;

  /// Decodes the key or the value of an entry.
  template <class T>
  T decode(std::string_view key, std::string_view data) const {
    try {
      return codec_of<T>::decode(data);
    } catch (...) {
      note_unreadable(key);
      throw;
    }
  }

  /// The bytes to store for `value` in place of `stored`, which may be null. They keep the fields of `stored` that T
  /// does not have, if its codec can tell.
  template <class T>
  std::string encode(const T& value, [[maybe_unused]] const std::string* stored) const {
    std::string data{encoded(value)};
    if constexpr (keeps_unknown_fields<T>)
      if (stored && data != *stored && !is_migrating())
        if (auto known = known_part<T>(*stored); known != *stored)
          return codec<T>::with_unknown_fields(data, *stored, known);
    return data;
  }

  /// Returns `data`. Throws std::invalid_argument if it is no T, because every later call that reads it would fail.
  template <class T>
  std::string_view readable([[maybe_unused]] std::string_view key, std::string_view data) const {
    if constexpr (!std::is_arithmetic_v<T> && !std::is_same_v<T, std::string> && requires { codec<T>::decode(data); }) {
      try {
        (void)codec<T>::decode(data);
      } catch (const std::exception& thrown) {
        refuse_unreadable(key, thrown);
      }
    }
    return data;
  }

private:
  /// What is left of `stored` after T has read and written it. A value of another type is replaced whole.
  template <class T>
  static std::string known_part(const std::string& stored) {
    try {
      return codec<T>::encode(codec<T>::decode(stored));
    } catch (const std::exception&) {
      return stored;
    }
  }

  bool is_migrating() const;
  void note_unreadable(std::string_view key) const;
  [[noreturn]] void refuse_unreadable(std::string_view key, const std::exception& why) const;

  worker::state_table* table_;
  const worker::call_state* call_;
};

template <class T>
using argument = std::conditional_t<std::is_same_v<T, std::string>, std::string_view, const T&>;

} // namespace detail

/// A key-value store, private to one instance. Its changes are committed to the actor's changelog topic together with
/// the input offsets, and restored wherever the instance runs next.
template <class Key, class Value>
class key_value_store {
public:
  explicit key_value_store(worker::state_table& table, const worker::call_state* call = nullptr)
      : bytes_(table, call) {}

  std::optional<Value> get(detail::argument<Key> key) const { return find(encoded(key)); }
  /// Throws std::length_error for an entry above 1,000,000 bytes, or if store_max_bytes is a limit and the stores
  /// would exceed it, and std::invalid_argument for a value that its codec cannot decode again.
  void put(detail::argument<Key> key, detail::argument<Value> value) { write(encoded(key), value, put_options{}); }
  void put(detail::argument<Key> key, detail::argument<Value> value, const put_options& options) {
    write(encoded(key), value, options);
  }
  /// Calls change(Value&) on the key's value, or on Value{}, then stores and returns the result. Without options, the
  /// entry keeps its expiry time.
  template <std::invocable<Value&> Change>
  Value update(detail::argument<Key> key, Change&& change) {
    return change_entry(encoded(key), change, std::nullopt);
  }
  template <std::invocable<Value&> Change>
  Value update(detail::argument<Key> key, Change&& change, const put_options& options) {
    return change_entry(encoded(key), change, options);
  }
  void erase(detail::argument<Key> key) { bytes_.set(encoded(key), std::nullopt); }
  std::size_t size() const { return bytes_.size(); }

  /// Calls visit(key, value) in ascending order: numeric for numbers, else that of the encoded bytes. `visit` may
  /// return false to stop. It may change the store, and then sees the keys that it adds after the current one.
  template <class Visitor>
  void scan(Visitor&& visit) const {
    scan_encoded(std::nullopt, std::nullopt, {}, visit);
  }
  /// From `from` up to, but without, `to`.
  template <class Visitor>
  void scan(detail::argument<Key> from, detail::argument<Key> to, Visitor&& visit) const {
    scan_encoded(encoded(from), encoded(to), {}, visit);
  }
  template <class Visitor>
  void scan_from(detail::argument<Key> from, Visitor&& visit) const {
    scan_encoded(encoded(from), std::nullopt, {}, visit);
  }
  /// The keys whose encoded bytes start with `prefix`.
  template <class Visitor>
  void scan_prefix(std::string_view prefix, Visitor&& visit) const {
    static_assert(kind == detail::key_kind::bytes, "numbers have no prefix: use scan(from, to, visit)");
    scan_encoded(prefix, std::nullopt, prefix, visit);
  }

  /// Calls visit(key, value) in the order of the encoded keys, which it copies and sorts. `visit` may change the store.
  template <class Visitor>
  void for_each(Visitor&& visit) const {
    for (const auto& key : bytes_.keys())
      if (const auto* value = bytes_.find(key))
        visit(bytes_.decode<Key>(key, key), bytes_.decode<Value>(key, *value));
  }

private:
  static constexpr auto kind = detail::key_kind_of<Key>;

  std::optional<Value> find(std::string_view key) const {
    const auto* found = bytes_.find(key);
    return found ? std::optional<Value>{bytes_.decode<Value>(key, *found)} : std::nullopt;
  }

  template <class Change>
  Value change_entry(std::string_view key, Change& change, const std::optional<put_options>& options) {
    auto value = find(key).value_or(Value{});
    change(value);
    write(key, value, options);
    return value;
  }

  void write(std::string_view key, detail::argument<Value> value, const std::optional<put_options>& options) {
    if constexpr (std::is_same_v<Value, std::string>) {
      bytes_.set(key, value, options);
    } else {
      const auto data = bytes_.encode(value, detail::keeps_unknown_fields<Value> ? bytes_.find(key) : nullptr);
      bytes_.set(key, bytes_.readable<Value>(key, data), options);
    }
  }

  template <class Visitor>
  void scan_encoded(std::optional<std::string_view> from, std::optional<std::string_view> to, std::string_view prefix,
                    Visitor& visit) const {
    bytes_.scan(kind, from, to, prefix, [&](std::string_view raw_key, std::string_view raw_value) {
      auto key = bytes_.decode<Key>(raw_key, raw_key);
      auto value = bytes_.decode<Value>(raw_key, raw_value);
      if constexpr (std::is_void_v<std::invoke_result_t<Visitor&, Key, Value>>) {
        visit(std::move(key), std::move(value));
        return true;
      } else {
        return static_cast<bool>(visit(std::move(key), std::move(value)));
      }
    });
  }

  detail::byte_store bytes_;
};

} // namespace troupe
