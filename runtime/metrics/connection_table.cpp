#include "runtime/metrics/connection_table.hpp"

#include <algorithm>
#include <utility>

namespace troupe::metrics {

namespace {

constexpr std::size_t client_name_max_bytes = 100;
constexpr std::size_t user_name_max_bytes = 1'000;
constexpr std::size_t closed_clients_max = 1'000;

} // namespace

connection_table::entry::~entry() {
  if (table_)
    table_->remove(number_);
}

void connection_table::entry::client(std::string_view name) {
  if (!table_)
    return;
  std::lock_guard lock{table_->mutex_};
  if (auto row = table_->rows_.find(number_); row != table_->rows_.end())
    row->second.client = name.substr(0, client_name_max_bytes);
}

void connection_table::entry::user(std::string_view name) {
  if (!table_)
    return;
  const std::lock_guard lock{table_->mutex_};
  table_->rows_.at(number_).user = name.substr(0, user_name_max_bytes);
}

connection_table::entry connection_table::add(const std::shared_ptr<connection_table>& to, std::string peer,
                                              timestamp_ms now) {
  entry added;
  added.table_ = to;
  std::lock_guard lock{to->mutex_};
  added.number_ = ++to->last_number_;
  to->rows_.emplace(added.number_, row{std::move(peer), {}, now, added.counters_});
  return added;
}

void connection_table::remove(std::uint64_t number) {
  std::lock_guard lock{mutex_};
  if (const auto closing = rows_.extract(number); !closing.mapped().user.empty())
    closing.mapped().add_to(closed_).last_close = last_number_;
  if (closed_.size() > closed_clients_max)
    closed_.erase(std::ranges::min_element(closed_, {}, [](const auto& one) { return one.second.last_close; }));
}

client_totals& connection_table::row::add_to(totals_by_client& all) const {
  auto& total = all[{user, client}];
  total.requests += counters->requests.value();
  total.received_bytes += static_cast<std::int64_t>(counters->received_bytes.value());
  total.sent_bytes += static_cast<std::int64_t>(counters->sent_bytes.value());
  return total;
}

totals_by_client connection_table::totals() const {
  const std::lock_guard lock{mutex_};
  auto all = closed_;
  for (const auto& [number, one] : rows_)
    if (!one.user.empty())
      ++one.add_to(all).connections;
  return all;
}

std::vector<connection_facts> connection_table::list(std::size_t limit, std::uint64_t after) const {
  std::lock_guard lock{mutex_};
  std::vector<connection_facts> all;
  for (auto at = rows_.upper_bound(after); at != rows_.end() && all.size() < limit; ++at) {
    auto& [number, row] = *at;
    auto& counters = *row.counters;
    all.push_back({number, row.peer, row.client, row.since, counters.requests.value(), counters.received_bytes.value(),
                   counters.sent_bytes.value(), counters.waiting_requests.value(), counters.unsent_bytes.value(),
                   row.user});
  }
  return all;
}

std::size_t connection_table::size() const {
  std::lock_guard lock{mutex_};
  return rows_.size();
}

} // namespace troupe::metrics
