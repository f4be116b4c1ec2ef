#include "runtime/client/group/offset_queue.hpp"

#include "runtime/client/broker_errors.hpp"
#include "runtime/client/fetched_offsets.hpp"
#include "runtime/client/request_slot.hpp"
#include "runtime/client/request_topics.hpp"

namespace troupe::client {

namespace {

result<fetched_offsets> offsets_of_group(const member_response& response) {
  auto all = offsets_in(std::get<wire::offset_fetch_response>(response));
  if (all.front().error_code != 0)
    return std::unexpected{broker_error(all.front().error_code)};
  return std::move(all.front());
}

result<offset_map> offsets_among(const fetched_offsets& all, const partition_set& wanted) {
  offset_map found;
  for (auto& partition : wanted) {
    if (auto failed = all.errors.find(partition); failed != all.errors.end())
      return std::unexpected{broker_error(failed->second, partition.to_string())};
    if (auto one = all.offsets.find(partition); one != all.offsets.end())
      found.insert(*one);
  }
  return found;
}

} // namespace

std::uint64_t offset_queue::commit(offset_map offsets, std::int64_t deadline_ms) {
  return add(commits_, {++last_ticket_, deadline_ms, std::move(offsets)});
}

std::uint64_t offset_queue::fetch(partition_set partitions, std::int64_t deadline_ms) {
  return add(fetches_, {++last_ticket_, deadline_ms, {}, std::move(partitions)});
}

std::uint64_t offset_queue::add(std::deque<entry>& to, entry what) {
  if (std::ranges::any_of(what.offsets, [](auto& one) { return one.second.next < offset{0}; }))
    complete(what, {errc::invalid_argument, "a committed offset must not be negative"});
  else if (to.size() >= waiting_max)
    complete(what, {errc::busy, "too many offset requests are waiting"});
  else
    to.push_back(std::move(what));
  return last_ticket_;
}

bool offset_queue::complete(const entry& which, error what) {
  outcomes_.push_back({which.ticket, std::move(what)});
  return true;
}

void offset_queue::prune(std::int64_t now_ms) {
  auto has_failed = [&](const entry& one) {
    for (auto& [partition, position] : one.offsets)
      if (member_.is_lost || !member_.owned.contains(partition))
        return complete(one, {errc::illegal_generation, "this member does not own " + partition.to_string()});
    return one.deadline_ms <= now_ms && complete(one, {errc::timed_out, "last error: " + last_error_.message()});
  };
  std::erase_if(commits_, has_failed);
  for (; !commits_.empty() && commits_.front().offsets.empty(); commits_.pop_front())
    complete(commits_.front(), {});
  std::erase_if(fetches_, [&](auto& one) { return one.partitions.empty() ? complete(one, {}) : has_failed(one); });
}

void offset_queue::fail_all(const error& why) {
  for (auto* queue : {&commits_, &fetches_})
    std::erase_if(*queue, [&](auto& one) { return complete(one, why); });
}

std::optional<member_request> offset_queue::next_commit() {
  offset_map merged;
  for (auto one = commits_.rbegin(); one != commits_.rend(); ++one)
    merged.insert(one->offsets.begin(), one->offsets.end());
  if (merged.empty())
    return std::nullopt;
  committing_ = commits_.back().ticket;
  auto& who = member_.identity;
  wire::offset_commit_request request{who.group_id, who.generation, who.member_id, who.instance_id, -1, {}};
  add_offsets(request.topics, merged);
  return request;
}

std::optional<member_request> offset_queue::next_fetch() {
  partition_set merged;
  for (auto& one : fetches_)
    if (one.is_sent = commits_.empty() || one.ticket < commits_.front().ticket; one.is_sent)
      merged.insert(one.partitions.begin(), one.partitions.end());
  if (merged.empty())
    return std::nullopt;
  std::vector<wire::offset_fetch_request::offset_fetch_topic> topics;
  for (auto& [topic, partition] : merged)
    topic_entry(topics, topic).partition_indexes.push_back(partition.value());
  auto& group = member_.options.group_id;
  return wire::offset_fetch_request{group, topics, {{group, {}, -1, topics}}, true};
}

/// A commit may cross a rebalance. The next heartbeat shows whether the member still owns the partitions.
bool offset_queue::should_retry(const error& what) {
  if (what == errc::illegal_generation || what == errc::unknown_member || what == errc::rebalance_in_progress)
    member_.heartbeat_at_ms = INT64_MIN;
  else if (!is_transient(what.code))
    return false;
  last_error_ = what;
  return true;
}

bool offset_queue::on_committed(const result<member_response>& response) {
  std::map<named_partition, std::int16_t> codes;
  if (response)
    for (auto& topic : std::get<wire::offset_commit_response>(*response).topics)
      for (auto& one : topic.partitions)
        codes[{topic.name, partition_id{one.partition_index}}] = one.error_code;
  auto error_of = [&](const entry& one) {
    for (auto& [partition, position] : one.offsets)
      if (auto code = codes.try_emplace(partition, wire::number(wire::error_code::unknown_server_error)).first->second)
        return broker_error(code, partition.to_string());
    return error{};
  };
  for (; !commits_.empty() && commits_.front().ticket <= committing_; commits_.pop_front()) {
    auto what = response ? error_of(commits_.front()) : response.error();
    if (should_retry(what))
      return false;
    complete(commits_.front(), std::move(what));
  }
  return response.has_value();
}

bool offset_queue::on_fetched(const result<member_response>& response) {
  auto all = response.and_then(offsets_of_group);
  auto is_complete = all.has_value();
  std::erase_if(fetches_, [&](const entry& one) {
    if (!one.is_sent)
      return false;
    auto found = all.and_then([&](const auto& partitions) { return offsets_among(partitions, one.partitions); });
    is_complete &= found.has_value();
    if (!found) // an open transaction on its partitions does not delay the other lookups
      return !should_retry(found.error()) && complete(one, found.error());
    outcomes_.push_back({one.ticket, {}, std::move(*found)});
    return true;
  });
  return is_complete;
}

std::optional<std::int64_t> offset_queue::due_at_ms() const {
  std::optional<std::int64_t> due;
  for (auto* queue : {&commits_, &fetches_})
    for (auto& one : *queue)
      keep_earliest(due, one.deadline_ms);
  return due;
}

} // namespace troupe::client
