// Random instances of every kind of metadata record.
#pragma once

#include "runtime/base/random.hpp"
#include "runtime/metadata/records.hpp"
#include <troupe/check.hpp>

namespace troupe::metadata {

class record_maker {
public:
  explicit record_maker(std::uint64_t seed) : random_(seed) {}

  record any() { return of_kind(random_.below(std::variant_size_v<record>)); }

  record of_kind(std::size_t kind) {
    switch (kind) {
    case 0:
      return cluster_record{text()};
    case 1:
      return feature_level_record{text(), static_cast<std::int16_t>(random_.next())};
    case 2:
      return register_broker_record{node(), broker_incarnation{random_.next()}, epoch(), endpoints(), rack(), flip(),
                                    epoch()};
    case 3:
      return fence_broker_record{node(), epoch()};
    case 4:
      return unfence_broker_record{node(), epoch()};
    case 5:
      return topic_record{text(), id()};
    case 6:
      return partition_record{id(),
                              partition_id{number()},
                              nodes(),
                              nodes(),
                              node(),
                              leader_epoch{number()},
                              partition_epoch{number()},
                              nodes(),
                              nodes(),
                              nodes(),
                              nodes()};
    case 7:
      return partition_change_record{id(),
                                     partition_id{number()},
                                     nodes(),
                                     nodes(),
                                     node(),
                                     leader_epoch{number()},
                                     partition_epoch{number()},
                                     nodes(),
                                     nodes(),
                                     nodes(),
                                     nodes()};
    case 8:
      return remove_topic_record{id()};
    case 9:
      return topic_config_record{id(), text(), rack()};
    case 10:
      return producer_ids_record{producer_id{static_cast<std::int64_t>(random_.next())}};
    case 12:
      return shut_down_broker_record{node(), epoch()};
    case 13:
      return unregister_broker_record{node(), epoch()};
    case 14:
      return broker_epoch_record{epoch()};
    case 11:
      return broker_config_record{node(), text(), rack()};
    case 17:
      return group_config_record{text(), text(), rack()};
    case 15:
      return broker_room_record{node(), epoch(), flip()};
    case 16:
      return actor_record{text(), {{text(), text()}, {text(), text()}}};
    }
    return later_record(kind);
  }

  record later_record(std::size_t kind) {
    switch (kind) {
    case 18:
      return acl_record{{acl_resource::group, text(), acl_pattern::prefixed, text(), text(), acl_operation::read,
                         acl_permission::deny},
                        flip()};
    case 19:
      return credential_record{text(), scram_hash::sha_512, scram_credential{text(), text(), text(), number()}};
    case 20:
      return quota_record{{rack(), rack(), rack()}, quota_type::request_percentage, number()};
    case 21:
      return client_metrics_record{text(), {{text(), text()}}};
    case 22:
      return excluded_brokers_record{id(), nodes()};
    case 23:
      return broker_sickness_record{node(), epoch(), {sickness_cause::slow_disk, text()}};
    case 24:
      return offline_replicas_record{id(), partition_id{number()}, nodes()};
    case 25:
      return broker_drain_record{node(), flip()};
    case 26:
      return broker_absence_record{node(), number()};
    case 27:
      return partition_placement_record{id(), partition_id{number()}, flip(), move_cause::disk};
    case 28:
      return move_settings_record{{number(), number()}};
    case 29:
      return unsynced_replicas_record{id(), partition_id{number()}, nodes()};
    case 30:
      return tier_record{id(), partition_id{number()}, tier()};
    case 31:
      return retired_topic_record{id(), flip() ? std::optional{flip()} : std::nullopt};
    case 32:
      return link_record{{text(),
                          link(),
                          {text(), flip()},
                          flip(),
                          flip(),
                          {{acl_resource::group, text(), acl_pattern::prefixed, text()}}},
                         flip()};
    case 33:
      return topic_mirror_record{id(), {text(), text(), id(), mirror_state::paused, timestamp_ms{number()}, {text()}}};
    case 34:
      return mirror_progress_record{id(), partition_id{number()}, progress()};
    case 35:
      return store_writer_record{writer_token{static_cast<std::uint32_t>(number())}};
    case 36:
      return directory_sickness_record{node_id{number()}, broker_epoch{number()}, {sickness_cause::slow_disk, text()}};
    case 37:
      return sick_replicas_record{id(), partition_id{number()}, {node_id{number()}}};
    case 38:
      return broker_cordon_record{node_id{number()}, flip()};
    case 39:
      return move_size_record{id(), partition_id{number()}, number()};
    }
    return latest_record(kind);
  }

