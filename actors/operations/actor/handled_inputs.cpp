#include "actors/operations/actor/handled_inputs.hpp"

#include "actors/application/committed_state.hpp"
#include "actors/worker/any_thread/output_buffer.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/worker/asks/replies.hpp"
#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/failures/replayed_letter.hpp"
#include "runtime/worker/intake/input_lanes.hpp"

namespace troupe::operations {

namespace {

std::optional<std::string_view> header_of_input(const client::received_record& record, std::string_view name) {
  std::optional<std::string_view> last;
  for (const auto& header : record.headers())
    if (header.key == name)
      last = header.value;
  return last;
}

/// These say how a record has arrived, which is different for its copy.
bool is_header_of_arrival(const message_header& header) {
  return header.key == worker::replay_header || header.key == worker::repartitioned_from_header
         || header.key == worker::origin_header || header.key == worker::awaited_header || header.key == repeat_header;
}

std::optional<offset> bound_of(const admin_client::topic_offsets& bounds, const client::named_partition& partition) {
  const auto topic = bounds.find(partition.topic);
  if (topic == bounds.end() || !topic->second.contains(partition.partition))
    return std::nullopt;
  return topic->second.at(partition.partition);
}

std::size_t input_size_bytes(const handled_inputs::input& one) {
  return sizeof one + client::credit_cost_bytes(one.record);
}

} // namespace

result<void> visit_unhandled_records(admin_client& admin, const std::string& topic, const client::offset_map& commits,
                                     bool is_repartition, const record_visitor& visit) {
  const auto found = application_support::topic_if_any(admin, topic);
  if (!found || !*found)
    return found.transform([](const auto&) {});
  auto ends = admin.list_offsets(topic, admin_client::latest, true);
  auto starts = ends.and_then([&](const auto&) { return admin.list_offsets(topic, admin_client::earliest); });
  if (!starts)
    return fail(std::move(starts));
  for (const auto& [number, end] : *ends) {
    const client::named_partition partition{topic, number};
    const auto commit = commits.contains(partition) ? commits.at(partition) : client::group_offset{offset{0}};
    const auto lanes = worker::parse_input_mark(commit.metadata).lanes;
    auto visit_if_unhandled = [&](const client::received_record& record) {
      const auto is_handled = is_repartition ? worker::is_handled_ahead(lanes, record)
                                             : worker::is_covered_by_lanes(lanes, partition.partition, record);
      if (!is_handled)
        visit(record);
    };
    const auto from = std::max(commit.next, (*starts)[number]);
    if (auto read = application_support::read_committed_records(admin, partition, from, end, visit_if_unhandled); !read)
      return read;
  }
  return {};
}

result<void> handled_inputs::follow(admin_client& admin, const client::offset_map& commits) {
  for (const auto& topic : actor_.inputs) {
    auto starts = admin.list_offsets(topic, admin_client::earliest);
    if (!starts)
      return fail(std::move(starts));
    for (const auto& [number, start] : *starts) {
      const client::named_partition partition{topic, number};
      const auto commit = commits.contains(partition) ? commits.at(partition) : client::group_offset{offset{0}};
      if (auto followed = follow_partition(admin, partition, start, commit); !followed)
        return followed;
    }
  }
  return {};
}

result<void> handled_inputs::follow_partition(admin_client& admin, const client::named_partition& partition,
                                              offset start, const client::group_offset& commit) {
  const auto mark = worker::parse_input_mark(commit.metadata);
  const auto complete_until =
      std::max(std::exchange(complete_until_[partition], commit.next), offset{mark.state_begins});
  const auto resume_at = std::min(complete_until, commit.next);
  if (start > resume_at && commit.next > resume_at)
    truncated_.insert(partition);
  auto& inputs = found_[partition];
  for (; !inputs.empty() && inputs.back().at >= resume_at; inputs.pop_back())
    size_bytes_ -= input_size_bytes(inputs.back());

  auto end = commit.next;
  for (const auto& [lane, next] : mark.lanes)
    end = std::max(end, offset{next});
  end = std::min(end, bound_of(filter_.until, partition).value_or(end));
  const auto from = std::max({resume_at, start, bound_of(filter_.from, partition).value_or(start)});
  auto collect = [&](const client::received_record& record) {
    const auto is_handled =
        record.offset < commit.next || worker::is_covered_by_lanes(mark.lanes, partition.partition, record);
    if (!is_handled || size_bytes_ > repeated_inputs_max_bytes || !filter_.matches(record))
      return;
    const auto is_failed_ask =
        mark.has_failed_ask(record.offset.value()) && header_of_input(record, worker::ask_header);
    if (is_failed_ask || worker::is_returned_letter(record.headers(), partition.topic))
      return;
    auto headers = record.headers();
    std::erase_if(headers, is_header_of_arrival);
    inputs.push_back({record.offset, worker::to_record({record.key, record.value, headers, record.timestamp.value()})});
    size_bytes_ += input_size_bytes(inputs.back());
  };
  if (auto read = application_support::read_committed_records(admin, partition, from, end, collect); !read)
    return read;
  if (size_bytes_ > repeated_inputs_max_bytes)
    return fail(errc::too_large, "the selected inputs take more than " + std::to_string(repeated_inputs_max_bytes >> 20)
                                     + " MiB: repair them in several smaller selections, or reset the whole actor");
  return {};
}

result<void> handled_inputs::drop_waiting(admin_client& admin, const client::offset_map& commits) {
  std::map<client::named_partition, std::set<offset>> waiting;
  auto note = [&](const client::received_record& record) {
    const auto origin = worker::origin_of(record.raw);
    const auto topic = header_of_input(record, worker::repartitioned_from_header);
    // The origin of a replayed dead letter is its position in the replay topic.
    if (origin && topic && !header_of_input(record, worker::replay_header) && filter_.matches(record))
      waiting[{std::string{*topic}, partition_id{origin->partition}}].insert(offset{origin->offset});
  };
  if (auto read = visit_unhandled_records(admin, metadata::repartition_topic(actor_.name), commits, true, note); !read)
    return read;
  for (const auto& [partition, offsets] : waiting) {
    // The next follow() reads them again, because they may be handled by then.
    complete_until_[partition] = std::min(complete_until_[partition], *offsets.begin());
    std::erase_if(found_[partition], [&](const input& one) {
      if (!offsets.contains(one.at))
        return false;
      size_bytes_ -= input_size_bytes(one);
      return true;
    });
  }
  return {};
}

void handled_inputs::drop_retries() {
  std::set<std::array<std::string, 4>> requests;
  auto is_retry = [&requests](const std::string& topic, const input& one) {
    std::array<std::string, 4> request{std::string{one.record.key.value_or(bytes{}).view()}, "", "", topic};
    for (const auto& header : one.record.headers)
      if (header.key == idempotency_header || header.key == caller_header)
        request[header.key == idempotency_header ? 1 : 2] = header.value.value_or(bytes{}).view();
    return !request[1].empty() && !requests.insert(request).second;
  };
  for (auto& [partition, inputs] : found_) {
    std::vector<input> firsts;
    for (auto& one : inputs) {
      if (is_retry(partition.topic, one))
        continue;
      std::erase_if(one.record.headers, [](const auto& header) { return header.key == idempotency_header; });
      firsts.push_back(std::move(one));
    }
    inputs = std::move(firsts);
  }
}

std::size_t handled_inputs::size() const {
  std::size_t count = 0;
  for (const auto& [partition, inputs] : found_)
    count += inputs.size();
  return count;
}

std::vector<client::new_record>
handled_inputs::copies(const std::function<partition_id(const client::named_partition&, const input&)>& destination,
                       timestamp_ms now) const {
  // The latest time so far never falls within a partition, so sorting by it keeps that partition's order.
  std::vector<std::pair<timestamp_ms, client::new_record>> timed;
  for (const auto& topic : actor_.inputs) // on equal times, the input that is listed first wins
    for (const auto& [partition, inputs] : found_) {
      if (partition.topic != topic)
        continue;
      std::map<partition_id, timestamp_ms> latest; // by destination
      for (const auto& one : inputs) {
        auto copy = one.record;
        copy.partition = destination(partition, one);
        // The actor hides the last two from its handler, which sees the position of the original instead.
        const auto origin = worker::encode_origin({.partition = partition.partition.value(), .offset = one.at.value()});
        copy.headers.push_back({std::string{repeat_header}, bytes::copy_of(std::to_string(now.value()))});
        copy.headers.push_back({std::string{worker::repartitioned_from_header}, bytes::copy_of(topic)});
        copy.headers.push_back({std::string{worker::origin_header}, bytes::copy_of(origin)});
        auto& time = latest[copy.partition];
        time = std::max(time, copy.timestamp);
        timed.emplace_back(time, std::move(copy));
      }
    }
  std::ranges::stable_sort(timed, {}, [](const auto& one) { return std::pair{one.second.partition, one.first}; });
  std::vector<client::new_record> records;
  records.reserve(timed.size());
  for (auto& [time, record] : timed)
    records.push_back(std::move(record));
  return records;
}

} // namespace troupe::operations
