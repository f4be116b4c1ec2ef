#include "actors/operations/link/cut_transactions.hpp"

#include <algorithm>
#include <set>

namespace troupe::operations {

namespace {

using batch_role = transactional_batch::role;

constexpr std::int64_t first_step_offsets = 1 << 10;
constexpr std::int64_t step_offsets_max = 1 << 20;

bool is_marker(const transactional_batch& batch) {
  return batch.what == batch_role::commit || batch.what == batch_role::abort;
}

template <class Visit>
result<void> visit_transactional(log_reader& log, offset from, offset until, Visit visit) {
  while (from < until) {
    const auto chunk = log.read(from, false);
    if (!chunk || chunk->next <= from)
      return chunk.transform([](const auto&) {});
    for (const auto& batch : chunk->transactional)
      if (batch.from < until)
        visit(batch);
    from = chunk->next;
  }
  return {};
}

/// Those whose first transaction after the cut may have begun before it.
result<std::set<producer_id>> producers_across(log_reader& log, offset cut, offset end) {
  std::set<producer_id> across;
  std::set<producer_id> decided;
  auto visit = [&](const transactional_batch& batch) {
    if (decided.contains(batch.producer))
      return;
    if (batch.what == batch_role::abort)
      across.erase(batch.producer);
    else if (batch.what != batch_role::first_of_epoch)
      across.insert(batch.producer);
    if (batch.what != batch_role::records)
      decided.insert(batch.producer);
  };
  return visit_transactional(log, cut, end, visit).transform([&] { return across; });
}

} // namespace

result<std::vector<transactional_batch>> batches_before_cut(log_reader& log, offset cut) {
  const auto bounds = log.bounds();
  auto open = bounds.and_then([&](const log_bounds& found) {
    return cut > found.start ? producers_across(log, cut, found.end) : std::set<producer_id>{};
  });
  if (!open)
    return fail(std::move(open));
  std::vector<transactional_batch> found;
  for (auto step = first_step_offsets; !open->empty() && cut > bounds->start;
       step = std::min(4 * step, step_offsets_max)) {
    const auto from = std::max(bounds->start, offset{cut.value() - step});
    std::vector<transactional_batch> batches;
    auto keep = [&](const transactional_batch& batch) { batches.push_back(batch); };
    if (auto read = visit_transactional(log, from, std::exchange(cut, from), keep); !read)
      return fail(std::move(read));
    for (auto batch = batches.rbegin(); batch != batches.rend(); ++batch) {
      if (open->contains(batch->producer) && !is_marker(*batch))
        found.push_back(*batch);
      if (batch->what != batch_role::records)
        open->erase(batch->producer);
    }
  }
  std::ranges::reverse(found);
  return found;
}

} // namespace troupe::operations
