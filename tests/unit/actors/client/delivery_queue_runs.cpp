#define CAF_SUITE client_delivery_queue_runs

#include "runtime/base/random.hpp"
#include "runtime/record/record_view.hpp"
#include "tests/unit/actors/client/queue_story.hpp"

#include <deque>
#include <map>
#include <vector>

using namespace troupe;
using namespace troupe::client;

namespace {

/// A node as KIP-98 has it: the last batches of a producer are recognised, a gap is refused, any first number is taken
/// from a producer that it does not know.
class model_node {
public:
  /// The code, and the offset for success.
  std::pair<errc, std::int64_t> append(const record::batch_view& batch) {
    auto& state = producers_[batch.producer_id().value()];
    for (auto& [sequence, offset] : state.latest)
      if (sequence == batch.base_sequence())
        return {errc::none, offset};
    if (!state.latest.empty() && batch.base_sequence() != state.next)
      return {errc::out_of_order_sequence, -1};
    auto offset = static_cast<std::int64_t>(log.size());
    record::decompression_budget budget;
    auto records = record::batch_records::open(batch, budget);
    CAF_REQUIRE(records.has_value());
    for (auto r = records->next(); r; r = records->next())
      log.emplace_back(r->value.value_or(""));
    state.next = batch.base_sequence() + batch.record_count();
    state.latest.emplace_back(batch.base_sequence(), offset);
    if (state.latest.size() > limits::producer_batches_remembered)
      state.latest.erase(state.latest.begin());
    return {errc::none, offset};
  }

  std::vector<std::string> log;

private:
  struct producer_state {
    std::int32_t next = 0;
    std::vector<std::pair<std::int32_t, std::int64_t>> latest;
  };

  std::map<std::int64_t, producer_state> producers_;
};

/// Sends 40 batches through faults that the seed decides about; checks that the log has each record that was
/// not refused once and in order, where the outcomes say.
bool run_with_faults(std::uint64_t seed) {
  random_source random{seed};
  model_node node;
  queue_story f{0, 3};
  for (int i = 0; i < 40; ++i)
    f.add(3, never_ms);
  std::int64_t now = 0;
  std::int64_t identities = 100;
  std::deque<delivery_queue::order> under_way;
  std::map<std::uint64_t, batch_outcome> outcomes;
  for (int steps = 0; steps < 100'000 && !f.queue.empty(); ++steps) {
    now += 20;
    if (f.queue.needs_identity())
      f.queue.set_identity(producer_id{++identities}, producer_epoch{0});
    if (auto order = random.one_in(3) ? std::nullopt : f.queue.next(now))
      under_way.push_back(*order);
    else if (!under_way.empty()) {
      auto order = under_way.front();
      under_way.pop_front();
      auto fault = random.below(12);
      if (fault == 0) { // refused without being looked at
        f.failed(order.number, errc::not_leader, now);
      } else if (fault == 1) { // the connection breaks, with some of it stored
        if (random.one_in(2)) {
          node.append(view_of(order.data));
          while (!under_way.empty() && random.one_in(2)) {
            node.append(view_of(under_way.front().data));
            under_way.pop_front();
          }
        }
        under_way.clear();
        f.lost(now);
      } else if (fault == 2 && random.one_in(4)) { // refused for good
        f.failed(order.number, errc::invalid_timestamp, now);
      } else if (auto [problem, offset] = node.append(view_of(order.data)); problem == errc::none && fault != 3) {
        f.succeeded(order.number, offset, now);
      } else { // refused for its number, or done and answered too late
        f.failed(order.number, problem == errc::none ? errc::timed_out : problem, now);
      }
    }
    for (auto& outcome : f.queue.take_outcomes())
      CAF_REQUIRE(outcomes.emplace(outcome.runs.at(0).first_id, outcome).second);
  }
  if (!f.queue.empty() || outcomes.size() != 40)
    return false;
  std::vector<std::string> expected;
  for (auto& [first, outcome] : outcomes) {
    if (outcome.what.code != errc::none) {
      // Refused for good after it may have been written: then it may be there, and is told so.
      if (!outcome.may_be_written || expected.size() >= node.log.size()
          || node.log[expected.size()] != std::to_string(first))
        continue;
    } else if (outcome.base.value() != static_cast<std::int64_t>(expected.size())) {
      return false;
    }
    for (std::uint64_t i = 0; i < 3; ++i)
      expected.push_back(std::to_string(first + i));
  }
  return expected == node.log;
}

} // namespace

CAF_TEST(every record is written once and in order through any faults) {
  std::vector<std::uint64_t> failing_seeds;
  for (std::uint64_t seed = 1; seed <= 500; ++seed)
    if (!run_with_faults(seed))
      failing_seeds.push_back(seed);
  CAF_CHECK_EQUAL(failing_seeds, std::vector<std::uint64_t>{});
}
