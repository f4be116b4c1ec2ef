#include "actors/node/node_health_checks.hpp"

#include "actors/broker/data_directory.hpp"
#include "actors/node/directory_exposure.hpp"
#include "actors/node/directory_upkeep.hpp"
#include "actors/node/health_monitor.hpp"
#include "actors/supervision/tree.hpp"
#include "config/node/admin_listener.hpp"
#include "config/node/data_directories.hpp"
#include "config/node/listener_security.hpp"
#include "config/node/missing_listeners.hpp"
#include "runtime/memory/producer_pool.hpp"
#include "runtime/metrics/warning_board.hpp"
#include "runtime/security/authorizer.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

constexpr auto probe_interval = std::chrono::milliseconds{500};
constexpr auto probe_interval_while_slow = std::chrono::milliseconds{50};
/// Enough for about a thousand metadata changes.
constexpr std::uint64_t disk_reserve_max_bytes = 8 * limits::mib;

struct disk_prober_state {
  static inline const char* name = "disk_prober";
  std::shared_ptr<storage::watched_disk> disk;
  std::function<bool()> is_online;
  std::shared_ptr<const directory_board> directories;
  std::function<void()> upkeep;
};

using disk_prober_actor = caf::stateful_actor<disk_prober_state>;

void probe_disk(disk_prober_actor* self) {
  if (!self->state.is_online())
    return;
  auto is_sick_sibling = [&path = self->state.disk->options().directory](const directory_board::summary& one) {
    return one.is_online && one.condition.is_sick && one.path != path;
  };
  if (std::ranges::any_of(self->state.directories->summaries(), is_sick_sibling))
    self->state.disk->probe_write();
  auto pause = self->state.disk->probe() ? probe_interval_while_slow : probe_interval;
  self->state.upkeep();
  supervision::run_after(self, pause, [self] { probe_disk(self); });
}

caf::behavior disk_prober(disk_prober_actor* self, std::shared_ptr<storage::watched_disk> disk,
                          std::function<bool()> is_online, std::shared_ptr<const directory_board> directories,
                          std::function<void()> upkeep) {
  self->state.upkeep = std::move(upkeep);
  self->state.directories = std::move(directories);
  self->state.is_online = std::move(is_online);
  self->state.disk = std::move(disk);
  probe_disk(self);
  return {[](caf::unit_t) {}}; // an actor without a behavior would end
}

/// Whether the directory is online, after failing an extra one that was removed or unmounted. If that is the first one,
/// its next checkpoint ends the node. The check may block, so it is for the prober only.
std::function<bool()> presence_check(const node_parts& parts, std::size_t index) {
  return [board = parts.directories, index, disk = parts.ports.disks[index]] {
    if (!board->lock()->is_online(index))
      return false;
    auto present = disk->check_presence();
    if (!present && index > 0)
      fail_directory(*board, index, present.error().detail);
    return present.has_value();
  };
}

std::function<void()> certificate_check(const node_parts& parts, const node_shared& shared) {
  return [all = parts.ports.certificates, peers = shared.peer_metrics, board = parts.watch.warnings,
          clock = parts.ports.clock] {
    auto text = all->warning(peers->certificate_expires_s.value(), clock->wall().value() / 1'000);
    if (!text.empty() && board->post("TLS", text, clock->monotonic_ns() / ns_per_ms))
      spdlog::warn("health_monitor: {}", text);
  };
}

auto option_check_of(const node_parts& parts) {
  return [board = parts.watch.warnings, clock = parts.ports.clock, storage_warning = parts.ports.storage_warning,
          lacks_password = !parts.options.bootstrap_user.empty() && parts.options.is_controller()
                           && parts.ports.security->bootstrap_credentials().empty(),
          services = parts.ports.security, exposure = parts.ports.exposure, self = node_id{parts.options.node_id},
          refuses_acls =
              parts.options.is_broker() && parts.options.authorizer_enable_is_set && !parts.options.authorizer_enable,
          has_logins = std::ranges::any_of(config::effective_listeners(parts.options), config::authenticates_clients)](
             const metadata::metadata_image& image) {
    auto post = [&](const char* subject, const std::string& text) {
      if (!text.empty() && board->post(subject, text, clock->monotonic_ns() / ns_per_ms))
        spdlog::warn("node: {}", text);
    };
    post("storage", storage_warning);
    if (lacks_password && !image.cluster_id().empty() && !image.security().had_users())
      post("bootstrap", "the cluster has no user, and bootstrap_password_file does not exist: create it, and restart");
    const auto* acls = services ? services->acls() : nullptr;
    const auto is_secured = has_logins || !image.security().users().empty();
    if (exposure && is_secured)
      post("directories", exposure->warning());
    if (const auto other = refuses_acls ? metadata::other_enforcing_broker(image, self) : std::nullopt)
      post("authorizer",
           fmt::format("this broker has authorizer_enable = false and permits everything, while broker {} "
                       "enforces ACLs: remove the option, or set it to false on every broker",
                       other->value()));
    if (is_secured && acls != nullptr && acls->is_super_user(security::principal{}))
      post("security", "User:ANONYMOUS is a super user, so any Kafka or HTTP listener that needs no login gives full "
                       "access: remove it from super_users");
  };
}

std::optional<metadata::report_acl_rules> acl_report_of(const config::node_options& options) {
  if (config::rules_of_follower(options))
    return std::nullopt;
  return metadata::report_acl_rules{.node = {},
                                    .epoch = {},
                                    .is_enabled = options.authorizer_enable,
                                    .super_users = options.super_users,
                                    .allows_if_no_acl = options.allow_everyone_if_no_acl_found};
}

auto listener_check(const node_parts& parts) {
  return [board = parts.watch.warnings, clock = parts.ports.clock](const metadata::metadata_image& image,
                                                                   const metadata::broker& own) {
    config::listener_census census;
    image.for_each_broker([&](const metadata::broker& one) {
      if (!one.fenced || one.node == own.node)
        census.add_broker(one.endpoints);
    });
    auto text = census.warning_for(own.endpoints);
    if (!text.empty() && board->post("listeners", text, clock->monotonic_ns() / ns_per_ms))
      spdlog::warn("node: {}", text);
  };
}

std::function<void()> producer_check(const node_parts& parts, const node_shared& shared) {
  constexpr std::int64_t log_interval_ms = 600'000;
  return [pool = shared.budget->producers, board = parts.watch.warnings, clock = parts.ports.clock,
          log_at_ms = std::int64_t{0}]() mutable {
    auto text = pool->warning();
    if (text.empty())
      return;
    auto now_ms = clock->monotonic_ns() / ns_per_ms;
    board->post("memory", text, now_ms);
    if (now_ms >= log_at_ms) {
      log_at_ms = now_ms + log_interval_ms;
      spdlog::warn("health_monitor: {}", text);
    }
  };
}

} // namespace

