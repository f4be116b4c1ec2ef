#include "actors/operations/trace/trace_logs.hpp"

#include "runtime/base/limits.hpp"

namespace troupe::operations {

namespace {

/// Small, because a search reads little at each of many places.
constexpr std::int32_t trace_fetch_bytes = 32 * limits::kib;
constexpr std::size_t trace_cache_bytes = 16 * limits::mib;

} // namespace

std::optional<worker::cause> cause_of(const client::received_record& record) {
  std::optional<std::string_view> last;
  for (const auto& header : record.headers())
    if (header.key == cause_header)
      last = header.value;
  return last ? worker::parse_cause(*last) : std::nullopt;
}

bool is_repeat(const client::received_record& record) {
  return std::ranges::count(record.headers(), repeat_header, &record::header_view::key) > 0;
}

traced_record to_traced(const std::string& topic, std::int32_t partition, const client::received_record& record) {
  traced_record traced{.position = {topic, partition, record.offset.value(), record.timestamp.value()},
                       .cause = cause_of(record),
                       .is_repeat = is_repeat(record)};
  if (record.key)
    traced.key = *record.key;
  if (record.value) {
    traced.value = record.value->substr(0, traced_record::kept_bytes);
    traced.value_bytes = record.value->size();
  }
  return traced;
}

result<admin_client::topic_info> trace_logs::topic_of(const std::string& name) {
  if (const auto known = topics_.find(name); known != topics_.end())
    return known->second;
  auto topic = admin_.describe_topic(name);
  if (topic)
    topics_.emplace(name, *topic);
  return topic;
}

result<cluster_log_reader> trace_logs::reader_of(const std::string& topic, std::int32_t partition) {
  return topic_of(topic)
      .and_then([&](const admin_client::topic_info& whole) { return whole.only({partition_id{partition}}); })
      .transform([&](admin_client::topic_info one) {
        return cluster_log_reader{admin_, std::move(one), trace_fetch_bytes};
      });
}

result<trace_logs::spans> trace_logs::spans_of(const std::string& topic) {
  if (const auto known = spans_.find(topic); known != spans_.end())
    return known->second;
  auto info = topic_of(topic);
  if (!info)
    return fail(std::move(info));
  auto starts = admin_.list_offsets(*info, admin_client::earliest);
  auto ends = starts ? admin_.list_offsets(*info, admin_client::latest, true) : starts;
  if (!ends)
    return fail(std::move(ends));
  auto& found = spans_[topic];
  for (const auto& [partition, end] : *ends)
    found[partition.value()] = {starts->at(partition).value(), end.value()};
  return found;
}

result<std::map<std::int32_t, std::int64_t>> trace_logs::offsets_at(const std::string& topic, std::int64_t time_ms) {
  auto held = spans_of(topic);
  if (!held)
    return fail(std::move(held));
  // ListOffsets gives negative times other meanings.
  auto listed = admin_.list_offsets(topics_.at(topic), timestamp_ms{std::max<std::int64_t>(time_ms, 0)}, true);
  if (!listed)
    return fail(std::move(listed));
  std::map<std::int32_t, std::int64_t> found;
  for (const auto& [partition, at] : *listed) {
    const auto end = held->at(partition.value()).to;
    found[partition.value()] = at == no_offset ? end : std::min(at.value(), end);
  }
  return found;
}

result<const log_chunk*> trace_logs::chunk_at(const std::string& topic, std::int32_t partition, std::int64_t from) {
  if (chunk_bytes_ > trace_cache_bytes) {
    chunks_.clear();
    chunk_bytes_ = 0;
  }
  auto& cached = chunks_[{topic, partition}];
  if (const auto after = cached.upper_bound(from);
      after != cached.begin() && std::prev(after)->second.next.value() > from)
    return &std::prev(after)->second;
  if (has_time_ && !has_time_())
    return fail(errc::timed_out, "the time for this request is used up; `troupe trace` has no such limit");
  auto chunk =
      reader_of(topic, partition).and_then([&](cluster_log_reader reader) { return reader.read(offset{from}, true); });
  if (!chunk)
    return fail(std::move(chunk));
  for (const auto& batch : chunk->batches) {
    chunk_bytes_ += batch.size_bytes();
    fetched_records_ += batch.record_count();
  }
  return &cached.insert_or_assign(from, std::move(*chunk)).first->second;
}

result<void> trace_logs::scan(const std::string& topic, std::int32_t partition, log_span span, const visitor& visit) {
  while (span.size() > 0) {
    auto chunk = chunk_at(topic, partition, span.from);
    if (!chunk)
      return fail(std::move(chunk));
    for (const auto& batch : (*chunk)->batches)
      for (const auto& record : batch) {
        if (record.offset.value() < span.from)
          continue;
        if (record.offset.value() >= span.to || !visit(record))
          return {};
      }
    if ((*chunk)->next.value() <= span.from) // the log is shorter than it was
      return {};
    span.from = (*chunk)->next.value();
  }
  return {};
}

result<traced_record> trace_logs::read_one(const std::string& topic, std::int32_t partition,
                                           std::int64_t record_offset) {
  auto bounds = reader_of(topic, partition).and_then([](cluster_log_reader reader) { return reader.bounds(); });
  if (!bounds)
    return fail(std::move(bounds));
  if (record_offset < bounds->start.value())
    return fail(errc::not_found, "retention or a deletion has removed it; the partition starts at offset "
                                     + std::to_string(bounds->start.value()));
  if (record_offset >= bounds->end.value())
    return fail(errc::not_found, "the partition ends before it, at offset " + std::to_string(bounds->end.value()));
  if (record_offset >= bounds->stable.value())
    return fail(errc::not_found, "it is behind a transaction that is still open");
  std::optional<traced_record> found;
  auto read = scan(topic, partition, {record_offset, record_offset + 1}, [&](const client::received_record& record) {
    found = to_traced(topic, partition, record);
    return false;
  });
  if (!read)
    return fail(std::move(read));
  if (!found)
    return fail(errc::not_found,
                "compaction has removed it, or the offset is a transaction marker or an aborted record");
  return std::move(*found);
}

} // namespace troupe::operations
