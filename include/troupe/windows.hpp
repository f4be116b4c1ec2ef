// Aggregates by key and event time. Declare them as members of a handler, which gets each window once it has closed:
//
//     struct page_views {
//       troupe::windows<std::int64_t> views{"views", troupe::tumbling{1min}, {.grace = 10s, .late = "late-views"}};
//
//       void operator()(const troupe::message& view, troupe::context& context) {
//         views.update(view, context, [](auto& count) { ++count; });
//       }
//       void closed(const troupe::window& minute, troupe::context& context) {
//         context.send("views-per-minute", minute.key(), minute.value());
//       }
//     };
//
// Open windows are part of the instance's stores.
#pragma once

#include <troupe/context.hpp>

namespace troupe {

/// Windows of `size` that start every `advance`, at multiples of it since 1970. At most 10,000 may overlap.
struct hopping {
  std::chrono::milliseconds size;
  std::chrono::milliseconds advance;
};

/// Windows of `size`, one after the other.
struct tumbling {
  std::chrono::milliseconds size;

  operator hopping() const { return {size, size}; }
};

struct window_options {
  /// How far the watermark must pass a window's end before the window closes.
  std::chrono::milliseconds grace{0};
  /// After this long without input, the watermark follows the clock, so that the last windows close. 0: never.
  std::chrono::milliseconds idle{0};
  /// The topic for records whose windows have all closed. Empty: they become dead letters.
  std::string late{};
};

namespace detail {

class byte_windows {
public:
  using aggregator = std::function<std::string(const byte_store& from, const std::vector<std::string>& values)>;
  /// The start and the end of each window.
  using bounds = std::vector<std::pair<std::int64_t, std::int64_t>>;

  /// Without `advance`: sessions. Throws std::invalid_argument for a time that is out of range.
  byte_windows(std::string name, std::chrono::milliseconds size, std::optional<std::chrono::milliseconds> advance,
               window_options options);

  /// `given` replaces the windows that the size and the advance imply.
  bool add(std::string_view key, const message& input, context& in, const aggregator& aggregate,
           const bounds& given = {}) const;
  void apply_options(context& in) const;
  /// The idle time then applies only while the records are live, so that a pause in an import closes no window.
  void idle_only_when_live() { idles_only_when_live_ = true; }
  void visit_open(std::string_view key, context& in, const std::function<void(const window&)>& visit) const;

private:
  std::string name_;
  std::string table_name_;
  std::int64_t size_ms_;
  std::int64_t advance_ms_;
  window_options options_;
  bool idles_only_when_live_ = false;
};

template <class Value>
class typed_windows {
public:
  /// Calls visit(const troupe::window&) for each open window of `key`, by start.
  template <class Key>
  void for_each_open(const Key& key, context& in, const std::function<void(const window&)>& visit) const {
    bytes_.visit_open(encoded(key), in, visit);
  }
  /// Call it in start() to apply a changed `grace` or `idle` to the open windows. Otherwise the next update() does
  /// that.
  void apply_options(context& in) const { bytes_.apply_options(in); }

protected:
  explicit typed_windows(byte_windows bytes) : bytes_(std::move(bytes)) {}

  template <class Change, class Merge>
  bool add(std::string_view key, const message& input, context& in, Change& change, const Merge& merge) const {
    return bytes_.add(key, input, in, [&](const byte_store& from, const std::vector<std::string>& values) {
      auto value = values.empty() ? Value{} : from.decode<Value>(key, values.front());
      for (std::size_t i = 1; i < values.size(); ++i)
        merge(value, from.decode<Value>(key, values[i]));
      change(value);
      auto data = from.encode(value, values.empty() ? nullptr : &values.front());
      from.readable<Value>(key, data);
      return data;
    });
  }

private:
  byte_windows bytes_;
};

} // namespace detail

/// Tumbling or hopping windows.
template <class Value>
class windows : public detail::typed_windows<Value> {
public:
  windows(std::string name, hopping shape, window_options options = {})
      : detail::typed_windows<Value>({std::move(name), shape.size, shape.advance, std::move(options)}) {}

  /// Calls change(Value&) for each open window of the current record and its key. False if no window takes the record.
  /// Throws std::out_of_range if the record has no time, or one that is more than an hour ahead of the clock.
  template <std::invocable<Value&> Change>
  bool update(const message& input, context& in, Change&& change) const {
    return update(input.key(), input, in, change);
  }
  /// By another key. Each instance has its own windows, so all records of that key must reach the same one.
  template <class Key, std::invocable<Value&> Change>
  bool update(const Key& key, const message& input, context& in, Change&& change) const {
    return this->add(encoded(key), input, in, change, [](Value&, const Value&) {});
  }
};

/// The records of a key that are at most `gap` apart.
template <class Value>
class sessions : public detail::typed_windows<Value> {
public:
  using merger = std::function<void(Value& earlier, const Value& later)>;

  /// `merge` combines two sessions that a record has joined.
  sessions(std::string name, std::chrono::milliseconds gap, merger merge, window_options options = {})
      : detail::typed_windows<Value>({std::move(name), gap, std::nullopt, std::move(options)}),
        merge_(std::move(merge)) {}

  /// As windows::update().
  template <std::invocable<Value&> Change>
  bool update(const message& input, context& in, Change&& change) const {
    return update(input.key(), input, in, change);
  }
  template <class Key, std::invocable<Value&> Change>
  bool update(const Key& key, const message& input, context& in, Change&& change) const {
    return this->add(encoded(key), input, in, change, merge_);
  }

private:
  merger merge_;
};

} // namespace troupe
