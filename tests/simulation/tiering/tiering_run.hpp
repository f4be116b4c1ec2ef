// The object store's part in a run: its faults, and the checks of the bucket and the local logs.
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
  void wiped(node_id node) { local_logs_.wiped(node); }
  /// Time has passed. `is_idle`: no actor has work, so the metadata that any of them knows have been learned.
  void tick(bool is_idle);
  void heal();

  /// Lets time pass with `turn` until all records are in the store, which may take so long.
  void await_uploads(std::int64_t limit_ms, const std::function<void()>& turn);
  /// Likewise, until the orphans that the faults have left are removed.
  void await_cleanup(const std::function<void()>& turn);
  void check_records(const transaction_checker& transactions);

private:
  void change_faults();
  void look_at_local_logs();
  std::string first_pending_upload();
  void await(std::int64_t limit_ms, const std::function<void()>& turn, const std::function<std::string()>& missing);

  world_parts world_;
  objects::simulated_bucket& bucket_;
  random_source random_;
  store_checker objects_;
  local_log_checker local_logs_;
  metadata::image_ptr newest_ = metadata::metadata_image::empty();
  std::int64_t change_at_ms_ = 0;
  std::int64_t look_at_ms_ = 0;
};

} // namespace troupe::simulation::cluster
