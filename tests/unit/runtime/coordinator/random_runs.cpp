// Consumers that come, go, lag and die, coordinators that change, and writes that are refused or lost, by seeds. What
// is looked for: a committed offset that goes back or was never committed; a commit of an older generation that is
// taken after one of a newer one; a partition that two members have in the same generation.
#define CAF_SUITE coordinator_random_runs
#include "caf/test/unit_test.hpp"

#include "tests/support/seeds.hpp"
#include "tests/unit/runtime/coordinator/group_story.hpp"

#include <deque>

using namespace troupe;
using namespace troupe::coordinator;

namespace {

constexpr int partitions = 4;

struct consumer {
  enum class phase { away, joining, syncing, reading };
  phase at = phase::away;
  std::optional<std::string> instance;
  std::string id;
  std::int32_t generation = -1;
  ticket waits_for = 0;
  std::string owns; ///< "0 2 "
};

class random_run {
public:
  explicit random_run(std::uint64_t seed) : random_(seed), story_({}, seed) {
    for (std::size_t i = 0; i < 4; ++i)
      if (consumers_.emplace_back(); i < 2)
        consumers_.back().instance = "i" + std::to_string(i);
  }

  void run(int steps) {
    for (int i = 0; i < steps; ++i) {
      step();
      for (auto& one : consumers_)
        hear(one);
      hear_commits();
      check_committed();
    }
    calm_down();
  }

