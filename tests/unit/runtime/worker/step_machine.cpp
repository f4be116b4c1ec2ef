#define CAF_SUITE step_machine
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/worker/step_fixture.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace troupe::worker;

namespace {

/// Plays the actor, and describes the effects in words.
template <class Machine>
struct scripted {
  template <class Settings>
  scripted(step_settings common, Settings own) : history(common.history), machine(std::move(common), std::move(own)) {
    machine.start();
  }

  std::string effects() {
    std::string all;
    for (auto some = machine.advance(seen); !some.empty(); some = machine.advance(seen))
      for (auto& one : some)
        if (auto text = std::visit([this](auto& what) { return this->describe(what); }, one); !text.empty())
          all += (all.empty() ? "" : ", ") + text;
    return all;
  }

  /// The running step returns after so many records.
  std::string returns(std::uint64_t handled = 0) {
    for (step.result.handled = 0; step.result.handled < handled; ++step.result.handled)
      step.cursor->advance();
    step.result.has_flush = has_flush;
    step.result.verdict = step.request.verdict;
    machine.returned(std::exchange(step, {}), seen.now);
    return effects();
  }

  std::string fails_at(std::int64_t record_offset, std::uint64_t handled) {
    step.result.failure = {"boom", step_input, record_offset};
    return returns(handled);
  }

  std::string retries(std::int64_t delay_ms = 0) {
    step.result.retry = {"503", delay_ms};
    return returns();
  }

  std::string after(std::int64_t time_ms) {
    seen.now = seen.now + time_ms;
    return effects();
  }

  std::string committed() {
    machine.committed();
    return effects();
  }

  std::string describe(effect::run_step& run) {
    using enum step_kind;
    step = std::move(run.step);
    const std::map<step_kind, std::string> names{
        {start, "start"}, {assignment, "assignment"},          {timers, "timers"},
        {flush, "flush"}, {step_kind::committed, "committed"}, {stop, "stop"}};
    return step.cursor ? "records " + std::to_string(step.cursor->position().next.value())
                       : names.at(step.request.what);
  }
  std::string describe(effect::prepare& ahead) {
    return "prepare " + std::to_string(ahead.first.position().next.value()) + ".." + std::to_string(ahead.end_offset);
  }
  std::string describe(effect::interrupt_step&) { return "interrupt"; }
  std::string describe(effect::write_outputs&) {
    seen.is_writer_idle = false;
    return "write";
  }
  std::string describe(effect::drop_handler& drop) {
    seen.has_handler = false;
    return std::string{drop.is_replaced ? "replace" : "remove"} + (drop.discards_state ? " and discard" : "");
  }
  std::string describe(effect::commit& commit) {
    return "commit" + (commit.offsets.empty() ? "" : " " + std::to_string(commit.offsets.at(step_input).next.value()));
  }
  std::string describe(effect::record_crash&) { return "record crash"; }
  std::string describe(effect::end&) { return "end"; }
  std::string describe(effect::drain_queue&) { return "drain"; }
  std::string describe(effect::acknowledge& verdicts) {
    std::string text;
    for (const auto& one : verdicts.records)
      text +=
          (one.type == client::acknowledge_type::accept ? "accept " : "release ") + std::to_string(one.id - 1) + " ";
    return text + "acquire " + std::to_string(verdicts.acquires);
  }
  std::string describe(effect::rest_input& rest) { return rest.duration_ms > 0 ? "rest" : "read on"; }
  std::string describe(auto&) { return ""; }

  std::shared_ptr<instance_history> history;
  Machine machine;
  step_surroundings seen{.has_handler = true};
  handler_step step;
  bool has_flush = false;
};

struct running_instance : scripted<stream_machine> {
  explicit running_instance(bool flushes = false, std::size_t concurrency = 0)
      : running_instance(step_settings_for(false, concurrency), flushes) {}
  running_instance(step_settings settings, bool flushes) : scripted(std::move(settings), stream_settings{}) {
    has_flush = flushes;
    machine.assign({step_input}, false);
    CAF_REQUIRE_EQUAL(effects(), "commit"); // the probation
    CAF_REQUIRE_EQUAL(committed(), "start");
    CAF_REQUIRE_EQUAL(returns(), "assignment");
    CAF_REQUIRE_EQUAL(returns(), "");
  }

