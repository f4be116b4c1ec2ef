// Keeps the registry's highest schema id in the object store, where it survives a return to older disks.
#pragma once

#include "runtime/tier/catalog.hpp"
#include "runtime/tier/tier_ports.hpp"

namespace troupe::tier {

/// Of one leadership of _schemas.
class id_mark {
public:
  id_mark(const tier_ports& ports, std::string cluster_id) : ports_(ports), cluster_id_(std::move(cluster_id)) {}

  /// Reads the mark once, and then raises it to `committed_id`. `may_remove`: no other writer is known.
  void advance(std::int32_t committed_id, bool may_remove);
  std::int64_t due_ms() const;

  /// Whether the registry must wait for the mark to be read or raised. It waits once in each outage of the store.
  bool is_awaited() const { return has_work() && ports_.now_ms() < awaited_until_ms_; }
  /// The highest id that the store is known to have; 0: none.
  std::int32_t stored_id() const { return stored_.empty() ? 0 : *stored_.rbegin(); }

private:
  bool has_work() const { return !has_listed_ || committed_id_ > stored_id(); }
  void remove_lower();

  const tier_ports& ports_;
  std::string cluster_id_;
  std::int64_t awaited_until_ms_ = ports_.now_ms() + store_patience_ms;
  bool has_listed_ = false;
  std::int32_t committed_id_ = 0;
  std::set<std::int32_t> stored_;
  step_pacer pacer_{ports_};
};

} // namespace troupe::tier
