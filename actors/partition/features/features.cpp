// The list of a partition's features.
#include "actors/partition/features/caching/write_cache.hpp"
#include "actors/partition/features/fencing/fencing_feature.hpp"
#include "actors/partition/features/mirror/mirror_feature.hpp"
#include "actors/partition/features/schemas/schema_feature.hpp"
#include "actors/partition/features/tiering/partition_tier.hpp"

namespace troupe {

/// In the order in which their hooks are called.
enum class partition_features::slot : std::uint8_t { tiering, caching, mirror, fencing, schemas, count };

template <class Feature>
Feature& partition_features::join(slot where, const partition_parts& parts) {
  slots_.resize(static_cast<std::size_t>(slot::count));
  auto& feature = slots_[static_cast<std::size_t>(where)];
  if (!feature)
    feature = std::make_unique<Feature>(parts);
  return static_cast<Feature&>(*feature);
}

void partition_features::start(const partition_parts& parts, bool revived) {
  if (caching_feature::take_over(parts.context, revived))
    join<caching_feature>(slot::caching, parts).note_lost_cache();
  if (caching_feature::resume(parts.context, parts.replica))
    join<caching_feature>(slot::caching, parts);
  join_wanted(parts);
  each(&partition_feature::on_options);
}

void partition_features::join_wanted(const partition_parts& parts) {
  if (partition_tier::is_wanted(parts.context))
    join<partition_tier>(slot::tiering, parts);
  if (caching_feature::is_wanted(parts.context))
    join<caching_feature>(slot::caching, parts);
  if (mirror_feature::is_wanted(parts.context))
    join<mirror_feature>(slot::mirror, parts);
  if (fencing_feature::is_wanted(parts.context))
    join<fencing_feature>(slot::fencing, parts);
  if (schema_verifier::is_wanted(parts.context))
    join<schema_feature>(slot::schemas, parts);
}

void partition_features::deliver(const partition_parts& parts, mirror_request& request) {
  join<mirror_feature>(slot::mirror, parts).append(request);
}

} // namespace troupe
