// Which record key a row of a changelog belongs to. A rescale moves the row with that key, and a reset of the key
// forgets it. Pure.
#pragma once

#include <optional>
#include <string_view>

namespace troupe::worker {

/// It refers to the row's key.
struct row_owner {
  std::string_view table;
  std::optional<std::string_view> key{}; ///< nothing if the row belongs to its instance
  /// Set for a store that the handler has named. Only the user knows whether `key` is then that of a record.
  std::optional<std::string_view> named_store{};
};

row_owner owner_of_row(std::string_view changelog_key);

} // namespace troupe::worker
