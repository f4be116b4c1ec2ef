#define CAF_SUITE sampled_metrics
#include "caf/test/unit_test.hpp"

#include "runtime/metadata/records.hpp"
#include "runtime/metrics/snapshot.hpp"
#include "runtime/monitoring/actor_metrics.hpp"
#include "runtime/monitoring/isr_metrics.hpp"
#include "runtime/monitoring/lag_round.hpp"

using namespace troupe;

namespace {

/// "billing/orders/3 other/orders/4"
template <class Source>
std::string series(const Source& source, std::string_view name) {
  metrics::snapshot taken{std::vector{name}};
  source.collect(taken);
  std::string text;
  for (const auto& family : taken.families())
    for (const auto& sample : family.samples) {
      text += text.empty() ? "" : " ";
      for (const auto& label : sample.labels)
        text += label.second + "/";
      text += std::to_string(static_cast<std::int64_t>(sample.value));
    }
  return text;
}

metrics::group_samples lagging(const std::vector<std::string>& groups) {
  metrics::group_samples samples;
  for (const auto& group : groups)
    samples.groups[group].topics["t"].lag = 1;
  return samples;
}

constexpr node_id one{1}, two{2}, three{3};
constexpr topic_id orders{{1}};

/// The partitions of "orders" are led by 1, 2, 1 and no node.
metadata::image_ptr cluster_image() {
  std::vector<metadata::record> records{metadata::topic_record{"orders", orders}};
  for (int index = 0; auto leader : {one, two, one, metadata::no_leader})
    records.emplace_back(
        metadata::partition_record{orders, partition_id{index++}, {one, two, three}, {one, two}, leader, {}, {}});
  return metadata::apply(metadata::metadata_image::empty(), records, metadata::metadata_version{1}).value().image;
}

} // namespace

CAF_TEST(a group keeps its label until it is empty and another needs it) {
  metrics::group_table table;
  table.publish(lagging({"m"}), 1);
  auto samples = lagging({"a", "m", "z"});
  table.count_rebalance("m");
  table.count_rebalance("z");
  table.publish(samples, 1);
  CAF_CHECK_EQUAL(series(table, "troupe_group_lag"), "_other/_other/2 m/t/1");
  CAF_CHECK_EQUAL(series(table, "troupe_group_rebalances_total"), "_other/1 m/1");
  samples.groups["m"].state = "Empty";
  table.publish(samples, 1);
  CAF_CHECK_EQUAL(series(table, "troupe_group_rebalances_total"), "_other/1 a/0");
  table.publish({}, 1);
  CAF_CHECK_EQUAL(series(table, "troupe_group_lag"), "_other/_other/0");
}

CAF_TEST(unusable names and excess topics are summed) {
  auto samples = lagging({"", "_other", "bad\xff", std::string(256, 'x'), "wide", "zoë"});
  for (int topic = 0; topic < 60; ++topic)
    samples.groups["wide"].topics[std::to_string(topic)].lag = 1;
  metrics::group_table table;
  table.publish(samples, 6);
  CAF_CHECK_EQUAL(series(table, "troupe_group_lag"), "_other/_other/4 wide/_other/61 zoë/t/1");
}

CAF_TEST(deleted records are no lag) {
  monitoring::lag_round round{{0, 0, {{"g", "consumer", "Stable", "classic"}}}};
  wire::offset_fetch_response commits;
  commits.groups = {{"g", {{"orders", {}, {{0, 3, -1, {}}, {1, 8, -1, {}}}}}}};
  round.add(commits);
  CAF_CHECK_EQUAL(round.start_offset_requests(*cluster_image()).at(one).topics.at(0).partitions.at(0).timestamp, -2);
  round.add_starts({0, {{"orders", {{0, 0, -1, 10}, {1, 0, -1, 5}}}}});
  round.add(wire::list_offsets_response{0, {{"orders", {{0, 0, -1, 10}, {1, 0, -1, 10}}}}});
  auto samples = std::move(round).finish(timestamp_ms{1});
  CAF_CHECK_EQUAL(samples.groups["g"].topics["orders"].lag, 2);
  CAF_CHECK_EQUAL(samples.groups["g"].topics["orders"].committed, 11);
}

