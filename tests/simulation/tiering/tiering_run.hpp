// The checks of one cluster's objects and local logs.
#pragma once

#include "actors/testing/virtual_store.hpp"
#include "tests/simulation/cluster/client.hpp"
#include "tests/simulation/tiering/local_log_checker.hpp"
#include "tests/simulation/tiering/store_checker.hpp"
#include "tests/simulation/transactions/transaction_checker.hpp"

namespace troupe::simulation::cluster {

class tiering_run {
public:
  /// The plan has tiering.
  tiering_run(const world_parts& world, testing::virtual_store& store);

  void learn(const metadata::image_ptr& image);
  store_checker& objects() { return objects_; }
  void before_remove(const std::string& key);
  void on_read(const std::string& key, objects::byte_range range);
  void wiped(node_id node, bool is_empty) { local_logs_.wiped(node, is_empty); }
  /// Time has passed. `is_idle`: no actor has work, so the metadata that any of them knows have been learned.
  void tick(bool is_idle);

  /// Lets time pass with `turn` until all records are in the store, which may take so long.
  void await_uploads(std::int64_t limit_ms, const std::function<void()>& turn);
  /// Likewise, until the orphans that the faults have left are removed. `clean`, if set, runs `troupe tier clean`.
  void await_cleanup(const std::function<void()>& turn, const std::function<void()>& clean);
  void check_records(const transaction_checker& transactions);

private:
  void look_at_local_logs();
  void check_eviction(node_id node, const topic_partition& name, offset start);
  /// `ends`: how far each log reached when it was first looked at.
  std::string first_pending_upload(std::map<place, std::int64_t>& ends);
  void await(std::int64_t limit_ms, const std::function<void()>& turn, const std::function<std::string()>& missing);

  world_parts world_;
  objects::simulated_bucket& bucket_;

  store_checker objects_;
  local_log_checker local_logs_;
  metadata::image_ptr newest_ = metadata::metadata_image::empty();

  std::map<std::string, std::int64_t> deleted_at_ms_; ///< by the folder of a topic
  /// By the folder of a partition: how far the store has shown its objects, or logs may start without that.
  std::map<std::string, offset> shown_ends_;
  std::int64_t look_at_ms_ = 0;
};

} // namespace troupe::simulation::cluster
