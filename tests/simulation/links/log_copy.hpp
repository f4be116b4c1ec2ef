// A partition as consumers have read it at both isolation levels, and how a mirror's may differ from its source's.
#pragma once

#include "runtime/wire/fetch.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>

namespace troupe::simulation::cluster {

struct log_entry {
  enum class kind : std::uint8_t { plain, transactional, commit, abort };

  kind what = kind::plain;
  std::string key;
  std::optional<std::string> value;
  std::int64_t timestamp = 0;
  std::int64_t producer = -1; ///< a link changes it

  bool is_marker() const { return what >= kind::commit; }
  std::string to_string() const;
};

struct log_copy {
  using entries = std::map<std::int64_t, log_entry>;

  std::int64_t start = 0;
  std::int64_t stable = 0;
  std::int64_t end = 0;
  entries committed;   ///< what read_committed delivers
  entries uncommitted; ///< all records, and the markers

  /// Adds the records at and after `from`, and returns the offset to fetch next.
  std::int64_t take(const wire::fetch_response::partition_data& data, std::int64_t from, bool is_committed);
  /// Whether a consumer gets this record, or a later one of its key if compaction may have removed it.
  bool delivers(std::int64_t at, const std::string& key, bool is_compacted) const;
  /// The offset of the marker that ends the record's transaction, or its own if it has none.
  std::int64_t decided_at(std::int64_t at, const log_entry& record) const;
};

struct copy_rules {
  bool is_compacted = false;
  std::int64_t promoted_at = INT64_MAX; ///< the two logs are independent from here on
  std::function<bool(std::int64_t)> is_lost_at_source = [](std::int64_t) { return false; };
  std::function<bool(std::int64_t)> is_lost_at_mirror = [](std::int64_t) { return false; };
};

/// Each returns the first violation, or an empty string. `source` was read completely, read_committed first.
/// `seen` may be any part of the mirror.
std::string find_foreign_record(const log_copy& source, const log_copy& seen, const copy_rules& rules);
/// `mirror` was read completely, too.
std::string find_missing_record(const log_copy& source, const log_copy& mirror, const copy_rules& rules);

} // namespace troupe::simulation::cluster
