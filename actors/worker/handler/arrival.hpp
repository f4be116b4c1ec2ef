// How a record has arrived at an instance: from a client, as an ask, by a replay, or through the repartition topic.
// These functions read only the record and constant settings, so the threads of prepare() call them too.
#pragma once

#include "actors/worker/handler/call_state.hpp"

namespace troupe::worker {

enum class arrival : std::uint8_t {
  record,
  ask,             ///< to any actor
  reply_to,        ///< the ask of a Kafka client
  failed_ask,      ///< its caller was told before a reset that it had no effect
  replayed_record, ///< see replayed_letter.hpp
  replayed_row,    ///< likewise, for a stored timer, window or result
  surplus_replay,  ///< this actor has had the original
};

arrival arrival_of(const call_state& state, const message& input);
inline bool expects_reply(arrival kind) { return kind == arrival::ask || kind == arrival::reply_to; }

/// Whether the record is of NAME-replay. Apart from its position, it counts as one of the input that it names.
inline bool is_in_replay_topic(const call_settings& settings, const message& input) {
  return !settings.replay_topic.empty() && input.topic() == settings.replay_topic;
}

/// Whether a reset has made the actor read the record again, so that its caller has had a reply.
bool is_repeated_by_reset(const call_settings& settings, const message& input);

// --- the repartition topic ---

constexpr std::string_view forwarded_timer_header = "troupe.timer";

/// Whether the record is of the repartition topic.
bool is_repartitioned(const call_settings& settings, const message& input);
/// Whether repartition() has written the record.
bool is_forwarded(const message& input);
/// Whether the record is yet to get its new key. An ask names its key.
bool must_repartition(const call_settings& settings, const message& input);
/// Whether the key's home is another instance.
bool is_foreign(const call_settings& settings, std::string_view key);

/// A record of the repartition topic, with the topic, partition and offset that it came from, and only its own headers.
/// Likewise for one of the replay topic, which keeps its offset.
message as_input(const call_settings& settings, const message& input);

/// When it was due, if the record is a timer that forward_timer() has sent.
std::optional<std::int64_t> forwarded_timer(const call_settings& settings, const message& input);

} // namespace troupe::worker
