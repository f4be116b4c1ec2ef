#include "actors/operations/link/log_reader.hpp"

#include "actors/admin_client/routing.hpp"
#include "runtime/client/open_batches.hpp"
#include "runtime/wire/fetch.hpp"

namespace troupe::operations {

namespace {

/// The last version that names topics, so that the same request fits every source.
constexpr wire::api_version fetch_by_name_version = 12;
constexpr std::int32_t fetch_wait_ms = 500;

transactional_batch::role role_of(const record::batch_view& batch) {
  using enum transactional_batch::role;
  if (const auto marker = record::marker_of(batch))
    return marker->commits ? commit : abort;
  return batch.base_sequence() == 0 ? first_of_epoch : records;
}

std::vector<transactional_batch> transactional_batches(const std::vector<bytes>& slices) {
  std::vector<transactional_batch> found;
  for (const auto& slice : slices) {
    record::batch_cursor batches{slice.view()};
    for (auto batch = batches.next(); batch; batch = batches.next())
      if (batch->is_transactional())
        found.push_back({batch->producer_id(), role_of(*batch), batch->base_offset(), batch->next_offset()});
  }
  return found;
}

result<log_chunk> open_fetched(const std::string& topic, const wire::fetch_response::partition_data& fetched,
                               offset from, bool read_committed) {
  const partition_id partition{fetched.partition_index};
  std::vector<record::aborted_transaction> aborted;
  if (fetched.aborted_transactions)
    for (const auto& one : *fetched.aborted_transactions)
      aborted.push_back({producer_id{one.producer_id}, offset{one.first_offset}});
  auto slices = fetched.records.value_or(wire::record_slices{}).slices;
  log_chunk chunk{.next = from,
                  .readable_end = offset{read_committed ? fetched.last_stable_offset : fetched.high_watermark},
                  .transactional = transactional_batches(slices)};
  chunk.has_transactions = !chunk.transactional.empty();
  auto opened = client::open_batches(topic, partition, from, std::move(slices), true, std::move(aborted));
  chunk.batches = std::move(opened.batches);
  auto where = "offset " + std::to_string(from.value()) + " of partition " + std::to_string(partition.value());
  // A batch that cannot be read is the first of the next fetch.
  if (!chunk.batches.empty())
    chunk.next = chunk.batches.back().next_offset();
  else if (opened.why == errc::unsupported_version)
    return fail(errc::wrong_format, "the records at " + where + " have message format 0 or 1");
  else if (opened.why != errc::none && opened.why != errc::end_of_input)
    return fail(errc::corrupt, "cannot read " + where + ": " + opened.why.message());
  else if (from < chunk.readable_end)
    return fail(errc::busy, "the broker returned no records at " + where);
  std::erase_if(chunk.transactional, [&](const auto& one) { return one.from < from || one.from >= chunk.next; });
  return chunk;
}

} // namespace

cluster_log_reader::cluster_log_reader(const admin_client& cluster, admin_client::topic_info topic,
                                       std::int32_t fetch_bytes)
    : admin_(cluster), topic_(std::move(topic)), fetch_bytes_(fetch_bytes) {}

result<offset> cluster_log_reader::offset_at(timestamp_ms time, bool read_committed) {
  return admin_.list_offsets(topic_, time, read_committed).transform([](const auto& found) {
    return found.begin()->second;
  });
}

result<log_bounds> cluster_log_reader::bounds() {
  log_bounds found;
  auto ask = [&](offset& into, timestamp_ms time, bool read_committed) {
    return offset_at(time, read_committed).transform([&](offset at) { into = at; });
  };
  return ask(found.start, admin_client::earliest, false)
      .and_then([&] { return ask(found.stable, admin_client::latest, true); })
      .and_then([&] { return ask(found.end, admin_client::latest, false); })
      .transform([&] { return found; });
}

result<log_chunk> cluster_log_reader::read(offset from, bool read_committed) {
  wire::fetch_request request;
  request.max_wait_ms = fetch_wait_ms;
  request.min_bytes = 1;
  request.max_bytes = fetch_bytes_;
  request.isolation_level = read_committed ? 1 : 0;
  if (replica_) // a follower serves only clients that name a rack
    request.rack_id = "(this replica)";
  auto& wanted = request.topics.emplace_back();
  wanted.topic = topic_.name;
  auto& partition = wanted.partitions.emplace_back();
  partition.partition = topic_.partitions.front().partition.value();
  partition.fetch_offset = from.value();
  partition.partition_max_bytes = fetch_bytes_;

  log_chunk chunk;
  auto take = [&](const wire::fetch_response& response) -> result<void> {
    if (response.responses.empty() || response.responses.front().partitions.empty())
      return retriable_result(response.error_code).and_then([]() -> result<void> {
        return fail(errc::busy, "a quota throttles the Fetch requests");
      });
    const auto& fetched = response.responses.front().partitions.front();
    if (fetched.preferred_read_replica >= 0)
      return retriable_result(wire::number(wire::error_code::not_leader_or_follower));
    return retriable_result(fetched.error_code)
        .and_then([&] { return open_fetched(topic_.name, fetched, from, read_committed); })
        .transform([&](log_chunk&& opened) { chunk = std::move(opened); });
  };
  auto send = [&](std::int32_t leader, const std::vector<std::int32_t>&) {
    topic_.partitions.front().leader = leader;
    return admin_.call_broker<wire::fetch_response>(replica_.value_or(leader), request, fetch_by_name_version)
        .and_then(take);
  };
  return admin_routing{admin_}.to_leaders(topic_, send).transform([&] { return std::move(chunk); });
}

} // namespace troupe::operations
