// What a node is made of before its actors start: the ports to the machine, and its directories, opened and
// recovered.
#pragma once

#include "actors/admin/admin_environment.hpp"
#include "actors/controller/raft_driver.hpp"
#include "actors/interface/peer_messages.hpp"
#include "actors/node/certificate_expiries.hpp"
#include "actors/node/descriptor_budget.hpp"
#include "actors/partition/manager/partition_manager.hpp"
#include "actors/remote/link.hpp"
#include "actors/security/node_security.hpp"
#include "actors/storage/storage_metrics.hpp"
#include "actors/tier/tier_service.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/storage/compaction/compaction_run.hpp"
#include "runtime/storage/data_directory.hpp"
#include "runtime/storage/fs/watched_file_system.hpp"
#include "runtime/storage/log/partition_log.hpp"
#include "runtime/storage/segment/segment_reader.hpp"
#include "runtime/storage/spool/spool.hpp"
#include <troupe/node_options.hpp>

#include <functional>
#include <memory>
#include <vector>

namespace troupe {

class admin_handover;
class directory_exposure;
class application;
class port_reservation;
struct declared_names;
struct node_memory;
namespace detail {
class registry_link;
}
namespace monitoring {
class checked_clock;
}
namespace worker {
class state_backends;
}

/// Sizes that no configuration names, because there is nothing to choose. A simulation makes them tiny.
struct node_sizes {
  std::size_t journal_group_max_bytes = limits::journal_group_max_bytes;
  storage::log_options log;                ///< flush_bytes, flush_ms, flush_max_bytes
  storage::segment_reader_options reading; ///< all but the directory
  storage::segment_store_options segments; ///< all but the directory
  storage::compaction_options compaction;  ///< step_bytes
  std::size_t tier_page_objects = tier::tier_options{}.page_objects;
  std::optional<std::uint64_t> disk_reserve_bytes{}; ///< empty: it depends on the size of a journal file
  storage::spool_options spool{};
};

/// The machine, or a simulated one. All of it outlives the node.
struct node_ports {
  storage::file_system* files = nullptr;
  const clock_port* clock = nullptr;
  std::uint64_t seed = 0;  ///< of ids that must be random
  bool own_threads = true; ///< actors that wait for the disk get a thread each
  bool open_listeners = true;
  node_sizes sizes{};
  /// The gate to the other nodes; empty: peer::start_peers().
  std::function<peer_gate_actor(caf::actor_system&, peer_incarnation)> open_peers{};
  descriptor_budget descriptors{};
  std::vector<std::shared_ptr<port_reservation>> reservations{}; ///< of the ports of its listeners
  std::shared_ptr<const security::node_security> security{};     ///< null: created from the options
  std::shared_ptr<const application> actor_types{};              ///< besides the built-in ones; may be null
  std::shared_ptr<node_memory> pools{};                          ///< null: created from the options

  std::shared_ptr<certificate_expiries> certificates = std::make_shared<certificate_expiries>();
  bool runs_actors = true;
  /// Set by open_node(), which also points `files` to it.
  std::shared_ptr<storage::file_system> watched_files{};
  storage::watched_disks disks{};                            ///< one for each data directory
  std::shared_ptr<worker::state_backends> actor_states{};    ///< null: RocksDB, in the data directory
  std::shared_ptr<objects::object_store> object_store{};     ///< null: the one that the options name
  remote::link_factory open_link_source = remote::open_link; ///< connects cluster links to their sources
  std::shared_ptr<tier_resources> tier{};                    ///< set by open_node() if the broker has an object store
  std::shared_ptr<detail::registry_link> actor_schemas{};    ///< null: the registry that the options name
  /// Set by open_node(), which also points `clock` to it.
  monitoring::checked_clock* checked_clock = nullptr;
  std::shared_ptr<security::declared_acls> declared_acls{}; ///< of the node's file; may be null
  std::string storage_warning{};                            ///< from check_temporary_storage()
  std::shared_ptr<directory_exposure> exposure{};           ///< null: the directories are not checked
  std::shared_ptr<const declared_names> declared{};         ///< of the node's file; may be null
};

/// A data directory besides the first. One that had failed at the start has only its path.
struct extra_directory {
  std::string path;
  node_sizes sizes{};
  std::shared_ptr<storage::journal> journal{};
  std::shared_ptr<storage::segment_store> segments{};
  storage_metrics_ptr metrics{};
};

struct node_parts {
  config::node_options options;
  node_ports ports;
  metadata::topic_defaults defaults;
  std::string cluster_id; ///< empty: not known yet
  /// What earlier lives have stored is all there, as far as can be seen.
  bool storage_kept = false;
  bool is_copy = false; ///< the files of its first data directory were copied since its broker last registered
  /// As the first data directory named it when it was opened.
  metadata::metadata_level stored_level = metadata::metadata_level::initial;
  metadata::broker_epoch last_epoch;        ///< of the broker, as the directory names it; 0: not known
  std::shared_ptr<storage::file_lock> lock; ///< of the data directory, from life to life: see with_lock()
  std::shared_ptr<storage::journal> journal;
  std::shared_ptr<storage::segment_store> segments;
  std::shared_ptr<recovered_partitions> recovered;
  std::shared_ptr<raft_start> raft;
  std::shared_ptr<cache_budget> cache;
  storage_metrics_ptr storage_metrics;
  admin::admin_environment watch;                 ///< what those are shown who watch the node
  std::shared_ptr<admin_handover> admin_listener; ///< null unless it runs already
  node_sizes sizes{};                             ///< the first directory's share of those in `ports`
  std::shared_ptr<directory_board> directories{};
  std::vector<extra_directory> extra_directories{}; ///< numbers 1 and up on that board
  std::shared_ptr<cached_topics> cached{};
};

/// Creates `ports.security` unless it exists.
result<void> open_security(const config::node_options& options, node_ports& ports);

/// An admin environment that describes the node and has no metrics yet.
admin::admin_environment watch_of(const node_parts& parts);

/// Locks the node's directory, unless its `lock` is held already, checks and recovers it. Damage that was found is
/// logged; an error is one sentence.
result<node_parts> open_node(const config::node_options& options, const node_ports& machine,
                             std::shared_ptr<storage::file_lock> lock = {});

/// For every actor that may write below the data directory: it stays locked until the last of them has ended, whatever
/// has become of the supervisor.
template <class Handle>
Handle with_lock(std::shared_ptr<storage::file_lock> lock, Handle writer) {
  writer->attach_functor([lock = std::move(lock)]() mutable { lock = nullptr; });
  return writer;
}

} // namespace troupe
