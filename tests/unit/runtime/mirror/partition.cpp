#define CAF_SUITE partition
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/mirror/mirror_story.hpp"

using namespace troupe;
using namespace troupe::mirror;
using metadata::mirror_failure;
using metadata::mirror_fault;

namespace {

/// The offsets from `base` up to `end`, one in each batch.
std::string history(std::int64_t base, std::int64_t end, const std::string& value) {
  std::string all;
  for (auto at = base; at < end; ++at) {
    record::batch_builder builder{{.compression_level = {}, .base_offset = offset{at}, .epoch = leader_epoch{0}}};
    CHECK(builder.add(timestamp_ms{1}, "key", value).has_value());
    all += builder.build().view();
  }
  return all;
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(stories, mirror_story)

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

CAF_TEST(a source that has skipped offsets again has diverged) {
  for (auto [is_gap_written, first_end] : {std::pair{false, 3}, {true, 3}, {false, 9}}) { // 9: it never caught up
    mirror_story story;
    story.orders.follows_start = false;
    story.elect();
    story.fetch(source_batch(0, 3), first_end);
    story.orders.progress.skip_until = offset{10};
    story.elect();
    if (is_gap_written)
      story.fetch("", 10, 10);
    story.fetch(source_batch(3, 7) + source_batch(10, 2), 12);
    CAF_CHECK(story.orders.progress.failure == (mirror_failure{mirror_fault::diverged, offset{3}}));
    CAF_CHECK_EQUAL(shape_of(story.batches), is_gap_written ? "0-2:data 3-9:gap" : "0-2:data");
  }
}

CAF_TEST(an empty mirror notices that the source has its skipped offsets again) {
  for (auto is_gap_written : {false, true}) {
    mirror_story story;
    story.fetch("", 0);
    story.orders.progress.skip_until = offset{4};
    story.elect();
    for (auto i = 0; is_gap_written && i < 2; ++i)
      story.fetch("", 4, 4);
    CAF_CHECK(story.log.start == story.log.end && story.log.end == offset{is_gap_written ? 4 : 0});
    story.fetch(source_batch(0, 4) + source_batch(4, 2), 6);
    CAF_CHECK(story.orders.progress.failure == (mirror_failure{mirror_fault::diverged, offset{0}}));
  }
}

CAF_TEST(a first copy follows retention until it has reached the end of the source) {
  elect();
  fetch(source_batch(0, 3, 0, 1, true), 30);
  out_of_range(10, 30);
  fetch(source_batch(10, 1), 30, 10);
  CAF_CHECK_EQUAL(shape_of(batches), "0-2:data 3-3:abort 4-9:gap 10-10:data");
  CAF_CHECK(log.start == offset{10} && mirror->report(now_ms).skipped == 7);
  elect();
  out_of_range(20, 30);
  fetch(source_batch(20, 10), 30, 20);
  CAF_CHECK(log.start == offset{20} && log.end == offset{30});
  elect();
  out_of_range(40, 50);
  CAF_CHECK(orders.progress.failure == (mirror_failure{mirror_fault::records_lost, offset{30}, offset{40}}));
}

CAF_TEST(a first copy that keeps deleted records skips only while it is empty) {
  orders.follows_start = false;
  elect();
  fetch("", 30);
  out_of_range(10, 30);
  fetch(source_batch(10, 1), 30, 10);
  out_of_range(20, 30);
  CAF_CHECK(orders.progress.failure == (mirror_failure{mirror_fault::records_lost, offset{11}, offset{20}}));
  CAF_CHECK(orders.progress.caught_up_end == no_offset);
}

CAF_TEST(a first copy does not skip the records of a lost promotion) {
  elect();
  fetch(source_batch(0, 3), 30);
  apply({.batches = {bytes::copy_of(source_batch(3, 2, epoch + 1))}});
  elect();
  out_of_range(10, 30);
  CAF_CHECK(orders.progress.failure.fault == mirror_fault::records_lost && log.start == offset{0});
}

CAF_TEST(a diverging source fails the partition) {
  fetch(source_batch(0, 5, 1) + source_batch(5, 5, 2), 10);
  diverging = {1, 8};
  source.pop_back();
  fetch(history(5, 8, "new"), 8);
  CAF_CHECK(orders.progress.failure == (mirror_failure{mirror_fault::diverged, offset{5}}));
}

CAF_TEST(a source that ends below the mirror gets time to catch up) {
  fetch(source_batch(0, 5), 5);
  out_of_range(0, 3);
  pass(partition_mirror::source_behind_patience_ms);
  fetch("", 5);
  out_of_range(0, 3);
  CAF_CHECK(!orders.progress.failure && mirror->report(now_ms).differs);
  pass(partition_mirror::source_behind_patience_ms);
  out_of_range(0, 3);
  serve();
  CAF_CHECK(orders.progress.failure == (mirror_failure{mirror_fault::source_behind, offset{3}}));
}

CAF_TEST(a source that went back in time and reused its epoch is noticed after any interruption) {
  auto pause = [](mirror_story& story) {
    for (auto phase : {mirror_phase::paused, mirror_phase::copying}) {
      story.orders.phase = phase;
      story.mirror->set_orders(story.orders);
    }
  };
  const std::vector<std::function<void(mirror_story&)>> interruptions{
      pause, [](auto& story) { story.elect(); }, [](auto& story) { story.pass(6'000); },
      [](auto& story) { story.mirror->on_source_error("down", 0); }};
  for (const auto& interrupt : interruptions)
    for (auto at : {0, 1, 137, 299}) {
      mirror_story story;
      story.fetch(history(0, 300, "old"), 300);
      CAF_CHECK(!story.mirror->report(1).is_unchecked);
      interrupt(story);
      story.pass(100);
      CAF_CHECK(story.mirror->report(1).is_unchecked);
      story.source.resize(static_cast<std::size_t>(at));
      story.batches_per_read = 3;
      story.fetch(history(at, 400, "new"), 400, 0);
      CAF_CHECK(story.orders.progress.failure == (mirror_failure{mirror_fault::diverged, offset{at}}));
      CAF_CHECK(story.log.end == offset{300} && story.fetches < 15);
    }
}

CAF_TEST(a shorter source with other records has diverged below its end) {
  fetch(history(0, 9, "old"), 9);
  source.resize(2);
  fetch(history(2, 5, "new"), 5);
  for (int i = 0; i < 2; ++i) {
    pass(partition_mirror::source_behind_patience_ms);
    out_of_range(0, 5);
  }
  serve_until_copied();
  CAF_CHECK(orders.progress.failure == (mirror_failure{mirror_fault::diverged, offset{2}}));
}

CAF_TEST(a compacted source that ends in a gap is compared before it) {
  orders.delete_retention_ms = 100;
  fetch(history(0, 9, "old"), 9);
  source.resize(6);
  elect();
  serve_until_copied();
  CAF_CHECK(mirror->is_checked() && !orders.progress.failure);
}

CAF_TEST(epochs that the metadata have lost are no divergence) {
  fetch(source_batch(0, 5, 1), 5);
  const auto old = orders.progress;
  fetch(source_batch(5, 5, 2), 10);
  orders.progress = old;
  diverging = {1, 5};
  elect();
  fetch(source_batch(10, 1, 2), 11);
  CAF_CHECK(!orders.progress.failure);
  CAF_CHECK_EQUAL(position(), "11@2");
}

CAF_TEST(a mirror whose progress is lost does not skip to the start of the source) {
  orders.follows_start = false;
  fetch(source_batch(0, 5), 5);
  orders.progress = {};
  holds_commits = true;
  elect();
  out_of_range(8, 9);
  holds_commits = false;
  pass(1'000);
  CAF_CHECK(orders.progress.failure == (mirror_failure{mirror_fault::records_lost, offset{5}, offset{8}}));
  CAF_CHECK(log.start == offset{0});
}

CAF_TEST(records that were written after a lost promotion stop the mirror) {
  orders.delete_retention_ms = 100;
  fetch(source_batch(0, 2), 2);
  apply({.batches = {bytes::copy_of(source_batch(2, 3, 1, 7))}});
  elect();
  fetch(source_batch(9, 1), 10, 4); // the source has nothing to compare them with
  CAF_CHECK(orders.progress.failure.fault == mirror_fault::diverged);
  CAF_CHECK(log.start == offset{0} && log.end == offset{5});
}

CAF_TEST(a transaction that has ended only at the source fails the mirror) {
  fetch(source_batch(0, 3, 0, 1, true), 3);
  source_stable = 3;
  fetch("", 3);
  CAF_CHECK(mirror->report(now_ms).differs && !orders.progress.failure);
  for (auto end_ms = now_ms + partition_mirror::source_behind_patience_ms; now_ms < end_ms;) {
    CAF_REQUIRE(!orders.progress.failure);
    pass(1'000);
    fetch("", 3);
  }
  CAF_CHECK(orders.progress.failure.fault == mirror_fault::stale);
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
