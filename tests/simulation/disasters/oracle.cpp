#include "tests/simulation/disasters/oracle.hpp"

namespace troupe::simulation::cluster {

bool holding::has(const written_to& record) const {
  auto found = records->find(record.offset);
  return record.offset >= from && found != records->end() && found->second.key == record.key
         && found->second.value == record.value && where == record.where;
}

partition_census::partition_census(const census& all, const place& where, bool is_compacted) {
  for (const auto& one : all)
    if (one.where == where)
      for (const auto& [at, record] : *one.records) {
        by_offset_.emplace(at, &one);
        if (is_compacted && record.fate == known_record::outcome::committed)
          latest_[record.key][&one] = at;
      }
}

record_copies partition_census::copies_of(const written_to& record, const std::string& cluster) const {
  record_copies found;
  for (auto [entry, end] = by_offset_.equal_range(record.offset); entry != end; ++entry)
    if (const auto& one = *entry->second; one.has(record))
      (one.cluster == cluster ? found.own : found.foreign) |= one.kind;
    else
      found.is_replaced |= one.cluster == cluster && one.kind == on_all_replicas;
  if (auto key = latest_.find(record.key); key != latest_.end())
    for (const auto& [one, at] : key->second)
      if (at > record.offset)
        (one->cluster == cluster ? found.own_newer : found.foreign_newer) |= one->kind;
  return found;
}

fate fate_after(const fate& before, const record_copies& left, const operator_choice& chosen) {
  using enum operator_choice::history;
  if (before.delivery == duty::must_not)
    return before;
  if (chosen.keeps == mirror)
    return before.delivery != duty::must || (left.foreign & in_log)
               ? before
               : fate{(left.own & in_log) ? duty::may_if_listed : duty::may, loss::failover};
  if ((left.own & on_all_replicas) && !chosen.elects_early)
    return {duty::must};
  const auto is_stored = (left.own & in_store) && !(left.own_newer & in_store);
  if (before.delivery != duty::must) // an earlier disaster has taken it out of the cluster's history
    return {is_stored ? before.delivery : duty::may, before.exception};
  if ((left.own & in_own_objects) || (chosen.keeps == store && (left.own & in_newest_head)))
    return {duty::must};
  if (is_stored)
    return {duty::may_if_listed, chosen.keeps == disks ? loss::other_history : loss::unusable_objects};
  if (left.own & on_all_replicas)
    return {duty::may_if_listed, loss::early_election};
  return {duty::may, (left.own & in_stopped_copy) ? loss::stopped_copies : loss::replicas};
}

} // namespace troupe::simulation::cluster
