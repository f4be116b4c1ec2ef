#include "runtime/base/near_word.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <tuple>
#include <utility>

namespace troupe {

namespace {

/// People write "log.retention.ms" and "log_retention_ms".
char folded(char c) {
  if (c == '.' || c == '-')
    return '_';
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

constexpr std::size_t longest_word = 128;

/// Insertions, deletions, replacements and swaps of neighbours that turn one word into the other, both of
/// which have at most longest_word letters. Strangers may ask, and often: it takes no memory.
std::size_t edit_distance(std::string_view a, std::string_view b) {
  using row = std::array<std::size_t, longest_word + 1>;
  row rows[3]; // those of the letter before the last one, of the last one, and of this one
  auto *before = &rows[0], *last = &rows[1], *now = &rows[2];
  for (std::size_t j = 0; j <= b.size(); ++j)
    (*now)[j] = j;
  for (std::size_t i = 1; i <= a.size(); ++i) {
    std::swap(before, last);
    std::swap(last, now);
    (*now)[0] = i;
    for (std::size_t j = 1; j <= b.size(); ++j) {
      auto same = folded(a[i - 1]) == folded(b[j - 1]);
      auto cost = std::min({(*last)[j] + 1, (*now)[j - 1] + 1, (*last)[j - 1] + (same ? 0 : 1)});
      if (i > 1 && j > 1 && folded(a[i - 1]) == folded(b[j - 2]) && folded(a[i - 2]) == folded(b[j - 1]))
        cost = std::min(cost, (*before)[j - 2] + 1);
      (*now)[j] = cost;
    }
  }
  return (*now)[b.size()];
}

struct name_unit {
  bool is_time;
  std::int64_t factor;                       ///< microseconds or bytes
  std::array<std::string_view, 5> spellings; ///< the first is used in messages
};

constexpr name_unit name_units[] = {
    {true, 1, {"microseconds", "micros", "us"}},
    {true, 1'000, {"milliseconds", "millis", "msec", "msecs", "ms"}},
    {true, 1'000'000, {"seconds", "secs", "sec", "s"}},
    {true, 60'000'000, {"minutes", "mins", "min"}},
    {true, 3'600'000'000, {"hours", "hrs", "hr", "h"}},
    {true, 86'400'000'000, {"days", "day", "d"}},
    {true, 604'800'000'000, {"weeks", "w"}},
    {false, 1, {"bytes"}},
    {false, 1'000, {"kilobytes", "kb", "kbytes"}},
    {false, 1'000'000, {"megabytes", "mb", "mbytes"}},
    {false, 1'000'000'000, {"gigabytes", "gb", "gbytes"}},
    {false, 1'000'000'000'000, {"terabytes", "tb", "tbytes"}},
    {false, 1LL << 10, {"kib"}},
    {false, 1LL << 20, {"mib"}},
    {false, 1LL << 30, {"gib"}},
    {false, 1LL << 40, {"tib"}},
};

bool same_letter(char a, char b) { return folded(a) == folded(b); }

const name_unit* find_name_unit(std::string_view word, bool allows_typo) {
  constexpr std::size_t shortest_with_typo = 5;
  const name_unit* mistyped = nullptr;
  for (auto& unit : name_units) {
    for (auto spelling : unit.spellings)
      if (!word.empty() && std::equal(word.begin(), word.end(), spelling.begin(), spelling.end(), same_letter))
        return &unit;
    if (allows_typo && unit.spellings[0].size() >= shortest_with_typo && edit_distance(word, unit.spellings[0]) == 1)
      mistyped = &unit;
  }
  return mistyped;
}

/// "log.retention" and hours for "log.retention.hours".
struct split_name {
  split_name(std::string_view name, bool allows_typo) : whole(name), stem(name) {
    auto separator = name.find_last_of("._-");
    if (separator == name.npos || name.substr(0, separator).ends_with("per")) // a rate is not a time
      return;
    last_word = name.substr(separator + 1);
    unit = find_name_unit(last_word, allows_typo);
    if (unit)
      stem = name.substr(0, separator);
  }

  std::string_view whole;
  std::string_view stem;
  std::string_view last_word;
  const name_unit* unit = nullptr;
};

/// The edit distance, if `typed` is `known` with a typo or a large part of it.
std::optional<std::size_t> name_distance(std::string_view typed, std::string_view known) {
  constexpr std::size_t typos_max = 2;
  auto difference = std::max(typed.size(), known.size()) - std::min(typed.size(), known.size());
  if (difference <= typos_max)
    if (auto distance = edit_distance(typed, known); distance <= typos_max)
      return distance;
  if (typed.size() >= 4 && typed.size() * 4 >= known.size()
      && std::search(known.begin(), known.end(), typed.begin(), typed.end(), same_letter) != known.end())
    return difference;
  return std::nullopt;
}

std::optional<std::size_t> name_distance(const split_name& typed, const split_name& known) {
  if (typed.unit)
    return known.unit && known.unit->is_time == typed.unit->is_time ? name_distance(typed.stem, known.stem)
                                                                    : std::nullopt;
  auto distance = name_distance(typed.whole, known.whole);
  return distance ? distance : name_distance(typed.whole, known.stem);
}

/// Empty unless the result is a whole number. -1 means "no limit" in every unit.
std::string convert_value(std::string_view value, const name_unit& from, const name_unit& to) {
  std::int64_t number = 0;
  auto [end, problem] = std::from_chars(value.data(), value.data() + value.size(), number);
  if (problem != std::errc{} || end != value.data() + value.size())
    return {};
  if (number == -1)
    return "-1";
  if (number < 0 || __builtin_mul_overflow(number, from.factor, &number) || number % to.factor != 0)
    return {};
  return std::to_string(number / to.factor);
}

} // namespace

std::string option_hint::question(std::string_view quote) const {
  std::string text = "did you mean ";
  text.append(quote).append(name).append(value.empty() ? "" : "=").append(value).append(quote).append("?");
  if (!unit.empty())
    text.append(" Its value is in ").append(unit);
  return text;
}

option_hint suggest_option(std::string_view name, std::string_view value,
                           const std::vector<std::string_view>& candidates) {
  if (name.size() > longest_word)
    return {};
  split_name typed{name, true};
  std::string_view best;
  std::tuple best_rank{longest_word, true};
  for (auto candidate : candidates) {
    split_name known{candidate, false};
    auto distance = candidate.size() > longest_word ? std::nullopt : name_distance(typed, known);
    if (std::tuple rank{distance.value_or(0), known.unit != typed.unit}; distance && rank < best_rank) {
      best = candidate;
      best_rank = rank;
    }
  }
  split_name meant{best, false};
  option_hint hint{best, {}, {}};
  auto is_cut_short = !typed.unit && !typed.last_word.empty() && meant.last_word.starts_with(typed.last_word);
  if (!meant.unit || meant.unit == typed.unit || is_cut_short)
    return hint;
  if (typed.unit)
    hint.value = convert_value(value, *typed.unit, *meant.unit);
  if (hint.value.empty())
    hint.unit = meant.unit->spellings[0];
  return hint;
}

std::string_view near_word(std::string_view word, const std::vector<std::string_view>& candidates) {
  std::string_view best;
  // A third of the letters may be wrong; a longer word that contains all of this one is near as well.
  auto best_distance = std::max<std::size_t>(word.size() / 3, 2) + 1;
  if (word.size() > longest_word)
    return best;
  for (auto candidate : candidates) {
    auto longer = std::max(word.size(), candidate.size());
    if (longer > longest_word || longer - std::min(word.size(), candidate.size()) >= best_distance)
      continue;
    auto distance = edit_distance(word, candidate);
    if (distance < best_distance) {
      best = candidate;
      best_distance = distance;
    }
  }
  if (!best.empty() || word.size() < 4)
    return best;
  for (auto candidate : candidates)
    if (candidate.find(word) != std::string_view::npos)
      return candidate;
  return {};
}

} // namespace troupe
