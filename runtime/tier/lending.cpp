#include "runtime/tier/lending.hpp"

namespace troupe::tier {

lending::lending(const tier_board& board) : image_(board.image()) {
  if (!records_borrowings(*image_))
    table_ = board.surveyed_borrowings();
  if (!table_) // below the level, the image has an empty table without a survey
    table_ = {image_, &image_->borrowings()};
}

bool lending::is_complete() const {
  return table_->surveyed_era() == image_->store_ownership().era() && !table_->first_unknown();
}

bool lending::may_remove_from(const std::string& folder, const std::optional<topic_id>& except) const {
  return is_complete() && !table_->is_lent(folder, except);
}

} // namespace troupe::tier
