#include "actors/http/connection_tracker.hpp"

#include <algorithm>
#include <utility>

namespace troupe::http {

namespace {

/// For a probe to arrive after its connection. Under a flood of silent clients, it also paces the accepting.
constexpr std::int64_t spare_grace_ms = 50;
/// A younger request is not evicted. Otherwise, in a burst of uploads, each would displace one that is nearly complete.
constexpr std::int64_t input_grace_ms = 1'000;

} // namespace

void connection_tracker::add(id connection, const std::string& host, bool is_spare, std::int64_t now_ms, actions on) {
  if (is_spare && !spare_.empty() && spare_.size() >= spare_max_)
    this->close(spare_to_close());
  all_.emplace(connection, entry{host, now_ms, std::move(on)});
  if (is_spare)
    spare_.insert(connection);
  else
    ++by_host_[host];
}

void connection_tracker::remove(id connection) {
  auto found = all_.extract(connection);
  if (!found)
    return;
  const auto& gone = found.mapped();
  input_bytes_ -= gone.input_bytes;
  output_bytes_ -= gone.output_bytes;
  blocked_.erase(gone.blocked_turn);
  partial_.erase({gone.kind, gone.input_since_ms, connection});
  if (spare_.erase(connection) == 0 && --by_host_.at(gone.host) == 0)
    by_host_.erase(gone.host);
}

void connection_tracker::close(id connection) {
  auto action = std::move(all_.at(connection).on.close);
  remove(connection);
  action();
}

void connection_tracker::set_finished(id connection) {
  if (auto found = all_.find(connection); found != all_.end())
    found->second.is_finished = true;
}

connection_tracker::id connection_tracker::spare_to_close() const {
  auto finished = std::ranges::find_if(spare_, [this](id one) { return all_.at(one).is_finished; });
  return finished != spare_.end() ? *finished : *spare_.begin();
}

bool connection_tracker::has_spare_room(std::int64_t now_ms) const {
  if (spare_.empty() || spare_.size() < spare_max_)
    return true;
  const auto& next = all_.at(spare_to_close());
  return next.is_finished || now_ms - next.accepted_ms >= spare_grace_ms;
}

void connection_tracker::count_input(id connection, entry& of, std::size_t size_bytes, std::int64_t now_ms,
                                     input_kind kind) {
  if (of.input_bytes == 0)
    of.input_since_ms = now_ms;
  else
    partial_.erase({of.kind, of.input_since_ms, connection});
  of.kind = kind;
  if (size_bytes > 0)
    partial_.emplace(kind, of.input_since_ms, connection);
  input_bytes_ = input_bytes_ - of.input_bytes + size_bytes;
  of.input_bytes = size_bytes;
}

std::optional<connection_tracker::id> connection_tracker::input_to_evict(id grown, std::int64_t now_ms) const {
  const auto grown_kind = all_.at(grown).kind;
  auto first = partial_.begin();
  // Otherwise uploads that never end would lock out every header that arrives in pieces.
  const auto second = std::next(first);
  const auto is_only_header = grown_kind == input_kind::header && second != partial_.end()
                              && std::get<input_kind>(*second) == input_kind::upload;
  if (is_only_header)
    first = second;
  const auto [kind, since_ms, oldest] = *first;
  if (kind == input_kind::header && grown_kind == input_kind::upload)
    return oldest;
  if (oldest == grown || now_ms - since_ms < input_grace_ms)
    return std::nullopt;
  return oldest;
}

bool connection_tracker::set_input(id connection, std::size_t size_bytes, std::int64_t now_ms, input_kind kind) {
  auto found = all_.find(connection);
  if (found == all_.end())
    return true;
  // A connection may read again before it learns of its eviction. Counting that would evict the next one, and so on.
  if (found->second.is_evicted && size_bytes > 0)
    return false;
  found->second.is_evicted = false;
  const auto has_grown = size_bytes > found->second.input_bytes;
  count_input(connection, found->second, size_bytes, now_ms, kind);
  while (has_grown && input_bytes_ > buffer_max_bytes_) {
    const auto chosen = input_to_evict(connection, now_ms);
    if (!chosen)
      return false;
    auto& evicted = all_.at(*chosen);
    count_input(*chosen, evicted, 0, now_ms, evicted.kind);
    evicted.is_evicted = true;
    evicted.on.evict_input();
  }
  return true;
}

void connection_tracker::set_output(id connection, std::size_t size_bytes, bool has_moved) {
  auto found = all_.find(connection);
  if (found == all_.end())
    return;
  auto& one = found->second;
  output_bytes_ = output_bytes_ - std::exchange(one.output_bytes, size_bytes) + size_bytes;
  if (has_moved || size_bytes == 0)
    blocked_.erase(std::exchange(one.blocked_turn, 0));
  if (size_bytes > 0 && one.blocked_turn == 0)
    blocked_.emplace(one.blocked_turn = ++last_turn_, connection);
  while (output_bytes_ > buffer_max_bytes_ && blocked_.size() > 1)
    close(blocked_.begin()->second);
}

std::size_t connection_tracker::size_of(const std::string& host) const {
  auto found = by_host_.find(host);
  return found == by_host_.end() ? 0 : found->second;
}

} // namespace troupe::http