  record latest_record(std::size_t kind) {
    switch (kind) {
    case 40:
      return store_ownership_record{
          {7, {writer_token{8}}, flip(), store_status::displaced, timestamp_ms{number()}, text()}};
    case 41:
      return unclean_election_record{id(), partition_id{number()}, leader_epoch{number()}};
    case 42:
      return deleted_name_record{text(), text()};
    case 43:
      return local_start_record{id(), partition_id{number()}, offset{number()}};
    case 44:
      return borrowing_record{id(), partition_id{number()}, {{text(), text()}, flip(), flip()}};
    case 45:
      return borrowing_survey_record{static_cast<std::uint64_t>(number())};
    case 46:
      return declaration_record{text(), text(), flip()};
    case 47:
      if (flip())
        return restore_hold_record{text(), std::nullopt};
      return restore_hold_record{text(), restore_hold{text(), random_.next(), {partition_id{number()}}, id()}};
    }
    CHECK(false, "a kind that there is not");
  }

  std::vector<record> batch(std::size_t most) {
    std::vector<record> records;
    for (auto left = random_.below(most + 1); left > 0; --left)
      records.push_back(any());
    return records;
  }

  link_settings link() {
    return {text(), text(), {text()}, {text()}, {text(), text()}, {}, {text()}, number(), 3, flip(), number()};
  }

  mirror_progress progress() {
    return {random_.next(),
            {{leader_epoch{number()}, offset{number()}, leader_epoch{number()}}},
            {{offset{number()}, leader_epoch{number()}}},
            timestamp_ms{number()},
            {mirror_fault::records_lost, offset{number()}, offset{number()}},
            offset{number()},
            offset{number()},
            offset{number()},
            leader_epoch{number()},
            flip()};
  }

  tier_state tier() {
    return {static_cast<tier_kind>(random_.below(3)),
            random_.next(),
            offset{number()},
            offset{number()},
            leader_epoch{number()},
            text(),
            number(),
            timestamp_ms{number()},
            timestamp_ms{number()}};
  }

  random_source& random() { return random_; }

private:
  bool flip() { return random_.one_in(2); }
  std::int32_t number() { return static_cast<std::int32_t>(random_.next()); }
  node_id node() { return node_id{number()}; }
  broker_epoch epoch() { return broker_epoch{static_cast<std::int64_t>(random_.next())}; }

  std::string text() {
    std::string made;
    for (auto left = random_.below(random_.one_in(20) ? 3000 : 20); left > 0; --left)
      made.push_back(static_cast<char>(random_.next()));
    return made;
  }

  std::optional<std::string> rack() { return flip() ? std::optional{text()} : std::nullopt; }

  std::vector<node_id> nodes() {
    std::vector<node_id> made;
    for (auto left = random_.below(6); left > 0; --left)
      made.push_back(node());
    return made;
  }

  std::vector<endpoint> endpoints() {
    std::vector<endpoint> made;
    for (auto left = random_.below(4); left > 0; --left)
      made.push_back({text(), text(), static_cast<std::uint16_t>(random_.next())});
    return made;
  }

  topic_id id() {
    topic_id made;
    for (auto& b : made.bytes)
      b = static_cast<std::uint8_t>(random_.next());
    return made;
  }

  random_source random_;
};

} // namespace troupe::metadata
