// Tells a partition's own commits from those of a lost future or a clone. Pure.
//
// Only one copy of a cluster ever commits under a token, so a sequence and a token name one commit, and two states
// that share a commit share all earlier ones.
#pragma once

#include "runtime/tier/layout.hpp"

namespace troupe::tier {

/// Stands for several old writers, in a range of sequences in which the store had no head of another history.
constexpr metadata::writer_token merged_writers{UINT32_MAX};

/// The token of a commit. Nothing if the history does not reach back that far, or has merged it.
std::optional<metadata::writer_token> writer_at(const metadata::tier_history& history, std::uint64_t sequence);

/// Whether the head is of `state` or of one of its predecessors.
bool is_own(const metadata::tier_state& state, const head_name& head);
/// Whether the object was written for `state` or for one of its predecessors.
bool is_own(const metadata::tier_state& state, const object_id& object);

/// Whether neither the history of `state` nor the cluster's current `writer` has written that object in `folder`.
bool is_unknown(const std::string& folder, const metadata::tier_state& state, metadata::writer_token writer,
                const std::string& key);

/// Whether `head` is a later commit on top of the last one of `state` that was compared with the store.
bool descends_from(const metadata::tier_state& head, const metadata::tier_state& state);

/// Whether another history has a commit after the last one of `state` that was compared with the store. `writer` is the
/// cluster's current token.
bool is_undecided(const metadata::tier_state& state, const head_name& head, metadata::writer_token writer);

/// Makes `token` the writer of the commits from `first_sequence` on. Token 0 leaves no history.
void begin_writer(metadata::tier_history& history, metadata::writer_token token, std::uint64_t first_sequence);

/// Makes room for new writers without disowning the objects of old ones. `other_sequences`: of all heads in the store
/// that are not of this history.
void merge_old_writers(metadata::tier_history& history, const std::vector<std::uint64_t>& other_sequences);

/// Whether a restore gets the same from both.
bool has_same_content(metadata::tier_state one, const metadata::tier_state& other);

} // namespace troupe::tier
