// The file `topic-names` of the first data directory. It names the logs of a topic that the metadata have lost while
// the node was down. Only messages depend on it, so it is not synced and its errors are ignored.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/storage/fs/file_system.hpp"

#include <set>

namespace troupe {

class topic_names {
public:
  topic_names(storage::file_system& files, const std::string& directory);

  bool lacks(const topic_id& topic) const { return !stored_.contains(topic); }
  /// Appends the topics. Writes all of `image` instead at the first call, and when half of the file is outdated.
  void store(const metadata::metadata_image& image, std::vector<topic_id> added);
  /// "orders (ID)", or only the id if the file lacked it when the node started.
  std::string label_of(const topic_id& topic) const;

private:
  storage::file_system& files_;
  std::string path_;
  std::string found_; ///< the file when the node started
  std::set<topic_id> stored_;
  std::uint64_t size_bytes_ = 0;
};

} // namespace troupe
