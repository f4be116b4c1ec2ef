#include "runtime/worker/crash_mark.hpp"

#include "runtime/base/crc32c.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace troupe::worker {

namespace {

struct mark_word {
  std::string_view name;
  std::int64_t crash_mark::*member;
  std::int64_t most;
};

constexpr std::string_view skip_word = "skip";
constexpr std::int64_t mark_count_max = 1'000'000;
constexpr std::array<mark_word, 11> mark_words{{{"starts", &crash_mark::starts, mark_count_max},
                                                {"faults", &crash_mark::faults, mark_count_max},
                                                {"epoch", &crash_mark::epoch, INT64_MAX},
                                                {"suspect", &crash_mark::suspect, INT64_MAX},
                                                {"crashes", &crash_mark::crashes, mark_count_max},
                                                {"signal", &crash_mark::signal, mark_count_max},
                                                {"trying", &crash_mark::trying, INT64_MAX},
                                                {"unread", &crash_mark::unread, 1},
                                                {"time", &crash_mark::time, INT64_MAX},
                                                {"reset", &crash_mark::reset, INT64_MAX},
                                                {"renamed", &crash_mark::renamed, INT64_MAX}}};

void read_mark_word(std::string_view word, crash_mark& into) {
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
  for (const auto& known : mark_words)
    if (known.name == name)
      into.*known.member = std::min(number, known.most);
}

} // namespace

std::int64_t name_hash(std::string_view actor) { return std::int64_t{crc32c(actor)} + 1; }

crash_mark parse_crash_mark(std::string_view metadata) {
  crash_mark mark;
  for (auto space = metadata.find(' '); space != std::string_view::npos;) {
    metadata.remove_prefix(space + 1);
    space = metadata.find(' ');
    read_mark_word(metadata.substr(0, space), mark);
  }
  return mark;
}

std::string to_words(const crash_mark& mark) {
  static const crash_mark defaults;
  std::string words;
  auto add = [&](std::string_view name, std::int64_t number) {
    words.append(" ").append(name).append("=").append(std::to_string(number));
  };
  for (const auto& known : mark_words)
    if (mark.*known.member != defaults.*known.member)
      add(known.name, mark.*known.member);
  for (auto record_offset : mark.skip)
    add(skip_word, record_offset);
  return words;
}

} // namespace troupe::worker
