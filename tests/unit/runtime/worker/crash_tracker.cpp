#define CAF_SUITE crash_tracker
#include "caf/test/unit_test.hpp"

#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/failures/crash_tracker.hpp"

using namespace troupe;
using namespace troupe::worker;
using kind = crash_verdict::kind;

const client::named_partition input{"orders", partition_id{3}};

/// The next process: it knows only what `before` has committed.
crash_tracker successor(const crash_tracker& before, crash_policy policy, std::int64_t next = 0) {
  crash_tracker after{policy};
  after.load(input, {offset{next}, no_leader_epoch, to_metadata(before.mark(input, offset{next}))});
  return after;
}

CAF_TEST(a healthy instance commits no word once it has caught up) {
  crash_tracker tracker{{.epoch = 4}};
  tracker.begin_probation({input});
  CAF_CHECK(tracker.take_change());
  CAF_CHECK_EQUAL(to_metadata(tracker.mark(input, offset{0})), " starts=1 epoch=4");
  CAF_CHECK(!tracker.judge(input, 0).records_max);
  tracker.running_for(1);
  CAF_CHECK(!tracker.take_change());
  tracker.reached_end(input);
  tracker.running_for(2);
  CAF_CHECK(tracker.take_change() && !tracker.next_review_ms());
  CAF_CHECK_EQUAL(to_metadata(tracker.mark(input, offset{9})), "");
}

CAF_TEST(a timer that crashes max_attempts processes is a dead letter or can be skipped) {
  for (const auto has_dead_letters : {true, false}) {
    const crash_policy policy{2, has_dead_letters};
    crash_tracker tracker{policy};
    for (int i = 0; i < 2; ++i) {
      CAF_CHECK(tracker.dead_timers().empty());
      tracker.crashed_in(77);
      tracker.crashed(std::nullopt, 0, 6);
      tracker = successor(tracker, policy);
    }
    if (!has_dead_letters) {
      CAF_CHECK(tracker.judge_start().what == kind::refuse && tracker.crashed_timer() == 77);
      tracker.load(input, {offset{0}, no_leader_epoch, " skip_timer=77"});
    }
    CAF_CHECK(tracker.judge_start().what == kind::run && tracker.dead_timers().contains(77));
    tracker.gave_up(77);
    CAF_CHECK_EQUAL(to_metadata(tracker.mark(input, offset{0})), "");
  }
}

CAF_TEST(a record that crashes max_attempts processes is a dead letter or is refused) {
  for (auto has_dead_letters : {true, false}) {
    const crash_policy policy{2, has_dead_letters};
    crash_tracker first{policy};
    first.crashed(input, 7, 6);
    auto second = successor(first, policy);
    CAF_CHECK(second.judge(input, 0).what == kind::run && second.judge(input, 0).end_offset == 7);
    CAF_CHECK(second.judge(input, 7).what == kind::certain_trial && second.dead_letters(input).empty());
    second.try_alone(input, 7);
    second.crashed(input, 7, 6);
    auto third = successor(second, policy, 7);
    CAF_CHECK(third.judge(input, 7).what == (has_dead_letters ? kind::run : kind::refuse));
    CAF_CHECK_EQUAL(third.dead_letters(input).contains(7), has_dead_letters);
    CAF_CHECK_EQUAL(to_metadata(third.mark(input, offset{8})), "");
    CAF_CHECK(successor(third, {2, has_dead_letters, 1}, 7).judge(input, 7).what == kind::certain_trial);
  }
}

