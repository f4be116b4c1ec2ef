// Finds the directories of a node whose contents other accounts of the machine can read.
#pragma once

#include <troupe/node_options.hpp>

#include <mutex>
#include <string>
#include <vector>

namespace troupe {

/// Thread-safe.
class directory_exposure {
public:
  /// Of the data directories, the journal and a file:// store.
  explicit directory_exposure(const config::node_options& options);

  /// Looks at the directories, and may block.
  void refresh();
  /// Empty if the last refresh() found none open.
  std::string warning() const;

private:
  std::vector<std::string> paths_;
  mutable std::mutex mutex_;
  std::string warning_;
};

} // namespace troupe
