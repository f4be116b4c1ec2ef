#define CAF_SUITE partition
#include "caf/test/unit_test.hpp"

#include "runtime/base/list_offset.hpp"
#include "runtime/mirror/partition_mirror.hpp"
#include "tests/unit/runtime/mirror/source_batches.hpp"

using namespace troupe;
using namespace troupe::mirror;
using metadata::mirror_failure;
using metadata::mirror_fault;

namespace {

/// A partition_mirror with a log and a controller that do at once what they are asked, unless they are held.
struct story {
  story() { elect(); }

  instant now() const { return {now_ms, timestamp_ms{1'000'000 + now_ms}}; }

  void elect() {
    mirror.emplace(leader_epoch{++epoch}, orders, now());
    settle();
  }

  void settle() {
    for (auto moved = true; moved;) {
      auto [write, commit] = mirror->advance(now());
      moved = write || (commit && !holds_commits);
      if (commit && !holds_commits) {
        orders.progress = *commit;
        mirror->set_orders(orders);
      }
      if (write)
        apply(*write);
    }
  }

  void apply(const log_write& write) {
    for (const auto& data : write.batches) {
      auto batch = record::batch_view::parse(data.view()).value();
      CAF_REQUIRE(batch.base_offset() == log.end);
      if (batch.is_control())
        std::erase_if(log.open, [&](const auto& one) { return one.producer == batch.producer_id(); });
      else if (batch.is_transactional())
        log.open.push_back({batch.producer_id(), batch.producer_epoch(), batch.base_offset()});
      log.end = batch.next_offset();
      log.last_epoch = batch.partition_leader_epoch();
      batches.push_back(data);
    }
    log.high_watermark = holds_replication ? log.high_watermark : log.end;
    log.start = std::max(log.start, std::min(write.start, log.high_watermark));
    if (log.high_watermark >= write.awaits)
      mirror->on_log(errc::none, log, now());
  }

  void respond(const wire::fetch_response::partition_data& response) {
    mirror->on_fetch(response, now());
    settle();
  }

  void fetch(const std::string& records, std::int64_t end, std::int64_t start = 0) {
    wire::fetch_response::partition_data response;
    response.high_watermark = end;
    response.log_start_offset = start;
    response.records = wire::record_slices{{bytes::copy_of(records)}};
    respond(response);
  }

  void out_of_range(std::int64_t start, std::int64_t end) {
    wire::fetch_response::partition_data response;
    response.error_code = 1;
    respond(response);
    while (auto wanted = mirror->lookup(now_ms))
      mirror->on_lookup(offset{wanted == list_offset::earliest ? start : end}, now());
    settle();
  }

  void pass(std::int64_t ms) {
    now_ms += ms;
    settle();
  }

  std::string position() const {
    auto at = mirror->position(now_ms);
    return at ? std::to_string(at->at.value()) + "@" + std::to_string(at->last_epoch.value()) : "none";
  }

