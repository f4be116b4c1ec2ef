#include "runtime/share/acquisition.hpp"

#include "runtime/record/batch_view.hpp"
#include "runtime/record/record_view.hpp"
#include "runtime/record/replay_header.hpp"

#include <set>

namespace troupe::share {

namespace {

/// How far the rest of a batch may exceed the window's limit. It bounds the size of the stored state.
constexpr std::int64_t batch_overshoot_max = 10'000;
/// A smaller batch costs about as much as the request for it, so it is always sent whole.
constexpr std::size_t thinned_batch_min_bytes = 1024;

/// How many records of a run may go out together. A record that crashes its worker fails its neighbors too, so the
/// later attempts take fewer records, and the last takes one. Nothing: no such limit.
std::optional<std::int64_t> suspects_max(const offset_run& run, std::int64_t delivery_limit, bool postpones) {
  if (postpones) // such a worker releases a record only by dying
    return run.deliveries > 0 ? std::optional{1} : std::nullopt;
  if (delivery_limit == 2
      || (delivery_limit > 2 && run.deliveries < std::max<std::int64_t>(2, (delivery_limit + 1) / 2)))
    return std::nullopt;
  return run.deliveries + 1 >= delivery_limit ? 1 : (run.end.value() - run.first.value() + 1) / 2;
}

/// What a member learns about the records of `run` below `end`.
acquired_range acquired_part(const offset_run& run, offset end, bool postpones, const window_context& context) {
  acquired_range range{run.first, offset{end.value() - 1}, static_cast<std::int16_t>(run.deliveries + 1)};
  if (postpones)
    range.postponed = run.retries.postponed;
  if (range.postponed > 0)
    range.failing_ms = context.wall - run.retries.first;
  if (range.postponed > 0 && !context.config.has_own_limit)
    range.paused_ms = context.config.counted_pauses_ms(range.postponed, range.failing_ms);
  return range;
}

void add_range(std::vector<acquired_range>& ranges, const acquired_range& next) {
  auto details = [](const acquired_range& one) {
    return std::tie(one.deliveries, one.postponed, one.failing_ms, one.paused_ms);
  };
  if (!ranges.empty() && ranges.back().last + 1 == next.first && details(ranges.back()) == details(next))
    ranges.back().last = next.last;
  else
    ranges.push_back(next);
}

bool has_replayed_letters(const record::batch_view& batch) {
  if (!batch.is_transactional() || batch.is_control())
    return false;
  record::decompression_budget budget;
  auto records = record::batch_records::open(batch, budget);
  const auto first = records ? records->next() : std::nullopt;
  return first && std::ranges::count(first->headers(), record::replay_header, &record::header_view::key) > 0;
}

/// A batch of one response, and how many of its offsets the member has acquired.
struct used_batch {
  const data_batch* batch;
  std::int64_t acquired = 0;
};

/// The batch stays whole if thinning would save less than half of its records.
bytes thinned_to(const used_batch& used, std::span<const acquired_range> acquired, batch_thinner& thinner) {
  const auto& whole = used.batch->data;
  const auto view = *record::batch_view::parse(whole.view());
  if (whole.size() < thinned_batch_min_bytes || 2 * used.acquired > view.record_count())
    return whole;
  return thinner.thin(view, acquired).value_or(whole);
}

/// Returns the bytes that thinning has saved.
std::int64_t add_batches(std::span<const used_batch> all, batch_thinner& thinner, outcome& into) {
  std::int64_t saved_bytes = 0;
  for (const auto& used : all) {
    auto data = thinned_to(used, into.acquired, thinner);
    saved_bytes += std::ssize(used.batch->data) - std::ssize(data);
    if (into.batches.empty() || !into.batches.back().extend(data))
      into.batches.push_back(std::move(data));
  }
  return saved_bytes;
}

} // namespace

std::vector<data_batch> admit_batches(delivery_window& window, offset from, const log_read& read,
                                      const metadata::share_config& config) {
  std::vector<data_batch> batches;
  std::set<producer_id> aborting;
  auto aborted = read.aborted.begin();
  for (const auto& slice : read.slices) {
    record::batch_cursor cursor{slice.view()};
    while (auto batch = cursor.next()) {
      window.lose(from, batch->base_offset());
      auto first = std::max(from, batch->base_offset());
      if (first >= std::max(window.end(), window.limit(config)))
        return batches;
      auto skips_aborted = config.reads_committed;
      if (first >= window.end()) {
        const auto is_replay = !config.reads_committed && has_replayed_letters(*batch);
        window.set_awaits_commit(is_replay && !read.is_committed);
        if (window.awaits_commit())
          return batches;
        skips_aborted |= is_replay;
      }
      from = std::max(from, batch->next_offset());
      for (; aborted != read.aborted.end() && aborted->first_offset < from; ++aborted)
        aborting.insert(aborted->producer);
      if (batch->is_control())
        aborting.erase(batch->producer_id());
      window.extend(from);
      if (batch->is_control()
          || (skips_aborted && batch->is_transactional() && aborting.contains(batch->producer_id())))
        window.skip(first, from);
      else if (batch->record_count() == 0)
        window.lose(first, from);
      else
        batches.push_back({first, from, slice.slice(cursor.position() - batch->size(), batch->size())});
    }
  }
  return batches;
}

void acquire_records(delivery_window& window, std::span<const data_batch> batches, const request& asked,
                     const window_context& context, batch_thinner& thinner, outcome& into) {
  auto& budget = *asked.fetch;
  auto left = budget.records.exchange(0);
  std::vector<used_batch> used;
  for (auto from = batches.front().first; left > 0;) {
    auto run = window.next_available(from, context.config);
    auto batch = run ? std::ranges::upper_bound(batches, run->first, {}, &data_batch::end) : batches.end();
    if (batch == batches.end())
      break;
    auto suspects = suspects_max(*run, context.config.delivery_limit, budget.postpones);
    const auto is_new_batch = used.empty() || used.back().batch != &*batch;
    auto size_bytes = is_new_batch ? std::ssize(batch->data) : 0;
    if (!used.empty() && (suspects || size_bytes > std::max<std::int64_t>(budget.size_bytes, 0)))
      break;
    auto end = std::min(run->end, batch->end);
    if (run->deliveries + run->retries.postponed == 0)
      end = std::min(end, window.limit(context.config) + (budget.is_exact ? 0 : batch_overshoot_max));
    if (budget.is_exact || suspects)
      end = std::min(end, run->first + std::min(left, suspects.value_or(left)));
    window.acquire(run->first, end, asked.member, context, budget.postpones && budget.runs_in_parallel);
    add_range(into.acquired, acquired_part(*run, end, budget.postpones, context));
    if (is_new_batch)
      used.push_back({&*batch});
    used.back().acquired += end - run->first;
    budget.size_bytes -= size_bytes;
    left = suspects ? 0 : left - (end.value() - run->first.value());
    from = end;
  }
  budget.size_bytes += add_batches(used, thinner, into);
  if (left > 0 && budget.size_bytes > 0)
    budget.records = left;
}

} // namespace troupe::share
