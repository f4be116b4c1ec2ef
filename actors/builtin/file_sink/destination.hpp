// Where a rolling `file_sink` puts its files: a directory below file_directories, or a bucket.
#pragma once

#include "actors/builtin/http_endpoint.hpp"
#include "runtime/object_store/object_store.hpp"

#include <future>
#include <mutex>

namespace troupe::builtin {

/// Keys are those of objects::object_store. Only put() returns before its work is done. The other calls throw `outage`.
class destination {
public:
  virtual ~destination() = default;

  /// As the actor's options name it, without a slash at the end.
  virtual const std::string& name() const = 0;
  /// Whether another node may find other files under that name.
  virtual bool is_local() const = 0;

  /// The file appears whole and durably, or not at all. Several nodes may put the same bytes at the same time.
  virtual std::future<result<void>> put(const std::string& key, std::string content) = 0;
  /// For small files. Nothing if it does not exist.
  virtual std::optional<std::string> read(const std::string& key) = 0;
  /// The key of any matching file below `folder`, which is empty or ends in '/'.
  virtual std::optional<std::string> find(const std::string& folder, const objects::key_filter& matches) = 0;
};

/// Lets the instances of a node share the threads, connections and credentials of a bucket. Thread-safe.
class bucket_pool {
public:
  result<std::shared_ptr<objects::object_store>> open(const objects::store_settings& settings);

private:
  std::mutex mutex_;
  std::map<std::string, std::weak_ptr<objects::object_store>> by_url_;
};

/// Keeps the handler's call from timing out meanwhile.
template <class T>
T await_renewing(std::future<T> pending, context& in) {
  while (pending.wait_for(std::chrono::milliseconds{100}) != std::future_status::ready)
    in.renew();
  return pending.get();
}

/// The first put() creates the directory.
std::unique_ptr<destination> open_directory(const std::string& path, const node_permissions& node, const context& in);
/// Throws needs_operator if the node does not allow the URL.
std::unique_ptr<destination> open_bucket(const std::string& url, const node_permissions& node, bucket_pool& pool,
                                         const context& in);

} // namespace troupe::builtin
