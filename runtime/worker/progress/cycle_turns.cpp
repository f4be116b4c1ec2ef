#include "runtime/worker/progress/cycle_turns.hpp"

#include "runtime/worker/commit/input_mark.hpp"

#include <utility>

namespace troupe::worker {

namespace {

/// Several times the pause between two surveys, so that these rarely miss a turn.
constexpr std::int64_t turn_memory_ms = 1'000;

} // namespace

void turn_log::load(const turn_mark& committed) {
  current_ = {.count = committed.count, .forgotten = committed.count};
  previous_ = current_;
}

void turn_log::note(event_instant time) {
  ++current_.count;
  current_.earliest = earlier_of(current_.earliest, std::optional{storable(time)});
}

turn_mark turn_log::mark(steady_instant now) {
  const turn_mark both{.count = current_.count,
                       .forgotten = previous_.forgotten,
                       .earliest = earlier_of(previous_.earliest, current_.earliest)};
  if (!current_since_ || now - *current_since_ >= turn_memory_ms) {
    previous_ = std::exchange(current_, {.count = both.count, .forgotten = both.count});
    current_since_ = now;
  }
  return both;
}

std::optional<event_instant> turn_watch::add(const turn_marks& found) {
  std::optional<event_instant> earliest;
  for (const auto& [instance, mark] : found) {
    const auto seen = std::exchange(known_[instance], mark).count;
    if (seen == mark.count)
      continue;
    const auto covers_new_turns = mark.forgotten <= seen && seen < mark.count && mark.earliest;
    earliest = earlier_of(earliest, covers_new_turns ? mark.earliest : std::optional{event_epoch});
  }
  return earliest;
}

void add_turn_marks(turn_marks& to, const std::string& actor, const client::offset_map& commits) {
  for (const auto& [input, position] : commits)
    if (const auto turns = parse_input_mark(position.metadata).time.turns; turns.count > 0)
      to[{actor, input}] = turns;
}

} // namespace troupe::worker
