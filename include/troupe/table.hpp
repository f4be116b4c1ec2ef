// A topic as a table for lookups. See context::table().
#pragma once

#include <troupe/store.hpp>

namespace troupe {

namespace worker {
class shared_table;
}

namespace detail {

class byte_table {
public:
  byte_table(const worker::shared_table& table, worker::call_state& call) : table_(&table), call_(&call) {}

  std::optional<std::string> find(std::string_view key) const;
  std::size_t size() const;
  record_site site(bool is_key) const;
  /// Only in a catch block.
  void note_unreadable(std::string_view key) const;

private:
  const worker::shared_table* table_;
  worker::call_state* call_;
};

} // namespace detail

/// The latest value of each key, from all partitions of the topic. It changes at any time, also during a call.
template <class Key, class Value>
class table_view {
public:
  explicit table_view(detail::byte_table bytes) : bytes_(bytes) {}

  std::optional<Value> get(detail::argument<Key> key) const {
    const auto raw_key = detail::encoded_for(key, [this] { return bytes_.site(true); });
    const auto found = bytes_.find(raw_key);
    if (!found)
      return std::nullopt;
    try {
      return detail::decoded_from<Value>(*found, [this] { return bytes_.site(false); });
    } catch (...) {
      bytes_.note_unreadable(raw_key);
      throw;
    }
  }
  std::size_t size() const { return bytes_.size(); }

private:
  detail::byte_table bytes_;
};

} // namespace troupe