  std::string receives(std::int64_t first, std::int64_t count) {
    machine.add_batch(step_batch(first, count), static_cast<std::uint64_t>(first));
    return effects();
  }
};

struct running_queue : scripted<queue_machine> {
  explicit running_queue(bool flushes = false, std::size_t concurrency = 0)
      : scripted(step_settings_for(true, concurrency), queue_settings{}) {
    has_flush = flushes;
    CAF_REQUIRE_EQUAL(effects(), "start");
    CAF_REQUIRE_EQUAL(returns(), "acquire 1");
  }

  std::string receives_two() {
    machine.acquired({step_delivery(0), step_delivery(1)}, seen.now);
    return effects();
  }
};

} // namespace

CAF_TEST(a commit interrupts the step and waits for the flush and the writes) {
  running_instance run{true};
  CAF_CHECK_EQUAL(run.receives(0, 5), "records 0");
  CAF_CHECK(run.machine.take_deadline() == steady_instant{100});
  CAF_CHECK_EQUAL(run.after(100), "interrupt");
  CAF_CHECK_EQUAL(run.returns(3), "flush");
  run.step.result.has_outputs = true;
  CAF_CHECK_EQUAL(run.returns(), "write");
  run.seen.is_writer_idle = true;
  CAF_CHECK_EQUAL(run.effects(), "commit 3");
  CAF_CHECK_EQUAL(run.receives(5, 1), "");
  CAF_CHECK_EQUAL(run.committed(), "records 3");
}

CAF_TEST(each start of a handler that acts exactly once follows a commit of which it is not told) {
  auto settings = step_settings_for(false);
  settings.commits_before_start = true;
  scripted<stream_machine> run{settings, stream_settings{}};
  run.machine.assign({step_input}, false);
  CAF_REQUIRE_EQUAL(run.effects(), "commit"); // the probation
  CAF_REQUIRE_EQUAL(run.committed(), "commit");
  CAF_REQUIRE_EQUAL(run.committed(), "start");
  run.step.result.failure = {.error = "down", .is_outage = true};
  CAF_CHECK_EQUAL(run.returns(), "replace");
  run.seen.has_handler = true;
  CAF_CHECK_EQUAL(run.effects(), "commit");
  CAF_CHECK_EQUAL(run.committed(), "start");
  run.step.result.has_committed = true;
  CAF_CHECK_EQUAL(run.returns(), "assignment");
  CAF_CHECK_EQUAL(run.returns(), "");
  run.machine.add_batch(step_batch(0, 1), 0);
  CAF_CHECK_EQUAL(run.effects(), "records 0");
  run.step.result.needs_commit = true;
  CAF_CHECK_EQUAL(run.returns(1), "commit 1");
  run.machine.add_batch(step_batch(1, 1), 1);
  CAF_CHECK_EQUAL(run.committed(), "committed");
  CAF_CHECK_EQUAL(run.returns(), "records 1");
}

CAF_TEST(replies share a commit with the records that have arrived) {
  running_instance run;
  run.receives(0, 1);
  run.receives(1, 1);
  run.step.result.has_replies = true;
  CAF_CHECK_EQUAL(run.returns(1), "records 1");
  CAF_CHECK_EQUAL(run.returns(1), "commit 2");
}

CAF_TEST(a reply does not wait for the end of a backlog) {
  running_instance run;
  run.receives(0, 5);
  run.step.result.has_replies = true;
  CAF_CHECK_EQUAL(run.returns(1), "records 1");
  CAF_CHECK_EQUAL(run.after(10), "interrupt");
  CAF_CHECK_EQUAL(run.returns(1), "commit 2");
}

CAF_TEST(timers and records take turns and both wait for a writer that is backed up) {
  running_instance run;
  run.seen.has_due_timer = run.seen.is_writer_backed_up = true;
  CAF_CHECK_EQUAL(run.receives(0, 2), "");
  run.seen.is_writer_backed_up = false;
  CAF_CHECK_EQUAL(run.effects(), "timers");
  CAF_CHECK_EQUAL(run.returns(), "records 0");
  CAF_CHECK_EQUAL(run.returns(1), "timers");
  CAF_CHECK_EQUAL(run.returns(), "records 1");
}

