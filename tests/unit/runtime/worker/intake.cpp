#define CAF_SUITE intake
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "runtime/worker/asks/replies.hpp"
#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/placement/homes.hpp"
#include "tests/support/seeds.hpp"
#include "tests/unit/runtime/worker/intake_fixture.hpp"

using namespace troupe;
using namespace troupe::worker;

namespace {

const std::array<client::named_partition, 2> names{{{"in", partition_id{0}}, {"a-repartition", partition_id{0}}}};
constexpr std::int32_t homes = 4;

client::new_record record_at(std::int64_t time_ms, std::size_t size = 0) {
  auto record = client::make_record(std::to_string(time_ms), std::string(size, 'x'));
  record.timestamp = timestamp_ms{time_ms};
  return record;
}

client::record_batch batch_of(std::size_t index, std::int64_t first, const std::vector<client::new_record>& records) {
  return client::make_batch(names[index].topic, names[index].partition, offset{first}, records).value();
}

void handle(intake& lanes, const std::optional<input_slice>& slice, std::vector<std::int64_t>& times) {
  if (!slice)
    return;
  for (auto at = slice->first; at != slice->records.end() && at->offset < slice->next; ++at)
    times.push_back(at->timestamp.value());
  lanes.handled(slice->lane, slice->next);
}

/// Instance 0 of an entity, with a backlog that is several times as large as its lanes.
struct backlog_run {
  struct reader {
    std::int64_t next = 0;
    std::uint64_t in_flight = 0; ///< batches that still arrive after a pause
    bool is_paused = false;
    bool must_confirm = false;
  };

