#include "runtime/worker/commit/input_mark.hpp"

#include "runtime/base/crc32c.hpp"
#include "runtime/base/strings.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace troupe::worker {

namespace {

constexpr std::string_view skip_word = "skip";
constexpr std::string_view call_word = "call";
constexpr std::string_view incarnation_word = "of";
constexpr std::string_view cut_word = "cut";
constexpr std::int64_t mark_count_max = 1'000'000;

/// Calls word(name, member) or word(name, member, largest value) for each member that is one number, in the order in
/// which they are written. `window` stands in for time_mark::next_window, which takes two words.
template <class Mark, class Window, class Visit>
void for_each_word(Mark& mark, Window& window, const Visit& word) {
  word("starts", mark.starts, mark_count_max);
  word("faults", mark.faults, mark_count_max);
  word("epoch", mark.epoch);
  word("suspect", mark.suspect);
  word("crashes", mark.crashes, mark_count_max);
  word("signal", mark.signal, mark_count_max);
  word("trying", mark.trying);
  word("unread", mark.unread);
  word("time", mark.older_latest);
  word("reset", mark.reset);
  word("timer", mark.timer);
  word("skip_timer", mark.skip_timer);
  word("answered", mark.answered);
  word("renamed", mark.renamed);
  word("repeats", mark.repeats_end);
  word("begins", mark.state_begins);
  word("parts", mark.first_partitions);
  word("seen", mark.time.latest);
  word("leap", mark.time.leap);
  word("events", mark.time.has_record_events);
  word("closed", mark.time.closed_until, INT64_MAX - 1);
  word("shared", mark.time.is_shared);
  word("reached", mark.time.source_reached);
  word("close", mark.time.close_request);
  word("open_start", window.start);
  word("open_end", window.end);
  word("dropped", mark.time.dropped_late_records);
  word("dropped_epoch", mark.time.dropped_epoch);
  word("lone", mark.time.lone_while);
  word("held", mark.time.held_since);
  word("held_at", mark.time.committed_at, INT64_MAX / 2);
  word("direct", mark.time.is_direct);
  word("cycled", mark.time.cycling_since);
  word("floor", mark.time.output_floor);
  word("turns", mark.time.turns.count, INT64_MAX / 2);
  word("turns_from", mark.time.turns.forgotten);
  word("turned", mark.time.turns.earliest);
}

struct window_words {
  std::optional<event_instant> start{};
  std::optional<event_instant> end{};
};

/// The number to write for a member; nothing if its word is left out. Only an offset can be a stored 0.
std::optional<std::int64_t> number_for(std::optional<std::int64_t> record_offset) { return record_offset; }
std::optional<std::int64_t> number_for(std::int64_t count) { return count != 0 ? std::optional{count} : std::nullopt; }
template <class Clock>
std::optional<std::int64_t> number_for(std::optional<named<Clock, std::int64_t>> time) {
  return number_for(to_ms(time).value_or(0));
}

template <class Member>
void set_member(Member& member, std::int64_t number) {
  member = static_cast<Member>(number);
}
template <class Clock>
void set_member(std::optional<named<Clock, std::int64_t>>& time, std::int64_t number) {
  time = to_instant<named<Clock, std::int64_t>>(number_for(number));
}

constexpr std::array numbered_words{std::pair{std::string_view{"ask"}, &input_mark::failed_asks},
                                    std::pair{std::string_view{"was"}, &input_mark::former_names},
                                    std::pair{std::string_view{"in"}, &input_mark::lanes}};

void read_mark_word(std::string_view word, input_mark& into, window_words& window) {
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
  if (name == incarnation_word && into.incarnations.size() < incarnations_max)
    into.incarnations.insert(number);
  if (name == call_word && into.calls.size() < crashed_calls_max)
    into.calls[number / mark_count_max] = number % mark_count_max;
  if (name.starts_with(cut_word))
    if (const auto stage = strings::to_number<std::int32_t>(name.substr(cut_word.size())))
      into.cuts[*stage] = number;
  for (const auto& [prefix, member] : numbered_words)
    if (name.starts_with(prefix))
      if (const auto key = strings::to_number<std::int64_t>(name.substr(prefix.size())); key && *key >= 0)
        (into.*member)[*key] = number;
  for_each_word(into, window, [&](std::string_view known, auto& member, std::int64_t most = INT64_MAX) {
    if (known == name)
      set_member(member, std::min(number, most));
  });
}

std::optional<changelog_mark> read_changelog_mark(std::string_view metadata) {
  const auto at = metadata.find('@');
  const auto id = at == std::string_view::npos ? std::nullopt : topic_id::parse(metadata.substr(0, at));
  std::int64_t end = 0;
  if (!id || std::from_chars(metadata.data() + at + 1, metadata.data() + metadata.size(), end).ec != std::errc{})
    return std::nullopt;
  return changelog_mark{*id, offset{end}};
}

} // namespace

