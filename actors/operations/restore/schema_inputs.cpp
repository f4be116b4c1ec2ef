#include "actors/operations/restore/schema_inputs.hpp"

#include "actors/operations/link/log_reader.hpp"
#include "actors/operations/number_text.hpp"
#include "runtime/base/io_threads.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/metadata/topic_traits.hpp"
#include "runtime/schema/framing.hpp"

namespace troupe::operations {

namespace {

constexpr std::size_t sample_readers_max = 16;
constexpr std::size_t sampled_partitions_max = 8; ///< of one topic
constexpr std::size_t sampled_objects_max = 16;
constexpr double sampled_bytes = 1 * limits::mib;
/// Other binary data may begin like a schema id, but is rarely this close to those in use.
constexpr std::int64_t missing_ids_max = 10'000;

result<void> for_each_stored_record(const backup_reader& reader, const stored_partition& partition, offset from,
                                    const std::function<void(const record::record_view&)>& visit) {
  return reader.for_each_committed(partition, from, partition.state.end, [&](const record::batch_view& batch) {
    record::decompression_budget budget;
    auto records = record::batch_records::open(batch, budget);
    while (auto one = records ? records->next() : std::nullopt)
      visit(*one);
    return records && records->ok() ? result<void>{} : fail(errc::corrupt, "a batch is malformed");
  });
}

/// The registry skips an unreadable record too.
void replay_schema_record(registry::state_editor& editor, std::optional<std::string_view> key,
                          std::optional<std::string_view> value) {
  std::ignore = editor.replay(key.value_or(""), value);
}

offset sample_start(const stored_partition& partition) {
  const auto& parts = partition.manifest->parts;
  auto from = partition.state.end;
  auto bytes_left = sampled_bytes;
  for (std::size_t i = 0; i < std::min(parts.size(), sampled_objects_max) && bytes_left > 0; ++i) {
    const auto& one = parts[parts.size() - 1 - i];
    auto size_bytes = static_cast<double>(one.data_bytes) + 1;
    auto share = std::min(one.is_page ? 1.0 / sampled_objects_max : 1.0, bytes_left / size_bytes);
    from = one.end - 1 - static_cast<std::int64_t>(share * static_cast<double>(one.end.value() - one.base.value() - 1));
    bytes_left = share < 1 ? 0 : bytes_left - size_bytes;
  }
  return std::max(from, partition.state.start);
}

/// A producer keeps using its newest schema, which is the one that a backup is likely to lack.
result<std::set<std::int32_t>> sample_schema_ids(const backup_reader& reader, const stored_topic& topic,
                                                 std::int32_t highest_id) {
  std::vector<const stored_partition*> newest;
  for (const auto& one : topic.partitions)
    if (one.manifest)
      newest.push_back(&one);
  std::ranges::stable_sort(newest, std::greater{}, [](const auto* one) { return one->state.uploaded_at; });
  newest.resize(std::min(newest.size(), sampled_partitions_max));
  std::set<std::int32_t> ids;
  auto collect = [&](const record::record_view& one) {
    for (const auto& data : {one.key, one.value})
      if (auto framed = schema::unframe(data.value_or(""));
          framed && framed->id > 0 && framed->id <= highest_id + missing_ids_max)
        ids.insert(framed->id);
  };
  for (const auto* one : newest)
    if (auto read = for_each_stored_record(reader, *one, sample_start(*one), collect); !read)
      return fail(std::move(read));
  return ids;
}

} // namespace

result<std::optional<source_schemas>> read_source_schemas(const backup_reader& reader, const backup& source) {
  auto own = source.topics.find(std::string{metadata::schemas_topic_name});
  if (own == source.topics.end())
    return std::nullopt;
  const auto& log = own->second.partitions.at(0);
  source_schemas found{.uploaded_at = log.state.uploaded_at};
  auto replayed = [&] {
    registry::state_editor editor{found.registry};
    return for_each_stored_record(reader, log, log.state.start,
                                  [&](const auto& one) { replay_schema_record(editor, one.key, one.value); });
  }();
  if (!replayed)
    return fail(std::move(replayed));
  std::vector<const stored_topic*> topics;
  for (const auto& [name, topic] : source.topics)
    if (name != own->first && metadata::traits_of(name).is_restorable)
      topics.push_back(&topic);
  std::vector<result<std::set<std::int32_t>>> sampled(topics.size());
  for_each_parallel(topics.size(), sample_readers_max, [&](std::size_t index) {
    sampled[index] = sample_schema_ids(reader, *topics[index], found.registry.highest_id());
  });
  for (std::size_t i = 0; i < topics.size(); ++i) {
    if (!sampled[i] && !is_damage(sampled[i].error()))
      return fail(std::move(sampled[i]));
    found.named_ids[topics[i]->topic->name] = std::move(sampled[i]);
  }
  return found;
}

result<registry::registry_state> read_target_schemas(admin_client& admin) {
  auto topic = admin.describe_topic(std::string{metadata::schemas_topic_name});
  if (!topic)
    return fail(std::move(topic));
  cluster_log_reader log{admin, single_partition(*topic, 0), static_cast<std::int32_t>(limits::mib)};
  registry::registry_state state;
  auto replayed = log.bounds().and_then([&](const log_bounds& bounds) -> result<void> {
    registry::state_editor editor{state};
    for (auto next = bounds.start; next < bounds.end;) {
      auto chunk = log.read(next, false);
      if (!chunk)
        return fail(std::move(chunk));
      for (const auto& batch : chunk->batches)
        for (const auto& one : batch)
          replay_schema_record(editor, one.key, one.value);
      next = chunk->next > next ? chunk->next : bounds.end;
    }
    return {};
  });
  return replayed.transform([&] { return std::move(state); });
}

} // namespace troupe::operations
