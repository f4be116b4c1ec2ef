// Random instances of every kind of command and reply.
#pragma once

#include "runtime/metadata/commands.hpp"
#include "runtime/metadata/configs/topic_config.hpp"
#include "tests/unit/runtime/metadata/random_records.hpp"
#include <troupe/check.hpp>

#include <cstdint>
#include <string>
#include <type_traits>
#include <vector>

namespace troupe::metadata {

class command_maker {
public:
  explicit command_maker(std::uint64_t seed) : make_(seed) {}

  command any_command() { return command_of_kind(random().below(std::variant_size_v<command>)); }
  reply any_reply() { return reply_of_kind(random().below(std::variant_size_v<reply>)); }

  command command_of_kind(std::size_t kind) {
    switch (kind) {
    case 0:
      return form_cluster{text()};
    case 1:
      return register_broker{
          node(), broker_incarnation{random().next()}, endpoints(), optional_text(), flip(), text(), flip(), epoch()};
    case 2:
      return fence_broker{node(), epoch()};
    case 3:
      return unfence_broker{node(), epoch()};
    case 4:
      return create_topics{list([this] { return a_new_topic(); }), flip()};
    case 5:
      return delete_topics{list([this] { return topic_reference{text(), id()}; })};
    case 6:
      return create_partitions{list([this] { return some_more_partitions(); }), flip()};
    case 7:
      return alter_configs{list([this] { return an_altered_resource(); }), flip()};
    case 8:
      return allocate_producer_ids{};
    case 9:
      return broker_heartbeat{node(), epoch(), metadata_version{random().next()}, flip(), flip()};
    case 10:
      return unregister_broker{node()};
    case 11:
      return alter_partition{node(), epoch(), list([this] { return an_alteration(); })};
    case 12:
      return some_elections();
    case 13:
      return alter_reassignments{list([this] { return a_reassignment(); }), flip()};
    case 14:
      return describe_quorum{};
    case 15:
      return change_quorum{node(), random().next(), flip(), flip(), number()};
    case 16:
      return report_room{node(), epoch(), flip()};
    case 17:
      return update_features{
          list([this] {
            return feature_update{text(), static_cast<std::int16_t>(number()), static_cast<upgrade_kind>(number())};
          }),
          flip()};
    case 18:
      return alter_security{{{acl_resource::group, text(), acl_pattern::literal, text()}},
                            {{acl_resource::topic, text()}},
                            {{text()}},
                            {{{text()}}}};
    case 19:
      return report_sickness{node(), epoch(), {sickness_cause::hung_disk, text()}, flip()};
    case 20:
      return report_replicas{node(), epoch(), {{id(), partition_id{number()}, replica_state::lost}}};
    case 21:
      return report_connections{node(), list([this] { return node(); })};
    default:
      return balancing_command(kind);
    }
  }

