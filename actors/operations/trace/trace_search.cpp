#include "actors/operations/trace/trace_search.hpp"

#include "runtime/record/partitioner.hpp"

namespace troupe::operations {

namespace {

/// The search for a key reads backwards in steps of so many offsets. It begins as far behind the place of its time,
/// because timestamps need not be in order.
constexpr std::int64_t key_search_step = 1'000;

void keep_found(search_outcome& outcome, traced_record record, const search_limits& limits) {
  ++outcome.count;
  if (outcome.records.size() < limits.records_max)
    outcome.records.push_back(std::move(record));
}

/// Searches one partition for the effects of one record.
class effect_search {
public:
  struct target {
    const std::string& topic;
    std::int32_t partition;
    log_span held;
  };

  effect_search(trace_logs& logs, target where, const traced_record& cause, const std::set<std::string>& readers,
                const search_limits& limits)
      : logs_(logs), where_(where), cause_(cause), readers_(readers), limits_(limits) {}

  result<void> run(std::int64_t offset_of_time, search_outcome& outcome) {
    const auto span = limits_.span;
    auto read = read_span({offset_of_time, offset_of_time + span});
    if (read)
      read = read_span({where_.held.to - span, where_.held.to});
    // A partition of up to twice the span is read whole.
    if (read && where_.held.size() <= 2 * span)
      read = read_span(where_.held);
    else
      outcome.is_complete = false;
    for (const auto kind : std::set{kinds_})
      if (read && where_.held.size() > 2 * span)
        read = bisect(kind).and_then([&](std::int64_t at) { return read_span({at - span / 4, at + span}); });
    outcome.count += offsets_.size() - found_.size();
    for (auto& [at, record] : found_)
      keep_found(outcome, std::move(record), limits_);
    return read;
  }

private:
  /// Whether outputs with such a cause are in one order with the effects of the same kind.
  bool is_comparable(const worker::cause& named) const {
    if (named.reason.kind == worker::cause_kind::window)
      return readers_.contains(named.actor);
    const auto& at = named.reason.record;
    return named.reason.has_record() && at.topic == cause_.position.topic && at.partition == cause_.position.partition;
  }

  bool is_earlier(const worker::cause_reason& reason) const {
    if (reason.has_record())
      return reason.record.offset < cause_.position.offset;
    return reason.window.end_ms <= cause_.position.timestamp_ms;
  }

  bool is_effect(const worker::cause_reason& reason) const {
    if (reason.has_record())
      return reason.record == cause_.position;
    return reason.window.contains(cause_.key.value_or(""), cause_.position.timestamp_ms);
  }

  result<void> read_span(log_span span) {
    return logs_.scan(where_.topic, where_.partition, span.within(where_.held), [&](const auto& record) {
      const auto named = cause_of(record);
      if (!named || !is_comparable(*named))
        return true;
      kinds_.insert(named->reason.kind);
      if (is_effect(named->reason) && offsets_.insert(record.offset.value()).second
          && found_.size() < limits_.records_max)
        found_.emplace(record.offset.value(), to_traced(where_.topic, where_.partition, record));
      return true;
    });
  }

  /// Whether the effects of this kind come after `from`. Timestamps decide if no output near there tells.
  result<bool> lies_after(worker::cause_kind kind, std::int64_t from) {
    auto is_after = false;
    auto visit = [&](const client::received_record& record) {
      const auto named = cause_of(record);
      const auto tells = named && named->reason.kind == kind && is_comparable(*named) && !is_repeat(record);
      is_after = tells ? is_earlier(named->reason) : record.timestamp.value() < cause_.position.timestamp_ms;
      return !tells;
    };
    const auto probe = log_span{from, from + limits_.span}.within(where_.held);
    return logs_.scan(where_.topic, where_.partition, probe, visit).transform([&] { return is_after; });
  }

  /// An offset up to half a span before the effects of this kind.
  result<std::int64_t> bisect(worker::cause_kind kind) {
    auto range = where_.held;
    while (range.size() > std::max<std::int64_t>(limits_.span / 2, 1)) {
      const auto middle = range.from + range.size() / 2;
      auto is_after = lies_after(kind, middle);
      if (!is_after)
        return fail(std::move(is_after));
      if (*is_after)
        range.from = middle;
      else
        range.to = middle;
    }
    return range.from;
  }

