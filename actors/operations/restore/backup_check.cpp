#include "actors/operations/restore/backup_check.hpp"

#include "actors/operations/number_text.hpp"
#include "actors/operations/restore/actor_state.hpp"
#include "actors/operations/restore/topic_planning.hpp"
#include "runtime/base/io_threads.hpp"
#include "runtime/metadata/topic_traits.hpp"

namespace troupe::operations {

namespace {

constexpr std::size_t backup_readers_max = 16;

struct backup_read {
  std::pair<std::string, std::size_t> name;
  stored_partition* partition = nullptr;
  offset readable_end;
  result<void> outcome{};
};

} // namespace

result<damaged_backups> check_backups(const backup_reader& reader, backup& source, std::set<std::string>& intact) {
  std::vector<backup_read> reads;
  for (auto& [name, topic] : source.topics) {
    if (!metadata::traits_of(name).is_restorable || restored_kind(topic) != metadata::tier_kind::backup)
      continue;
    for (std::size_t i = 0; i < topic.partitions.size(); ++i)
      if (auto& one = topic.partitions[i];
          one.state.kind != metadata::tier_kind::none && one.manifest && !intact.contains(one.state.manifest))
        reads.push_back({{name, i}, &one, one.state.start});
  }
  std::atomic<bool> is_unavailable{false};
  for_each_parallel(reads.size(), backup_readers_max, [&](std::size_t index) {
    auto& read = reads[index];
    auto advance = [&](const record::batch_view& batch) {
      read.readable_end = batch.next_offset();
      return result<void>{};
    };
    if (!is_unavailable)
      read.outcome = reader.for_each_committed(*read.partition, read.readable_end, read.partition->state.end, advance);
    if (!read.outcome && !is_damage(read.outcome.error()))
      is_unavailable = true;
  });
  damaged_backups damaged;
  for (auto& [name, partition, readable_end, outcome] : reads) {
    if (outcome) {
      intact.insert(partition->state.manifest);
    } else if (is_damage(outcome.error())) {
      damaged[name] = {partition->state.end, sentence_of(outcome.error())};
      shorten_partition(*partition, readable_end);
    } else {
      return fail(std::move(outcome));
    }
  }
  return damaged;
}

} // namespace troupe::operations
