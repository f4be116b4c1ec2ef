// A backup and a target from which the tests plan restores.
#pragma once

#include "actors/operations/restore/actor_state.hpp"
#include "actors/operations/restore/restore_plan.hpp"
#include "runtime/metadata/records.hpp"
#include "runtime/worker/commit/input_mark.hpp"

#include "caf/test/unit_test.hpp"

namespace troupe::restore_test {

using namespace troupe::operations;

using metadata::tier_kind;

inline bool mentions(const std::vector<std::string>& texts, const std::string& part) {
  return std::ranges::any_of(texts, [&](const std::string& text) { return text.find(part) != std::string::npos; });
}

/// orders (tiered, two partitions with offsets 10 to 100), plain, and the actor counter that reads orders.
struct stored_source {
  stored_source() {
    change(metadata::cluster_record{"old"});
    add_topic("orders", 2, {tier_kind::tiered, 5, offset{10}, offset{100}, leader_epoch{3}, "manifest"});
    add_topic("plain", 1, {});
    add_topic("counter-changelog", 2, {tier_kind::backup, 5, offset{0}, offset{40}, leader_epoch{3}, "manifest"});
    add_topic("__consumer_offsets", 1, {});
  }

  void change(const metadata::record& one) {
    auto& image = source.stored.snapshot.image;
    image = metadata::apply(image, {&one, 1}, image->version() + 1).value().image;
    for (auto& [name, topic] : source.stored.topics)
      topic.topic = image->share_topic(topic.topic->id);
  }

  void add_topic(const std::string& name, std::size_t count, const metadata::tier_state& state) {
    const topic_id id{{static_cast<std::uint8_t>(source.stored.topics.size() + 1)}};
    change(metadata::topic_record{name, id});
    const std::vector replicas{node_id{1}, node_id{2}, node_id{3}};
    for (partition_id number{0}; std::cmp_less(number.value(), count); ++number)
      change(metadata::partition_record{id, number, replicas, replicas, node_id{1}, leader_epoch{4}, {}});
    auto listed = std::make_shared<tier::manifest>();
    listed->epochs = {{leader_epoch{1}, offset{0}}, {leader_epoch{3}, offset{30}}};
    source.stored.topics[name] = {source.stored.snapshot.image->share_topic(id),
                                  std::vector(count, stored_partition{state.sequence ? "folder" : "", state, listed})};
  }

  void add_actor() { change(metadata::actor_record{"counter", {{"inputs", "orders"}, {"type", "count"}}}); }
  topic_id id_of(const std::string& name) const { return source.stored.topics.at(name).topic->id; }
  stored_partition& stored(const std::string& name, std::size_t number = 0) {
    return source.stored.topics.at(name).partitions.at(number);
  }

  static coordinator::offset_record record_of(const std::string& group, const coordinator::partition_name& of,
                                              std::int64_t at, std::string metadata = "") {
    return {group, of, coordinator::stored_offset{offset{at}, leader_epoch{3}, std::move(metadata)}};
  }
  void replay(const std::vector<coordinator::group_record>& batch) {
    replay_offsets(source.stored, batch, source.groups);
  }
  std::string mark(std::int64_t end) const {
    return worker::with_changelog("", {id_of("counter-changelog"), offset{end}});
  }
  /// Of instance 0; instance 1 is idle at the end.
  void commit_actor(std::int64_t at, std::int64_t state_end) {
    replay(
        {record_of("counter", {"orders", 0}, at, mark(state_end)), record_of("counter", {"orders", 1}, 100, mark(40))});
  }

  restore_plan plan() {
    auto probe = [this](const stored_partition&, offset, offset) { return result<bool>{has_compacted_records}; };
    source.unaligned = align_changelogs(source.stored, source.groups, probe).value();
    return plan_restore(source, target, choices);
  }
  static const topic_plan& topic_in(const restore_plan& made, const std::string& name) {
    auto found = std::ranges::find(made.topics, name, &topic_plan::name);
    CAF_REQUIRE(found != made.topics.end());
    return *found;
  }
  static client::group_offset offset_in(const restore_plan& made, const std::string& group, const std::string& topic,
                                        std::int32_t number = 0) {
    return made.groups.at(group).offsets.at({topic, partition_id{number}});
  }

  /// Each is a subject, an id and a schema.
  static registry::registry_state registry_with(const std::vector<std::tuple<std::string, int, std::string>>& all) {
    registry::registry_state state;
    {
      registry::state_editor editor{state};
      for (const auto& [subject, id, type] : all)
        CAF_REQUIRE(editor
                        .replay(registry::encode_key({registry::record_type::schema, subject, 1}),
                                R"({"schema":")" + type + R"(","id":)" + std::to_string(id) + "}")
                        .has_value());
    }
    return state;
  }
  void add_schemas() {
    add_topic("_schemas", 1, {tier_kind::backup, 5, offset{0}, offset{2}, leader_epoch{3}, "manifest"});
    source.schemas = {registry_with({{"orders-value", 1, "int"}, {"other", 2, "long"}}), timestamp_ms{1'000}};
  }

  restore_source source{{{metadata::metadata_image::empty()}}};
  restore_target target{"new", 3};
  restore_choices choices;
  bool has_compacted_records = false;
};

} // namespace troupe::restore_test
