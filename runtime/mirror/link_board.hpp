// What the link actors of one broker report, for any thread to read.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/wire/link_reports.hpp"

#include <map>
#include <mutex>

namespace troupe::mirror {

class link_board {
public:
  using partition_reports = std::map<topic_partition, wire::mirror_report>;

  /// Of the partitions that this broker leads, by link.
  std::map<std::string, partition_reports> partitions() const;
  /// Nothing unless this broker coordinates the link. `now_ms` is monotonic.
  std::optional<wire::link_sync_report> sync_of(const std::string& link, std::int64_t now_ms) const;
  /// Null while the cluster has no link.
  metadata::image_ptr image() const;

  void set_image(metadata::image_ptr image);
  /// Without reports, the link's entry is removed.
  void set_partitions(const std::string& link, partition_reports reports);
  void set_sync(const std::string& link, wire::link_sync_report report, std::int64_t began_ms);
  void erase_sync(const std::string& link);

private:
  mutable std::mutex mutex_;
  metadata::image_ptr image_;
  std::map<std::string, partition_reports> partitions_;
  std::map<std::string, std::pair<wire::link_sync_report, std::int64_t>> syncs_;
};

} // namespace troupe::mirror
