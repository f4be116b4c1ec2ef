#define CAF_SUITE scan
#include "caf/test/unit_test.hpp"

#include "runtime/storage/scan/log_verifier.hpp"
#include "runtime/storage/scan/scan_schedule.hpp"
#include "tests/unit/runtime/storage/log/stopped_node.hpp"

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::test;

namespace {

/// Scans the whole log in small steps.
std::vector<segment_rot> scan_all(stopped_node& s) {
  std::vector<segment_rot> found;
  log_verifier verifier{*s.log};
  for (scan_progress at{offset{0}, s.log->flushed_end()}; at.next < at.end;) {
    verifier.scan({at.next, at.end, 3'000});
    auto report = verifier.on_checked(s.reader->verify(verifier.next(0).value()), 0);
    if (report.to_repair)
      found.push_back(*report.to_repair);
    at = report.scanned.value();
  }
  return found;
}

scan_schedule schedule_of(scan_state saved = {}) {
  return {{10'000, 1 << 20}, std::move(saved), [] { return std::vector{log_partition(1), log_partition(0)}; }};
}

/// The next task that reads batches.
std::optional<scan_task> next_read(scan_schedule& schedule, std::int64_t now) {
  auto task = schedule.next(timestamp_ms{now});
  for (; task && task->range.max_bytes == 0; task = schedule.next(timestamp_ms{now}))
    schedule.done({});
  return task;
}

} // namespace

CAF_TEST(an intact log has no findings and any damaged batch is found and patched) {
  int patched = 0;
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    stopped_node s{seed};
    s.open();
    CAF_REQUIRE(scan_all(s).empty());
    auto victim = s.where.lower_bound(s.log->log_start().value() + static_cast<std::int64_t>(s.random.below(20)));
    if (victim == s.where.end())
      continue;
    auto [file, position, size] = victim->second;
    auto intact = *s.disk.content(file);
    if (seed % 2 == 0)
      s.flip(file, position, size);
    else
      s.disk.make_unreadable(file, position + s.random.below(size), 1);
    auto found = scan_all(s);
    CAF_REQUIRE_EQUAL(found.size(), 1u);
    CAF_CHECK(found[0].position <= position && found[0].position + found[0].size_bytes >= position + size);
    auto lost = bytes::copy_of(std::string_view{intact}.substr(found[0].position, found[0].size_bytes));
    CAF_REQUIRE(s.directory.segments->patch({found[0], {lost}, true}));
    CAF_CHECK(scan_all(s).empty());
    auto kept = found[0].from <= s.log->log_start() ? found[0].position : 0; // deleted batches may share the block
    CAF_CHECK(s.disk.content(file)->substr(kept) == intact.substr(kept));
    ++patched;
  }
  CAF_CHECK_GREATER(patched, 15);
}

CAF_TEST(a finding is discarded if the file was removed or the log truncated during the check) {
  for (auto is_truncated : {false, true}) {
    stopped_node s{3};
    s.open();
    log_verifier verifier{*s.log};
    verifier.scan({offset{0}, no_offset, 1});
    auto check = verifier.next(0).value();
    if (is_truncated) {
      verifier.invalidate();
    } else {
      CAF_REQUIRE(s.log->delete_records_before(s.log->flushed_end(), s.log->flushed_end()));
      CAF_REQUIRE(s.log->next_deletion(s.log->flushed_end()));
    }
    s.disk.lose_file(s.where.lower_bound(check.from.value())->second.file);
    auto findings = s.reader->verify(check);
    CAF_REQUIRE(findings && findings->rot);
    auto report = verifier.on_checked(findings, 0);
    CAF_CHECK(!report.found && !report.to_repair && !report.scanned);
    CAF_CHECK_EQUAL(verifier.next(0).has_value(), is_truncated);
  }
}

CAF_TEST(damage that stays is counted once and retried less and less often) {
  stopped_node s{3};
  s.open();
  auto [base, place] = *s.where.rbegin();
  s.flip(place.file, place.position, place.size);
  log_verifier verifier{*s.log};
  verifier.suspect(offset{base}, offset{base + 1});
  std::vector<std::int64_t> attempts;
  int found = 0;
  for (std::int64_t now = 0; now < 20'000; now += 500)
    while (auto check = verifier.next(now)) {
      auto report = verifier.on_checked(s.reader->verify(*check), now);
      found += report.found.has_value();
      if (report.to_repair)
        attempts.push_back(now);
    }
  CAF_CHECK_EQUAL(found, 1);
  CAF_CHECK_EQUAL(attempts, (std::vector<std::int64_t>{0, 1'000, 3'000, 7'000, 15'000}));
}

CAF_TEST(a log is truncated although its segment is missing) {
  stopped_node s{3};
  s.open();
  s.disk.lose_file(s.where.rbegin()->second.file);
  auto order = s.log->truncate(s.log->flushed_end() - 1);
  CAF_REQUIRE(order);
  auto cut = s.directory.segments->cut(*order);
  CAF_REQUIRE(cut);
  CAF_CHECK(cut->end <= order->end);
}

CAF_TEST(a pass continues after a restart and the next one waits for the interval) {
  auto first = schedule_of();
  CAF_CHECK(next_read(first, 1'000)->partition == log_partition(0));
  CAF_CHECK_EQUAL(first.done({offset{9}, offset{9}, (1 << 20) - 8192}), 1'000);
  CAF_CHECK(next_read(first, 2'000)->partition == log_partition(1));
  first.done({offset{4}, offset{9}});
  auto second = schedule_of(decode_scan_state(encode_scan_state(first.state())).value());
  auto task = next_read(second, 3'000).value();
  CAF_CHECK(task.partition == log_partition(1) && task.range.from == offset{4} && task.range.end == offset{9});
  second.done({offset{9}, offset{9}});
  CAF_CHECK(!next_read(second, 4'000));
  CAF_CHECK_EQUAL(second.state().completed_at.value(), 4'000);
  CAF_CHECK_EQUAL(second.idle_ms(timestamp_ms{4'000}), 7'000);
  CAF_CHECK(!next_read(second, 10'999));
  task = next_read(second, 11'000).value();
  CAF_CHECK(task.partition == log_partition(0) && task.range.from == offset{0});
}

CAF_TEST(a damaged state file is refused) {
  scan_state state{timestamp_ms{1}, timestamp_ms{2}, log_partition(3), {offset{4}, offset{5}}, 6};
  state.corrupt[log_partition(7)] = {offset{8}, offset{9}};
  auto content = encode_scan_state(state);
  CAF_CHECK(decode_scan_state(content).value() == state);
  for (std::size_t i = 0; i < content.size(); ++i) {
    auto damaged = content;
    damaged[i] ^= 1;
    CAF_CHECK(!decode_scan_state(damaged) && !decode_scan_state(content.substr(0, i)));
  }
}
