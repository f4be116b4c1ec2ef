#define CAF_SUITE instance_offsets
#include "caf/test/unit_test.hpp"

#include "runtime/worker/instance/instance_offsets.hpp"

using namespace troupe;
using namespace troupe::worker;

CAF_TEST(only a partition that the first read has found may have lost its beginning) {
  const client::named_partition first{"in", partition_id{0}};
  const client::named_partition old{"in", partition_id{1}};
  const client::named_partition added{"in", partition_id{2}};
  instance_offsets offsets{"a-repartition"};
  offsets.load({}, {old, added});
  offsets.note_partitions("in", 3, {{first, {offset{5}, no_leader_epoch, " parts=2"}}});
  CAF_CHECK(offsets.is_unread(old) && !offsets.is_unread(added));
  CAF_CHECK_EQUAL(to_metadata(offsets.mark(added, crash_tracker{{.max_attempts = 3}})), " parts=2");
}

CAF_TEST(failed asks are committed in a bounded number of runs) {
  const client::named_partition input{"in", partition_id{0}};
  instance_offsets offsets{"a-repartition"};
  offsets.load({{input, {offset{0}, no_leader_epoch, " answered=2"}}}, {input});
  auto fail_at = [&](std::int64_t at, bool follows_success) {
    offsets.note_step({.cursor = batch_cursor{input, offset{at + 1}},
                       .result = {.failed_ask = at, .has_passed_ask = follows_success}});
  };
  auto mark = [&] { return offsets.mark(input, crash_tracker{{.max_attempts = 3}}); };
  for (const auto at : {1, 3, 6, 9})
    fail_at(at, at == 9);
  CAF_CHECK_EQUAL(to_metadata(mark()), " answered=2");
  offsets.move_to({{input, {offset{10}}}}, {}, nullptr);
  CAF_CHECK_EQUAL(to_metadata(mark()), " ask3=4 ask9=1");
  CAF_CHECK(!mark().has_failed_ask(2) && mark().has_failed_ask(6) && !mark().has_failed_ask(7));
  offsets.note_truncation(input, offset{5});
  CAF_CHECK_EQUAL(to_metadata(mark()), " ask3=2");
  for (std::int64_t at = 10; at < 1'000; at += 2)
    fail_at(at, true);
  offsets.move_to({}, {}, nullptr);
  CAF_CHECK(mark().failed_asks.size() == failed_ask_runs_max && mark().has_failed_ask(998));
}

CAF_TEST(a copy of the changelog is accepted only if it ends at the commit) {
  const auto source = *topic_id::parse("AAAAAAAAAAAAAAAAAAAAAg");
  const auto copy = *topic_id::parse("AAAAAAAAAAAAAAAAAAAAAw");
  const auto metadata = to_metadata({.changelog = changelog_mark{source, offset{10}}, .answered = 2});
  for (const auto copy_end : {9, 10, 11, 12}) {
    client::offset_map commit{{{"in", partition_id{0}}, {offset{5}, no_leader_epoch, metadata}}};
    adopt_copied_changelog(commit, source, {copy, offset{copy_end}});
    const auto fits = copy_end == 10 || copy_end == 11;
    CAF_CHECK_EQUAL(has_lost_changelog(copy, commit), !fits);
    CAF_CHECK(marked_changelog_end(copy, commit) == offset{fits ? 10 : 0});
    CAF_CHECK_EQUAL(parse_input_mark(commit.begin()->second.metadata).answered, 2);
  }
}
