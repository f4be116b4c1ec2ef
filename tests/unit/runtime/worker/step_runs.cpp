// Runs the step machine against a model of a cluster and a handler, with failures, timeouts and retries in random
// order. Each run is repeated with the process killed at each of its events.
#define CAF_SUITE step_runs
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "tests/support/seeds.hpp"
#include "tests/unit/runtime/worker/step_fixture.hpp"

#include <algorithm>

using namespace troupe;
using namespace troupe::test;
using namespace troupe::worker;

namespace {

constexpr std::int64_t run_records = 10;
constexpr std::int64_t poison_record = 6;
constexpr int run_events_max = 20'000;

enum class run_mode : std::uint8_t { instance, consumer, queue };

struct model_output {
  std::int64_t record = 0;
  bool is_dead_letter = false;
  auto operator<=>(const model_output&) const = default;
};

/// What survives a kill.
struct model_cluster {
  client::group_offset commit{offset{0}};
  std::vector<std::int64_t> store{}; ///< the records that were applied, in order
  std::set<model_output> written{};
  std::set<std::int64_t> acknowledged{}; ///< of a queue, for good
  std::set<std::int64_t> blamed{};
};

/// What a kill or a restart of the instance loses.
struct model_process {
  std::unique_ptr<step_machine> machine{};
  std::optional<handler_step> step{};
  std::optional<model_cluster> commit{};
  std::vector<std::int64_t> store{};
  std::vector<model_output> buffered{}; ///< in the handler, until its flush()
  std::vector<model_output> sent{};
  std::deque<model_output> writing{};
  std::set<std::int64_t> held{}; ///< of a queue
  std::int64_t fetched = 0;
  std::int32_t acquires = 0;
  bool has_handler = true;
  bool has_ended = false;
};

class model_run {
public:
  explicit model_run(std::uint64_t seed)
      : random_(seed), mode_(static_cast<run_mode>(seed % 3)), has_flush_(seed / 3 % 2 == 1) {}

  /// Returns the number of events; throws on a violation.
  int run(int kill_at) {
    start_process();
    for (int event = 0; event < run_events_max; ++event) {
      if (event == kill_at)
        start_process();
      else if (now_.has_ended)
        start_instance();
      advance();
      if (mode_ == run_mode::queue ? std::ssize(cluster_.acknowledged) == run_records
                                   : cluster_.commit.next == offset{run_records})
        return event;
      next_event();
    }
    throw std::runtime_error{"the records are never committed"};
  }

private:
  static void require(bool holds, const char* otherwise) {
    if (!holds)
      throw std::runtime_error{otherwise};
  }

  void start_process() {
    settings_ = step_settings_for(mode_ == run_mode::queue);
    settings_.history->crashes.load(step_input, cluster_.commit);
    start_instance();
  }

  void start_instance() {
    now_ = {.store = cluster_.store, .fetched = cluster_.commit.next.value()};
    if (mode_ == run_mode::queue) {
      now_.machine = std::make_unique<queue_machine>(settings_, queue_settings{});
    } else {
      auto stream = std::make_unique<stream_machine>(settings_, stream_settings{mode_ == run_mode::consumer});
      stream->assign({step_input}, false);
      now_.machine = std::move(stream);
    }
    now_.machine->start();
  }

  void advance() {
    const auto has_due_timer = random_.one_in(8);
    auto look = [&] {
      return now_.machine->advance(
          {clock_, now_.has_handler, now_.writing.empty(), now_.writing.size() > 3, has_due_timer});
    };
    for (auto effects = look(); !effects.empty(); effects = look())
      for (auto& one : effects)
        std::visit([this](auto& what) { apply(what); }, one);
  }

  // --- effects ---

  void apply(effect::run_step& run) {
    require(!now_.step && !now_.commit && now_.has_handler, "a step starts during a step or a commit");
    now_.step = std::move(run.step);
  }
  void apply(effect::write_outputs&) {
    std::ranges::copy(std::exchange(now_.sent, {}), std::back_inserter(now_.writing));
  }
  void apply(effect::drop_handler& drop) {
    now_.step.reset();
    now_.buffered.clear();
    now_.has_handler = false;
    if (drop.discards_state)
      now_.sent.clear();
  }
  void apply(effect::end&) { now_.has_ended = true; }
  void apply(effect::commit& commit) {
    require(!now_.step && !now_.commit, "a commit starts during a step or a commit");
    now_.commit = {commit.offsets.contains(step_input) ? commit.offsets.at(step_input) : cluster_.commit, now_.store};
    auto& position = now_.commit->commit;
    position.metadata = to_metadata(settings_.history->crashes.mark(step_input, position.next));
    require(position.next >= cluster_.commit.next, "a commit goes back");
    for (std::int64_t record = 0; record < position.next.value(); ++record)
      check_committed(record);
    require(mode_ != run_mode::instance || now_.store.empty() || now_.store.back() < position.next.value(),
            "the committed state is ahead of the offset");
  }
  void apply(effect::acknowledge& verdicts) {
    for (const auto& one : verdicts.records) {
      auto record = static_cast<std::int64_t>(one.id) - 1;
      require(now_.held.erase(record) == 1, "a record is acknowledged twice");
      if (one.type == client::acknowledge_type::accept)
        require(cluster_.written.contains({record}), "a record is accepted without its output");
      if (one.type == client::acknowledge_type::accept || record == poison_record)
        cluster_.acknowledged.insert(record);
    }
    now_.acquires += verdicts.acquires;
  }
  void apply(auto&) {}

