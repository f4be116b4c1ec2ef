#include "actors/operations/tier/gap_markers.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/record/transactional_producer_id.hpp"
#include "runtime/storage/log/batch_facts.hpp"
#include "runtime/tier/manifest_draft.hpp"

#include <algorithm>
#include <set>

namespace troupe::operations {
namespace {

constexpr std::size_t gap_block_bytes = limits::mib;
/// How far the clocks of producers and brokers may differ.
constexpr std::int64_t gap_clock_tolerance_ms = 3'600'000;

} // namespace

result<std::vector<record::transaction_marker>> gap_markers::take(offset base, offset end) {
  if (auto followed = follow_until(base); !followed)
    return fail(std::move(followed));
  const auto outlasts_gap = [&](producer_id producer, const transaction& one) {
    return one.aborted_at >= end || (end <= end_ && std::ranges::any_of(intact_.unfinished, [&](const auto& listed) {
                                       return listed.producer == producer && listed.first < base;
                                     }));
  };
  // Where a commit marker was is not recorded. One that comes too early only splits its transaction.
  std::vector<record::transaction_marker> markers;
  for (const auto& [producer, one] : open_)
    if (!outlasts_gap(producer, one))
      markers.push_back({producer, one.epoch, one.aborted_at == no_offset, 0});
  std::ranges::stable_sort(markers, {}, &record::transaction_marker::commits);
  const auto room = static_cast<std::size_t>(end - base);
  if (auto dropped = drop_later_commits(markers, end, room); !dropped)
    return fail(std::move(dropped));
  markers.resize(std::min(markers.size(), room));
  for (const auto& one : markers)
    open_.erase(one.producer);
  return markers;
}

result<void> gap_markers::visit(const tier::part& object, const visitor& take_batch) const {
  const auto key = intact_.key_of(object);
  auto index = reader_.footer(key, object);
  if (!index)
    return fail(std::move(index));
  for (const auto& which : index->blocks) {
    auto data = reader_.block(key, which);
    if (!data)
      return fail(std::move(data));
    for (record::batch_cursor batches{data->view()}; auto batch = batches.next();)
      take_batch(*batch, *index);
  }
  return {};
}

// An object is uploaded only after all its transactions have ended. So if the last records before the gap were written
// after an upload, no transaction of that object or of an earlier one reaches the gap, and they need not be read.
result<void> gap_markers::follow_until(offset base) {
  const auto rest = tier::parts_from(intact_.parts, std::exchange(followed_end_, base));
  const std::span before{rest.begin(), std::ranges::lower_bound(rest, base, {}, &tier::part::base)};
  if (before.empty())
    return {};
  const auto written_at = std::min(before.back().max_timestamp, before.back().uploaded_at);
  for (const auto& object : before) {
    if (!tier::is_gap_object(object) && written_at - object.uploaded_at > gap_clock_tolerance_ms) {
      open_.clear();
      continue;
    }
    auto visited = visit(object, [this](const auto& batch, const auto& index) { follow(batch, index); });
    if (!visited && !is_damage(visited.error()))
      return visited;
    if (!visited) // it may hold their markers
      open_.clear();
  }
  return {};
}

void gap_markers::follow(const record::batch_view& batch, const tier::footer& index) {
  const auto facts = storage::facts_of(batch);
  if (facts.part == storage::transaction_part::none || !record::is_transactional_producer(facts.producer))
    return;
  if (facts.part != storage::transaction_part::records) {
    open_.erase(facts.producer);
    return;
  }
  auto aborted_at = no_offset;
  index.aborted.for_each_from(facts.base, [&](const storage::finished_transaction& one) {
    if (one.producer == facts.producer && one.first <= facts.base)
      aborted_at = one.marker;
    return one.producer != facts.producer && one.oldest_open <= facts.base;
  });
  open_.insert_or_assign(facts.producer, transaction{facts.producer_epoch, aborted_at});
}

/// Makes room: a commit needs no marker if its producer's next marker commits too.
result<void> gap_markers::drop_later_commits(std::vector<record::transaction_marker>& markers, offset from,
                                             std::size_t room) const {
  std::set<producer_id> ended;
  for (const auto& object : tier::parts_from(intact_.parts, from)) {
    if (markers.size() <= room)
      break;
    auto visited = visit(object, [&](const record::batch_view& batch, const tier::footer&) {
      const auto next = record::marker_of(batch);
      if (next && ended.insert(next->producer).second && next->commits && markers.size() > room)
        std::erase_if(markers, [&](const auto& one) { return one.commits && one.producer == next->producer; });
    });
    if (!visited)
      return is_damage(visited.error()) ? result<void>{} : visited;
  }
  return {};
}

tier::object_builder marked_gap_object(offset base, offset end, leader_epoch epoch,
                                       std::span<const record::transaction_marker> markers) {
  tier::object_builder builder{base, gap_block_bytes};
  for (const auto& one : markers) {
    auto batch = record::build_marker(one, no_timestamp);
    record::assign_offsets(batch, builder.end(), std::max(epoch, leader_epoch{0}));
    builder.add(batch);
  }
  if (builder.end() == end)
    return builder;
  auto empty_batches = tier::gap_object(builder.end(), end, epoch, gap_block_bytes).finish({}).content;
  empty_batches.pop_back(); // the footer
  for (const auto& slice : empty_batches)
    builder.add(slice);
  return builder;
}

} // namespace troupe::operations
