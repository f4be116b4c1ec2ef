#include "actors/node/node_tier.hpp"

#include "actors/node/node_memory.hpp"
#include "config/node/store_settings.hpp"
#include "runtime/tier/tier_metrics.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

constexpr std::size_t store_url_max_bytes = 4 * limits::kib;
constexpr std::size_t concurrent_uploads = 4;

result<std::shared_ptr<objects::object_store>> open_checked_store(const node_parts& parts) {
  const auto& url = parts.options.object_store;
  auto path = parts.options.data_directory + "/object_store";
  auto used = storage::read_file(*parts.ports.files, path, store_url_max_bytes).value_or("");
  auto settings = config::store_settings_of(parts.options);
  settings.was_used = used == url;
  auto store = objects::open_store(settings);
  if (!store)
    return store;
  if (!used.empty() && used != url)
    spdlog::warn("node: object_store was {} before; tiered records are readable only if its objects were copied", used);
  auto checked = objects::check_store(**store);
  if (!checked && used != url && objects::is_misconfigured(checked.error()))
    return fail(errc::invalid_config, checked.error().detail);
  if (!checked)
    spdlog::error("node: the object store does not work, so nothing is uploaded or read from it until it does: {}",
                  checked.error().detail);
  else if (used != url && !storage::write_file_atomically(*parts.ports.files, path, url))
    spdlog::warn("node: cannot write {}", path);
  return store;
}

} // namespace

result<void> open_tier(node_parts& parts) {
  auto& ports = parts.ports;
  const auto& options = parts.options;
  if (ports.tier || options.object_store.empty() || !options.is_broker())
    return {};
  auto store = ports.object_store ? ports.object_store : open_checked_store(parts);
  if (!store)
    return fail(std::move(store));
  auto upload_bytes = static_cast<std::size_t>(ports.pools->plan.upload_bytes);
  tier::tier_options chosen;
  chosen.upload_interval_ms = options.remote_upload_interval_ms;
  chosen.object_bytes =
      std::min(static_cast<std::size_t>(options.remote_object_bytes), upload_bytes / concurrent_uploads);
  chosen.page_objects = ports.sizes.tier_page_objects;
  chosen.cache_bytes = static_cast<std::size_t>(ports.pools->plan.download_bytes);
  chosen.backs_up_users = options.remote_backup_users;
  chosen.deletion_delay_ms = options.remote_deletion_delay_ms;
  const auto defaults = parts.defaults.resolve({});
  chosen.retention_ms = defaults.retention_ms;
  chosen.retention_bytes = defaults.retention_bytes;
  chosen.cleanup_compact = defaults.cleanup_compact;
  chosen.cleanup_delete = defaults.cleanup_delete;
  ports.tier = std::make_shared<tier_resources>(std::move(*store), chosen, upload_bytes);
  return {};
}

void watch_tier(const node_parts& parts) {
  if (!parts.ports.tier)
    return;
  parts.watch.registry->add([resources = parts.ports.tier, clock = parts.ports.clock](metrics::sink& to) {
    tier::collect_metrics(*resources->board, resources->is_store_shared, clock->monotonic_ns() / ns_per_ms, to);
  });
}

} // namespace troupe
