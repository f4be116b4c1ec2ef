#include "actors/application/topic_content.hpp"

#include "actors/application/bulk_records.hpp"
#include "actors/worker/any_thread/actor_topics.hpp"
#include "runtime/worker/failures/replayed_letter.hpp"
#include "runtime/worker/intake/record_origin.hpp"
#include "runtime/worker/state/state_store.hpp"

namespace troupe::application_support {

namespace {

constexpr std::size_t partition_sample_bytes = 64 * 1024;

result<topic_content> sample_content(admin_client& admin, const std::string& topic,
                                     bool (*is_of_actor)(const client::received_record&)) {
  const auto starts = admin.list_offsets(topic, admin_client::earliest);
  auto ends = starts.and_then([&](const auto&) { return admin.list_offsets(topic, admin_client::latest, true); });
  if (!ends)
    return fail(std::move(ends));
  auto content = topic_content::empty;
  for (const auto& [partition, start] : *starts) {
    const auto end = (*ends)[partition];
    if (start >= end)
      continue;
    auto sample = read_committed_chunk(admin, {topic, partition}, start, end, partition_sample_bytes);
    if (!sample)
      return fail(std::move(sample));
    for (const auto& batch : sample->batches)
      for (const auto& record : batch) {
        if (is_of_actor(record))
          return topic_content::of_actor;
        content = topic_content::of_user;
      }
  }
  return content;
}

} // namespace

result<topic_content> changelog_content(admin_client& admin, const std::string& topic) {
  return sample_content(admin, topic, [](const client::received_record& record) {
    return record.key.value_or("").find(worker::state_name_separator) != std::string_view::npos;
  });
}

result<topic_content> repartition_content(admin_client& admin, const std::string& topic) {
  return sample_content(admin, topic, [](const client::received_record& record) {
    return worker::origin_of(record.raw)
           || std::ranges::count(record.raw.headers(), worker::repartitioned_from_header, &record::header_view::key)
                  > 0;
  });
}

result<bool> has_repartition_configs(admin_client& admin, const std::string& topic) {
  auto missing = worker::repartition_configs();
  for (const auto& [key, value] : worker::any_timestamp_configs()) // older releases did not set these
    missing.erase(key);
  return admin.describe_configs({.name = topic}).map([&](const std::vector<admin_client::config_entry>& configs) {
    for (const auto& one : configs)
      if (const auto wanted = missing.find(one.name); wanted != missing.end() && one.value == wanted->second)
        missing.erase(wanted);
    return missing.empty();
  });
}

} // namespace troupe::application_support
