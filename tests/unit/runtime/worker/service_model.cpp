// The schedule and the stores of an adaptive task, with the defaults of `http`, against a seeded model of a service.
#define CAF_SUITE service_model
#include "caf/test/unit_test.hpp"

#include "runtime/worker/calls/call_ids.hpp"
#include "runtime/worker/calls/call_schedule.hpp"

#include <deque>

using namespace troupe;
using namespace troupe::worker;

namespace {

constexpr std::int64_t minute_ms = 60'000;

/// A record's value says what is wrong with it: "403", "404", "409", "500" or "hang". Like gunicorn, the service also
/// works on requests whose client has given up. A balancer may give some of the requests to backends that are down.
struct model {
  explicit model(std::uint64_t seed = 0) : random(seed) {}

  std::int64_t below(std::int64_t bound) {
    return static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(bound)));
  }

  void add(const std::string& value, std::int64_t count = 1, const std::string& key = {}) {
    for (; count > 0; --count) {
      const auto id = ordered_call_id(random, sequence, now_ms);
      const open_call call{.made_ms = now_ms,
                           .deadline_ms = now_ms + deadline_ms,
                           .task = "t",
                           .argument = value,
                           .returns_argument = true};
      CAF_REQUIRE(stores.table(call_table).set(sized(key.empty() ? id : key, id), encode_call(call)));
    }
  }

  void respond(const task_start& to, std::optional<service_failure> failure) {
    const task_end end{to.row_key,
                       to.current.number(),
                       failure ? task_end::kind::failed : task_end::kind::returned,
                       failure ? error_text : response,
                       failure ? retry_after_ms : 0,
                       failure};
    events.emplace(now_ms + 1, [this, end] { schedule.ended(end, now_ms); });
  }

  void receive(const task_start& request) {
    ++requests;
    if (outage)
      return respond(request, outage);
    if (requests % 5 < backends_down)
      return backend_failure ? respond(request, backend_failure) : void();
    if (busy + std::ssize(queue) >= workers + queue_max)
      return respond(request, overflow);
    static const std::map<std::string, service_failure> statuses{{"403", service_failure::denied},
                                                                 {"404", service_failure::not_found},
                                                                 {"409", service_failure::conflict},
                                                                 {"500", service_failure::error}};
    if (statuses.contains(request.argument))
      return respond(request, statuses.at(request.argument));
    if (request.argument != "hang")
      queue.emplace_back(request, now_ms + request.current.timeout().count());
  }

  void work() {
    for (; busy < workers && !queue.empty(); ++busy, queue.pop_front())
      events.emplace(now_ms + (is_steady ? latency_ms : latency_ms / 10 + below(latency_ms * 18 / 10 + 1)),
                     [this, next = queue.front()] {
                       --busy;
                       if (now_ms < next.second)
                         respond(next.first, {});
                     });
  }

  void commit() {
    const auto outcomes = schedule.take_outcomes();
    commits += outcomes.empty() ? 0 : 1;
    for (const auto& outcome : outcomes)
      store_outcome(stores, outcome);
    for (auto& results = stores.table(result_table); delivers && results.size() > 0;) {
      const auto row = *results.earliest();
      if (const auto [type, value] = split_sized(row.value.substr(time_bytes)); type == "done")
        ++done;
      else
        failures.push_back(codec<call_failed>::decode(value));
      results.erase(std::string{row.key});
    }
    schedule.set_time(now_ms);
    stores.take_changes([this](std::string_view key, std::optional<std::string_view> value) {
      const auto table = key.substr(0, key.find('/'));
      written_bytes += value.value_or("").size();
      if (const std::string row_key{key.substr(table.size() + 1)}; table == call_table)
        schedule.committed(row_key, std::optional<std::string>{value});
      else if (table == call_retry_table && value)
        schedule.retry_committed(row_key, *value);
    });
    schedule.read_stores(stores);
  }

  /// Stops early once `wanted` records are done. Returns the time that it took.
  std::int64_t run(std::int64_t span_ms, std::int64_t wanted = INT64_MAX) {
    const auto start_ms = now_ms;
    for (commit(); now_ms < start_ms + span_ms && done < wanted;) {
      while (!events.empty() && events.begin()->first <= now_ms)
        events.extract(events.begin()).mapped()();
      for (int round = 0; round < 2; ++round, commit())
        for (const auto& start : schedule.advance(now_ms, limits))
          receive(start);
      work();
      running_max = std::max(running_max, schedule.running());
      if (done < wanted)
        now_ms = std::max(now_ms + 1, std::min({start_ms + span_ms, schedule.due_at_ms().value_or(INT64_MAX),
                                                events.empty() ? INT64_MAX : events.begin()->first}));
    }
    return now_ms - start_ms;
  }

  /// The share of the capacity that the next `count` records get.
  double utilization(std::int64_t count) {
    return static_cast<double>(count * latency_ms)
           / static_cast<double>(workers * run(1'000 * minute_ms, done + count));
  }

  std::int64_t workers = 8;
  std::int64_t queue_max = 2'048;
  std::int64_t latency_ms = 50;
  bool is_steady = false; ///< each request takes exactly `latency_ms`
  service_failure overflow = service_failure::overloaded;
  std::int64_t backends_down = 0;                 ///< of five
  std::optional<service_failure> backend_failure; ///< nothing: they hang
  std::optional<service_failure> outage;
  std::int64_t retry_after_ms = 0;
  std::string response;
  std::string error_text = "error";
  std::int64_t deadline_ms = 10'000 * minute_ms;
  bool delivers = true;
  std::int64_t commits = 0; ///< with outcomes
  call_limits limits;

  std::int64_t requests = 0;
  std::int64_t done = 0;
  std::vector<call_failed> failures;
  std::size_t written_bytes = 0;
  std::size_t running_max = 0;

  random_source random;
  std::uint64_t sequence = 0;
  std::int64_t now_ms = 0;
  std::int64_t busy = 0;
  std::deque<std::pair<task_start, std::int64_t>> queue;
  std::multimap<std::int64_t, std::function<void()>> events;
  state_store stores{1};
  call_schedule schedule{{{"t", {{}, "", "done", {.concurrency = 128, .is_adaptive = true}}}}};
};

} // namespace

