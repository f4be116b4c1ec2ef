#include "runtime/tier/lending.hpp"

#include "runtime/tier/layout.hpp"

namespace troupe::tier {

namespace {

/// Nothing for the folder of another cluster.
std::optional<topic_id> topic_of_own_folder(const metadata::metadata_image& image, std::string_view folder) {
  const auto own = cluster_folder(image.cluster_id());
  if (!folder.starts_with(own))
    return std::nullopt;
  folder.remove_prefix(own.size());
  return topic_id::parse(folder.substr(0, folder.find('/')));
}

bool is_of_this_history(const metadata::metadata_image& image, const topic_id& topic) {
  return image.find_topic(topic) != nullptr || image.retired_topics().find(topic) != nullptr;
}

std::string held_topic_text(const metadata::metadata_image& image, const topic_id& id) {
  const auto* topic = image.find_topic(id);
  const auto subject = topic != nullptr ? "topic '" + topic->name + "'" : "the deleted topic " + id.to_string();
  return "no object of " + subject
         + " is removed from the store, because another history has an unfinished restore of it: run `troupe tier "
           "clean`, and removals resume within 10 minutes";
}

} // namespace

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

std::set<std::string> lending::warnings() const {
  std::set<std::string> found;
  table_->for_each([&](const topic_partition& borrower, const metadata::borrowing& entry) {
    if (is_of_this_history(*image_, borrower.topic))
      return;
    for (const auto& folder : entry.folders)
      if (const auto source = topic_of_own_folder(*image_, folder); source && is_of_this_history(*image_, *source))
        found.insert(held_topic_text(*image_, *source));
  });
  return found;
}

} // namespace troupe::tier
