#include "runtime/mirror/link_board.hpp"

#include "runtime/metadata/link_state.hpp"

namespace troupe::mirror {

std::map<std::string, link_board::partition_reports> link_board::partitions() const {
  const std::scoped_lock lock{mutex_};
  return partitions_;
}

std::optional<wire::link_sync_report> link_board::sync_of(const std::string& link, std::int64_t now_ms) const {
  const std::scoped_lock lock{mutex_};
  auto found = syncs_.find(link);
  if (found == syncs_.end())
    return std::nullopt;
  auto [report, began_ms] = found->second;
  report.age_ms = now_ms - began_ms;
  return report;
}

metadata::image_ptr link_board::image() const {
  const std::scoped_lock lock{mutex_};
  return image_;
}

void link_board::set_image(metadata::image_ptr image) {
  if (image->links().empty())
    image.reset();
  const std::scoped_lock lock{mutex_};
  image_.swap(image);
}

void link_board::set_partitions(const std::string& link, partition_reports reports) {
  const std::scoped_lock lock{mutex_};
  if (reports.empty())
    partitions_.erase(link);
  else
    partitions_[link] = std::move(reports);
}

void link_board::set_sync(const std::string& link, wire::link_sync_report report, std::int64_t began_ms) {
  const std::scoped_lock lock{mutex_};
  syncs_[link] = {std::move(report), began_ms};
}

void link_board::erase_sync(const std::string& link) {
  const std::scoped_lock lock{mutex_};
  syncs_.erase(link);
}

} // namespace troupe::mirror
