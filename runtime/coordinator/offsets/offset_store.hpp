// The offsets of one group, whatever its protocol.
//
// Of two commits for a partition the later one in the log wins, in whichever order their transactions end. Compaction
// keeps the same one.
#pragma once

#include "runtime/coordinator/group_records.hpp"

#include <map>

namespace troupe::coordinator {

class offset_store {
public:
  /// A record of a transaction stays pending until that producer's marker.
  void replay(const offset_record& what, producer_id transaction);
  void replay(const logged_marker& marker);

  const std::map<partition_name, stored_offset>& committed() const noexcept { return committed_; }
  bool is_pending(const partition_name& of) const { return pending_.contains(of); }
  bool contains(const partition_name& of) const { return committed_.contains(of) || is_pending(of); }
  bool has_pending() const noexcept { return !pending_.empty(); }
  bool empty() const noexcept { return committed_.empty() && pending_.empty(); }
  /// For each partition, the last offset in the log, committed or pending.
  void for_each_latest(const std::function<void(const partition_name&, const stored_offset&)>& visit) const;

private:
  struct pending_offset {
    producer_id producer;
    stored_offset value;
    bool is_superseded = false;
  };

  std::map<partition_name, stored_offset> committed_;
  std::map<partition_name, std::vector<pending_offset>> pending_; ///< in log order, one per producer
};

} // namespace troupe::coordinator
