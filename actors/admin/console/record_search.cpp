#include "actors/admin/console/record_search.hpp"

#include <algorithm>
#include <deque>

namespace troupe::admin {

namespace {

using found_records = std::deque<shown_record>;

/// Takes up to `limit` matches off one end of a partition's range.
class partition_search {
public:
  partition_search(const record_query& query, partition_id partition, offset_range& range)
      : query_(query), partition_(partition), range_(range), window_(static_cast<std::int64_t>(query.limit)) {}

  result<void> run(double time_share) {
    while (!range_.empty() && found_.size() < query_.limit) {
      if (auto stepped = query_.newest_first ? step_back() : read(range_, found_); !stepped)
        return stepped;
      if (query_.time_used() >= time_share)
        break;
    }
    return {};
  }

  /// In the order of the search.
  found_records& found() { return found_; }

private:
  static constexpr int window_fetches_max = 8;
  static constexpr std::int64_t window_max = std::int64_t{1} << 40;

  shown_record show(const client::received_record& record) const {
    auto shown = show_record(partition_.value(), record.offset, record.timestamp, record.raw, query_.shown_max_bytes,
                             query_.headers_max);
    if (query_.annotate)
      query_.annotate(record, shown);
    return shown;
  }

  /// One fetch, which advances `span`. Going forward it stops at `limit` matches; going back it keeps the last ones.
  result<void> read(offset_range& span, found_records& matches) const {
    auto batches = query_.fetch(partition_, span.from);
    if (!batches)
      return fail(std::move(batches));
    if (batches->empty() || batches->back().next_offset() <= span.from)
      return fail(errc::busy,
                  "the broker returned no records at offset " + std::to_string(span.from.value()) + "; retry later");
    for (const auto& batch : *batches)
      for (const auto& record : batch) {
        if (record.offset < span.from)
          continue;
        if (record.offset >= span.to || (!query_.newest_first && matches.size() == query_.limit)) {
          span.from = std::min(record.offset, span.to);
          return {};
        }
        span.from = record.offset + 1; // batches may overlap
        if (query_.matches(record))
          matches.push_back(show(record));
        if (matches.size() > query_.limit)
          matches.pop_front();
      }
    span.from = std::min(batches->back().next_offset(), span.to);
    return {};
  }

  /// A log reads only forward, so this reads a window below the range's end. The window adapts to the records' size.
  result<void> step_back() {
    while (true) {
      window_ = std::min(window_, range_.to - range_.from);
      offset_range span{range_.to - window_, range_.to};
      found_records matches;
      auto fetches = 0;
      for (; !span.empty() && fetches < window_fetches_max; ++fetches)
        if (auto done = read(span, matches); !done)
          return done;
      if (!span.empty()) {
        window_ = std::min(window_ / 2, span.to - span.from);
        continue;
      }
      range_.to = matches.size() == query_.limit ? matches.front().at : range_.to - window_;
      std::move(matches.rbegin(), matches.rend(), std::back_inserter(found_));
      if (fetches == 1)
        window_ = std::min(window_ * 4, window_max);
      return {};
    }
  }

  const record_query& query_;
  partition_id partition_;
  offset_range& range_;
  std::int64_t window_;
  found_records found_;
};

/// Not std::merge, which requires sorted input: timestamps may go back within a partition.
found_records interleave(found_records& a, found_records& b, bool newest_first) {
  found_records merged;
  auto precedes = [&](const shown_record& x, const shown_record& y) {
    return newest_first ? x.when > y.when : x.when < y.when;
  };
  while (!a.empty() || !b.empty()) {
    auto& next = a.empty() || (!b.empty() && precedes(b.front(), a.front())) ? b : a;
    merged.push_back(std::move(next.front()));
    next.pop_front();
  }
  return merged;
}

} // namespace

record_page search_records(const record_query& query, const partition_ranges& ranges) {
  record_page page{{}, ranges, {}};
  found_records best;
  auto left = std::ranges::count_if(ranges, [](const auto& entry) { return !entry.second.empty(); });
  for (auto& [partition, range] : page.remaining) {
    auto used = query.time_used();
    if (range.empty() || used >= 2)
      continue;
    partition_search search{query, partition, range};
    if (auto done = search.run(used + (1 - used) / static_cast<double>(left--)); !done)
      page.errors[partition] = done.error();
    // What does not fit this page returns to its range.
    for (best = interleave(best, search.found(), query.newest_first); best.size() > query.limit; best.pop_back()) {
      auto& source = page.remaining.at(partition_id{best.back().partition});
      if (query.newest_first)
        source.to = best.back().at + 1;
      else
        source.from = best.back().at;
    }
  }
  std::ranges::move(best, std::back_inserter(page.records));
  return page;
}

} // namespace troupe::admin
