// Decides which records a cluster must, may and must not deliver after a disaster. It is pure, and sees only the
// surviving copies and the operator's choice.
#pragma once

#include "tests/simulation/disasters/losses.hpp"
#include "tests/simulation/ledger.hpp"
#include "tests/simulation/tiering/stored_records.hpp"

namespace troupe::simulation::cluster {

/// Times are those of the wall clock.
struct written_to {
  std::string cluster;
  place where;
  std::int64_t offset = 0;
  std::string key;
  std::optional<std::string> value;
  std::int64_t sent_ms = 0; ///< or earlier
  bool is_compacted = false;
  bool is_cached = false;
  std::int64_t expires_ms = INT64_MAX;
};

/// Where a copy is. These are bits.
enum copy_kind : unsigned {
  on_a_replica = 1,     ///< or elsewhere with no promise, as in an open transaction
  on_all_replicas = 2,  ///< with its commit marker
  in_own_objects = 4,   ///< which the history of the disks has uploaded
  in_newest_head = 8,   ///< which a restore or an attachment can take
  in_some_head = 16,    ///< of any history
  in_stopped_copy = 32, ///< an object that the operator has asked to delete
  in_listed_head = 64,  ///< of a history that an earlier attachment has listed
};
inline constexpr unsigned in_log = on_all_replicas | in_own_objects;
inline constexpr unsigned in_store = in_own_objects | in_newest_head | in_some_head | in_listed_head;

/// Some records of a partition in one place: a replica, an object, or a consumer's complete read.
struct holding {
  std::string cluster;
  place where;
  copy_kind kind = on_a_replica;
  std::shared_ptr<const object_records> records;
  std::int64_t from = 0; ///< those below are deleted

  bool has(const written_to& record) const;
};
using census = std::vector<holding>;

/// The kinds of one record's copies, as one cluster sees them.
struct record_copies {
  unsigned own = 0;
  unsigned foreign = 0; ///< in the other cluster
  /// The same for the later committed records of its key, if the topic is compacted.
  unsigned own_newer = 0;
  unsigned foreign_newer = 0;
  bool is_replaced = false; ///< all of the cluster's replicas have another record at its offset
};

/// An index of one partition's holdings. The census must outlive it.
class partition_census {
public:
  partition_census(const census& all, const place& where, bool is_compacted);
  record_copies copies_of(const written_to& record, const std::string& cluster) const;

private:
  std::multimap<std::int64_t, const holding*> by_offset_;
  std::map<std::string_view, std::map<const holding*, std::int64_t>> latest_; ///< by key
};

struct operator_choice {
  enum class history : std::uint8_t { disks, store, mirror } keeps = history::disks;
  bool elects_early = false; ///< an unclean election, while no surviving replica runs
};

enum class duty : std::uint8_t { must, may_if_listed, may, must_not };

struct fate {
  duty delivery = duty::must;
  std::optional<loss> exception{}; ///< none if a request has removed it
};

fate fate_after(const fate& before, const record_copies& left, const operator_choice& chosen);

} // namespace troupe::simulation::cluster
