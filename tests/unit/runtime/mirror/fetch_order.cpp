#define CAF_SUITE fetch_order
#include "caf/test/unit_test.hpp"

#include "runtime/mirror/fetch_core.hpp"
#include "tests/unit/runtime/mirror/linked_cluster.hpp"
#include "tests/unit/runtime/mirror/source_batches.hpp"

using namespace troupe;
using namespace troupe::mirror;

namespace {

/// A fetch_core whose source, like Kafka, sends a large batch only at the start of a response.
struct busy_source : linked_cluster {
  static constexpr int partitions = 20;

  busy_source() {
    mirror("t", partitions);
    carry_out(core.on_image(image(), now));
  }

  void carry_out(const fetch_effects& effects) {
    for (const auto& [node, request] : effects.fetches)
      pending = request;
    for (const auto& write : effects.writes) {
      auto& log = logs[write.partition.partition.value()];
      log.high_watermark = log.end = log.end + std::ssize(write.what.batches);
      carry_out(core.on_log(write.partition, write.round, errc::none, log, now));
    }
    if (!effects.commits.empty()) {
      run<metadata::link_reply>(metadata::commit_mirrors{node_id{1}, effects.commits});
      carry_out(core.on_image(image(), now));
    }
    if (!effects.metadata)
      return;
    wire::metadata_response cluster;
    cluster.cluster_id = "there";
    cluster.topics.push_back({0, "t", source_id(1), false, {}});
    for (int i = 0; i < partitions; ++i)
      cluster.topics[0].partitions.emplace_back().partition_index = i;
    carry_out(core.on_metadata(cluster, now));
  }

  /// Each of `written` gets a record first.
  void serve(const std::vector<int>& written) {
    for (auto partition : written)
      ++ends[partition];
    now.ms += 100;
    carry_out(core.tick(now));
    const auto request = std::exchange(pending, std::nullopt).value();
    wire::fetch_response response;
    response.responses.emplace_back().topic = "t";
    auto is_first = true;
    for (const auto& wanted : request.topics.at(0).partitions) {
      auto& part = response.responses[0].partitions.emplace_back();
      part.partition_index = wanted.partition;
      part.high_watermark = ends[wanted.partition];
      if (wanted.fetch_offset == part.high_watermark)
        continue;
      auto batch = source_batch(wanted.fetch_offset, 1);
      if (!std::exchange(is_first, false) && large.contains(wanted.partition))
        batch.resize(fragment_bytes);
      part.records = wire::record_slices{{bytes::copy_of(batch)}};
    }
    carry_out(core.on_fetch(node_id{0}, response, now));
  }

  fetch_core core{{"old", node_id{1}}};
  instant now{10'000, timestamp_ms{1'000'000}};
  std::optional<wire::fetch_request> pending;
  std::map<int, local_log> logs;
  std::map<int, std::int64_t> ends;
  std::set<int> large{5, 15};
  std::size_t fragment_bytes = 0; ///< of a batch that does not fit
};

} // namespace

CAF_TEST(a large batch gets its turn among busy partitions) {
  for (auto fragment_bytes : {0U, 20U}) {
    busy_source source;
    source.fragment_bytes = fragment_bytes;
    for (int i = 0; i < 3; ++i)
      source.serve({0, 10});
    for (int copied = 1; copied <= 3; ++copied) {
      source.serve({0, 5, 10, 15, copied});
      for (auto rarely_written : {5 + copied, 10 + copied})
        source.serve({0, 10, rarely_written});
      CAF_CHECK(source.logs[5].end == offset{copied} && source.logs[15].end == offset{copied});
    }
  }
}

CAF_TEST(partitions with a backlog of large batches take turns) {
  busy_source source;
  source.serve({});
  source.ends = {{5, 100}, {15, 100}};
  for (int i = 0; i < 20; ++i)
    source.serve({0});
  CAF_CHECK(source.logs[5].end >= offset{9} && source.logs[15].end >= offset{9} && source.logs[0].end >= offset{18});
}