  command balancing_command(std::size_t kind) {
    switch (kind) {
    case 22:
      return move_replicas{{{{a_partition(), nodes()}}, flip()}, move_cause::rack};
    case 23:
      return alter_placement{nodes(), nodes(), {a_partition()}, {a_partition()}, flip()};
    case 24:
      return report_load{node(), epoch(), number(), number(), {{id(), {{partition(), number()}}}}};
    case 25:
      return describe_moves{};
    case 26:
      return register_unsynced_broker{std::get<register_broker>(command_of_kind(1)), list([this] { return id(); })};
    case 27:
      return commit_tiers{node(), epoch(), list([this] { return a_tier_commit(); }), list([this] { return id(); })};
    case 28:
      return restore_topic{a_new_topic(), list([this] {
                             return restore_topic::item{partition(), leader_epoch{number()}, make_.tier()};
                           }),
                           producer_id{number()}, flip()};
    case 29:
      return alter_link{link_action::repair,    text(),   make_.link(),
                        {text(), flip()},       {text()}, {{id(), id(), number(), {offset{number()}}}},
                        timestamp_ms{number()}, flip(),   flip()};
    case 30:
      return sync_link{node(),
                       text(),
                       text(),
                       {{text(), id(), number(), {{text(), text()}}}},
                       std::vector<acl_binding>{{acl_resource::group, text(), acl_pattern::prefixed, text()}},
                       {id()}};
    case 31:
      return commit_mirrors{node(), {{id(), partition(), leader_epoch{number()}, make_.progress()}}};
    case 32:
      return report_logs{
          node(), epoch(), {{id(), partition(), leader_epoch{number()}, leader_epoch{number()}, offset{number()}}}};
    case 33:
      return report_directory_load{{node(), epoch(), number(), number(), {{id(), {{partition(), number()}}}}},
                                   {number()}};
    case 34:
      return report_sick_directories{node(), epoch(), {sickness_cause::hung_disk, text()}, {{id(), partition()}}};
    case 35:
      return report_cordon{node(), epoch(), flip()};
    case 36:
      return report_store{{{7, writer_token{8}}}, timestamp_ms{number()}, 9, {{id(), partition(), leader_epoch{1}, 2}}};
    case 37:
      return attach_store{static_cast<std::uint64_t>(number())};
    case 38:
      return abandon_histories{{static_cast<std::uint64_t>(number())}, {writer_token{8}}};
    case 39:
      return commit_local_starts{node(), epoch(), {{id(), partition(), leader_epoch{1}, offset{number()}}}};
    case 40:
      return commit_borrowings{node(), epoch(), {{id(), partition(), {text()}, flip(), leader_epoch{1}, 2}}, 3};
    case 41:
      return copy_borrowed_objects{id()};
    case 42:
      return report_acl_rules{node(), epoch(), flip(), text(), flip()};
    case 43:
      return alter_restore_holds{text(), {text(), "topic orders"}, {text()}};
    case 44:
      return report_empty_partitions{node(), id(), 7, {{partition(), leader_epoch{1}}}};
    }
    CHECK(false, "a kind that there is not");
  }

  reply reply_of_kind(std::size_t kind) {
    switch (kind) {
    case 0:
      return form_cluster_reply{text()};
    case 1:
      return register_broker_reply{what(), epoch(), flip()};
    case 2:
      return fencing_reply{what()};
    case 3:
      return create_topics_reply{list([this] { return a_created_topic(); })};
    case 4:
      return delete_topics_reply{list([this] { return deleted_topic{text(), id(), what()}; })};
    case 5:
      return create_partitions_reply{list([this] { return create_partitions_reply::item{text(), what()}; })};
    case 6:
      return alter_configs_reply{list([this] {
        return alter_configs_reply::item{static_cast<resource_kind>(random().next()), text(), what()};
      })};
    case 7:
      return allocate_producer_ids_reply{what(), producer_id{static_cast<std::int64_t>(random().next())}, number()};
    case 8:
      return broker_heartbeat_reply{what(), flip(), flip(), flip()};
    case 9:
      return unregister_broker_reply{what()};
    case 10:
      return alter_partition_reply{what(), list([this] { return an_altered_partition(); })};
    case 11:
      return elect_leaders_reply{what(), list([this] { return elect_leaders_reply::item{a_partition(), what()}; })};
    case 12:
      return alter_reassignments_reply{list([this] { return alter_reassignments_reply::item{a_partition(), what()}; })};
    case 13:
      return describe_quorum_reply{what(), node(), number(), number(), list([this] {
                                     return describe_quorum_reply::member{node(),   flip(),   number(),
                                                                          number(), number(), random().next()};
                                   })};
    case 14:
      return change_quorum_reply{what()};
    case 15:
      return update_features_reply{what()};
    case 16:
      return alter_security_reply{
          what(), {{}, {{acl_resource::group, text(), acl_pattern::literal, text()}}}, {text()}};
    case 17:
      return alter_placement_reply{what()};
    case 18:
      return describe_moves_reply{{flip(),
                                   balancer_state::paused,
                                   text(),
                                   {{text(), partition(), move_cause::disk, nodes(), nodes(), number()}},
                                   number()}};
    case 19:
      return link_reply{what(), {{text(), what()}}};
    }
    CHECK(false, "a kind that there is not");
  }

