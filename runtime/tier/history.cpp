#include "runtime/tier/history.hpp"

#include <algorithm>

namespace troupe::tier {

static std::optional<metadata::writer_token> token_at(const metadata::tier_history& history, std::uint64_t sequence) {
  if (history.writers.empty())
    return no_writer;
  std::optional<metadata::writer_token> found;
  for (const auto& one : history.writers)
    if (one.first_sequence <= sequence)
      found = one.token;
  return found;
}

std::optional<metadata::writer_token> writer_at(const metadata::tier_history& history, std::uint64_t sequence) {
  auto token = token_at(history, sequence);
  return token == merged_writers ? std::nullopt : token;
}

bool is_own(const metadata::tier_state& state, const head_name& head) {
  auto writer = token_at(state.history, head.sequence);
  return head.sequence <= state.sequence && (writer == merged_writers || writer == head.writer);
}

// Without a token, the whole nonce was random.
bool is_own(const metadata::tier_state& state, const object_id& object) {
  auto writer = token_at(state.history, object.sequence);
  return object.sequence <= state.sequence
         && (writer == no_writer || writer == merged_writers || writer == writer_of(object));
}

bool is_unknown(const std::string& folder, const metadata::tier_state& state, metadata::writer_token writer,
                const std::string& key) {
  if (auto head = head_name_of(folder, key))
    return !is_own(state, *head) && head->writer != writer;
  auto id = id_of(folder, key);
  return id && !is_own(state, *id) && writer != no_writer && writer_of(*id) != writer;
}

bool has_same_content(metadata::tier_state one, const metadata::tier_state& other) {
  one.sequence = other.sequence;
  one.history = other.history;
  return one == other;
}

static std::uint64_t checked_sequence_of(const metadata::tier_state& state) {
  return state.history.is_checked() ? state.sequence : state.history.checked_sequence;
}

bool is_undecided(const metadata::tier_state& state, const head_name& head, metadata::writer_token writer) {
  return head.sequence > checked_sequence_of(state) && !is_own(state, head)
         && (writer == no_writer || head.writer != writer);
}

bool descends_from(const metadata::tier_state& head, const metadata::tier_state& state) {
  auto base = checked_sequence_of(state);
  auto ours = writer_at(state.history, base);
  auto theirs = writer_at(head.history, base);
  return head.sequence > base && (!ours || !theirs || ours == theirs);
}

void begin_writer(metadata::tier_history& history, metadata::writer_token token, std::uint64_t first_sequence) {
  auto& writers = history.writers;
  if (token == no_writer) {
    history = {};
    return;
  }
  std::erase_if(writers, [&](const metadata::tier_writer& one) { return one.first_sequence >= first_sequence; });
  if (writers.empty() && first_sequence > 1)
    writers.push_back({no_writer, 1});
  // A writer that has never reached the store has left no object there, so the new one can take its place.
  if (writers.size() == metadata::tier_history::writers_max && !history.is_checked()
      && writers.back().first_sequence > history.checked_sequence)
    writers.back().token = token;
  if (history.writer() != token)
    writers.push_back({token, first_sequence});
  if (writers.size() > metadata::tier_history::writers_max)
    writers.erase(writers.begin());
}

// One place is for the writer that begins now, and one for those that may start without the store.
void merge_old_writers(metadata::tier_history& history, const std::vector<std::uint64_t>& other_sequences) {
  auto& writers = history.writers;
  for (auto one = writers.begin();
       writers.size() + 2 > metadata::tier_history::writers_max && writers.end() - one > 2;) {
    auto is_in_pair = [&](std::uint64_t other) {
      return one[0].first_sequence <= other && other < one[2].first_sequence;
    };
    if (std::ranges::any_of(other_sequences, is_in_pair)) {
      ++one;
    } else {
      one->token = merged_writers;
      writers.erase(one + 1);
    }
  }
}

} // namespace troupe::tier