  std::string wrong; ///< the first thing
  std::size_t generations = 0;
  std::size_t commits = 0;

private:
  void step() {
    auto& one = consumers_[random_.below(consumers_.size())];
    switch (random_.below(12)) {
    case 0:
      story_.hold(random_.one_in(2));
      break;
    case 1:
      if (story_.waiting_writes() > 0)
        story_.settle(random_.one_in(3) ? errc::not_enough_replicas : errc::none);
      break;
    case 2:
      if (random_.one_in(4))
        change_coordinator();
      break;
    case 3:
      if (random_.one_in(5))
        one = {consumer::phase::away, one.instance, {}, -1, 0, {}}; // dies, and comes as another process
      break;
    case 4:
    case 5:
      story_.pass(static_cast<std::int64_t>(random_.below(4'000)));
      break;
    case 6:
    case 7:
      if (one.at == consumer::phase::reading)
        commit(one);
      break;
    default:
      act(one);
    }
  }

  void act(consumer& one) {
    if (one.at == consumer::phase::away)
      join(one);
    else if (one.at == consumer::phase::reading && story_.beat(one.id, one.generation, one.instance) != "none")
      join(one);
  }

  void join(consumer& one) {
    if (one.generation >= 0 && random_.one_in(2))
      commit(one); // as clients do before they give their partitions away
    one.owns.clear();
    one.at = consumer::phase::joining;
    one.waits_for = story_.join({.id = one.id, .instance = one.instance, .knows_ids = true, .rebalance_ms = 8'000});
  }

  void hear(consumer& one) {
    if (one.at != consumer::phase::joining && one.at != consumer::phase::syncing)
      return;
    auto* answer = story_.answer(one.waits_for);
    if (!answer)
      return;
    if (answer->code == errc::member_id_required) {
      one.id = std::get<join_group_reply>(answer->what).member;
      join(one);
    } else if (answer->code != errc::none) {
      if (answer->code != errc::rebalance_in_progress)
        one.id.clear();
      one.at = consumer::phase::away;
    } else if (one.at == consumer::phase::joining) {
      sync(one, std::get<join_group_reply>(answer->what));
    } else {
      begin(one, std::string{std::get<sync_group_reply>(answer->what).assignment.view()});
    }
  }

  void sync(consumer& one, const join_group_reply& joined) {
    one.id = joined.member;
    one.generation = joined.generation;
    std::vector<std::pair<std::string, std::string>> assigned;
    for (auto& member : joined.members)
      assigned.emplace_back(member.who.member, "");
    for (int p = 0; p < partitions && !assigned.empty(); ++p)
      assigned[static_cast<std::size_t>(p) % assigned.size()].second += std::to_string(p) + " ";
    one.at = consumer::phase::syncing;
    one.waits_for = story_.sync(one.id, one.generation, assigned, one.instance);
  }

  void begin(consumer& one, std::string owns) {
    one.owns = std::move(owns);
    one.at = consumer::phase::reading;
    ++generations;
    for (auto p : one.owns) {
      if (p == ' ')
        continue;
      auto who = one.instance ? *one.instance : one.id;
      auto& owner = owners_.try_emplace({one.generation, p}, who).first->second;
      if (owner != who)
        fail("generation " + std::to_string(one.generation) + ": " + owner + " and " + who + " have " + p);
    }
  }

  void commit(consumer& one) {
    auto value = ++last_value_;
    open_.push_back({story_.commit(one.id, one.generation, value), value, one.generation, newest_generation_});
  }

  void hear_commits() {
    for (auto one = open_.begin(); one != open_.end();) {
      auto* answer = story_.answer(one->asked);
      if (!answer) {
        ++one;
        continue;
      }
      if (answer->code == errc::none) {
        ++commits;
        if (one->generation < one->newest_before)
          fail("a commit of generation " + std::to_string(one->generation) + " after one of "
               + std::to_string(one->newest_before));
        newest_generation_ = std::max(newest_generation_, one->generation);
        acknowledged_ = std::max(acknowledged_, one->value);
      }
      one = open_.erase(one);
    }
  }

  void check_committed() {
    auto found = story_.committed();
    if (found < acknowledged_)
      fail("offset " + std::to_string(found) + " where " + std::to_string(acknowledged_) + " was acknowledged");
    if (found > last_value_)
      fail("offset " + std::to_string(found) + " was never committed");
    acknowledged_ = std::max(acknowledged_, found); // who has seen it may not see an older one
  }

  void change_coordinator() {
    story_.fail_over(random_.below(story_.waiting_writes() + 1));
    open_.clear(); // nobody answers any more
    for (auto& one : consumers_)
      if (one.at == consumer::phase::joining || one.at == consumer::phase::syncing)
        one.at = consumer::phase::away;
  }

  /// Without further trouble everybody reads soon, and every partition is read.
  void calm_down() {
    story_.hold(false);
    for (int i = 0; i < 100; ++i) {
      for (auto& one : consumers_) {
        act(one);
        hear(one);
      }
      story_.pass(1'000);
    }
    std::string read;
    for (auto& one : consumers_)
      read += one.owns;
    if (read.size() != 2 * partitions)
      fail("in the end these are read: " + read + ", " + story_.state());
  }

  void fail(const std::string& what) {
    if (wrong.empty())
      wrong = what;
  }

  struct open_commit {
    ticket asked;
    std::int64_t value;
    std::int32_t generation;
    std::int32_t newest_before;
  };

  random_source random_;
  group_story story_;
  std::vector<consumer> consumers_;
  std::deque<open_commit> open_;
  std::map<std::pair<std::int32_t, char>, std::string> owners_;
  std::int64_t last_value_ = 0;
  std::int64_t acknowledged_ = -1;
  std::int32_t newest_generation_ = -1;
};

} // namespace

CAF_TEST(whatever happens offsets do not go back and partitions have one reader) {
  std::size_t generations = 0, commits = 0;
  auto last = test::seeds_wanted(200);
  for (std::uint64_t seed = 1; seed <= last; ++seed) {
    random_run run{seed};
    run.run(400);
    generations += run.generations;
    commits += run.commits;
    if (!run.wrong.empty())
      CAF_FAIL("seed " << seed << ": " << run.wrong);
  }
  CAF_CHECK_GREATER(generations, last * 10);
  CAF_CHECK_GREATER(commits, last * 5);
}
