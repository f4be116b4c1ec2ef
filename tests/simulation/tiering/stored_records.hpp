// The records that a restore would get from the object store, and their comparison with what clients know.
#pragma once

#include "runtime/tier/data_object.hpp"

#include <map>
#include <memory>

namespace troupe::simulation::cluster {

/// A record that was acknowledged or read.
struct known_record {
  enum class outcome : std::uint8_t { committed, aborted, unknown };

  std::string key;
  std::optional<std::string> value;
  outcome fate = outcome::committed;
  std::int64_t marker_at = -1; ///< of its transaction, if known
};

struct known_log {
  std::map<std::int64_t, known_record> records;
  bool has_all_committed = false; ///< no other record can have been committed
  std::int64_t from = 0;          ///< nothing is known of the records below
};

/// What a read_committed consumer gets from one data object, by offset.
using object_records = std::map<std::int64_t, known_record>;

result<object_records> read_object(std::string_view data, const tier::part& entry);

/// Offsets from `start` up to `end`, in those objects.
struct stored_range {
  std::string name;
  bool is_compacted = false; ///< then only the latest record of each key has to be there
  std::int64_t start = 0;
  std::int64_t end = 0;
  std::vector<std::shared_ptr<const object_records>> objects{};
};

/// In words; empty if there is none.
std::string first_difference(const stored_range& stored, const known_log& known);

} // namespace troupe::simulation::cluster
