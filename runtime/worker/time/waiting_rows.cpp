#include "runtime/worker/time/waiting_rows.hpp"

namespace troupe::worker {

namespace {

/// Nothing says when a row that waits is deleted, so the counts are dropped once this many have no wait.
constexpr std::size_t stale_retries_max = 100'000;

} // namespace

void waiting_rows::begin(const due_row& row) {
  const auto earlier = retries_.extract(row.id());
  current_ = earlier ? earlier.mapped() : retries{};
}

void waiting_rows::postpone(const due_row& row, std::int64_t wall_ms,
                            const std::function<std::int64_t(std::int64_t)>& retry_at_ms) {
  if (++current_.count == 1)
    current_.since_ms = wall_ms;
  if (retries_.size() > waits_.size() + stale_retries_max)
    retries_.clear();
  retries_[row.id()] = current_;
  const auto key = row.domain == time_domain::wall ? holder{row.owner()} : std::nullopt;
  waits_[key].cause = *by_age_.emplace(current_.since_ms, row.id()).first;
  by_end_.emplace(retry_at_ms(current_.count), key);
}

std::optional<std::int64_t> waiting_rows::release(std::int64_t now_ms) {
  for (; !by_end_.empty() && by_end_.begin()->first <= now_ms; by_end_.erase(by_end_.begin())) {
    const auto ended = waits_.extract(by_end_.begin()->second);
    by_age_.erase(ended.mapped().cause);
    for (const auto& [row, table] : ended.mapped().rows)
      table->put_back(row.second);
  }
  return by_end_.empty() ? std::nullopt : std::optional{by_end_.begin()->first};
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
