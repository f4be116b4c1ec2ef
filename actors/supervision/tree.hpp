// The supervision tree of a node.
//
// An actor restarts alone if its state can be rebuilt and its users can find its replacement. If others depend on its
// state, all actors restart. One that writes to the disk ends the node: after a failed write, what is on disk is
// unknown. In an extra data directory it ends only that directory's subtree.
#pragma once

#include "actors/supervision/child_spec.hpp"

#include <array>

namespace troupe::supervision::tree {

using enum restart_policy;
using enum child_type;

/// A link that keeps failing may be a symptom of the state that it shares with the gate.
inline constexpr restart_intensity ten_a_minute{10, 60'000};

// clang-format off
inline constexpr child_spec
//                          name                   parent              on failure   stage
  node                     {"node_supervisor",     nullptr,            exit},
    admin_listener         {"admin_listener",      &node,              restart,     0},
      admin_pages          {"admin_pages",         &admin_listener,    escalate},
      admin_connection     {"admin_connection",    &admin_listener,    temporary,   0, dynamic},
    peer_gate              {"peer_gate",           &node,              restart_all, 1},
      peer_link            {"peer_link",           &peer_gate,         restart,     0, dynamic, ten_a_minute},
        peer_channel       {"peer_channel",        &peer_link,         temporary,   0, dynamic},
      seed_dialer          {"seed_dialer",         &peer_gate,         restart,     0, dynamic, ten_a_minute},
    metadata_cache         {"metadata_cache",      &node,              restart_all, 2},
    peer_directory         {"peer_directory",      &node,              restart_all, 2},
    raft_driver            {"raft_driver",         &node,              exit,        2},
    controller             {"controller",          &node,              restart_all, 2},
    controller_access      {"controller_access",   &node,              restart_all, 2},
    native_listener        {"native_listener",     &node,              restart_all, 2},
      native_connection    {"native_connection",   &native_listener,   temporary,   0, dynamic},
    disk_prober            {"disk_prober",         &node,              restart,     2},
    health_monitor         {"health_monitor",      &node,              restart,     2},
    peer_monitor           {"peer_monitor",        &node,              restart,     2},
    admin_relay            {"admin_relay",         &node,              restart,     2},
    registry_router        {"registry_router",     &node,              restart,     2},
    broker                 {"broker",              &node,              restart_all, 3, subtree},
      broker_registration  {"broker_registration", &broker,            restart_all, 0},
      disk                 {"disk",                &broker,            exit,        1},
      reader_keeper        {"reader_keeper",       &broker,            restart_all, 1},
        reader             {"reader",              &reader_keeper,     restart},
      flusher              {"flusher",             &broker,            exit,        1},
      spool_writer         {"spool_writer",        &broker,            restart_all, 1},
      tier_reader          {"tier_reader",         &broker,            restart_all, 1},
      tier_manager         {"tier_manager",        &broker,            restart,     1},
      data_directory       {"data_directory",      &broker,            temporary,   1, subtree},
        extra_disk         {"disk",                &data_directory,    escalate,    0, dynamic},
        extra_reader_keeper {"reader_keeper",      &data_directory,    escalate,    0, dynamic},
        extra_flusher      {"flusher",             &data_directory,    escalate,    0, dynamic},
      partition_manager    {"partition_manager",   &broker,            restart_all, 2},
        partition          {"partition",           &partition_manager, restart,     0, dynamic},
        log_cleaner        {"log_cleaner",         &partition_manager, temporary,   0, dynamic},
        replica_mover      {"replica_mover",       &partition_manager, temporary,   0, dynamic},
        replica_installer  {"replica_installer",   &partition_manager, temporary,   0, dynamic},
      load_reporter        {"load_reporter",       &broker,            restart,     3},
      log_scanner          {"log_scanner",         &broker,            restart,     3},
      producer_ids         {"producer_ids",        &broker,            restart,     3},
      coordinator_host     {"coordinator_host",    &broker,            restart,     3},
        group_coordinator  {"group_coordinator",   &coordinator_host,  restart,     0, dynamic},
          group            {"group",               &group_coordinator, restart,     0, dynamic},
      transaction_router   {"transaction_router",  &broker,            restart,     3},
      transaction_host     {"transaction_host",    &broker,            restart,     3},
        transaction_coordinator {"transaction_coordinator", &transaction_host, restart, 0, dynamic},
      share_manager        {"share_manager",       &broker,            restart,     3},
        share_partition    {"share_partition",     &share_manager,     temporary,   0, dynamic},
      link_manager         {"link_manager",        &broker,            restart,     3},
        link_fetcher       {"link_fetcher",        &link_manager,      restart,     0, dynamic},
        link_coordinator   {"link_coordinator",    &link_manager,      restart,     0, dynamic},
      kafka_listener       {"kafka_listener",      &broker,            restart,     3},
        connection         {"connection",          &kafka_listener,    temporary,   0, dynamic},
    metrics_sampler        {"metrics_sampler",     &node,              restart,     4},
    registry_host          {"registry_host",       &node,              restart,     4},
      registry_shard       {"registry_shard",      &registry_host,     restart,     0, dynamic},
    registry_listener      {"registry_listener",   &node,              restart,     4},
      registry_connection  {"registry_connection", &registry_listener, temporary,   0, dynamic},
    worker                 {"worker",              &node,              restart,     4},
      placed_actor         {"placed_actor",        &worker,            restart,     0, dynamic},
        actor_membership   {"actor_membership",    &placed_actor,      escalate,    0, dynamic},
        actor_table        {"actor_table",         &placed_actor,      restart,     0, dynamic},
        actor_standby      {"actor_standby",       &placed_actor,      restart,     0, dynamic},
        actor_instance     {"actor_instance",      &placed_actor,      restart,     0, dynamic},
          actor_client     {"actor_client",        &actor_instance,    escalate,    0, dynamic},
          actor_handler    {"actor_handler",       &actor_instance,    restart,     0, dynamic},
    http_listener          {"http_listener",       &node,              restart,     5},
      http_connection      {"http_connection",     &http_listener,     temporary,   0, dynamic};

/// The rows that exist for each [[actor]]. Its definition sets the back-off and the restart limit of its handlers.
inline constexpr std::array placed{&placed_actor, &actor_membership, &actor_instance, &actor_client, &actor_handler};

/// The rows that exist with schema_registry_listener.
inline constexpr std::array schemas{
  &registry_router, &registry_host, &registry_shard, &registry_listener, &registry_connection};

/// The rows that exist with http_listener.
inline constexpr std::array http{&http_listener, &http_connection};

/// Every other row below the root, except those that need several data directories, several connections to a peer, an
/// object store or a link.
inline constexpr std::array all{
  &native_listener, &native_connection, &metrics_sampler, &worker, &admin_relay, &disk_prober, &health_monitor,
  &admin_listener, &admin_pages, &admin_connection, &peer_gate, &peer_link, &seed_dialer, &metadata_cache,
  &peer_directory, &raft_driver, &controller, &controller_access, &broker, &broker_registration, &disk, &reader_keeper,
  &reader, &flusher, &partition_manager, &partition, &log_cleaner, &producer_ids, &coordinator_host, &group_coordinator,
  &group, &transaction_router, &transaction_host, &transaction_coordinator, &share_manager, &share_partition,
  &log_scanner, &kafka_listener, &connection, &load_reporter, &link_manager, &spool_writer, &peer_monitor};
// clang-format on

/// restart_all spares the root's children below this stage.
inline constexpr int restart_all_stage = 1;

} // namespace troupe::supervision::tree
