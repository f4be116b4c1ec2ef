// Where a share group's failed records go, and in what form. Kafka's rules (KIP-1191) apply to a topic that has
// errors.deadletterqueue.group.enable. A topic without that config gets whole records, as it did at share.version 1.
#pragma once

#include "runtime/metadata/configs/broker_config.hpp"
#include "runtime/metadata/configs/share_config.hpp"
#include "runtime/metadata/features.hpp"

namespace troupe::metadata {

// Of a group, of a topic, and two of a broker.
constexpr std::string_view dead_letter_copy_config = "errors.deadletterqueue.copy.record.enable";
constexpr std::string_view dead_letter_enable_config = "errors.deadletterqueue.group.enable";
constexpr std::string_view dead_letter_creation_config = "errors.deadletterqueue.auto.create.topics.enable";
constexpr std::string_view dead_letter_prefix_config = "errors.deadletterqueue.topic.name.prefix";

/// Whether share.version is at least 2.
bool has_kafka_dead_letters(const feature_levels& features);

/// The trimmed name in a group's configs; empty if there is none.
std::string dead_letter_topic_of(const config_overrides& group);

/// Also true of a missing topic, since a broker would create it with the config.
bool follows_kafka_rules(const metadata_image& image, const std::string& dead_letter_topic);

struct dead_letter_route {
  bool follows_kafka = false;
  bool copies_record = true;
  std::string refusal = {}; ///< why nothing may be written; if it is empty, a missing topic is to be created
};

/// `config` is that of `group`.
dead_letter_route dead_letter_route_of(const metadata_image& image, const std::string& group,
                                       const share_config& config, node_id broker, const broker_settings& node);

} // namespace troupe::metadata
