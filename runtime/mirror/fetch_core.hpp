// Copies the mirror partitions of one link that one broker leads, as a pure state machine. It reads the source as an
// ordinary consumer: one Fetch at a time for each source broker carries all partitions that this one leads there.
// In a fetch session, a partition that has caught up is idle: no request or response takes time for it.
#pragma once

#include "runtime/client/fetch_session.hpp"
#include "runtime/metadata/configs/topic_config.hpp"
#include "runtime/metadata/link_commands.hpp"
#include "runtime/mirror/link_board.hpp"
#include "runtime/mirror/partition_mirror.hpp"
#include "runtime/mirror/source_routes.hpp"
#include "runtime/replication/token_bucket.hpp"
#include "runtime/wire/list_offsets.hpp"

#include <set>

namespace troupe::mirror {

/// Each request to the source gets exactly one response or error. Writes, reads and commits may be lost.
struct fetch_effects {
  struct write {
    topic_partition partition;
    std::uint64_t round = 0;
    leader_epoch epoch;
    log_write what;
  };

  struct read {
    topic_partition partition;
    std::uint64_t round = 0;
    leader_epoch epoch;
    offset from;
  };

  std::vector<write> writes{};
  std::vector<read> reads{};
  std::vector<metadata::mirror_commit> commits{};
  std::vector<std::pair<node_id, wire::fetch_request>> fetches{};
  std::vector<std::pair<node_id, wire::list_offsets_request>> lookups{};
  std::optional<wire::metadata_request> metadata{};
};

struct fetch_core_settings {
  std::string link;
  node_id self;
  metadata::topic_defaults defaults{};
  std::int64_t memory_bytes = 0; ///< for the responses of all source brokers together
};

class fetch_core {
public:
  explicit fetch_core(fetch_core_settings settings) : settings_(std::move(settings)) {}

  fetch_effects on_image(const metadata::metadata_image& image, instant now);
  fetch_effects on_log(const topic_partition& partition, std::uint64_t round, errc code, local_log log, instant now);
  fetch_effects on_read(std::uint64_t round, errc code, const std::vector<bytes>& batches, instant now);
  fetch_effects on_metadata(const result<wire::metadata_response>& response, instant now);
  fetch_effects on_fetch(node_id source, const result<wire::fetch_response>& response, instant now);
  fetch_effects on_lookup(node_id source, const result<wire::list_offsets_response>& response, instant now);
  fetch_effects tick(instant now);
  /// When tick() is due; nothing without partitions.
  std::optional<std::int64_t> due_ms() const;

  link_board::partition_reports reports(std::int64_t now_ms);

private:
  using response_part = wire::fetch_response::partition_data;

  struct led_partition {
    partition_mirror mirror;
    metadata::topic_ptr topic;
    source_route route{};
    std::uint64_t write_round = 0;
    std::uint64_t lookup_round = 0;
    std::uint64_t fetch_round = 0; ///< of the full fetch whose session it is in; 0: none
    fetch_position asked{};
    std::optional<response_part> unchanged{}; ///< what it means if an incremental response leaves the partition out
    bool is_idle = false;
    node_id last_leader = metadata::no_leader; ///< at the source
    std::uint64_t served_round = 0;            ///< the number of the last response that had room for its records
    bool is_crowded_out = false;               ///< the source has records for it, and the last response had no room

    bool is_caught_up(std::int64_t now_ms) const;
  };
  /// The partitions of a request in flight.
  struct request {
    std::uint64_t round = 0;
    std::vector<topic_partition> partitions{};
  };
  struct source_broker {
    std::vector<std::pair<topic_partition, led_partition*>> partitions{}; ///< ascending; rebuilt with `partitions_`
    std::map<topic_partition, led_partition*> active{};                   ///< those that are not idle
    client::fetch_session session{};
    std::uint64_t session_round = 0;
    std::int64_t confirm_at_ms = 0; ///< when a response next tells the idle partitions that they are still current
    bool is_crowded = false;        ///< the last response crowded a partition out
    std::optional<request> fetch{};
    std::optional<request> lookup{};
    std::set<topic_partition> writing{}; ///< what the last response brought; the next fetch waits a moment for them
    std::int64_t waits_until_ms = 0;
    std::int64_t throttled_until_ms = 0;

    void restart_session();
  };

  void take_topic(const metadata::metadata_image& image, const metadata::topic_ptr& topic, instant now,
                  fetch_effects& out);
  void assign_routes();
  void begin_scans(instant now);
  fetch_effects after_reply(const topic_partition& name, led_partition& partition, instant now);
  void advance(const topic_partition& name, led_partition& partition, instant now, fetch_effects& out);
  void ask_source(node_id node, source_broker& source, instant now, fetch_effects& out);
  std::optional<wire::fetch_request> next_fetch(source_broker& source, std::int64_t now_ms);
  std::optional<wire::list_offsets_request> next_lookup(source_broker& source, std::int64_t now_ms);
  void ask_all(instant now, fetch_effects& out);
  std::map<topic_partition, const response_part*> parts_of(const wire::fetch_response& response) const;
  void take_response(source_broker& source, request sent, const result<wire::fetch_response>& response, instant now,
                     fetch_effects& out);
  void take_part(led_partition& partition, const response_part& part, bool is_crowded, instant now);
  led_partition* find(const topic_partition& name, std::uint64_t led_partition::*field, std::uint64_t round);
  void fail(led_partition& partition, const error& why, instant now);

  fetch_core_settings settings_;
  std::shared_ptr<const metadata::cluster_link> link_;
  std::map<topic_id, metadata::topic_ptr> topics_;
  /// Up to version 12 a response names its topics, and later it has their ids at the source.
  std::map<std::pair<std::string, topic_id>, topic_id> local_ids_;
  std::map<topic_partition, led_partition> partitions_;
  std::map<std::uint64_t, topic_partition> reads_; ///< by round
  std::map<node_id, source_broker> sources_;
  source_routes routes_;
  replication::token_bucket rate_;
  std::int64_t bytes_per_second_ = 0; ///< this broker's share; 0: no limit
  std::uint64_t round_ = 0;
  std::uint64_t responses_ = 0;
  std::int64_t tick_at_ms_ = 0;
  std::int64_t wake_at_ms_ = INT64_MAX; ///< of a fetch that has to wait
};

} // namespace troupe::mirror
