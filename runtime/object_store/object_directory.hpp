// Objects as files below a directory, with blocking calls. Several threads and processes may share the directory.
#pragma once

#include "runtime/object_store/object_store.hpp"

#include <atomic>
#include <system_error>

namespace troupe::objects {

/// The calls of object_store. The first put creates the directory, but not its parent, which may be a mount point.
/// Once it has been used, every call fails while it is missing or empty, because its file system is then not mounted.
class object_directory {
public:
  /// Called for each file of a call that handles many.
  using progress = std::function<void()>;

  object_directory(std::string root, bool was_used) : root_(std::move(root)), was_used_(was_used) {}

  result<void> put(const std::string& key, const std::vector<bytes>& content);
  /// With a hard link, since objects never change.
  result<void> copy(const std::string& source, const std::string& key);
  result<bytes> get(const std::string& key, std::optional<byte_range> range) const;
  result<std::vector<listed_object>> list(const std::string& folder, const progress& step,
                                          const key_filter& matches = {}) const;
  result<std::vector<std::string>> list_folders(const std::string& folder, const progress& step) const;
  result<void> remove(const std::vector<std::string>& keys, const progress& step) const;

private:
  struct folder_content {
    std::vector<listed_object> objects;
    std::vector<std::string> folders;
  };

  std::string path_of(const std::string& key) const { return root_ + '/' + key; }
  result<void> check_parent() const;
  result<void> prepare_uploads();
  /// Calls `create` until the folder of `key` exists, and makes the new name durable.
  result<void> publish(const std::string& key, const std::function<void(std::error_code&)>& create) const;
  result<folder_content> read_folder(const std::string& folder, const progress& step,
                                     const key_filter& matches = {}) const;
  /// Stops early once `found` has `enough` objects.
  result<void> collect(const std::string& folder, std::size_t enough, std::vector<listed_object>& found,
                       const progress& step, const key_filter& matches = {}) const;

  std::string root_;
  std::atomic<bool> was_used_;
  std::atomic<std::int64_t> next_cleanup_ms_{0};
};

} // namespace troupe::objects
