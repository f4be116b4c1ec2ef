#define CAF_SUITE backed_store
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "runtime/worker/placement/placement.hpp"
#include "runtime/worker/state/changelog_copy.hpp"
#include "runtime/worker/state/simulated_backends.hpp"
#include "runtime/worker/time/time_tables.hpp"

using namespace troupe;
using namespace troupe::worker;

namespace {

constexpr topic_id first_topic{{1}};

/// An instance on a node whose disk outlives it.
struct disk_instance {
  explicit disk_instance(const std::shared_ptr<simulated_backends>& disk, topic_id changelog = first_topic,
                         std::int64_t wall_ms = 0)
      : copy(changelog_copy::open(disk, {"a", 0}, changelog, wall_ms).value()) {
    copy->hand_over(store);
  }

  void commit() {
    store.take_changes([](auto, auto) {});
    copy->committed(store, copy->next() + 1, 0);
  }

  std::unique_ptr<changelog_copy> copy;
  state_store store{SIZE_MAX};
  time_tables times{store};
};

std::string scanned(state_store& store, key_order order, const std::string& from, int count) {
  std::string text;
  auto& table = store.table("t");
  for (auto row = table.first_from(order, from); row && count-- > 0; row = table.first_after(order, row->key))
    text.append(row->key).append("=").append(row->value.substr(0, 8)).append(" ");
  return text;
}

std::string next_due(time_tables& times, std::int64_t wall_ms) {
  auto due = times.take_due(wall_instant{wall_ms});
  return due ? due->key + "@" + std::to_string(due->due_ms()) : "";
}

} // namespace

CAF_TEST(a store on disk behaves as one in memory through commits and restarts) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    random_source random{seed};
    auto disk = std::make_shared<simulated_backends>();
    auto tested = std::make_unique<disk_instance>(disk);
    state_store model{SIZE_MAX};
    time_tables model_times{model};
    auto draw = [&](int bound) { return static_cast<int>(random.below(static_cast<std::uint64_t>(bound))); };
    for (int step = 0; step < 2'500; ++step) {
      const auto key = std::to_string(draw(300) - 100);
      const auto order = static_cast<key_order>(seed % 3);
      const auto choice = draw(100);
      if (choice < 30) { // large, so that the cache is dropped now and then
        const auto value = std::to_string(step) + std::string(60'000, ' ');
        CAF_REQUIRE(model.table("t").set(key, value) && tested->store.table("t").set(key, value));
      } else if (choice < 40) {
        model.table("t").erase(key);
        tested->store.table("t").erase(key);
      } else if (choice < 70) {
        const auto due_ms = step / 50 + draw(20) - 5;
        CAF_REQUIRE(model_times.schedule({key}, wall_instant{due_ms})
                    && tested->times.schedule({key}, wall_instant{due_ms}));
      } else if (choice < 85) {
        CAF_REQUIRE_EQUAL(next_due(tested->times, step / 50), next_due(model_times, step / 50));
      } else if (choice < 92) {
        const auto count = draw(40);
        CAF_REQUIRE_EQUAL(scanned(tested->store, order, key, count), scanned(model, order, key, count));
      } else if (choice < 94) {
        model.roll_back();
        tested->store.roll_back();
      } else {
        model.accept();
        tested->commit();
        if (random.one_in(10)) {
          tested.reset();
          tested = std::make_unique<disk_instance>(disk);
        }
      }
      CAF_REQUIRE(tested->store.size_bytes() == model.size_bytes()
                  && tested->times.pending_count() == model_times.pending_count());
    }
    CAF_CHECK_EQUAL(tested->store.table("t").sorted_keys(), model.table("t").sorted_keys());
  }
}