  void check_committed(std::int64_t record) const {
    auto is_dead = cluster_.written.contains({record, true});
    auto applied = std::ranges::count(now_.store, record);
    require(!is_dead || cluster_.blamed.contains(record), "a record that never failed is a dead letter");
    require(is_dead || cluster_.written.contains({record}), "a record is committed without its output");
    if (mode_ == run_mode::instance)
      require(applied == 1 || (applied == 0 && is_dead), "the state does not reflect a record once");
  }

  // --- events ---

  void next_event() {
    auto choice = random_.below(6);
    if (choice == 0) {
      clock_ = clock_ + static_cast<std::int64_t>(random_.below(120));
      now_.has_handler = true;
    } else if (choice == 1) {
      mode_ == run_mode::queue ? deliver() : fetch();
    } else if (choice == 2 && !now_.writing.empty()) {
      cluster_.written.insert(now_.writing.front());
      now_.writing.pop_front();
    } else if (now_.commit) {
      continue_commit();
    } else if (now_.step && choice > 2) {
      random_.one_in(40) ? time_out() : run_step(*std::exchange(now_.step, {}));
    }
  }

  void fetch() {
    auto count = std::min(run_records - now_.fetched, 1 + static_cast<std::int64_t>(random_.below(4)));
    auto& stream = static_cast<stream_machine&>(*now_.machine);
    if (count > 0)
      stream.add_batch(step_batch(now_.fetched, count), 0);
    now_.fetched += count;
  }

  void deliver() {
    std::vector<client::acquired_record> records;
    for (std::int64_t record = 0; record < run_records && std::ssize(records) < now_.acquires; ++record)
      if (!cluster_.acknowledged.contains(record) && now_.held.insert(record).second)
        records.push_back(step_delivery(record));
    if (records.empty())
      return;
    now_.acquires = 0;
    static_cast<queue_machine&>(*now_.machine).acquired(std::move(records), clock_);
  }

  /// The commit is durable one event before the process learns of it.
  void continue_commit() {
    if (cluster_.commit == now_.commit->commit && cluster_.store == now_.commit->store) {
      now_.commit.reset();
      return now_.machine->committed();
    }
    cluster_.commit = now_.commit->commit;
    cluster_.store = now_.commit->store;
  }

  void time_out() {
    const auto& cursor = now_.step->cursor;
    handler_failure failure{"timed out"};
    if (cursor) {
      failure = {"timed out", step_input, cursor->position().next.value()};
      cluster_.blamed.insert(failure.record_offset);
      now_.store.push_back(failure.record_offset); // the call is left half done
    }
    now_.machine->lost(failure, clock_);
  }

  void run_step(handler_step step) {
    if (step.request.what == step_kind::records)
      handle(step);
    else if (step.request.what != step_kind::stop && random_.one_in(20))
      step.result.failure = {"a hook or a timer threw"};
    else if (step.request.what == step_kind::flush)
      std::ranges::copy(std::exchange(now_.buffered, {}), std::back_inserter(now_.sent));
    step.result.has_flush = has_flush_;
    step.result.verdict = step.request.verdict;
    step.result.has_outputs = !now_.sent.empty();
    step.result.has_store_changes = mode_ == run_mode::instance && now_.store != cluster_.store;
    now_.machine->returned(std::move(step), clock_);
  }

  void handle(handler_step& step) {
    for (auto& cursor = *step.cursor; !cursor.is_at_end(); cursor.advance(), ++step.result.handled) {
      auto record = cursor.position().next.value();
      if (step.result.handled == step.request.records_max || is_reached(step.request.end_offset, record)
          || (step.result.handled > 0 && random_.one_in(4)))
        return;
      if (step.request.dead_letters.contains(record)) {
        now_.sent.push_back({record, true});
        ++step.result.dead_lettered;
      } else if (record == poison_record || random_.one_in(15)) {
        cluster_.blamed.insert(record);
        step.result.failure = {"the handler threw", step_input, record};
        return;
      } else if (random_.one_in(10)) {
        step.result.retry = {"503"};
        return;
      } else {
        now_.store.push_back(record);
        (has_flush_ ? now_.buffered : now_.sent).push_back({record});
      }
    }
  }

  random_source random_;
  const run_mode mode_;
  const bool has_flush_;
  step_settings settings_;
  model_cluster cluster_;
  model_process now_;
  steady_instant clock_;
};

} // namespace

CAF_TEST(each record takes effect once wherever the process is killed) {
  seed_watch watch;
  for (std::uint64_t seed = 1; seed <= seeds_wanted(18); ++seed) {
    watch.begins(seed);
    auto kill_at = -1;
    try {
      for (auto events = model_run{seed}.run(kill_at); ++kill_at < events;)
        model_run{seed}.run(kill_at);
    } catch (const std::runtime_error& violation) {
      CAF_FAIL("seed " << seed << ": " << violation.what() << " (killed at event " << kill_at << ")");
    }
    CAF_CHECK_GREATER(kill_at, run_records);
  }
}