  random_source& random() { return make_.random(); }

private:
  template <class Make>
  std::vector<std::invoke_result_t<Make&>> list(Make&& make) {
    std::vector<std::invoke_result_t<Make&>> made;
    for (auto left = random().below(5); left > 0; --left)
      made.push_back(make());
    return made;
  }

  bool flip() { return random().one_in(2); }
  std::int32_t number() { return static_cast<std::int32_t>(random().next()); }
  node_id node() { return node_id{number()}; }
  broker_epoch epoch() { return broker_epoch{static_cast<std::int64_t>(random().next())}; }
  partition_id partition() { return partition_id{number()}; }
  named_partition a_partition() { return {text(), partition()}; }
  std::vector<node_id> nodes() {
    return list([this] { return node(); });
  }

  std::string text() {
    std::string made;
    for (auto left = random().below(random().one_in(20) ? 900 : 20); left > 0; --left)
      made.push_back(static_cast<char>(random().next()));
    return made;
  }
  std::optional<std::string> optional_text() { return flip() ? std::optional{text()} : std::nullopt; }

  topic_id id() {
    topic_id made;
    for (auto& b : made.bytes)
      b = static_cast<std::uint8_t>(random().next());
    return made;
  }

  error what() {
    auto code = random().below(static_cast<std::uint64_t>(errc::last_code) + 1);
    return {static_cast<errc>(code), text()};
  }

  std::vector<endpoint> endpoints() {
    return list([this] { return endpoint{text(), text(), static_cast<std::uint16_t>(random().next())}; });
  }

  tier_commit a_tier_commit() {
    return {id(),
            partition(),
            leader_epoch{number()},
            flip() ? std::optional{make_.tier()} : std::nullopt,
            random().next(),
            offset{number()},
            leader_epoch{number()}};
  }
  new_topic a_new_topic() {
    return {text(), number(), static_cast<std::int16_t>(random().next()), list([this] {
              return std::pair{partition(), nodes()};
            }),
            list([this] {
              return config_entry{text(), optional_text()};
            })};
  }

  more_partitions some_more_partitions() {
    more_partitions made{text(), number(), {}};
    if (flip())
      made.assignments = list([this] { return nodes(); });
    return made;
  }

  altered_resource an_altered_resource() {
    return {static_cast<resource_kind>(random().next()), text(), list([this] {
              return config_change{text(), static_cast<config_operation>(random().next()), optional_text()};
            }),
            flip()};
  }

  alter_partition::item an_alteration() {
    return {id(), partition(), leader_epoch{number()}, partition_epoch{number()}, list([this] {
              return in_sync_member{node(), epoch()};
            })};
  }

  elect_leaders some_elections() {
    elect_leaders made{static_cast<election_kind>(random().next()), {}};
    if (flip())
      made.partitions = list([this] { return a_partition(); });
    return made;
  }

  alter_reassignments::item a_reassignment() {
    alter_reassignments::item made{a_partition(), {}};
    if (flip())
      made.replicas = nodes();
    return made;
  }

  alter_partition_reply::item an_altered_partition() {
    return {id(),    partition(), what(), nodes(), nodes(), node(), leader_epoch{number()}, partition_epoch{number()},
            number()};
  }

  created_topic a_created_topic() {
    created_topic made{text(), what(), id(), number(), static_cast<std::int16_t>(random().next()), {}};
    if (random().one_in(3))
      made.configs = topic_defaults{}.describe({{"retention.ms", "5"}}, 3);
    return made;
  }

  record_maker make_;
};

} // namespace troupe::metadata