CAF_TEST(the earliest timer of a key is that of a scan in memory and on disk) {
  random_source random{1};
  disk_instance tested{std::make_shared<simulated_backends>()};
  state_store in_memory{SIZE_MAX};
  for (int step = 0; step < 2'000; ++step) {
    const auto key = std::to_string(random.below(12));
    const auto name = "n" + std::to_string(random.below(20));
    const auto due_ms = static_cast<std::int64_t>(random.below(50));
    const auto choice = random.below(20);
    for (auto* store : {&tested.store, &in_memory}) {
      time_tables times{*store};
      if (choice < 12)
        CAF_REQUIRE(times.schedule({key, name}, wall_instant{due_ms}));
      else if (choice < 17)
        times.unschedule({key, name});
      else if (choice < 18)
        store->roll_back();
      else // large, so that the cache is dropped now and then
        CAF_REQUIRE(store->table("t").set(key, std::string(500'000, ' ')));
      std::pair<std::int64_t, std::string> scanned{30, ""};
      for (const auto& row_key : rows_of_key(*store, named_timer_table, key))
        scanned = std::min(scanned, {read_time(*store->table(named_timer_table).find(row_key)), row_key});
      CAF_REQUIRE_EQUAL(times.find_due(key, {.timers = wall_instant{29}}).value_or(due_row{}).key, scanned.second);
    }
    if (choice == 19) {
      tested.commit();
      in_memory.accept();
    }
  }
}

CAF_TEST(uncommitted changes do not reach the disk and ask for a commit when they are large) {
  auto disk = std::make_shared<simulated_backends>();
  {
    disk_instance first{disk};
    CAF_REQUIRE(first.store.table("t").set("kept", ""));
    first.commit();
    for (int i = 0; i < 9; ++i) {
      CAF_CHECK(!first.store.needs_commit());
      CAF_REQUIRE(first.store.table("t").set(std::to_string(i), std::string(990'000, 'x')));
    }
    CAF_CHECK(first.store.needs_commit());
  }
  disk_instance second{disk};
  CAF_CHECK(second.copy->next() == offset{1});
  CAF_CHECK_EQUAL(second.store.table("t").sorted_keys(), std::vector<std::string>{"kept"});
}

CAF_TEST(a copy that is damaged or too old or of another topic starts again) {
  for (const std::string why : {"damaged", "12 hours", "created again"}) {
    auto disk = std::make_shared<simulated_backends>();
    {
      disk_instance first{disk};
      CAF_REQUIRE(first.store.table("t").set("k", ""));
      first.commit();
    }
    if (why == "damaged")
      disk->all.begin()->second->fault = error{errc::corrupt, "bad block"};
    const disk_instance second{disk, why == "created again" ? topic_id{{2}} : first_topic,
                               changelog_copy_max_age_ms + (why == "12 hours")};
    CAF_CHECK(second.copy->discarded_because().find(why) != std::string::npos);
    CAF_CHECK(second.copy->next() == offset{0} && second.store.size_bytes() == 0);
  }
}

CAF_TEST(a full disk is reported and keeps the copy) {
  auto disk = std::make_shared<simulated_backends>();
  {
    disk_instance first{disk};
    first.commit();
    disk->all.begin()->second->fault = error{errc::no_space, "No space left on device"};
    CAF_CHECK(first.copy->failure().value().detail == "cannot use the local state: No space left on device");
  }
  disk->all.at({"a", 0})->fault.reset();
  CAF_CHECK(disk_instance{disk}.copy->next() == offset{1});
}

CAF_TEST(instances move only to warm members and settle in balance) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    random_source random{seed};
    const auto members = 1 + random.below(5), standbys = random.below(3);
    std::vector<instance_place> instances(1 + random.below(12));
    for (auto& one : instances)
      one.owner = random.below((members + 1) / 2);
    bool has_changed = true;
    for (int round = 0; has_changed; ++round) {
      CAF_REQUIRE(round < 40);
      has_changed = false;
      const auto places = place_with_standbys(instances, members, seed, standbys);
      for (std::size_t i = 0; i < instances.size(); ++i) {
        auto& one = instances[i];
        instance_place next{.owner = places[i].member};
        if (one.owner != next.owner)
          CAF_REQUIRE(std::ranges::count(one.warm, places[i].member) == 1);
        if (one.owner && one.owner != next.owner) // it is revoked first
          next.owner.reset();
        for (auto member : places[i].standbys)
          if (member != next.owner)
            (std::ranges::count(one.warm, member) + std::ranges::count(one.cold, member) > 0 ? next.warm : next.cold)
                .push_back(member);
        std::ranges::sort(next.warm);
        has_changed |= next.owner != one.owner || next.warm != one.warm || !next.cold.empty();
        one = next;
      }
    }
    std::vector<std::size_t> load(members);
    for (const auto& one : instances) {
      ++load[one.owner.value()];
      CAF_REQUIRE(one.warm.size() == std::min<std::size_t>(standbys, members - 1));
    }
    CAF_REQUIRE(std::ranges::max(load) <= std::ranges::min(load) + 1);
  }
}

CAF_TEST(a list of standbys follows a version and ignores other words) {
  const standby_list list{.warm = {0, 12}, .cold = {3}};
  CAF_CHECK(parse_standby_list("2" + to_words(list) + " x4 w-1 w") == list);
}

CAF_TEST(scans pass over each changed or deleted row once) {
  constexpr std::size_t count = 1'000;
  auto key = [](std::size_t number) { return std::to_string(count + number); };
  for (const auto order : {key_order::bytes, key_order::integer}) {
    auto disk = std::make_shared<simulated_backends>();
    disk_instance tested{disk};
    auto& table = tested.store.table("t");
    for (std::size_t i = 0; i < count; ++i)
      CAF_REQUIRE(table.set(key(i), "1"));
    tested.commit();
    for (std::size_t i = count; i-- > 0;)
      CAF_REQUIRE_EQUAL(table.first_from(order, key(i)).value().key, key(i));
    for (std::size_t i = 0; i < count; ++i) { // as a queue
      CAF_REQUIRE_EQUAL(table.first_from(order, std::nullopt).value().key, key(i));
      table.erase(key(i));
    }
    CAF_CHECK_LESS(disk->all.begin()->second->rows_read, 10 * count);
  }
}
