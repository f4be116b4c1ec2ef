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

  explicit busy_source(bool has_sessions) : has_sessions(has_sessions) {
    mirror("t", partitions);
    carry_out(core.on_image(image(), now));
  }

  void carry_out(const fetch_effects& effects) {
    for (const auto& [node, request] : effects.fetches)
      pending = request;
    for (const auto& write : effects.writes) {
      if (write.partition.partition.value() == stalled)
        continue;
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

  /// As in Kafka, a partition keeps its place in a session until it gets records.
  void update_session(const wire::fetch_request& request) {
    if (request.session_epoch <= 0) {
      session.clear();
      reported_ends.clear();
      ++full_fetches;
    } else {
      CAF_REQUIRE_EQUAL(request.session_epoch, next_epoch);
    }
    next_epoch = request.session_epoch + 1;
    for (const auto& topic : request.topics)
      for (const auto& wanted : topic.partitions) {
        ++named;
        if (std::ranges::count(session, wanted.partition) == 0)
          session.push_back(wanted.partition);
        positions[wanted.partition] = wanted.fetch_offset;
      }
    for (const auto& topic : request.forgotten_topics_data)
      for (auto partition : topic.partitions) {
        std::erase(session, partition);
        reported_ends.erase(partition);
      }
  }

  /// Copies a first record to each partition. That commits its source epoch, and new metadata restart the session.
  void warm_up() {
    large.clear();
    for (int i = 0; i < partitions; ++i)
      ends[i] = 1;
    for (int i = 0; i < 3; ++i)
      serve({});
    named = full_fetches = 0;
  }

  void refuse(wire::error_code code) {
    wire::fetch_response response;
    response.error_code = wire::number(code);
    pending.reset();
    carry_out(core.on_fetch(node_id{0}, response, now));
  }

  std::ptrdiff_t unchecked() {
    return std::ranges::count_if(core.reports(now.ms), [](const auto& one) { return one.second.is_unchecked; });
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
    update_session(request);
    response.session_id = has_sessions && request.session_epoch >= 0 ? 7 : 0;
    auto is_first = true;
    for (auto partition : std::vector{session}) {
      wire::fetch_response::partition_data part;
      part.partition_index = partition;
      part.high_watermark = ends[partition];
      auto batch = positions[partition] < ends[partition] ? source_batch(positions[partition], 1) : "";
      if (!batch.empty() && !std::exchange(is_first, false) && large.contains(partition))
        batch.resize(fragment_bytes);
      if (!batch.empty()) {
        part.records = wire::record_slices{{bytes::copy_of(batch)}};
        std::erase(session, partition);
        session.push_back(partition);
      }
      if (std::exchange(reported_ends[partition], ends[partition]) != ends[partition] || part.records)
        response.responses[0].partitions.push_back(part);
    }
    carry_out(core.on_fetch(node_id{0}, response, now));
  }

  bool has_sessions;
  std::vector<int> session;
  std::map<int, std::int64_t> positions;
  std::map<int, std::optional<std::int64_t>> reported_ends;
  std::int32_t next_epoch = 0;
  int full_fetches = 0;
  int named = 0;    ///< partitions in all requests
  int stalled = -1; ///< the partition whose log does not reply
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
  for (auto [fragment_bytes, has_sessions] : {std::pair{0U, false}, {20U, false}, {0U, true}, {20U, true}}) {
    busy_source source{has_sessions};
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
  for (auto has_sessions : {false, true}) {
    busy_source source{has_sessions};
    source.serve({});
    source.ends = {{5, 100}, {15, 100}};
    for (int i = 0; i < 20; ++i)
      source.serve({0});
    CAF_CHECK(source.logs[5].end >= offset{9} && source.logs[15].end >= offset{9} && source.logs[0].end >= offset{18});
  }
}

CAF_TEST(a session leaves out the partitions that have caught up) {
  busy_source source{true};
  source.warm_up();
  for (int i = 0; i < busy_source::partitions; ++i) {
    source.serve({i});
    CAF_CHECK(source.logs[i].end == offset{2});
  }
  CAF_CHECK_EQUAL(source.full_fetches, 0);
  CAF_CHECK_LESS_OR_EQUAL(source.named, busy_source::partitions);
}

CAF_TEST(an evicted session is replaced at once and any other error concerns every partition) {
  busy_source source{true};
  source.warm_up();
  source.refuse(wire::error_code::fetch_session_id_not_found);
  CAF_CHECK(source.pending && source.pending->session_epoch == 0);
  CAF_CHECK_EQUAL(source.unchecked(), 0);
  source.serve({2});
  CAF_CHECK(source.logs[2].end == offset{2});
  for (int i = 0; i < 30; ++i)
    source.serve({});
  source.refuse(wire::error_code::unknown_server_error);
  CAF_CHECK_EQUAL(source.unchecked(), busy_source::partitions);
  CAF_CHECK_LESS_OR_EQUAL(source.core.reports(source.now.ms).rbegin()->second.behind_ms, 500);
}

CAF_TEST(a partition that waits for its disk leaves the session and returns) {
  busy_source source{true};
  source.warm_up();
  source.stalled = 3;
  source.serve({3});
  source.serve({4});
  CAF_CHECK_EQUAL(std::ranges::count(source.session, 3), 0);
  source.stalled = -1;
  for (int i = 0; i < 25; ++i)
    source.serve({});
  CAF_CHECK(source.logs[3].end == offset{2} && source.logs[4].end == offset{2});
  CAF_CHECK_EQUAL(source.full_fetches, 0);
}
