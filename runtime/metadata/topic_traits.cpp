#include "runtime/metadata/topic_traits.hpp"

#include "runtime/metadata/topic_name.hpp"

namespace troupe::metadata {

namespace {

struct traits_row {
  std::string_view name;
  topic_traits traits;
};

constexpr traits_row traits_rows[] = {
    {offsets_topic_name,
     {.is_internal = true,
      .is_always_synced = true,
      .is_restorable = false,
      .is_mirrored = false,
      .is_prunable = false}},
    {transaction_topic_name,
     {.is_internal = true,
      .is_always_synced = true,
      .is_backed_up = false,
      .is_restorable = false,
      .is_mirrored = false,
      .is_prunable = false}},
    {actor_history_topic_name,
     {.is_internal = true,
      .is_always_synced = true,
      .is_restorable = false,
      .is_mirrored = false,
      .is_prunable = false}},
    {schemas_topic_name,
     {.is_always_synced = true, .is_backed_up_first = true, .gives_out_ids = true, .is_prunable = false}},
    // Kafka's own.
    {"__cluster_metadata", {.is_mirrored = false}},
    {"__remote_log_metadata", {.is_mirrored = false}},
    {"__share_group_state", {.is_mirrored = false}},
};

} // namespace

topic_traits traits_of(std::string_view topic_name) noexcept {
  for (const auto& [name, traits] : traits_rows)
    if (name == topic_name)
      return traits;
  // The suffixes are those of actors and of Kafka Streams.
  return {.is_always_synced = topic_name.ends_with("-changelog") || topic_name.ends_with("-repartition")};
}

} // namespace troupe::metadata