  explicit backlog_run(std::uint64_t seed) : random(seed) {
    std::array<std::deque<client::new_record>, homes> sent;
    for (std::int64_t time_ms = 1; time_ms <= 800; ++time_ms) {
      const auto from = static_cast<std::int32_t>(random.below(homes));
      auto record = record_at(time_ms, 4'000);
      (from == 0 && home_of(std::to_string(time_ms), homes) != 0 ? to_forward : to_handle).push_back(time_ms);
      record.headers.push_back({std::string{origin_header},
                                bytes::copy_of(encode_origin({.lane = from, .partition = from, .offset = time_ms}))});
      from == 0 ? logs[0].push_back(record) : sent.at(static_cast<std::size_t>(from)).push_back(record);
    }
    while (logs[0].size() + logs[1].size() < 800) {
      auto& from = sent.at(random.below(homes));
      for (auto left = random.below(seed % 2 == 0 ? 200 : 5); left > 0 && !from.empty(); --left, from.pop_front())
        logs[1].push_back(from.front());
    }
    restart();
  }

  void restart() {
    intake_settings settings{.partitions = {}, .merges = false, .peers = peer_wait::always};
    for (const auto& name : names)
      settings.partitions.push_back({name, 0, name == names[1], lane_of_foreign_keys(homes), false, 1'000});
    const auto former = std::exchange(lanes, std::make_unique<intake>(settings));
    for (std::size_t index = 0; former && index < 2; ++index) {
      auto commit = former->partitions()[index].position();
      commit.metadata = to_metadata({.lanes = former->partitions()[index].lanes_ahead_of(commit.next)});
      lanes->partition(names[index]).resume(commit);
      readers[index] = {commit.next.value()};
    }
  }

  void deliver(std::size_t index) {
    auto& [next, in_flight, is_paused, must_confirm] = readers[index];
    if (is_paused && in_flight == 0)
      return std::exchange(must_confirm, false) ? lanes->partition(names[index]).confirm_pause() : void();
    in_flight -= is_paused ? 1 : 0;
    const auto first =
        std::exchange(next, std::min(next + 1 + static_cast<std::int64_t>(random.below(8)), std::ssize(logs[index])));
    if (first == next)
      lanes->add_end(names[index], offset{next});
    else
      lanes->add(batch_of(index, first, {logs[index].begin() + first, logs[index].begin() + next}));
  }

  void step(std::int64_t now_ms) {
    if (random.one_in(1'000))
      restart();
    deliver(random.below(2));
    if (random.one_in(10) && lanes->wants_round())
      lanes->add_barrier(lanes->begin_round(),
                         {{names[0], offset{std::ssize(logs[0])}}, {names[1], offset{std::ssize(logs[1])}}},
                         steady_instant{now_ms});
    if (random.one_in(2))
      handle(*lanes, lanes->take(steady_instant{now_ms}), handled);
    if (random.one_in(4))
      handle(*lanes, lanes->take_forwarded(), forwarded);
    for (const auto& change : lanes->regulate(steady_instant{now_ms})) {
      auto& one = readers[change.input == names[0] ? 0 : 1];
      one = {change.next.value_or(offset{one.next}).value(), one.is_paused ? one.in_flight : random.below(3),
             change.is_paused, change.needs_confirmation};
      seeks += change.next ? 1 : 0;
    }
    for (const auto& partition : lanes->partitions())
      for (const auto& lane : partition.lanes())
        peak_bytes = std::max(peak_bytes, lane.size_bytes());
  }

  random_source random;
  std::array<std::vector<client::new_record>, 2> logs;
  std::array<reader, 2> readers;
  std::unique_ptr<intake> lanes;
  std::vector<std::int64_t> to_handle, to_forward, handled, forwarded;
  std::size_t peak_bytes = 0;
  int seeks = 0;
};

} // namespace

CAF_TEST(no record overtakes an earlier one that an interleaved input has further back) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    random_source random{seed};
    std::array<std::vector<client::new_record>, 2> logs;
    for (std::int64_t time_ms = 1; time_ms <= 40; ++time_ms)
      logs.at(static_cast<std::size_t>(time_ms % 2)).push_back(record_at(time_ms));
    for (auto& one : logs[0])
      std::swap(one, logs[0][random.below(logs[0].size())]);
    intake lanes{test::merging({names.begin(), names.end()})};
    lanes.partition(names[0]).set_interleaved({0});
    lanes.add(batch_of(1, 0, logs[1]));
    lanes.add_end(names[1], offset{20});
    for (std::int64_t next = 0; const auto& one : logs[0]) {
      lanes.add(batch_of(0, next++, {one}));
      CAF_CHECK(!lanes.take(steady_instant{0}));
    }
    lanes.add_end(names[0], offset{20});
    std::vector<std::int64_t> times;
    while (const auto slice = lanes.take(steady_instant{0}))
      handle(lanes, slice, times);
    CAF_REQUIRE_EQUAL(times.size(), 40U);
    for (auto at = times.begin(); at != times.end(); ++at)
      CAF_CHECK(*at % 2 == 0 || *std::min_element(at, times.end()) == *at);
  }
}

CAF_TEST(a backlog is handled once and in order in bounded memory through restarts) {
  for (std::uint64_t seed = 1; seed <= test::seeds_wanted(10); ++seed) {
    backlog_run run{seed};
    for (std::int64_t now_ms = 0; now_ms < 30'000 && run.handled.size() + run.forwarded.size() < 800; ++now_ms)
      run.step(now_ms);
    CAF_CHECK(run.handled == run.to_handle && run.forwarded == run.to_forward);
    CAF_CHECK(run.seeks > 0);
    CAF_CHECK_LESS(run.peak_bytes, 400'000U);
  }
}

CAF_TEST(one wrong time does not hold up its lane) {
  intake lanes{test::merging({names.begin(), names.end()})};
  lanes.add(batch_of(0, 0, {record_at(1), record_at(9'000'000), record_at(3)}));
  lanes.add(batch_of(1, 0, {record_at(2), record_at(4)}));
  lanes.add_end(names[0], offset{3});
  std::vector<std::int64_t> times;
  while (const auto slice = lanes.take(steady_instant{0}))
    handle(lanes, slice, times);
  CAF_CHECK_EQUAL(times, (std::vector<std::int64_t>{1, 2, 9'000'000, 3, 4}));
}

CAF_TEST(a record between two stragglers keeps its place) {
  intake lanes{test::merging({names.begin(), names.end()})};
  lanes.add(batch_of(0, 0, {record_at(1), record_at(9'000'002), record_at(3)}));
  lanes.add(batch_of(1, 0, {record_at(9'000'001), record_at(9'000'003)}));
  lanes.add_end(names[0], offset{3});
  std::vector<std::int64_t> times;
  while (const auto slice = lanes.take(steady_instant{0}))
    handle(lanes, slice, times);
  CAF_CHECK_EQUAL(times, (std::vector<std::int64_t>{1, 9'000'001, 9'000'002, 3, 9'000'003}));
}

CAF_TEST(records of a fast clock do not hold up their lane) {
  intake lanes{test::merging({names.begin(), names.end()})};
  lanes.set_clock(wall_instant{10});
  lanes.add(batch_of(0, 0, {record_at(1), record_at(600'002), record_at(600'003)}));
  lanes.add(batch_of(1, 0, {record_at(2), record_at(5)}));
  lanes.add_end(names[1], offset{2});
  std::vector<std::int64_t> times;
  while (const auto slice = lanes.take(steady_instant{0}))
    handle(lanes, slice, times);
  CAF_CHECK_EQUAL(times, (std::vector<std::int64_t>{1})); // the next batch may have an earlier record
  lanes.add(batch_of(0, 3, {record_at(4)}));
  lanes.add_end(names[0], offset{4});
  while (const auto slice = lanes.take(steady_instant{0}))
    handle(lanes, slice, times);
  CAF_CHECK_EQUAL(times, (std::vector<std::int64_t>{1, 2, 600'002, 600'003, 4, 5}));
}

CAF_TEST(an ask or a fast clock in one lane holds up no record of its input partition in another) {
  constexpr std::int64_t fast_ms = 600'000;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    random_source random{seed};
    std::vector<client::new_record> log;
    std::map<std::int64_t, std::int32_t> partition_of;
    for (std::int64_t entered = 1; entered <= 12; ++entered) {
      const auto is_punctual = !random.one_in(4);
      const auto is_ask = !is_punctual && random.one_in(2);
      const auto time_ms = entered + (is_punctual ? 0 : is_ask ? 100 : fast_ms);
      const auto partition = partition_of[time_ms] = static_cast<std::int32_t>(random.below(2));
      // As after a rescale, each input partition has a second lane.
      const record_origin origin{
          .lane = partition + (random.one_in(2) ? 2 : 0), .partition = partition, .offset = entered};
      auto& record = log.emplace_back(record_at(time_ms));
      record.headers.push_back({is_ask ? std::string{reply_to_header} : "other", bytes::copy_of("replies")});
      record.headers.push_back({"from", bytes::copy_of("in")});
      record.headers.push_back({std::string{origin_header}, bytes::copy_of(encode_origin(origin))});
    }
    intake lanes{{.partitions = {{names[1], 0, true, lane_of_foreign_keys(homes)}}, .merges = false}};
    lanes.set_clock(wall_instant{100});
    lanes.add(batch_of(1, 0, log));
    lanes.add_end(names[1], offset{12});
    std::vector<std::int64_t> times;
    while (const auto slice = lanes.take(steady_instant{0}))
      handle(lanes, slice, times);
    CAF_REQUIRE_EQUAL(times.size(), 12U);
    std::array<std::vector<std::int64_t>, 2> entered;
    for (const auto time_ms : times)
      entered.at(static_cast<std::size_t>(partition_of[time_ms])).push_back(time_ms % 100);
    CAF_CHECK(std::ranges::is_sorted(entered[0]) && std::ranges::is_sorted(entered[1]));
    std::erase_if(times, [](std::int64_t time_ms) { return time_ms > 100; });
    CAF_CHECK(std::ranges::is_sorted(times));
  }
}

CAF_TEST(repeated inputs come before all others however late they arrive) {
  intake lanes{test::merging({names.begin(), names.end()})};
  lanes.give_precedence(names[1], offset{2});
  std::vector<std::int64_t> times;
  auto handle_all = [&] {
    while (const auto slice = lanes.take(steady_instant{0}))
      handle(lanes, slice, times);
  };
  lanes.add(batch_of(0, 0, {record_at(1), record_at(2)}));
  lanes.add_end(names[0], offset{2});
  lanes.add_end(names[1], offset{0}); // the marker of their transaction is yet to be written
  handle_all();
  lanes.add(batch_of(1, 0, {record_at(7)}));
  handle_all();
  CAF_CHECK_EQUAL(times, (std::vector<std::int64_t>{7}));
  lanes.add(batch_of(1, 1, {record_at(8)}));
  lanes.add(batch_of(1, 2, {record_at(9)}));
  lanes.add_end(names[1], offset{3});
  handle_all();
  CAF_CHECK_EQUAL(times, (std::vector<std::int64_t>{7, 8, 1, 2, 9}));
}

CAF_TEST(a busy input with older times does not starve another) {
  auto settings = test::merging({names.begin(), names.end()});
  settings.needs_rounds = true;
  intake lanes{settings};
  lanes.add(batch_of(1, 0, {record_at(1'000)}));
  std::vector<std::int64_t> times;
  for (std::int64_t next = 0; next < 20; ++next) {
    lanes.add_barrier(lanes.begin_round(), {{names[0], offset{next}}, {names[1], offset{1}}},
                      steady_instant{next * 100});
    lanes.add(batch_of(0, next, {record_at(next)}));
    while (const auto slice = lanes.take(steady_instant{next * 100}))
      handle(lanes, slice, times);
  }
  CAF_CHECK_EQUAL(times.at(10), 1'000);
}