std::int64_t name_hash(std::string_view actor) { return std::int64_t{crc32c(actor)} + 1; }

void input_mark::forget_event_times() {
  older_latest.reset();
  time.latest.reset();
  time.leap.reset();
  time.closed_until.reset();
  time.is_shared = false;
  time.cycling_since.reset();
  time.output_floor.reset();
}

bool input_mark::has_failed_ask(std::int64_t record_offset) const {
  const auto next = failed_asks.upper_bound(record_offset);
  return next != failed_asks.begin() && record_offset - std::prev(next)->first < std::prev(next)->second;
}

bool input_mark::was_named(std::string_view name, std::int64_t record_offset) const {
  const auto found = former_names.find(name_hash(name));
  return found != former_names.end() && record_offset < found->second;
}

input_mark parse_input_mark(std::string_view metadata) {
  input_mark mark{.changelog = read_changelog_mark(metadata)};
  window_words window;
  for (auto space = metadata.find(' '); space != std::string_view::npos;) {
    metadata.remove_prefix(space + 1);
    space = metadata.find(' ');
    read_mark_word(metadata.substr(0, space), mark, window);
  }
  if (window.end)
    mark.time.next_window = {window.start.value_or(event_epoch), *window.end};
  return mark;
}

std::string to_metadata(const input_mark& mark) {
  auto words = mark.changelog ? with_changelog("", *mark.changelog) : "";
  auto add = [&](std::string_view name, std::int64_t number) {
    words.append(" ").append(name).append("=").append(std::to_string(number));
  };
  window_words window;
  if (mark.time.next_window)
    window = {mark.time.next_window->start, mark.time.next_window->end};
  for_each_word(mark, window, [&](std::string_view name, const auto& member, std::int64_t /*most*/ = 0) {
    if (const auto number = number_for(member))
      add(name, *number);
  });
  for (auto record_offset : mark.skip)
    add(skip_word, record_offset);
  for (const auto incarnation : mark.incarnations)
    add(incarnation_word, incarnation);
  for (const auto& [hash, crashes] : mark.calls)
    add(call_word, hash * mark_count_max + crashes);
  for (const auto& [stage, cut] : mark.cuts)
    add(std::string{cut_word} + std::to_string(stage), cut);
  for (const auto& [prefix, member] : numbered_words)
    for (const auto& [key, number] : mark.*member)
      add(std::string{prefix} + std::to_string(key), number);
  return words;
}

bool is_input_mark(std::string_view metadata) {
  const auto mark = parse_input_mark(metadata);
  return mark.changelog || (!metadata.empty() && to_metadata(mark) == metadata);
}

std::string with_changelog(std::string_view metadata, const changelog_mark& changelog) {
  const auto words = metadata.substr(std::min(metadata.find(' '), metadata.size()));
  return changelog.topic.to_string() + "@" + std::to_string(changelog.end.value()) + std::string{words};
}

offset marked_changelog_end(const topic_id& changelog, const client::offset_map& commit) {
  offset largest{0};
  for (const auto& [input, position] : commit)
    if (const auto mark = read_changelog_mark(position.metadata); mark && mark->topic == changelog)
      largest = std::max(largest, mark->end);
  return largest;
}

bool has_lost_changelog(const topic_id& changelog, const client::offset_map& commit) {
  auto has_other_state = false;
  for (const auto& [input, position] : commit) {
    const auto mark = read_changelog_mark(position.metadata);
    if (mark && mark->topic == changelog)
      return false;
    has_other_state |= mark && mark->end > offset{0};
  }
  return has_other_state;
}

void adopt_copied_changelog(client::offset_map& commit, const topic_id& source, const changelog_mark& copy_end) {
  // The marker of the last transaction follows the marked end. Without transactions, records may repeat anyway.
  const auto surplus = copy_end.end.value() - marked_changelog_end(source, commit).value();
  if (surplus != 0 && surplus != 1)
    return;
  for (auto& [input, position] : commit)
    if (const auto mark = read_changelog_mark(position.metadata); mark && mark->topic == source)
      position.metadata = with_changelog(position.metadata, {copy_end.topic, mark->end});
}

} // namespace troupe::worker
