// The rule that protects restored topics: nothing is removed from a folder that the cluster borrows from, and nothing
// at all while that is not known.
#pragma once

#include "runtime/metadata/borrowing_table.hpp"
#include "runtime/tier/tier_board.hpp"

namespace troupe::tier {

/// Whether the metadata have the borrowings. Below that level, each broker keeps its own survey, and nothing is copied.
inline bool records_borrowings(const metadata::metadata_image& image) {
  return image.level() >= metadata::metadata_level::copied_restores;
}

/// What a node knows of the borrowings at one moment.
class lending {
public:
  explicit lending(const tier_board& board);

  /// For the folder of a topic or a partition. What the topic `except` borrows does not count.
  bool may_remove_from(const std::string& folder, const std::optional<topic_id>& except = {}) const;
  /// Whether every borrowing is known.
  bool is_complete() const;
  const metadata::borrowing_table& table() const { return *table_; }
  /// One message for each topic whose folder only `troupe tier clean` can release, because the borrower belongs to
  /// another history and will never finish its copy.
  std::set<std::string> warnings() const;

private:
  metadata::image_ptr image_;
  std::shared_ptr<const metadata::borrowing_table> table_; ///< not null
};

} // namespace troupe::tier