CAF_TEST(a new handler continues at the failed record unless work was buffered) {
  running_instance run;
  run.receives(0, 5);
  CAF_CHECK_EQUAL(run.fails_at(2, 2), "replace");
  run.seen.has_handler = true;
  CAF_CHECK_EQUAL(run.effects(), "start");
  CAF_CHECK_EQUAL(run.returns(), "assignment");
  CAF_CHECK_EQUAL(run.returns(), "records 2");

  running_instance buffering{true};
  buffering.receives(0, 5);
  CAF_CHECK_EQUAL(buffering.fails_at(2, 2), "remove and discard, end");
  CAF_CHECK(buffering.history->status->get().state == instance_state::restarting);
}

CAF_TEST(a planned stop commits first) {
  running_instance run;
  run.receives(0, 5);
  run.machine.finish(false);
  CAF_CHECK_EQUAL(run.effects(), "interrupt");
  CAF_CHECK_EQUAL(run.returns(1), "commit 1");
  CAF_CHECK_EQUAL(run.committed(), "stop");
  CAF_CHECK_EQUAL(run.returns(), "end");
  CAF_CHECK(run.history->status->get().state == instance_state::stopped);
}

CAF_TEST(a retry backs off and uses no attempt while commits go on) {
  running_instance run;
  run.receives(0, 2);
  CAF_CHECK_EQUAL(run.returns(1), "records 1");
  for (auto delay_ms : {10, 20, 40}) {
    CAF_CHECK_EQUAL(run.retries(), "");
    CAF_CHECK_EQUAL(run.after(delay_ms - 1), "");
    CAF_CHECK_EQUAL(run.after(1), "records 1");
  }
  CAF_CHECK_EQUAL(run.retries(500), "");
  CAF_CHECK_EQUAL(run.after(499), "commit 1");
  CAF_CHECK_EQUAL(run.committed(), "");
  CAF_CHECK_EQUAL(run.after(1), "records 1");
  CAF_CHECK(run.step.request.dead_letters.empty());
  auto status = run.history->status->get();
  CAF_CHECK_EQUAL(status.restarts, 0u);
  CAF_CHECK_EQUAL(status.last_error, "in-0 offset 1: retrying later: 503");
}

CAF_TEST(batches are prepared once and also during a step) {
  running_instance run{false, 4};
  CAF_CHECK_EQUAL(run.receives(0, 2), "prepare 0..2, records 0");
  CAF_CHECK_EQUAL(run.receives(2, 1), "prepare 2..3");
  CAF_CHECK_EQUAL(run.returns(2), "records 2");
}

CAF_TEST(a record that has crashed a process is not prepared ahead) {
  running_instance run{false, 4};
  run.history->crashes.crashed(step_input, 3, 11);
  CAF_CHECK_EQUAL(run.receives(0, 2), "prepare 0..2, records 0");
  CAF_CHECK_EQUAL(run.receives(2, 2), "");
  CAF_CHECK_EQUAL(run.receives(4, 2), "");
}

CAF_TEST(a crash during a commit is recorded after it) {
  running_instance run{false, 4};
  run.receives(0, 9);
  run.after(100);
  CAF_CHECK_EQUAL(run.returns(2), "commit 2");
  run.machine.crashed({step_input, 7, 11});
  CAF_CHECK_EQUAL(run.effects(), "");
  CAF_CHECK_EQUAL(run.committed(), "record crash");
  CAF_CHECK_EQUAL(run.history->crashes.mark(step_input, offset{2}).suspect.value(), 7);
}

CAF_TEST(a queue accepts a batch after the flush and the writes) {
  running_queue run{true};
  CAF_CHECK_EQUAL(run.receives_two(), "records 0");
  CAF_CHECK_EQUAL(run.returns(1), "records 1");
  run.step.result.has_outputs = true;
  CAF_CHECK_EQUAL(run.returns(1), "write, flush");
  CAF_CHECK_EQUAL(run.returns(), "");
  run.seen.is_writer_idle = true;
  CAF_CHECK_EQUAL(run.effects(), "accept 0 accept 1 acquire 4");
}

