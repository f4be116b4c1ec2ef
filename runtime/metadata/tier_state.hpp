// What the metadata log knows of a partition's data in the object store. Its size does not depend on the number of
// objects, which the manifest lists. See docs/design/tiering.md.
#pragma once

#include "runtime/base/types.hpp"
#include "runtime/metadata/basic_types.hpp"
#include "runtime/metadata/shared_state.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace troupe::metadata {

enum class tier_kind : std::uint8_t {
  none,
  tiered, ///< the store is part of the log: replicas may remove their records below `end`
  backup, ///< the store has a copy of the log, which serves no reads
};

/// From `first_sequence` on, a partition's commits were made under this token.
struct tier_writer {
  writer_token token;
  std::uint64_t first_sequence = 0;

  friend bool operator==(const tier_writer&, const tier_writer&) = default;
};

/// How a state relates to the heads in the store. Since metadata.version 10.
struct tier_history {
  static constexpr std::size_t writers_max = 16;

  std::vector<tier_writer> writers{}; ///< the latest ones, in order; none: all commits were made without a token
  /// If set, leaders of this epoch and later have served without having compared the state with the heads.
  leader_epoch unchecked_epoch = no_leader_epoch;
  std::uint64_t checked_sequence = 0; ///< then: of the last state that they had compared
  bool is_adopted = false;            ///< the manifest is from a head that these metadata had missed

  writer_token writer() const { return writers.empty() ? writer_token{0} : writers.back().token; }
  bool is_checked() const { return unchecked_epoch == no_leader_epoch; }

  friend bool operator==(const tier_history&, const tier_history&) = default;
};

struct tier_state {
  tier_kind kind = tier_kind::none;
  std::uint64_t sequence = 0; ///< counts the commits, except those that only raise `start`; 0: there was none
  /// The store has the offsets from `start` up to `end`. Except in a backup, records below `start` are deleted.
  offset start{0};
  offset end{0};
  leader_epoch last_epoch = no_leader_epoch; ///< of the record before `end`
  std::string manifest{};                    ///< its key; empty: there is none
  std::int64_t size_bytes = 0;               ///< of the batches in the store
  timestamp_ms max_timestamp = no_timestamp;
  timestamp_ms uploaded_at = no_timestamp; ///< of the last data object
  tier_history history{};

  bool is_tiered() const { return kind == tier_kind::tiered; }
  bool has_records() const { return start < end; }
  bool is_valid() const {
    return kind <= tier_kind::backup && sequence > 0 && offset{0} <= start && start <= end && size_bytes >= 0
           && (!has_records() || (kind != tier_kind::none && !manifest.empty()))
           && history.writers.size() <= tier_history::writers_max;
  }
  /// `epoch` is that of the record before `at`.
  void raise_start(offset at, leader_epoch epoch) {
    start = std::max(start, at);
    if (start > end) {
      end = start;
      last_epoch = epoch;
    }
  }
  friend bool operator==(const tier_state&, const tier_state&) = default;
};

using shared_tier_state = shared_state<tier_state>;

/// The folders of other partitions in which a restored partition still has objects. Since metadata.version 15.
struct borrowing {
  std::vector<std::string> folders{}; ///< sorted
  /// False until its manifest has been read. It may then need any folder.
  bool is_known = true;
  /// It leaves the objects of other clusters where they are, until an operator asks for a copy.
  bool keeps_foreign = false;

  bool is_ended() const { return is_known && folders.empty(); }
  friend bool operator==(const borrowing&, const borrowing&) = default;
};

/// An object in the store by which a cluster claims it.
struct store_claim {
  std::uint64_t generation = 0;
  writer_token writer{0};

  friend bool operator==(const store_claim&, const store_claim&) = default;
};

enum class store_status : std::uint8_t {
  starting, ///< the claims have not been listed since a cold start
  owner,
  displaced, ///< detached while it was the owner
  detached,  ///< since it started
};

/// Whether the cluster may change its folder in the object store. Since metadata.version 11.
struct store_ownership {
  /// Each `troupe tier attach` begins an era. The last generation of an era is a veto, which nobody owns.
  static constexpr std::uint64_t era_generations = 1'000'000'000;
  static constexpr std::size_t claimants_max = 64;

  std::uint64_t generation = 0;
  std::vector<writer_token> claimants{}; ///< the cluster's tokens in this generation
  bool is_confirmed = false;             ///< a listing has shown this generation as the highest
  store_status status = store_status::starting;
  timestamp_ms owned_since{0}; ///< after a cold start; no_timestamp until that is confirmed
  std::string doubt{};         ///< why it is detached

  bool is_detached() const { return status >= store_status::displaced; }
  std::uint64_t era() const { return generation / era_generations; }
  std::uint64_t veto() const { return (era() + 1) * era_generations - 1; }
  bool is_contested_by(const store_claim& claim) const {
    return claim.generation > generation
           || (claim.generation == generation && std::ranges::count(claimants, claim.writer) == 0);
  }
  friend bool operator==(const store_ownership&, const store_ownership&) = default;
};

} // namespace troupe::metadata
