#include "runtime/share/dead_letters.hpp"

#include "runtime/record/builder.hpp"

namespace troupe::share {

namespace {

std::string_view failure_message(record_state state, letter_format format) {
  if (state == record_state::rejected)
    return format.has_kafka_messages ? "Offset rejected by client." : "rejected";
  return format.has_kafka_messages ? "Offset delivery count exceeded the threshold." : "delivery limit reached";
}

result<void> add_letter(record::batch_builder& to, const record::record_view& original, const offset_run& dead,
                        const letter_origin& origin, std::string_view cause, timestamp_ms now) {
  auto partition = std::to_string(origin.partition.value());
  auto position = std::to_string(dead.first.value());
  auto deliveries = std::to_string(dead.deliveries + dead.retries.postponed);
  // Kafka drops the record's own headers, but they may hold the schema id without which its value is unreadable.
  auto headers = origin.format.has_record ? original.headers() : std::vector<record::header_view>{};
  headers.insert(headers.end(), {{"__dlq.errors.topic", origin.topic},
                                 {"__dlq.errors.partition", partition},
                                 {"__dlq.errors.offset", position},
                                 {"__dlq.errors.group", origin.group},
                                 {"__dlq.errors.delivery.count", deliveries},
                                 {"__dlq.errors.message", failure_message(dead.state, origin.format)}});
  if (!origin.format.has_record)
    return to.add(now, std::nullopt, std::nullopt, headers);
  if (!cause.empty()) // it may quote the record, so only a letter with the record has it
    headers.push_back({"__dlq.errors.cause", cause});
  return to.add(now, original.key, original.value, headers);
}

} // namespace

result<dead_letters> copy_dead_records(const delivery_window& window, std::span<const data_batch> batches,
                                       const letter_origin& origin, std::size_t max_bytes, timestamp_ms now,
                                       const window_context& context, const job_errors& errors) {
  record::batch_builder builder;
  dead_letters made;
  auto has_room = [&] { return builder.empty() || builder.uncompressed_size_bytes() < max_bytes; };
  for (const auto& batch : batches) {
    auto run = window.next_dead(batch.first, context);
    if (!run || run->first >= batch.end || !has_room())
      continue;
    auto view = *record::batch_view::parse(batch.data.view());
    record::decompression_budget budget;
    auto records = record::batch_records::open(view, budget);
    if (!records)
      return fail(std::move(records));
    builder.options().compression = view.compression(); // a record may fit into a topic only when compressed
    for (auto one = records->next(); run && run->first < batch.end && has_room();
         run = window.next_dead(run->first + 1, context)) {
      while (one && records->offset_of(*one) < run->first)
        one = records->next();
      if (!records->ok())
        return fail(errc::corrupt);
      if (one && records->offset_of(*one) == run->first)
        if (auto added = add_letter(builder, *one, *run, origin, errors.of(run->first), now); !added)
          return fail(std::move(added));
      made.covered.push_back({run->first, run->first + 1});
    }
  }
  made.count = builder.record_count();
  if (made.count > 0)
    made.batch = builder.build();
  return made;
}

} // namespace troupe::share
