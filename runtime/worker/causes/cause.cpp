#include "runtime/worker/causes/cause.hpp"

#include "runtime/base/crc32c.hpp"
#include "runtime/base/strings.hpp"

#include <algorithm>
#include <array>

namespace troupe::worker {

namespace {

constexpr std::array<std::string_view, 5> cause_kind_names{"none", "record", "timer", "call", "window"};
/// That of a topic, which is longer than that of an actor.
constexpr std::size_t cause_name_max_bytes = 249;
/// Three numbers of up to 20 characters, each after a space.
constexpr std::size_t three_numbers_max_bytes = 63;

void append_three_numbers(std::string& out, const std::array<std::int64_t, 3>& numbers) {
  std::array<char, three_numbers_max_bytes + 1> text{};
  auto* end = text.data();
  for (const auto number : numbers) {
    *end++ = ' ';
    end = std::to_chars(end, text.data() + three_numbers_max_bytes, number).ptr;
  }
  out.append(text.data(), static_cast<std::size_t>(end - text.data()));
}

/// Removes the first word from `text`, with the space after it.
std::string_view take_cause_word(std::string_view& text) {
  const auto word = text.substr(0, text.find(' '));
  text.remove_prefix(std::min(text.size(), word.size() + 1));
  return word;
}

bool is_cause_name(std::string_view name) {
  constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  return !name.empty() && name.size() <= cause_name_max_bytes && name.find_first_not_of(allowed) == name.npos;
}

std::optional<cause_position> parse_cause_position(std::string_view text) {
  const auto topic = take_cause_word(text);
  const auto partition = strings::to_number<std::int32_t>(take_cause_word(text));
  const auto offset = strings::to_number<std::int64_t>(take_cause_word(text));
  const auto timestamp_ms = strings::to_number<std::int64_t>(text);
  if (!is_cause_name(topic) || !partition || !offset || !timestamp_ms || *partition < 0 || *offset < 0)
    return std::nullopt;
  return cause_position{std::string{topic}, *partition, *offset, *timestamp_ms};
}

std::optional<window_range> parse_window_range(std::string_view text) {
  const auto start_ms = strings::to_number<std::int64_t>(take_cause_word(text));
  const auto end_ms = strings::to_number<std::int64_t>(take_cause_word(text));
  const auto digest = strings::to_number<std::uint32_t>(text);
  if (!start_ms || !end_ms || !digest || *start_ms < 0 || *end_ms < *start_ms)
    return std::nullopt;
  return window_range{*start_ms, *end_ms, *digest};
}

} // namespace

bool window_range::contains(std::string_view key, std::int64_t time_ms) const {
  return time_ms >= start_ms && time_ms < end_ms && worker::key_digest(key) == key_digest;
}

std::uint32_t key_digest(std::string_view key) { return crc32c(key); }

std::string_view name_of(cause_kind kind) { return cause_kind_names.at(static_cast<std::size_t>(kind)); }

void append_position(std::string& out, std::string_view topic, std::int32_t partition, std::int64_t offset,
                     std::int64_t timestamp_ms) {
  out += topic;
  append_three_numbers(out, {partition, offset, timestamp_ms});
}

std::string encode_reason(const cause_reason& reason) {
  if (reason.kind == cause_kind::none)
    return {};
  std::string text{name_of(reason.kind)};
  const auto& at = reason.record;
  if (reason.has_record())
    append_position(text.append(1, ' '), at.topic, at.partition, at.offset, at.timestamp_ms);
  else
    append_three_numbers(text, {reason.window.start_ms, reason.window.end_ms, reason.window.key_digest});
  return text;
}

std::string encode_cause(const cause& what) {
  auto text = what.actor + ' ' + std::to_string(what.version);
  if (what.reason.kind != cause_kind::none)
    text += ' ' + encode_reason(what.reason);
  return text;
}

std::optional<cause_reason> parse_reason(std::string_view text) {
  if (text.empty())
    return cause_reason{};
  const auto word = take_cause_word(text);
  if (word == name_of(cause_kind::window)) {
    const auto range = parse_window_range(text);
    if (!range)
      return std::nullopt;
    return cause_reason{.kind = cause_kind::window, .window = *range};
  }
  auto position = parse_cause_position(text);
  for (const auto kind : {cause_kind::record, cause_kind::timer, cause_kind::call})
    if (position && word == name_of(kind))
      return cause_reason{.kind = kind, .record = std::move(*position)};
  return std::nullopt;
}

std::optional<cause> parse_cause(std::string_view text) {
  const auto actor = take_cause_word(text);
  const auto version = strings::to_number<std::int64_t>(take_cause_word(text));
  auto reason = parse_reason(text);
  if (!is_cause_name(actor) || !version || !reason)
    return std::nullopt;
  return cause{std::string{actor}, *version, std::move(*reason)};
}

} // namespace troupe::worker