CAF_TEST(a service gets most of its capacity around an outage and no good record fails) {
  for (std::uint64_t seed = 0; seed < 36; ++seed) {
    model service{seed};
    service.workers = std::array{1, 3, 12, 40}[seed % 4];
    service.latency_ms = std::array{20, 500, 5'000}[seed / 4 % 3];
    service.queue_max = std::array{2, 20, 2'048}[seed / 12];
    const auto count = 200 + 25 * service.workers;
    std::size_t refusable = 0;
    for (std::int64_t i = 0; i < 2 * count + 150; ++i) {
      service.add("good");
      if (service.random.one_in(50))
        service.add("404"), ++refusable;
      if (service.random.one_in(200))
        service.add("500");
    }
    const auto before = service.utilization(count);
    service.outage = static_cast<service_failure>(service.below(4));
    const auto is_overloaded = service.outage == service_failure::overloaded;
    const auto requests = service.requests;
    const auto outage_ms = service.run(10'000 + service.below(5 * minute_ms));
    const auto probes = service.requests - requests;
    service.outage.reset();
    CAF_CHECK(service.run(minute_ms, service.done + 1) <= 2'010 + 2 * service.latency_ms);
    const auto after = service.utilization(count);
    CAF_MESSAGE("seed " << seed << ": " << before << ", " << probes << " probes, " << after);
    CAF_CHECK(before >= 0.8 && after >= 0.8);
    CAF_CHECK_LESS(probes, 300 + outage_ms / (is_overloaded ? 2'000 : 100));
    service.run(30 * minute_ms);
    CAF_CHECK_EQUAL(service.done, 2 * count + 150);
    CAF_CHECK_EQUAL(service.failures.size(), refusable);
  }
}

CAF_TEST(a fast service gets 2000 records per second and is not swamped when it slows down) {
  model service;
  service.workers = 1'000;
  service.add("good", 8'000);
  CAF_CHECK_LESS(service.run(minute_ms, 6'000), 3'000);
  service.workers = 1;
  service.latency_ms = 500;
  CAF_CHECK_GREATER(service.utilization(1'500), 0.8);
}

CAF_TEST(a run of bad records does not hold up the good ones) {
  for (const auto* bad : {"404", "500", "hang"}) {
    model service;
    const auto hangs = bad == std::string_view{"hang"};
    service.add(bad, hangs ? 10 : 1'000);
    service.add("good", 50);
    CAF_CHECK_LESS(service.run(60 * minute_ms, 50), hangs ? 3 * minute_ms : 10'000);
  }
}

CAF_TEST(the backends that work get most of their capacity) {
  std::uint64_t seed = 0;
  for (const auto down : {1, 2, 3})
    for (const auto& [workers, latency_ms] : {std::pair{2, 50}, {12, 5'000}, {40, 500}}) {
      model service{++seed};
      std::tie(service.workers, service.latency_ms, service.backends_down) = std::tuple{workers, latency_ms, down};
      service.backend_failure = seed % 2 == 0 ? service_failure::error : service_failure::no_response;
      service.add("good", 400 + 50 * workers);
      const auto used = service.utilization(200 + 30 * workers);
      CAF_MESSAGE(down << " down, " << workers << " workers, " << latency_ms << " ms: " << used);
      CAF_CHECK_GREATER(used, 0.8);
    }
}

CAF_TEST(a backend that hangs takes only the places of its own requests) {
  for (const auto& [workers, latency_ms] : {std::pair{1, 200}, {4, 500}, {12, 2'000}}) {
    model service{1};
    std::tie(service.workers, service.latency_ms) = std::pair{workers, latency_ms};
    service.backends_down = 1;
    service.add("good", 1'500);
    CAF_CHECK_GREATER(service.utilization(1'000), 0.8);
  }
}

CAF_TEST(a service that sheds load with 503 is kept busy without a flood) {
  for (const auto workers : {1, 8, 40})
    for (const auto latency_ms : {50, 2'000}) {
      model service{1};
      std::tie(service.workers, service.latency_ms) = std::pair{workers, latency_ms};
      std::tie(service.queue_max, service.overflow) = std::pair{2, service_failure::error};
      service.add("good", 400 + 100 * workers); // so that some are ready while the refused ones back off
      const auto used = service.utilization(200 + 25 * workers);
      CAF_MESSAGE(workers << " workers, " << latency_ms << " ms: " << used << ", " << service.requests << " requests");
      CAF_CHECK(used > 0.8 && service.requests < 7 * service.done);
    }
}

CAF_TEST(a service that is always slow gets most of its capacity) {
  for (const auto is_steady : {true, false})
    for (const auto workers : {1, 2, 20, 100})
      for (const auto latency_ms : {2'000, 12'000}) {
        model service{1};
        std::tie(service.workers, service.latency_ms, service.is_steady) = std::tuple{workers, latency_ms, is_steady};
        service.add("good", 400 + 20 * workers);
        service.run(7 * latency_ms);
        const auto used = service.utilization(200 + 10 * workers);
        CAF_MESSAGE(is_steady << ", " << workers << " workers, " << latency_ms << " ms: " << used);
        CAF_CHECK_GREATER(used, 0.8);
      }
}

CAF_TEST(one slow worker that finishes abandoned requests is not swamped by the first ones) {
  model service;
  std::tie(service.workers, service.latency_ms, service.is_steady) = std::tuple{1, 12'000, true};
  service.add("good", 100);
  const auto used = service.utilization(50);
  CAF_MESSAGE(used << " with " << service.requests << " requests");
  CAF_CHECK_GREATER(used, 0.8);
}

CAF_TEST(a service that becomes slow under any load gets its capacity again) {
  model service;
  service.workers = 100;
  service.is_steady = true;
  service.add("good", 5'000);
  service.run(minute_ms, 2'000);
  service.latency_ms = 12'000;
  service.run(4 * minute_ms);
  CAF_CHECK_GREATER(service.utilization(1'000), 0.8);
}

CAF_TEST(long runs of bad records leave the good ones most of the capacity) {
  for (const auto* bad : {"404", "500"})
    for (const auto& [workers, latency_ms] : {std::pair{1, 50}, {8, 500}, {40, 2'000}}) {
      model service{1};
      std::tie(service.workers, service.latency_ms) = std::pair{workers, latency_ms};
      for (int run = 0; run < 3; ++run) {
        service.add(bad, 300);
        service.add("good", 500);
      }
      const auto used = service.utilization(1'500);
      CAF_MESSAGE(bad << ", " << workers << " workers, " << latency_ms << " ms: " << used);
      CAF_CHECK_GREATER(used, 0.8);
    }
}

CAF_TEST(good records get past bad ones wherever they stand and while a backend is down) {
  for (const auto bad_first : {0, 150, 300})
    for (const auto down : {0, 1})
      for (std::uint64_t seed = 0; seed < 4; ++seed) {
        model service{seed};
        std::tie(service.backends_down, service.backend_failure) = std::pair{down, service_failure::no_response};
        service.add("500", bad_first);
        service.add("good", 50, seed % 2 == 0 ? "" : "key");
        service.add("500", 300 - bad_first);
        const auto backlog_ms = service.run(60 * minute_ms, 50);
        std::int64_t slowest_ms = 0;
        for (int i = 0; i < 20; ++i) {
          service.run(service.below(5'000));
          service.add("good");
          service.add("500", 5);
          slowest_ms = std::max(slowest_ms, service.run(60 * minute_ms, service.done + 1));
        }
        CAF_MESSAGE(bad_first << " first, " << down << " down: " << backlog_ms << " ms, then " << slowest_ms << " ms");
        CAF_CHECK(backlog_ms < 2 * minute_ms && slowest_ms < minute_ms);
      }
}

CAF_TEST(an outage with few waiting records gets one request in two seconds) {
  model service;
  service.outage = service_failure::error;
  service.add("good", 14);
  service.run(10 * minute_ms);
  CAF_CHECK_LESS(service.requests, 320);
}

CAF_TEST(an outage with many waiting records has one commit in two seconds) {
  model service;
  service.outage = service_failure::error;
  service.add("good", 2'000);
  service.run(10 * minute_ms);
  CAF_CHECK_GREATER(service.requests, 5'000);
  CAF_CHECK_LESS(service.commits, 320);
}

CAF_TEST(repeats that keep failing do not delay a new record) {
  model service;
  service.is_steady = true;
  service.add("500", 300);
  service.add("good");
  service.run(minute_ms, 1);
  for (int round = 0; round < 3; ++round) {
    service.add("good", 400); // so that each bad record has had its first attempt
    service.run(minute_ms);
    const auto requests = service.requests;
    service.run(minute_ms + 700);
    CAF_CHECK_LESS(service.requests - requests, 620);
    service.add("good");
    CAF_CHECK_LESS(service.run(minute_ms, service.done + 1), 60);
  }
}

CAF_TEST(a repeat does not wait behind a backlog) {
  for (const auto workers : {1, 8}) {
    model service;
    service.workers = workers;
    service.latency_ms = 500;
    service.add("404");
    service.add("good", 400 * workers); // 200 s of work
    service.run(40'000);
    CAF_CHECK_EQUAL(service.failures.size(), 1U); // by a repeat at the end of its 30 s of grace
  }
}

CAF_TEST(a record that has met a backend that is down does not wait behind a backlog) {
  model service;
  service.latency_ms = 500;
  service.deadline_ms = minute_ms;
  service.backends_down = 1;
  service.backend_failure = service_failure::error;
  service.add("early", 50);
  service.deadline_ms = 10'000 * minute_ms;
  service.run(1); // so that they are the oldest
  service.add("good", 3'200);
  service.run(2 * minute_ms);
  CAF_CHECK(service.failures.empty() && service.done < 3'250);
}

CAF_TEST(a single active key gets past a failing backend and an unknown record) {
  model service;
  service.workers = 1;
  service.latency_ms = 500;
  std::tie(service.backends_down, service.backend_failure) = std::pair{1, service_failure::error};
  service.add("good", 200, "key");
  CAF_CHECK_GREATER(service.utilization(200), 0.8);
  service.backends_down = 0;
  service.add("404", 1, "key");
  service.add("good", 1, "key");
  CAF_CHECK_LESS(service.run(10 * minute_ms, 201), 31'000);
  CAF_CHECK(service.failures.size() == 1 && !service.failures.at(0).may_have_happened);
}

CAF_TEST(no request is sent before the time that the service has named) {
  model service;
  service.outage = service_failure::overloaded;
  service.retry_after_ms = minute_ms;
  service.add("good", 1'000);
  service.run(minute_ms * 3 / 2);
  CAF_CHECK_EQUAL(service.requests, 5 + 1);
}

CAF_TEST(the status of a paused task has the latest error) {
  model service;
  service.outage = service_failure::error;
  service.add("good", 100);
  service.run(10'000);
  service.error_text = "502";
  service.run(2'100);
  instance_status status;
  service.schedule.describe(status);
  CAF_CHECK(status.call_error.starts_with("task t, sending only probes (`troupe actor describe`"));
  CAF_CHECK_EQUAL(status.quoted.call_error, "task t, sending only probes: 502");
}

CAF_TEST(a denied record fails after its grace period) {
  for (const auto& [bad, count, has_others, grace_ms] : {std::tuple{"404", 1, false, minute_ms / 2},
                                                         {"404", 500, false, minute_ms / 2},
                                                         {"404", 1, true, minute_ms / 2},
                                                         {"403", 1, false, 10 * minute_ms},
                                                         {"403", 1, true, minute_ms / 2}}) {
    model service;
    service.add(bad, count);
    service.add("good", has_others ? 20 : 0);
    service.run(grace_ms - 1);
    CAF_CHECK(service.failures.empty());
    service.run(1'000);
    CAF_CHECK(std::ssize(service.failures) == count && !service.failures.at(0).may_have_happened);
  }
}

CAF_TEST(a conflict is retried only while an earlier attempt may be running) {
  for (const auto first : {service_failure::overloaded, service_failure::no_response}) {
    model service;
    service.outage = first;
    service.add("409");
    service.run(50);
    service.outage.reset();
    service.run(9 * minute_ms);
    CAF_CHECK(service.failures.empty() == (first == service_failure::no_response));
    service.run(2 * minute_ms);
    CAF_CHECK(service.failures.at(0).may_have_happened);
  }
}

CAF_TEST(an argument is written once and returned even if its call never had its turn) {
  model service;
  const std::string large(100'000, 'x');
  service.outage = service_failure::error;
  service.deadline_ms = 10 * minute_ms;
  service.add(large, 3, "key");
  service.run(9 * minute_ms);
  CAF_CHECK(service.requests > 20 && service.written_bytes < 310'000 && service.schedule.held_up().calls == 3);
  service.run(2 * minute_ms);
  CAF_CHECK(std::ranges::count(service.failures, large, &call_failed::argument) == 3);
  CAF_CHECK(service.stores.size_bytes() == 0 && service.schedule.held_up().bytes == 0);
}

CAF_TEST(attempts keep to the budget and wait for undelivered results) {
  model service;
  service.limits.attempts = 6;
  service.response.assign(100'000, 'x');
  service.delivers = false;
  service.add("good", 300);
  service.run(1'500);
  CAF_CHECK_EQUAL(std::exchange(service.running_max, 0), 6U);
  service.run(500);
  CAF_CHECK_EQUAL(service.running_max, 1U);
  service.delivers = true;
  service.run(minute_ms);
  CAF_CHECK(service.done == 300 && service.running_max == 6);
}

CAF_TEST(the row with more failed attempts counts after a rollback) {
  const auto row = encode_call({.failed_attempts = 3, .error = "of 0.6.0", .argument = "a"});
  CAF_CHECK(parse_call(row, encode_call({.failed_attempts = 2, .error = "older"})) == parse_call(row));
  const auto merged = parse_call(row, encode_call({.failed_attempts = 4, .error = "newer"}));
  CAF_CHECK(merged.error == "newer" && merged.argument == "a");
}
