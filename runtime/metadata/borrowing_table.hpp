// Which partitions borrow objects from which folders of the object store. It also has the partitions of deleted topics
// and of other histories, for as long as they can be restored.
#pragma once

#include "runtime/metadata/persistent_map.hpp"
#include "runtime/metadata/tier_state.hpp"

#include <optional>

namespace troupe::metadata {

/// A copy costs nothing, and a change O(log n).
class borrowing_table {
public:
  /// Null if the partition borrows nothing.
  const borrowing* find(const topic_partition& name) const { return entries_.find(name); }
  /// Removes the entry if the borrowing has ended.
  void set(const topic_partition& name, borrowing entry);

  /// Whether a topic other than `except` borrows from a folder that begins with `prefix`.
  bool is_lent(const std::string& prefix, const std::optional<topic_id>& except = {}) const;
  /// A partition whose folders are not known, if there is one.
  std::optional<topic_partition> first_unknown() const;

  /// The era of store_ownership in which the store was last surveyed. Older releases recorded no borrowings, and an
  /// attachment brings in states from the store, so the table is complete only in that era.
  std::optional<std::uint64_t> surveyed_era() const { return surveyed_era_; }
  void set_surveyed_era(std::optional<std::uint64_t> era) { surveyed_era_ = era; }

  /// f(const topic_partition&, const borrowing&), in order.
  template <class F>
  void for_each(F&& f) const {
    entries_.for_each(f);
  }

  friend bool operator==(const borrowing_table& a, const borrowing_table& b);

private:
  using loan = std::pair<std::string, topic_partition>; ///< a folder and a partition that borrows from it

  persistent_map<topic_partition, borrowing> entries_; ///< none has ended
  // Indexes of `entries_`. Only their keys matter.
  persistent_map<loan, bool> loans_;
  persistent_map<topic_partition, bool> unknown_;
  std::optional<std::uint64_t> surveyed_era_;
};

} // namespace troupe::metadata