node_ports with_watched_disks(node_ports ports, const config::node_options& options) {
  if (ports.watched_files)
    return ports;
  auto file_bytes = static_cast<std::uint64_t>(options.journal_file_bytes);
  auto reserve_bytes = ports.sizes.disk_reserve_bytes.value_or(std::min(file_bytes / 16, disk_reserve_max_bytes));
  for (const auto& path : config::data_directories_of(options)) {
    storage::watched_disk_options disk{path, options.slow_disk_ms, reserve_bytes, file_bytes / 2};
    ports.disks.push_back(std::make_shared<storage::watched_disk>(*ports.files, *ports.clock, disk));
  }
  ports.watched_files = storage::make_watched_file_system(*ports.files, ports.disks);
  ports.files = ports.watched_files.get();
  return ports;
}

void start_health_checks(caf::actor_system& system, supervision::supervisor& root, const node_parts& parts,
                         const node_shared& shared, const metadata_actors& cluster) {
  auto disks = std::make_shared<monitored_disks>();
  for (std::size_t i = 0; i < parts.ports.disks.size(); ++i) {
    auto is_online = [board = parts.directories, i] { return board->lock()->is_online(i); };
    if (!is_online())
      continue;
    const auto& disk = parts.ports.disks[i];
    auto& monitored = disks->emplace_back();
    monitored.disk = disk;
    monitored.index = i;
    monitored.journal_volume = parts.options.journal_directory;
    monitored.wait = (i == 0 ? parts.storage_metrics : parts.extra_directories[i - 1].metrics)->wait;
    monitored.is_online = is_online;
    auto start = [&system, own_thread = parts.ports.own_threads, lock = parts.lock, disk, board = parts.directories,
                  check = presence_check(parts, i), tend = directory_upkeep(parts, i)]() -> result<caf::actor> {
      return spawn_for_disk(system, own_thread, lock, [disk, check, board, tend](disk_prober_actor* self) {
        return disk_prober(self, disk, check, board, tend);
      });
    };
    root.add(supervision::tree::disk_prober, {.instance = i == 0 ? "" : disk->options().directory, .start = start});
  }
  health_monitor_settings settings{node_id{parts.options.node_id},
                                   metadata::broker_incarnation{cluster.incarnation.value()},
                                   parts.ports.clock,
                                   parts.watch.health,
                                   disks,
                                   cluster.cache,
                                   cluster.controller};
  settings.directories = parts.directories;
  settings.check_producers = producer_check(parts, shared);
  settings.check_options = option_check_of(parts);
  settings.check_options(*metadata::metadata_image::empty()); // what the options alone show is said before "ready"
  settings.acl_rules = acl_report_of(parts.options);
  settings.check_certificates = certificate_check(parts, shared);
  if (cluster.gate) {
    settings.check_listeners = listener_check(parts);
    settings.lease = shared.lease;
    settings.driver = cluster.driver;
    settings.search = caf::actor_cast<controller_access_actor>(cluster.controller);
  }
  parts.watch.registry->add(
      [health = settings.health, disks](metrics::sink& to) { collect_health(*health, *disks, to); });
  root.add(supervision::tree::health_monitor,
           {.start = [&system, settings]() -> result<caf::actor> { return spawn_health_monitor(system, settings); }});
}

} // namespace troupe