CAF_TEST(lag leaves out unknown end offsets and is never negative) {
  monitoring::lag_round round{{0, 0, {{"g", "consumer", "Stable", "classic"}}}};
  auto fetch = round.next_offset_fetch().value();
  CAF_CHECK_EQUAL(fetch.groups.at(0).group_id, "g");
  CAF_CHECK(!round.next_offset_fetch() && !round.next_share_query());
  wire::offset_fetch_response commits;
  commits.groups = {{"g", {{"orders", {}, {{0, 3, -1, {}}, {1, 5, -1, {}}, {2, INT64_MAX, -1, {}}, {3, 1, -1, {}}}}}}};
  round.add(commits);
  auto requests = round.end_offset_requests(*cluster_image());
  CAF_CHECK_EQUAL(requests.size(), 2u);
  CAF_CHECK_EQUAL(requests.at(one).topics.at(0).partitions.size(), 2u);
  round.add(wire::list_offsets_response{0, {{"orders", {{0, 0, -1, 10}, {2, 0, -1, 10}, {1, 6, -1, -1}}}}});
  auto samples = std::move(round).finish(timestamp_ms{1});
  CAF_CHECK_EQUAL(samples.groups["g"].topics["orders"].lag, 7);
  CAF_CHECK_EQUAL(samples.groups["g"].topics["orders"].committed, INT64_MAX);
  CAF_CHECK_EQUAL(samples.unknown_partitions, 2u);
}

CAF_TEST(a share group tells its waiting retries from its new records and counts the failed ones) {
  monitoring::lag_round round{{0, 0, {{"q", "share", "Empty", "share"}, {"g", "consumer", "Stable", "classic"}}}};
  CAF_CHECK(round.next_share_query().value().include_failures);
  wire::share_partition_offset counted;
  counted.start_offset = 0;
  counted.lag = 10;
  auto uncounted = counted; // as below metadata.version 13
  counted.waiting = 3;
  counted.failed = 4;
  counted.discarded = 1;
  counted.lost = 2;
  round.add(wire::describe_share_group_offsets_response{0, {{"q", {{"jobs", {}, {counted, uncounted}}}, 0, {}}}});
  auto samples = std::move(round).finish(timestamp_ms{1});
  samples.groups["g"].topics["jobs"].lag = 5;
  metrics::group_table table;
  table.publish(std::move(samples), 10);
  const std::map<std::string, std::string> expected{{"new_records", "17"},
                                                    {"waiting_records", "3"},
                                                    {"failed_records_total", "4"},
                                                    {"discarded_records_total", "1"},
                                                    {"lost_records_total", "2"}};
  for (const auto& [name, value] : expected)
    CAF_CHECK_EQUAL(series(table, "troupe_share_group_" + name), "_other/_other/0 q/jobs/" + value);
}

CAF_TEST(only the new leader counts a change of the ISR) {
  auto before = cluster_image();
  std::vector<metadata::record> change{metadata::partition_change_record{
      orders, partition_id{0}, {one, two, three}, {two, three}, two, leader_epoch{1}, metadata::partition_epoch{1}}};
  auto after = metadata::apply(before, change, metadata::metadata_version{2}).value();
  for (auto self : {one, two, three}) {
    monitoring::isr_metrics counted;
    counted.count(self, *before, *after.image, after.delta);
    for (const auto* name : {"troupe_isr_shrinks_total", "troupe_isr_expands_total", "troupe_leader_changes_total"})
      CAF_CHECK_EQUAL(series(counted, name), self == two ? "1" : "0");
  }
}

CAF_TEST(the counters of an actor do not fall when its instances move) {
  auto instance = [](int number, std::uint64_t handled) {
    return worker::instance_status{"a", number, worker::instance_state::running, 0, handled};
  };
  monitoring::actor_metrics actors;
  metadata::actor_table defined;
  metadata::actor_table::editor{defined}.set("a", {{"type", "copy"}});
  actors.define(defined);
  actors.update({instance(0, 10), instance(1, 20)});
  actors.update({instance(0, 11)});
  CAF_CHECK_EQUAL(series(actors, "troupe_placed_actor_handled_total"), "a/31");
  CAF_CHECK_EQUAL(series(actors, "troupe_placed_actor_instances"), "a/running/1");
  actors.update({instance(0, 2), instance(1, 30)});
  CAF_CHECK_EQUAL(series(actors, "troupe_placed_actor_handled_total"), "a/63");
  actors.define({});
  CAF_CHECK_EQUAL(series(actors, "troupe_placed_actor_handled_total"), "");
}

CAF_TEST(lost state and input have metrics) {
  monitoring::actor_metrics actors;
  metadata::actor_table defined;
  metadata::actor_table::editor{defined}.set("a", {{"type", "copy"}});
  actors.define(defined);
  actors.update({{.actor = "a", .instance = 0, .input_gaps = 2, .is_state_lost = true}});
  CAF_CHECK_EQUAL(series(actors, "troupe_placed_actor_state_lost"), "a/1");
  actors.update({{.actor = "a", .instance = 0, .needs_operator = true}});
  CAF_CHECK_EQUAL(series(actors, "troupe_placed_actor_state_lost"), "a/0");
  CAF_CHECK_EQUAL(series(actors, "troupe_placed_actor_waiting"), "a/1");
  CAF_CHECK_EQUAL(series(actors, "troupe_placed_actor_input_gaps_total"), "a/2");
}