  std::int64_t now_ms = 1;
  int epoch = -1;
  bool holds_commits = false;
  bool holds_replication = false;
  mirror_orders orders;
  local_log log;
  std::vector<bytes> batches;
  std::optional<partition_mirror> mirror;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(stories, story)

CAF_TEST(a new source epoch is committed before its records are appended) {
  holds_commits = true;
  fetch(source_batch(0, 3, 7), 3);
  CAF_CHECK(batches.empty());
  holds_commits = false;
  pass(1'000);
  CAF_CHECK_EQUAL(shape_of(batches), "0-2:data");
  holds_commits = true;
  fetch(source_batch(3, 1, 7), 4);
  elect();
  CAF_CHECK_EQUAL(position(), "4@7");
}

CAF_TEST(a new mirror begins at the start of the source) {
  out_of_range(12, 20);
  CAF_CHECK_EQUAL(position(), "12@-1");
  fetch(source_batch(10, 10), 20, 12);
  fetch("", 20, 12);
  CAF_CHECK_EQUAL(shape_of(batches), "0-9:gap 10-19:data");
  CAF_CHECK(log.start == offset{12});
}

CAF_TEST(the log start follows unless deleted records are kept) {
  orders.follows_start = false;
  elect();
  fetch(source_batch(0, 9), 9);
  fetch("", 9, 5);
  CAF_CHECK(log.start == offset{0});
  orders.follows_start = true;
  elect();
  fetch("", 9, 5);
  CAF_CHECK(log.start == offset{5});
}

CAF_TEST(records that retention took are skipped only on request) {
  fetch(source_batch(0, 3), 3);
  out_of_range(10, 11);
  CAF_CHECK(orders.progress.failure == (mirror_failure{mirror_fault::records_lost, offset{3}, offset{10}}));
  elect();
  CAF_CHECK_EQUAL(position(), "none");
  orders.progress.failure = {};
  orders.progress.skip_until = offset{10};
  elect();
  fetch(source_batch(10, 1), 11, 10);
  CAF_CHECK_EQUAL(shape_of(batches), "0-2:data 3-9:gap 10-10:data");
}

CAF_TEST(a diverging source fails the partition) {
  fetch(source_batch(0, 5, 1) + source_batch(5, 5, 2), 10);
  wire::fetch_response::partition_data response;
  response.diverging_epoch = {1, 8};
  respond(response);
  CAF_CHECK(orders.progress.failure == (mirror_failure{mirror_fault::diverged, offset{5}}));
}

CAF_TEST(a source that ends below the mirror gets time to catch up) {
  fetch(source_batch(0, 5), 5);
  out_of_range(0, 3);
  pass(partition_mirror::source_behind_patience_ms);
  fetch("", 5);
  out_of_range(0, 3);
  CAF_CHECK(!orders.progress.failure);
  pass(partition_mirror::source_behind_patience_ms);
  out_of_range(0, 3);
  CAF_CHECK(orders.progress.failure == (mirror_failure{mirror_fault::source_behind, offset{3}}));
}

CAF_TEST(a compacted mirror is stale only if it was behind and meets a hole) {
  orders.delete_retention_ms = 100'000;
  elect();
  fetch(source_batch(2, 1), 3);
  pass(200'000);
  fetch(source_batch(3, 1), 4);
  pass(90'000);
  fetch(source_batch(6, 1), 7);
  CAF_CHECK(!orders.progress.failure);
  pass(100'001);
  elect();
  fetch(source_batch(9, 1), 10);
  CAF_CHECK(orders.progress.failure.fault == mirror_fault::stale);
  CAF_CHECK(log.end == offset{7});
}

CAF_TEST(a slow first copy of a compacted topic does not start again) {
  orders.delete_retention_ms = 100;
  elect();
  for (int base = 1; base < 40; base += 2) {
    fetch(source_batch(base, 1), 100);
    pass(10'000);
  }
  CAF_CHECK(!orders.progress.failure);
}

CAF_TEST(at most two responses wait for replication) {
  holds_replication = true;
  fetch(source_batch(0, 1), 9);
  fetch(source_batch(1, 1), 9);
  pass(10'000);
  CAF_CHECK_EQUAL(position(), "none");
  holds_replication = false;
  pass(10'000);
  CAF_CHECK_EQUAL(position(), "2@0");
}

CAF_TEST(closing waits for the commit of the log and can be repeated) {
  holds_replication = true;
  fetch(source_batch(0, 3, 4, 1, true), 3);
  orders.phase = mirror_phase::closing;
  elect();
  CAF_CHECK(orders.progress.promoted_at == no_offset);
  log.high_watermark = log.end;
  pass(2'000);
  CAF_CHECK(orders.progress.promoted_at == offset{3} && !orders.progress.is_closed);
  holds_replication = false;
  elect();
  CAF_CHECK_EQUAL(shape_of(batches), "0-2:data 3-3:abort");
  CAF_CHECK(orders.progress.is_closed && orders.progress.promoted_at == offset{3});
  CAF_CHECK(orders.progress.promoted_source_epoch == leader_epoch{4});
  CAF_CHECK(orders.progress.cuts == (std::vector<metadata::log_cut>{{offset{3}, leader_epoch{1}}}));
}

CAF_TEST_FIXTURE_SCOPE_END()
