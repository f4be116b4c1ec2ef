// What a source commits with its records. Each entry of its store is JSON, so that `troupe actor get` shows it.
#pragma once

#include "runtime/postgres/copied_ranges.hpp"

namespace troupe::postgres {

struct source_state {
  std::string slot{};        ///< empty until there is a position
  std::string former_slot{}; ///< after a rename, until it is dropped
  std::string system_id{};   ///< of the database server, which its standbys share
  std::uint32_t timeline = 0;
  std::optional<stream_position> position{};
  /// Raised to cause a commit, which shows that no other instance has replaced this one.
  std::int64_t claims = 0;

  friend bool operator==(const source_state&, const source_state&) = default;
};

/// Exists from the first snapshot of a table until the table leaves the option `tables`.
struct table_state {
  oid id;
  std::string key_signature{};
  std::string membership{};
  bool has_gap = false; ///< the publication has left out some of its changes
  copied_ranges copied{};

  friend bool operator==(const table_state&, const table_state&) = default;
};

/// By topic.
using table_states = std::map<std::string, table_state, std::less<>>;

std::string encode_state(const source_state& state);
std::string encode_state(const table_state& state);
// Error: malformed.
result<source_state> decode_source_state(std::string_view text);
result<table_state> decode_table_state(std::string_view text);

/// A valid name that is different for each actor of each cluster.
std::string slot_name(std::string_view cluster_id, std::string_view actor);

} // namespace troupe::postgres