  trace_logs& logs_;
  target where_;
  const traced_record& cause_;
  const std::set<std::string>& readers_;
  const search_limits& limits_;
  std::set<worker::cause_kind> kinds_;          ///< of the comparable outputs that it has seen
  std::set<std::int64_t> offsets_;              ///< of all effects
  std::map<std::int64_t, traced_record> found_; ///< the first of them
};

struct key_query {
  const std::string& topic;
  std::string_view key;
  std::int64_t time_ms;
};

result<std::optional<traced_record>> find_last_of_key(trace_logs& logs, const key_query& query, std::int32_t partition,
                                                      log_span span) {
  std::optional<traced_record> found;
  auto visit = [&](const client::received_record& record) {
    if (record.key == query.key && record.timestamp.value() <= query.time_ms)
      found = to_traced(query.topic, partition, record);
    return true;
  };
  for (auto to = span.to; to > span.from && !found; to -= key_search_step)
    if (auto read = logs.scan(query.topic, partition, log_span{to - key_search_step, to}.within(span), visit); !read)
      return fail(std::move(read));
  return found;
}

} // namespace

result<search_outcome> find_effects(trace_logs& logs, const std::string& topic, const traced_record& cause,
                                    const std::set<std::string>& readers, const search_limits& limits) {
  auto places = logs.offsets_at(topic, cause.position.timestamp_ms);
  if (!places)
    return fail(std::move(places));
  const auto held = logs.spans_of(topic).value();
  search_outcome outcome;
  for (const auto& [partition, place] : *places) {
    effect_search search{logs, {topic, partition, held.at(partition)}, cause, readers, limits};
    if (auto searched = search.run(place, outcome); !searched)
      return fail(std::move(searched));
  }
  return outcome;
}

result<search_outcome> find_window_records(trace_logs& logs, const std::string& topic,
                                           const worker::window_range& window, const search_limits& limits) {
  auto starts = logs.offsets_at(topic, window.start_ms);
  if (!starts)
    return fail(std::move(starts));
  const auto held = logs.spans_of(topic).value();
  search_outcome outcome;
  for (const auto& [number, start] : *starts) {
    const auto partition = number; // a lambda cannot capture a structured binding
    // A record may have come late, so the first one behind the range does not end the search.
    const auto span = log_span{start, start + 2 * limits.span}.within(held.at(partition));
    outcome.is_complete &= span.to == held.at(partition).to;
    auto read = logs.scan(topic, partition, span, [&](const client::received_record& record) {
      if (window.contains(record.key.value_or(""), record.timestamp.value()))
        keep_found(outcome, to_traced(topic, partition, record), limits);
      return true;
    });
    if (!read)
      return fail(std::move(read));
  }
  return outcome;
}

result<std::optional<traced_record>> find_by_key(trace_logs& logs, const std::string& topic, std::string_view key,
                                                 std::optional<std::int64_t> time_ms, std::int64_t span) {
  const key_query query{topic, key, time_ms.value_or(INT64_MAX - 1)};
  auto ends = logs.offsets_at(topic, query.time_ms + 1);
  if (!ends)
    return fail(std::move(ends));
  const auto held = logs.spans_of(topic).value();
  auto search = [&](std::int32_t partition) {
    const auto end = ends->at(partition);
    return find_last_of_key(logs, query, partition,
                            log_span{end - span, end + key_search_step}.within(held.at(partition)));
  };
  const auto home = record::partition_of_key(key, static_cast<std::int32_t>(held.size())).value();
  auto latest = search(home);
  if (!latest || *latest)
    return latest;
  // Its producer may choose partitions in another way than Kafka's Java client.
  for (const auto& [partition, end] : *ends) {
    if (partition == home)
      continue;
    auto found = search(partition);
    if (!found)
      return found;
    if (*found && (!*latest || (*found)->position.timestamp_ms > (*latest)->position.timestamp_ms))
      latest = std::move(found);
  }
  return latest;
}

} // namespace troupe::operations