CAF_TEST(ends without a signal are narrowed down to one record) {
  for (std::int64_t poison : {0, 99, 100, 1'234}) {
    const crash_policy policy{1, true};
    crash_tracker stored{policy};
    std::int64_t next = 0;
    int deaths = 0;
    for (;; ++deaths) {
      CAF_REQUIRE_LESS_OR_EQUAL(deaths, 4);
      stored = successor(stored, policy, next);
      CAF_REQUIRE(stored.judge_start().what != kind::refuse);
      stored.begin_probation({input});
      if (auto dead = stored.dead_letters(input); !dead.empty()) {
        CAF_CHECK(dead.size() == 1 && dead.at(poison).attempts == 2);
        break;
      }
      for (;;) {
        auto verdict = stored.judge(input, next);
        if (verdict.is_alone)
          stored.try_alone(input, next);
        if (!verdict.records_max || verdict.records_max > static_cast<std::uint64_t>(poison - next))
          break;
        stored.survived(*verdict.records_max);
        next += static_cast<std::int64_t>(*verdict.records_max);
      }
    }
  }
}

CAF_TEST(a record that passes its trial is cleared) {
  crash_tracker killed{{}};
  killed.try_alone(input, 7);
  auto tracker = successor(killed, {}, 7);
  CAF_CHECK(tracker.judge(input, 7).what == kind::presumed_trial);
  tracker.try_alone(input, 7);
  tracker.survived(0); // it threw
  CAF_CHECK_EQUAL(to_metadata(tracker.mark(input, offset{7})), "");
}

CAF_TEST(an instance that is killed at every start fails only if it makes no progress) {
  for (auto progresses : {true, false}) {
    crash_tracker tracker{{}};
    int starts = 0;
    for (; starts < 20 && tracker.judge_start().what != kind::refuse; ++starts) {
      CAF_CHECK(tracker.judge_start().what == (starts < 2 ? kind::run : kind::presumed_trial));
      tracker.begin_probation({input});
      tracker.survived(progresses ? 1 : 0);
      tracker = successor(tracker, {});
    }
    CAF_CHECK_EQUAL(starts, progresses ? 20 : 5);
  }
}

CAF_TEST(crashes outside a record blame no record and are forgotten in time) {
  const crash_policy policy{2, true};
  crash_tracker first{policy};
  first.try_alone(input, 7);
  first.crashed(std::nullopt, 0, 11);
  auto second = successor(first, policy);
  CAF_CHECK(second.judge_start().what == kind::certain_trial && second.judge(input, 7).what == kind::run);
  second.begin_probation({});
  second.running_for(probation_ms - 1);
  CAF_CHECK(second.is_on_trial());
  auto lasting = second;
  lasting.running_for(fault_memory_ms);
  CAF_CHECK_EQUAL(to_metadata(lasting.mark(input, offset{0})), "");
  second.crashed(std::nullopt, 0, 11);
  CAF_CHECK(successor(second, policy).judge_start().what == kind::refuse);
}

CAF_TEST(marks share the metadata with the changelog mark and ignore foreign text) {
  topic_id changelog;
  changelog.bytes[0] = 1;
  const input_mark mark{
      .changelog = changelog_mark{changelog, offset{12}}, .starts = 2, .suspect = 0, .crashes = 1, .skip = {4, 9}};
  const client::offset_map commit{{input, {offset{0}, no_leader_epoch, to_metadata(mark)}}};
  CAF_CHECK(parse_input_mark(commit.at(input).metadata) == mark);
  CAF_CHECK(marked_changelog_end(changelog, commit) == offset{12});
  CAF_CHECK(!has_lost_changelog(changelog, commit) && has_lost_changelog(topic_id{}, commit));
  CAF_CHECK(!has_lost_changelog(topic_id{},
                                {{input, {offset{5}, no_leader_epoch, with_changelog("", {changelog, offset{0}})}}}));
  CAF_CHECK(parse_input_mark("starts=1 new=2 crashes=-1 suspect=1x skip= =") == input_mark{});
}

CAF_TEST(the crashes of tasks count for each call) {
  for (const auto has_dead_letters : {true, false}) {
    const crash_policy policy{2, has_dead_letters};
    crash_tracker tracker{policy};
    for (const auto* id : {"a", "b", "c", "b"}) {
      CAF_CHECK(tracker.judge_calls({"a", "b", "c"}).empty() && tracker.judge_start().what != kind::refuse);
      tracker.blame_call(id);
      tracker.crashed(std::nullopt, 0, 6);
      tracker = successor(tracker, policy);
    }
    CAF_CHECK(tracker.judge_calls({"a", "b"}) == std::vector<std::size_t>(has_dead_letters ? 1 : 0, 1));
    CAF_CHECK(tracker.judge_start().what == (has_dead_letters ? kind::certain_trial : kind::refuse));
    auto restarted = successor(tracker, {2, has_dead_letters, 1});
    CAF_CHECK(restarted.judge_calls({"b"}).empty() && restarted.judge_start().what == kind::certain_trial);
    auto cancelled = successor(tracker, policy);
    CAF_CHECK(cancelled.judge_calls({"d"}).empty() && cancelled.judge_start().what == kind::run);
    CAF_CHECK_EQUAL(to_metadata(cancelled.mark(input, offset{0})), "");
  }
}
