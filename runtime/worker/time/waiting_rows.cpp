#include "runtime/worker/time/waiting_rows.hpp"

#include "runtime/worker/time/invariants.hpp"

namespace troupe::worker {

namespace {

/// Nothing says when a row that waits is deleted, so the counts are dropped once this many have no wait.
constexpr std::size_t stale_retries_max = 100'000;

} // namespace

void waiting_rows::begin(const due_row& row) {
  current_ = {};
  if (retries_.empty()) // saves computing the id
    return;
  if (const auto earlier = retries_.extract(row.id()))
    current_ = earlier.mapped();
}

void waiting_rows::postpone(const due_row& row, wall_instant now,
                            const std::function<steady_instant(std::int64_t)>& retry_at) {
  if (current_.count == 0)
    current_.since = now;
  ++current_.count;
  if (retries_.size() > waits_.size() + stale_retries_max)
    retries_.clear();
  retries_[row.id()] = current_;

  const auto key = row.domain == time_domain::wall ? holder{row.owner()} : std::nullopt;
  const age cause{current_.since, row.id()};
  waits_[key].cause = cause;
  by_age_.insert(cause);
  by_end_.emplace(retry_at(current_.count), key);
  CHECK_INSTANCE(by_end_.size() == waits_.size(), "no row is delivered while another one holds it up");
}

std::optional<steady_instant> waiting_rows::release(steady_instant now) {
  while (!by_end_.empty()) {
    const auto first = by_end_.begin();
    if (first->first > now)
      return first->first;
    const auto ended = waits_.extract(first->second);
    by_age_.erase(ended.mapped().cause);
    for (const auto& [row, table] : ended.mapped().rows)
      table->put_back(row.second);
    by_end_.erase(first);
  }
  return std::nullopt;
}

std::optional<waiting_rows::age> waiting_rows::oldest() const {
  if (by_age_.empty())
    return std::nullopt;
  return *by_age_.begin();
}

void waiting_rows::pass_over(state_table& table) {
  while (const auto first = waits_.empty() ? std::nullopt : table.earliest()) {
    const due_row row{&table, std::string{first->key}};
    const auto found = waits_.find(holder{row.owner()});
    if (found == waits_.end())
      return;
    found->second.rows[{table.name(), row.key}] = &table;
    table.set_aside(row.key);
  }
}

} // namespace troupe::worker
