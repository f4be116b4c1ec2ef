// The topics of a producer: tells its core of their partitions and leaders, and creates those that are missing.
#pragma once

#include "actors/interface/broker_view.hpp"
#include "runtime/client/producer_core.hpp"
#include "runtime/metadata/commands.hpp"
#include <troupe/cluster_access.hpp>

#include <map>
#include <set>

namespace troupe::client {

/// Identifies a batch in the request_tag of its append.
struct append_tag {
  static constexpr int number_bits = 48;

  topic_index topic = 0;
  partition_id partition;
  std::uint64_t number = 0;

  request_tag packed() const {
    return {std::uint64_t{topic} << number_bits | number, static_cast<std::uint32_t>(partition.value())};
  }
  static append_tag of(const request_tag& tag) {
    return {static_cast<topic_index>(tag.request >> number_bits), partition_id{static_cast<std::int32_t>(tag.part)},
            tag.request & ((std::uint64_t{1} << number_bits) - 1)};
  }
};

class producer_topics {
public:
  static constexpr std::size_t topics_max = 10'000;
  static_assert(topics_max < 1U << (64 - append_tag::number_bits));

  /// Both outlive this.
  producer_topics(const producer_options& options, producer_core& core);

  /// Adds the topic if it is new. An empty name stands for producer_options::topic.
  result<topic_index> index_of(const std::string& name, std::int64_t now_ms);
  /// Of the topics that were added since the last call. The views must cover them.
  topic_scope take_new_names() { return std::exchange(new_names_, topic_scope::none()); }
  void on_view(view_ptr view, std::int64_t now_ms);
  void on_created(const controller_reply& reply);

  /// Null if there is none at the moment.
  const partition_actor* leader(topic_index topic, partition_id partition) const;
  node_id leader_node(topic_index topic, partition_id partition) const;

  /// The request for the topics that are missing, if one is due.
  std::optional<metadata::create_topics> take_creation(std::int64_t now_ms);
  std::optional<std::int64_t> creation_due_ms() const;

private:
  struct known_topic {
    topic_id id{};
    std::vector<caf::actor_id> leaders{}; ///< by partition; 0: none
    std::string creation_error{};
  };

  void refresh(topic_index index, std::int64_t now_ms);
  void report_missing(topic_index index);

  const producer_options& options_;
  producer_core& core_;
  view_ptr view_ = std::make_shared<broker_view>();
  std::vector<known_topic> topics_{1};
  std::map<std::string, topic_index> indexes_;
  topic_scope new_names_ = topic_scope::none();
  std::set<topic_index> missing_;
  std::int64_t create_at_ms_ = INT64_MIN;
};

} // namespace troupe::client
