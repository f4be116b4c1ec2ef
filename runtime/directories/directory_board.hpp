// A node's replica_locations, shared between threads. The partition manager keeps them up to date; the broker adds
// failures, and connections add the moves and refills that clients ask for.
#pragma once

#include "runtime/directories/replica_locations.hpp"

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <utility>

namespace troupe {

class replica_refill;

namespace metadata {
class metadata_image;
}

class directory_board {
public:
  /// Holds the board's lock while it exists.
  template <class T>
  struct locked {
    std::unique_lock<std::recursive_mutex> lock;
    T* locations;

    T* operator->() const { return locations; }
  };

  explicit directory_board(directories::replica_locations locations) : locations_(std::move(locations)) {}

  locked<directories::replica_locations> lock() { return {std::unique_lock{mutex_}, &locations_}; }
  locked<const directories::replica_locations> lock() const { return {std::unique_lock{mutex_}, &locations_}; }

  /// `wake` is called after each fail() and request, with the lock held.
  void on_change(std::function<void()> wake);
  /// False if the directory had failed before.
  bool fail(std::size_t index, std::string why);
  void request_move(const topic_partition& name, std::size_t target);
  /// Returns the refill that is in progress, or a new one.
  std::shared_ptr<replica_refill> request_refill(const topic_partition& name);
  /// Null unless one is in progress.
  std::shared_ptr<replica_refill> refill_of(const topic_partition& name);
  /// The replicas of the requests since the last call.
  std::set<topic_partition> take_requests();

  /// The metadata that the replicas follow; null until the broker has registered.
  std::shared_ptr<const metadata::metadata_image> image() const;
  void set_image(std::shared_ptr<const metadata::metadata_image> image);

  struct summary {
    std::string path;
    bool is_online = true;
    std::string failure;
    std::size_t replicas = 0;
    std::size_t futures = 0;
    directories::directory_condition condition = {};

    bool responds() const { return is_online && !condition.is_hung; }
  };
  /// By directory number. Leaves out the last ones if they are no longer configured and have no replica left.
  std::vector<summary> summaries() const;

private:
  mutable std::recursive_mutex mutex_;
  directories::replica_locations locations_;
  std::set<topic_partition> requests_;
  std::map<topic_partition, std::shared_ptr<replica_refill>> refills_;
  std::shared_ptr<const metadata::metadata_image> image_;
  std::function<void()> wake_ = [] {};
};

} // namespace troupe
