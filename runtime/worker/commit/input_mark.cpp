#include "runtime/worker/commit/input_mark.hpp"

#include "runtime/base/crc32c.hpp"
#include "runtime/base/strings.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace troupe::worker {

namespace {

struct mark_word {
  std::string_view name;
  std::int64_t input_mark::*member;
  std::int64_t most;
};

constexpr std::string_view skip_word = "skip";
constexpr std::string_view call_word = "call";
constexpr std::string_view cut_word = "cut";
constexpr std::int64_t mark_count_max = 1'000'000;
constexpr std::array<mark_word, 31> mark_words{{{"starts", &input_mark::starts, mark_count_max},
                                                {"faults", &input_mark::faults, mark_count_max},
                                                {"epoch", &input_mark::epoch, INT64_MAX},
                                                {"suspect", &input_mark::suspect, INT64_MAX},
                                                {"crashes", &input_mark::crashes, mark_count_max},
                                                {"signal", &input_mark::signal, mark_count_max},
                                                {"trying", &input_mark::trying, INT64_MAX},
                                                {"unread", &input_mark::unread, 1},
                                                {"time", &input_mark::time, INT64_MAX},
                                                {"reset", &input_mark::reset, INT64_MAX},
                                                {"timer", &input_mark::timer, INT64_MAX},
                                                {"skip_timer", &input_mark::skip_timer, INT64_MAX},
                                                {"answered", &input_mark::answered, INT64_MAX},
                                                {"renamed", &input_mark::renamed, INT64_MAX},
                                                {"seen", &input_mark::seen, INT64_MAX},
                                                {"leap", &input_mark::leap, INT64_MAX},
                                                {"events", &input_mark::events, 1},
                                                {"closed", &input_mark::closed, INT64_MAX - 1},
                                                {"shared", &input_mark::shared, 1},
                                                {"reached", &input_mark::reached, INT64_MAX},
                                                {"close", &input_mark::close, INT64_MAX},
                                                {"open_start", &input_mark::open_start, INT64_MAX},
                                                {"open_end", &input_mark::open_end, INT64_MAX},
                                                {"dropped", &input_mark::dropped, INT64_MAX},
                                                {"dropped_epoch", &input_mark::dropped_epoch, INT64_MAX},
                                                {"lone", &input_mark::lone, INT64_MAX},
                                                {"held", &input_mark::held, INT64_MAX},
                                                {"held_at", &input_mark::held_at, INT64_MAX / 2},
                                                {"direct", &input_mark::direct, 1},
                                                {"cycled", &input_mark::cycled, INT64_MAX},
                                                {"floor", &input_mark::floor, INT64_MAX}}};
constexpr std::array numbered_words{std::pair{std::string_view{"ask"}, &input_mark::failed_asks},
                                    std::pair{std::string_view{"was"}, &input_mark::former_names},
                                    std::pair{std::string_view{"in"}, &input_mark::lanes}};

void read_mark_word(std::string_view word, input_mark& into) {
  auto equals = word.find('=');
  if (equals == std::string_view::npos)
    return;
  std::int64_t number = 0;
  auto [end, code] = std::from_chars(word.data() + equals + 1, word.data() + word.size(), number);
  if (code != std::errc{} || end != word.data() + word.size() || number < 0)
    return;
  auto name = word.substr(0, equals);
  if (name == skip_word && into.skip.size() < skips_max)
    into.skip.insert(number);
  if (name == call_word && into.calls.size() < crashed_calls_max)
    into.calls[number / mark_count_max] = number % mark_count_max;
  if (name.starts_with(cut_word))
    if (const auto stage = strings::to_number<std::int32_t>(name.substr(cut_word.size())))
      into.cuts[*stage] = number;
  for (const auto& [prefix, member] : numbered_words)
    if (name.starts_with(prefix))
      if (const auto key = strings::to_number<std::int64_t>(name.substr(prefix.size())); key && *key >= 0)
        (into.*member)[*key] = number;
  for (const auto& known : mark_words)
    if (known.name == name)
      into.*known.member = std::min(number, known.most);
}

} // namespace

std::int64_t name_hash(std::string_view actor) { return std::int64_t{crc32c(actor)} + 1; }

bool input_mark::has_failed_ask(std::int64_t record_offset) const {
  const auto next = failed_asks.upper_bound(record_offset);
  return next != failed_asks.begin() && record_offset - std::prev(next)->first < std::prev(next)->second;
}

bool input_mark::was_named(std::string_view name, std::int64_t record_offset) const {
  const auto found = former_names.find(name_hash(name));
  return found != former_names.end() && record_offset < found->second;
}

input_mark parse_input_mark(std::string_view metadata) {
  input_mark mark;
  for (auto space = metadata.find(' '); space != std::string_view::npos;) {
    metadata.remove_prefix(space + 1);
    space = metadata.find(' ');
    read_mark_word(metadata.substr(0, space), mark);
  }
  return mark;
}

std::string to_words(const input_mark& mark) {
  static const input_mark defaults;
  std::string words;
  auto add = [&](std::string_view name, std::int64_t number) {
    words.append(" ").append(name).append("=").append(std::to_string(number));
  };
  for (const auto& known : mark_words)
    if (mark.*known.member != defaults.*known.member)
      add(known.name, mark.*known.member);
  for (auto record_offset : mark.skip)
    add(skip_word, record_offset);
  for (const auto& [hash, crashes] : mark.calls)
    add(call_word, hash * mark_count_max + crashes);
  for (const auto& [stage, cut] : mark.cuts)
    add(std::string{cut_word} + std::to_string(stage), cut);
  for (const auto& [prefix, member] : numbered_words)
    for (const auto& [key, number] : mark.*member)
      add(std::string{prefix} + std::to_string(key), number);
  return words;
}

} // namespace troupe::worker
