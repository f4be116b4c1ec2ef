// The numbers and names that images, records and commands share.
#pragma once

#include "runtime/base/types.hpp"

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::metadata {

/// Grows with every registration of a broker: what an older one says is fenced off.
using broker_epoch = named<struct broker_epoch_tag, std::int64_t>;
/// Drawn at random by each process that registers as a broker: tells a restart from a repeated registration.
using broker_incarnation = named<struct broker_incarnation_tag, std::uint64_t>;
/// Counts the changes of one partition's state.
using partition_epoch = named<struct partition_epoch_tag, std::int32_t>;
/// The index of the last metadata log entry that is part of an image; 0 is "nothing yet".
using metadata_version = named<struct metadata_version_tag, std::uint64_t>;

/// Tells copies of one cluster apart in the object store. The controller draws a new one whenever all brokers have
/// restarted, which is how every copy begins. 0: none has been drawn yet.
using writer_token = named<struct writer_token_tag, std::uint32_t>;

constexpr node_id no_leader{-1};
/// Stands for all brokers in a broker_config_record.
constexpr node_id every_broker{-1};
/// In a broker_config_record, marks an entry of acl_rules.hpp. No client can name it. -2 is used in tier snapshots.
constexpr node_id acl_rules_holder{-3};

/// Where clients reach a broker, one for each listener.
struct endpoint {
  std::string listener; // the listener's name
  std::string host;
  std::uint16_t port = 0;

  friend bool operator==(const endpoint&, const endpoint&) = default;
};

/// The listener at which other nodes reach a broker.
constexpr std::string_view peer_listener = "PEER";

struct named_partition {
  std::string topic;
  partition_id partition;
  friend auto operator<=>(const named_partition&, const named_partition&) = default;
};

struct record;  // records.hpp
struct command; // commands.hpp

} // namespace troupe::metadata
