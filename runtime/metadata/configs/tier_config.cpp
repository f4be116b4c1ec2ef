#include "runtime/metadata/configs/tier_config.hpp"

#include "runtime/metadata/topic_name.hpp"
#include "runtime/metadata/topic_traits.hpp"

namespace troupe::metadata {

namespace {

constexpr std::int64_t same_as_total = -2;

bool exceeds(std::int64_t local, std::int64_t total) { return total >= 0 && (local == -1 || local > total); }

result<void> check_local_retention(const std::string& unit, std::int64_t local, std::int64_t total, bool copies) {
  auto setting = "local.retention." + unit + " = " + std::to_string(local);
  auto limit = "retention." + unit + ", which is " + std::to_string(total);
  if (exceeds(local, total))
    return fail(errc::invalid_config, setting + ": must be no more than " + limit);
  if (!copies && local != same_as_total && local != total)
    return fail(errc::invalid_config, setting + ": with remote.log.copy.disable, it must be -2 or equal to " + limit);
  return {};
}

} // namespace

bool is_set(const config_overrides& configs, std::string_view key) {
  auto found = configs.find(key);
  return found != configs.end() && to_flag(found->second);
}

result<void> check_tiering(std::string_view topic_name, const config_overrides& before, const config_overrides& after,
                           const topic_defaults& defaults, broker_overrides dynamic) {
  auto was_on = is_set(before, remote_storage_key);
  if (!is_set(after, remote_storage_key)) {
    if (!was_on || is_set(after, "remote.log.delete.on.disable"))
      return {};
    return fail(errc::invalid_config,
                "remote.storage.enable = false deletes the records in the object store: confirm it with "
                "remote.log.delete.on.disable = true, or keep them readable with remote.log.copy.disable = true");
  }
  auto refuse = [](const std::string& why) {
    return fail(errc::invalid_config, "remote.storage.enable = true: " + why);
  };
  if (!was_on && !defaults.node().set.contains("object.store"))
    return refuse("the controller has no object store; set object_store on every node");
  if (is_internal_topic(topic_name))
    return refuse("an internal topic cannot be tiered");
  auto untiered = after; // resolving it leaves the other values as they were given
  untiered.erase(std::string{remote_storage_key});
  auto options = defaults.resolve(untiered, dynamic, topic_name);
  if (options.cleanup_compact)
    return refuse("a compacted topic cannot be tiered; it is backed up to the object store without this config");
  auto copies = !options.remote_copy_disable;
  return check_local_retention("ms", options.local_retention_ms, options.retention_ms, copies).and_then([&] {
    return check_local_retention("bytes", options.local_retention_bytes, options.retention_bytes, copies);
  });
}

void resolve_tiering(topic_options& options) {
  if (!options.remote_storage)
    return;
  options.cleanup_compact = false;
  auto resolve = [](std::int64_t& local, std::int64_t total) {
    if (local == same_as_total || exceeds(local, total))
      local = total;
  };
  resolve(options.local_retention_ms, options.retention_ms);
  resolve(options.local_retention_bytes, options.retention_bytes);
}

tier_kind wanted_tier(const topic_options& options, std::string_view topic_name, tier_kind current) {
  if (options.remote_storage || (current == tier_kind::tiered && !options.remote_delete_on_disable))
    return tier_kind::tiered;
  if (options.remote_copy_disable || !traits_of(topic_name).is_backed_up)
    return tier_kind::none;
  if (options.cleanup_compact)
    return tier_kind::backup;
  // The end of tiering comes first, because only the state `none` makes every replica start at the same offset.
  return options.backs_up_uncompacted && current != tier_kind::tiered ? tier_kind::backup : tier_kind::none;
}

} // namespace troupe::metadata
