#include "actors/node/node_scan.hpp"

#include "actors/node/node_wiring.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

struct scan_writer_state {
  static inline const char* name = "scan_writer";
};

storage::scan_state load_scan_state(storage::file_system& files, const std::string& path) {
  auto state = storage::read_file(files, path, storage::scan_state_max_bytes).and_then(storage::decode_scan_state);
  if (!state && state.error() != errc::not_found)
    spdlog::warn("log_scanner: cannot read {}: {}; starting a new pass", path, state.error().message());
  return state.value_or(storage::scan_state{});
}

} // namespace

log_scanner_settings scanner_settings_of(caf::actor_system& system, const node_parts& parts) {
  log_scanner_settings settings;
  settings.options = {parts.options.log_scan_interval_ms, parts.options.log_scan_bytes_per_second};
  if (settings.options.interval_ms == 0)
    return settings;
  auto* files = parts.ports.files;
  auto path = storage::scan_state_path(parts.options.data_directory);
  settings.clock = parts.ports.clock;
  settings.corruption = parts.watch.corruption;
  settings.partitions = parts.watch.partitions;
  *settings.state = load_scan_state(*files, path);
  // A failed write only costs progress, so it is not reported: the disk's other users do that.
  settings.save = [&system, files, path, own_thread = parts.ports.own_threads, lock = parts.lock,
                   is_busy = std::make_shared<std::atomic<bool>>(false)](const storage::scan_state& state) {
    if (is_busy->exchange(true))
      return false;
    auto write = [=, content = storage::encode_scan_state(state)](caf::stateful_actor<scan_writer_state>*) {
      static_cast<void>(storage::write_file_atomically(*files, path, content));
      *is_busy = false;
    };
    spawn_for_disk(system, own_thread, lock, write);
    return true;
  };
  return settings;
}

} // namespace troupe