CAF_TEST(a queue releases a failed record and keeps one that asks for a retry) {
  running_queue run{false, 4};
  CAF_CHECK_EQUAL(run.receives_two(), "prepare 0..1, prepare 1..2, records 0");
  CAF_CHECK_EQUAL(run.retries(5'000), "");
  CAF_CHECK_EQUAL(run.after(5'000), "records 0");
  CAF_CHECK_EQUAL(run.fails_at(0, 0), "replace and discard, release 0 acquire 0");
}

CAF_TEST(a queue skips the records whose locks are lost) {
  running_queue run;
  auto is_lost = std::make_shared<std::atomic<bool>>(false);
  std::vector records{step_delivery(0), step_delivery(1), step_delivery(2)};
  records[0].lock_lost = records[1].lock_lost = is_lost;
  run.machine.acquired(records, run.seen.now);
  CAF_CHECK_EQUAL(run.effects(), "records 0");
  *is_lost = true;
  CAF_CHECK_EQUAL(run.returns(1), "records 2");
}

CAF_TEST(a record that loses its lock gives up its trial) {
  auto settings = step_settings_for(true);
  auto is_lost = std::make_shared<std::atomic<bool>>(false);
  auto record = step_delivery(0);
  record.lock_lost = is_lost;
  settings.trials->remember({{0, "a", {record.batch.topic(), record.batch.partition().value(), 0}}});
  settings.trials->update({.down = {2}}, 0);
  scripted<queue_machine> run{settings, queue_settings{}};
  CAF_REQUIRE_EQUAL(run.effects(), "start");
  CAF_REQUIRE_EQUAL(run.returns(), "acquire 1");
  run.machine.acquired({record}, run.seen.now);
  CAF_CHECK_EQUAL(run.effects(), "");
  *is_lost = true;
  CAF_CHECK(settings.trials->update({}, 100) == trial_claim::waiting);
  CAF_CHECK_EQUAL(run.after(100), "acquire 1");
  CAF_CHECK(settings.trials->update({}, 200) == trial_claim::none);
}

CAF_TEST(a queue that finishes handles what it has acquired) {
  running_queue run;
  run.machine.finish(true);
  CAF_CHECK_EQUAL(run.effects(), "drain");
  run.machine.drained();
  CAF_CHECK_EQUAL(run.receives_two(), "records 0");
  CAF_CHECK_EQUAL(run.returns(1), "records 1");
  CAF_CHECK_EQUAL(run.returns(1), "accept 0 accept 1 acquire 0, stop");
  CAF_CHECK_EQUAL(run.returns(), "end");
}

CAF_TEST(an instance rests its input after a burst of commits until a caller waits) {
  auto settings = step_settings_for(false);
  settings.commits_when_idle = true;
  running_instance one{settings, false};
  for (std::int64_t next = 1; next <= input_pacer::first_burst + 1; ++next) {
    one.receives(next - 1, 1);
    one.returns(1);
    CAF_REQUIRE(one.machine.add_notice({.what = client::partition_notice::kind::end_of_partition,
                                        .topic = step_input.topic,
                                        .partition = step_input.partition,
                                        .next = offset{next}},
                                       false));
    CAF_CHECK_EQUAL(one.effects(),
                    (next > input_pacer::first_burst ? "rest, commit " : "commit ") + std::to_string(next));
    CAF_CHECK_EQUAL(one.committed(), "");
  }
  one.machine.request_read(one.seen.now);
  CAF_CHECK_EQUAL(one.effects(), "read on");
}

CAF_TEST(an instance that has run out of input commits at once unless its last commit had company) {
  auto settings = step_settings_for(false);
  settings.commits_when_idle = true;
  running_instance one{settings, false};
  std::int64_t next = 0;
  auto handles = [&](std::int64_t count) {
    one.receives(std::exchange(next, next + count), count);
    CAF_CHECK_EQUAL(one.returns(static_cast<std::uint64_t>(count)), ""); // more may be on its way
    CAF_REQUIRE(one.machine.add_notice({.what = client::partition_notice::kind::end_of_partition,
                                        .topic = step_input.topic,
                                        .partition = step_input.partition,
                                        .next = offset{next}},
                                       false));
    return one.effects();
  };
  for (const auto& [count, rest_ms] : {std::pair{1, 0}, {1, 0}, {3, 0}, {50, 4}, {1, 18}, {1, 0}}) {
    auto effects = handles(count);
    if (rest_ms > 0) {
      CAF_CHECK_EQUAL(effects + one.after(rest_ms - 1), "");
      effects = one.after(1);
    }
    CAF_CHECK_EQUAL(effects, "commit " + std::to_string(next));
    one.after(2);
    CAF_CHECK_EQUAL(one.committed(), "");
  }
}
