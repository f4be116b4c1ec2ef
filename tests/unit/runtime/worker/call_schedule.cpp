#define CAF_SUITE call_schedule
#include "caf/test/unit_test.hpp"

#include "runtime/worker/calls/call_ids.hpp"
#include "runtime/worker/calls/call_schedule.hpp"

using namespace troupe;
using namespace troupe::worker;
using namespace std::chrono_literals;

CAF_TEST(an attempt that hangs frees its slot and its late result counts once) {
  call_schedule schedule{{{"t", {{}, "", "done", {.concurrency = 1, .timeout = 100ms}}}}};
  for (const auto* id : {"a", "b", "c"})
    schedule.committed(sized("k", id), encode_call({.deadline_ms = 150, .task = "t"}));
  CAF_CHECK(schedule.advance(0).size() == 1 && schedule.advance(99).empty());
  const auto second = schedule.advance(100).at(0).current;
  CAF_CHECK(second.id() == "b" && second.timeout() == 50ms);
  CAF_CHECK(schedule.take_outcomes().at(0).retry_at_ms == 200);
  for (const auto* text : {"first", "second"})
    schedule.ended({sized("k", "a"), 1, task_end::kind::returned, text}, 120);
  CAF_CHECK(schedule.advance(150).empty() && !schedule.due_at_ms());
  std::vector<std::string> values;
  for (const auto& one : schedule.take_outcomes())
    values.push_back(one.value);
  CAF_CHECK_EQUAL(values, (std::vector<std::string>{"first", "unknown t the deadline has passed",
                                                    "failed t the deadline has passed"}));
}

CAF_TEST(keys take turns whatever their backlogs) {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    random_source random{seed};
    const auto concurrency = 1 + static_cast<int>(random.below(8));
    call_schedule schedule{{{"t", {{}, "", "done", {.concurrency = concurrency}}}}};
    const auto keys = 2 + random.below(20);
    for (std::size_t i = 0; i < 50 * keys; ++i)
      schedule.committed(sized(std::to_string(i / 50), unordered_call_id(random)),
                         encode_call({.deadline_ms = 9, .task = "t"}));
    std::map<std::string, int> starts;
    for (int round = 0; round < 10; ++round) {
      const auto started = schedule.advance(0);
      CAF_REQUIRE(std::ssize(started) == concurrency);
      for (const auto& one : started) {
        ++starts[std::string{split_sized(one.row_key).text}];
        schedule.ended({one.row_key, 1, task_end::kind::returned}, 0);
      }
    }
    for (std::size_t key = 1; key < keys; ++key)
      CAF_CHECK(std::abs(starts[std::to_string(key)] - starts["0"]) <= 1);
  }
}

CAF_TEST(while attempts succeed repeats have the first claim to a quarter of the slots) {
  using use = task_slots::use;
  constexpr int first_repeat = 200;
  for (const auto end : {use::ended, use::idle})
    for (const auto concurrency : {1, 2, 4, 16}) {
      task_slots slots;
      auto repeats = 0;
      auto move = [&](const std::string& row_key, use from, use to) {
        const auto number = std::stoi(std::string{split_sized(row_key).text});
        slots.change(row_key, number, from, to);
        if (number >= first_repeat)
          slots.change_repeat(row_key, number, from, to);
        repeats += number >= first_repeat && to == use::running ? 1 : 0;
      };
      for (int number = 0; number < first_repeat + 100; ++number)
        move(sized(std::to_string(number), "id"), use::ended, use::queued);
      for (int started = -16; started < 64; started += concurrency) {
        if (started == 0) // the earlier ones have shown how attempts end
          repeats = 0;
        std::vector<std::string> running;
        while (const auto next = slots.next(concurrency))
          move(running.emplace_back(*next), use::queued, use::running);
        for (const auto& row_key : running)
          move(row_key, use::running, end);
      }
      const auto claimed = concurrency >= 4 ? 64 / 4 : 64 / 32; // fewer slots have no quarter
      CAF_CHECK_EQUAL(repeats, end == use::ended ? claimed : 0);
    }
}

CAF_TEST(a restored key gets all slots only after an attempt has succeeded) {
  call_schedule schedule{{{"t", {{}, "", "done", {.concurrency = 4}}}}};
  for (int id = 0; id < 9; ++id)
    schedule.restored(sized("k", std::to_string(id)), encode_call({.deadline_ms = 9, .task = "t"}));
  const auto started = schedule.advance(0);
  CAF_REQUIRE(started.size() == 3);
  schedule.ended({started[0].row_key, 1, task_end::kind::returned}, 0);
  CAF_CHECK(schedule.advance(0).size() == 2);
}

CAF_TEST(ordered ids rise whatever the clock does) {
  random_source random{1};
  std::string last;
  for (int i = 0; i < 10'000; ++i) {
    auto sequence = sequence_of_call(last);
    const auto id = ordered_call_id(random, sequence, 1'800'000'000'000 - static_cast<std::int64_t>(random.below(9)));
    CAF_REQUIRE(id > last && is_ordered_call(id) && !is_ordered_call(unordered_call_id(random)));
    last = id;
  }
}

CAF_TEST(a failure keeps its reason and one of an older release gets it) {
  using enum call_failure;
  for (const auto reason : {refused, deadline, cancelled, crashed, result_too_large})
    for (const auto returns : {false, true}) {
      const open_call call{.task = "t", .argument = {"a\0b", 3}, .returns_argument = returns};
      const auto why = codec<call_failed>::decode(
          failed_outcome("", parse_call(encode_call(call)), reason, "the deadline has passed", true).value);
      CAF_CHECK(why.reason == reason && why.argument == (returns ? call.argument : "")
                && why.error.ends_with("passed"));
    }
  CAF_CHECK(codec<call_failed>::decode("unknown t the deadline has passed; the last error was: 503").reason
            == deadline);
  CAF_CHECK(codec<call_failed>::decode("failed t no").reason == refused);
}
