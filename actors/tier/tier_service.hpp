// What a broker with an object store offers its partitions, and the messages of its two actors.
#pragma once

#include "actors/storage/disk_messages.hpp"
#include "runtime/memory/byte_semaphore.hpp"
#include "runtime/metadata/commands.hpp"
#include "runtime/tier/remote_reader.hpp"
#include "runtime/tier/tier_ports.hpp"

namespace troupe {

/// Completes `reply` with batches from the store, and sends it as `request` says.
struct remote_read_order {
  topic_partition partition;
  tier::remote_log log;
  offset local_start;
  fetch_request request;
  fetch_reply reply;
  bool for_consumer = true;
  metrics::partition_counters_ptr counters = nullptr;
  partition_internal owner = {}; ///< gets the request back if the batches were all empty
};

/// Finds a record by time below `miss.next`, and answers `miss.reply_to`. If there is none, `owner` gets `miss`.
struct remote_search_order {
  tier::remote_log log;
  search_missed miss;
  partition_internal owner;
};

/// Finds the record with the largest timestamp in the store.
struct remote_max_timestamp_order {
  tier::remote_log log;
  request_tag tag;
  partition_client reply_to;
};

using tier_reader_actor = caf::typed_actor<caf::reacts_to<remote_read_order>, caf::reacts_to<remote_search_order>,
                                           caf::reacts_to<remote_max_timestamp_order>, caf::reacts_to<posted_job>>;

/// Forwards commits to the controller, many in one request. A partition's newer one replaces its older one.
using tier_commit_sink =
    caf::typed_actor<caf::reacts_to<metadata::tier_commit>, caf::reacts_to<metadata::commit_local_starts::item>,
                     caf::reacts_to<metadata::commit_borrowings::item>>;

/// Survives a restart of all the node's actors.
struct tier_resources {
  tier_resources(std::shared_ptr<objects::object_store> opened, const tier::tier_options& chosen,
                 std::size_t upload_bytes)
      : store(std::move(opened)), options(chosen), uploads(std::make_shared<memory::byte_semaphore>(upload_bytes)) {
    board->upload_interval_ms.set(options.upload_interval_ms);
  }

  const std::shared_ptr<objects::object_store> store;
  const tier::tier_options options;
  const std::shared_ptr<tier::tier_board> board = std::make_shared<tier::tier_board>();
  /// Shared on its own: a permit may end on the store's thread, which must not destroy the store.
  const std::shared_ptr<memory::byte_semaphore> uploads;
  std::atomic<bool> is_store_shared{true};          ///< see tier::cluster_keeper
  std::atomic<bool> may_upload{false};              ///< likewise
  std::atomic<std::int64_t> may_remove_until_ms{0}; ///< likewise
  /// Set by the partition manager, before it assigns the roles that come with it.
  std::atomic<metadata::writer_token> writer{metadata::writer_token{0}};
  std::atomic<bool> owns_store{true};          ///< likewise
  std::atomic<bool> is_detached{false};        ///< likewise
  std::atomic<bool> was_never_attached{false}; ///< likewise
};

struct tier_service {
  std::shared_ptr<tier_resources> resources;
  std::string cluster_id;
  tier_reader_actor reader;
  tier_commit_sink commits;
};

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::remote_read_order)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::remote_search_order)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::remote_max_timestamp_order)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::metadata::tier_commit)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::metadata::commit_local_starts::item)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::metadata::commit_borrowings::item)
