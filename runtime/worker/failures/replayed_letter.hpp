// A dead letter that a replay has sent back. That of an actor goes through NAME-replay or NAME-repartition. That of a
// queue returns to its topic, and so does an actor's below metadata.version 16. There, whoever has had the original
// skips it: other actors and consumers of Troupe, and the actor itself after a later reset. Pure.
//
//     header troupe.replay = actor ' ' topic ' ' the time of the replay
//
// The copy for a stored timer, window or result also has troupe.replay.row, and troupe.replay.X for each
// troupe.origin.X of its letter. The copy of a queue's job repeats that value in troupe.replay.job, so that a stream
// skips it even if it has the name of that queue. A program of 0.9.0 may pass that header on, so only equal values
// count.
#pragma once

#include "runtime/base/strings.hpp"
#include "runtime/record/replay_header.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

namespace troupe::worker {

using record::replay_header;
constexpr std::string_view replayed_row_header = "troupe.replay.row";
constexpr std::string_view replayed_job_header = "troupe.replay.job";
/// Names the input of a record in a repartition or replay topic. Its dead letter keeps it, because it returns there.
constexpr std::string_view repartitioned_from_header = "troupe.input";
/// In the letter of a record: the id that its input had. A job's letters and those of older releases have none.
constexpr std::string_view input_id_header = "troupe.origin.input.id";

inline std::string replay_header_value(std::string_view actor, std::string_view topic, std::int64_t wall_ms) {
  return std::string{actor}.append(" ").append(topic).append(" ").append(std::to_string(wall_ms));
}

/// Views into the value of troupe.replay.
struct replay_address {
  std::string_view group; ///< may contain spaces
  std::string_view topic;
  std::int64_t wall_ms = 0;
};

inline std::optional<replay_address> parse_replay_header(std::string_view value) {
  const auto words = strings::split(value, ' ');
  if (words.size() < 3)
    return std::nullopt;
  const auto topic = words[words.size() - 2];
  return replay_address{value.substr(0, value.size() - topic.size() - words.back().size() - 2), topic,
                        strings::to_number<std::int64_t>(words.back()).value_or(0)};
}

/// Whether a header of this name says for whom a record was sent back. No copy of that record inherits it.
constexpr bool addresses_replay(std::string_view key) { return key == replay_header || key == replayed_job_header; }

/// Whether a replay has sent a record with these headers back to `topic`, which therefore has its original too.
bool is_returned_letter(const auto& headers, std::string_view topic) {
  return std::ranges::any_of(headers, [topic](const auto& header) {
    const auto address = header.key == replay_header ? parse_replay_header(header.value.value_or("")) : std::nullopt;
    return address && address->topic == topic;
  });
}

/// Whether a record of `topic` with this header value was sent back for another group.
inline bool is_replay_for_other(std::string_view value, std::string_view group, std::string_view topic) {
  const auto address = parse_replay_header(value);
  return address && address->topic == topic && address->group != group;
}

} // namespace troupe::worker
