// The actor types of actors.py, builtin_actors.py, keyed_count.py and scripts.py, and a client:
//
//     compare-actor-load MEASUREMENT SERVERS SECONDS
#include "examples/transfers.hpp"

#include <algorithm>
#include <atomic>
#include <iostream>
#include <random>
#include <semaphore>
#include <thread>

#include <re2/re2.h>

namespace {

void count_key(const troupe::message& input, troupe::context& context) {
  auto& counts = context.store<std::string, std::int64_t>("counts");
  auto count = counts.get(input.key()).value_or(0) + 1;
  counts.put(input.key(), count);
  context.send("out", input.key(), count);
}

struct slow_counter {
  static constexpr int concurrency = 64;

  void prepare(const troupe::message&) const { std::this_thread::sleep_for(std::chrono::milliseconds{20}); }
  void operator()(const troupe::message& input, troupe::context& context) { count_key(input, context); }
};

void answer_count(const troupe::message& input, troupe::context& context) {
  context.reply(context.store<std::string, std::int64_t>("counts").update(input.key(), [](auto& count) { ++count; }));
}

struct windowed_counter {
  troupe::windows<std::int64_t> counts{
      "counts", troupe::tumbling{std::chrono::seconds{1}}, {.grace = std::chrono::seconds{5}}};

  void operator()(const troupe::message& order, troupe::context& context) const {
    counts.update(order, context, [&](auto& count) { context.send("order-counts", order.key(), ++count); });
  }
  void closed(const troupe::window&) const {}
};

void join_name(const troupe::message& order, troupe::context& context) {
  context.send("order-counts", order.key(),
               context.table<std::string, std::string>("customers").get(order.key()).value());
}

struct web_request {
  std::int64_t status = 0;
  std::int64_t bytes = 0;
};
TROUPE_JSON(web_request, status, bytes)

void parse_request(const troupe::message& line, troupe::context& context) {
  static const RE2 pattern{context.option("parse").value()};
  std::string path;
  web_request request;
  if (!RE2::PartialMatch({line.value().data(), line.value().size()}, pattern, &path, &request.status, &request.bytes))
    throw troupe::decode_error{"a request", line.value()};
  context.send("out", path, request);
}

struct traffic {
  std::int64_t count = 0;
  std::int64_t sum = 0;
};
TROUPE_JSON(traffic, count, sum)

struct sum_traffic {
  troupe::windows<traffic> seconds{"seconds",
                                   troupe::tumbling{std::chrono::seconds{1}},
                                   {.grace = std::chrono::seconds{5}, .idle = std::chrono::seconds{5}}};

  static troupe::new_key key_of(const troupe::message& input) {
    return {std::to_string(input.value<web_request>().status)};
  }
  void operator()(const troupe::message& input, troupe::context& context) const {
    seconds.update(input, context, [&](traffic& total) {
      total = {total.count + 1, total.sum + input.value<web_request>().bytes};
    });
  }
  static void closed(const troupe::window& done, troupe::context& context) {
    context.send("out", done.key(), done.value());
  }
};

/// Each record adds its value's number of entries, of 10,000 random bytes each.
struct hoarder {
  std::mt19937_64 random{};

  void operator()(const troupe::message& input, troupe::context& context) {
    std::vector<std::uint64_t> words(1'250);
    for (int i = input.value<int>(); i > 0; --i) {
      std::ranges::generate(words, std::ref(random));
      context.store<std::string, std::string>("blobs").put(std::string{input.key()} + "-" + std::to_string(i),
                                                           {reinterpret_cast<const char*>(words.data()), 10'000});
    }
    context.reply(context.store<std::string, std::string>("blobs").size());
  }
};

/// Does what the option `kind` names with each record.
struct store_load {
  troupe::windows<int> minutes{"minutes", troupe::tumbling{std::chrono::minutes{1}}};
  troupe::sessions<int> visits{"visits", std::chrono::seconds{5}, [](int& earlier, int later) { earlier += later; }};

  static troupe::event_time time_of(const troupe::message& input) { return {input.value<std::int64_t>()}; }
  void operator()(const troupe::message& input, troupe::context& context) const {
    const auto& kind = context.options().at("kind");
    auto count = [](int& so_far) { ++so_far; };
    auto& counts = context.store<std::string, int>("counts");
    if (kind == "windows")
      minutes.update(input, context, count);
    else if (kind == "sessions")
      visits.update(input, context, count);
    else if (kind == "timers")
      context.schedule(input.key(), troupe::event_time{time_of(input).ms + 5'000});
    else
      counts.update(input.key(), count);
    if (auto left = 10; kind == "scans")
      counts.scan_from(input.key(), [&](const std::string&, int) { return --left > 0; });
  }
  void closed(const troupe::window& /*done*/) const {}
  void expired(const troupe::timer& /*due*/) const {}
};

/// An empty value is answered at once, "later" never, and "call" after a task of one second.
struct awaiting {
  troupe::pending_reply caller;

  void operator()(const troupe::message& input, troupe::context& context) {
    if (input.header(troupe::call_header))
      context.reply(std::exchange(caller, {}), "");
    else if (!input.value().empty())
      caller = context.reply_later();
    if (input.value() == "call")
      context.call("sleep", 1);
  }
};
TROUPE_JSON(awaiting, caller)

using bench_clock = std::chrono::steady_clock;

template <class Call>
double median_ms(std::chrono::seconds time, const Call& call) {
  std::vector<double> times;
  for (const auto end = bench_clock::now() + time; bench_clock::now() < end;) {
    const auto began = bench_clock::now();
    if (auto outcome = call("key-" + std::to_string(times.size() % 1'000)); !outcome)
      throw std::runtime_error{outcome.error().detail};
    times.push_back(std::chrono::duration<double, std::milli>(bench_clock::now() - began).count());
  }
  std::ranges::sort(times);
  return times[times.size() / 2];
}

/// With 2,000 in flight. With a prefix, each ask has an idempotency key.
double asks_per_second(const troupe::cluster& cluster, std::chrono::seconds time, const std::string& key_prefix) {
  constexpr int in_flight = 2'000;
  std::counting_semaphore<in_flight> room{in_flight};
  std::atomic<int> failures{0};
  std::int64_t asks = 0;
  const auto began = bench_clock::now();
  for (; bench_clock::now() < began + time; ++asks) {
    room.acquire();
    cluster.ask("a", asks % 10'000, "",
                [&](const troupe::result<std::string>& reply) {
                  failures += !reply;
                  room.release();
                },
                {.idempotency_key = key_prefix.empty() ? "" : key_prefix + std::to_string(asks)});
  }
  for (int i = 0; i < in_flight; ++i)
    room.acquire();
  if (failures > 0)
    throw std::runtime_error{"asks have failed"};
  return static_cast<double>(asks) / std::chrono::duration<double>(bench_clock::now() - began).count();
}

/// Prints the median times of an ask and a get in milliseconds, and the asks per second without and with keys.
void measure_calls(const troupe::cluster& cluster, std::chrono::seconds time) {
  std::cout << median_ms(time, [&](const auto& key) { return cluster.ask("a", key, ""); }) << ' '
            << median_ms(time, [&](const auto& key) { return cluster.get("a", key); }) << ' '
            << asks_per_second(cluster, time, "") << ' ' << asks_per_second(cluster, time, "request-") << '\n';
}

/// Prints the median time of a transfer in milliseconds.
void measure_sagas(const troupe::cluster& cluster, std::chrono::seconds time) {
  for (const auto* account : {"ada", "bob"})
    cluster.ask("accounts", account, bank::deposit{1'000'000}).value();
  std::cout << median_ms(time, [&](const auto& key) {
    auto reply = cluster.ask("transfers", key, bank::start{"ada", "bob", 1});
    return reply && *reply != "done" ? troupe::fail(troupe::errc::invalid_record, *reply) : reply;
  }) << '\n';
}

/// Prints the median time of an ask in milliseconds: alone, and beside 10,000 that wait.
void measure_waiting(const troupe::cluster& cluster, std::chrono::seconds time) {
  auto ask = [&](const auto& key) { return cluster.ask("a", key, ""); };
  std::cout << median_ms(time, ask) << ' ';
  for (int i = 0; i < 10'000; ++i)
    cluster.ask("a", i, "later", [](const troupe::result<std::string>&) {}, {.timeout = std::chrono::hours{1}});
  std::this_thread::sleep_for(std::chrono::seconds{2});
  std::cout << median_ms(time, ask) << '\n';
}

struct load_outcome {
  double per_second = 0; ///< replies in the second half of the load
  double drain_s = 0;
};

/// Asks at a fixed rate, with at most `in_flight` asks open.
template <class Value>
load_outcome ask_at_rate(const troupe::cluster& cluster, const char* actor, const Value& value,
                         std::chrono::seconds time, double rate, std::int64_t in_flight = 99'000) {
  std::atomic<std::int64_t> replies{0};
  std::atomic<bool> has_failed{false};
  std::int64_t sent = 0;
  std::int64_t at_half = 0;
  const auto began = bench_clock::now();
  const auto seconds = static_cast<double>(time.count());
  auto elapsed_s = [&] { return std::chrono::duration<double>(bench_clock::now() - began).count(); };
  for (; elapsed_s() < seconds; std::this_thread::sleep_for(std::chrono::milliseconds{1})) {
    for (; static_cast<double>(sent) < rate * elapsed_s() && sent - replies < in_flight; ++sent)
      cluster.ask(actor, sent, value,
                  [&](const troupe::result<std::string>& reply) {
                    has_failed = has_failed || !reply;
                    ++replies;
                  },
                  {.timeout = std::chrono::minutes{1}});
    at_half = elapsed_s() < seconds / 2 ? replies.load() : at_half;
  }
  const auto per_second = static_cast<double>(replies - at_half) * 2 / seconds;
  while (replies < sent)
    std::this_thread::sleep_for(std::chrono::milliseconds{10});
  if (has_failed)
    throw std::runtime_error{"asks have failed"};
  return {per_second, elapsed_s() - seconds};
}

void measure_tasks(const troupe::cluster& cluster, std::chrono::seconds time) {
  const auto [per_second, drain_s] = ask_at_rate(cluster, "a", "call", time, 1'000);
  std::cout << per_second << ' ' << drain_s << '\n';
}

/// Prints the sagas per second with 2,000 in flight and under twice that load, and how long its backlog takes.
void measure_overload(const troupe::cluster& cluster, std::chrono::seconds time) {
  for (const auto* account : {"ada", "bob"})
    cluster.ask(bank::accounts[account], bank::deposit{1'000'000'000}).value();
  const bank::start order{"ada", "bob", 1};
  const auto peak = ask_at_rate(cluster, "transfers", order, time, 1e9, 2'000).per_second;
  const auto [per_second, drain_s] = ask_at_rate(cluster, "transfers", order, time, 2 * peak);
  std::cout << peak << ' ' << per_second << ' ' << drain_s << '\n';
}

void add_total(const troupe::message& input, troupe::context& context) {
  auto order = nlohmann::ordered_json::parse(input.value());
  order["total"] = order.at("count").get<std::int64_t>() * order.at("cents").get<std::int64_t>();
  order.erase("email");
  context.send("out", input.key(), order.dump());
}

struct spending {
  std::int64_t cents = 0;

  void operator()(const troupe::message& input, troupe::context& context);
};
TROUPE_JSON(spending, cents)

void spending::operator()(const troupe::message& input, troupe::context& context) {
  cents += nlohmann::json::parse(input.value()).at("cents").get<std::int64_t>();
  context.send("out", input.key(), *this);
}

} // namespace

int main(int argc, char** argv) {
  const std::map<std::string_view, decltype(&measure_calls)> measurements{{"calls", measure_calls},
                                                                          {"sagas", measure_sagas},
                                                                          {"waiting", measure_waiting},
                                                                          {"tasks", measure_tasks},
                                                                          {"overload", measure_overload}};
  if (argc == 4 && measurements.contains(argv[1])) {
    measurements.at(argv[1])(troupe::cluster{argv[2]}, std::chrono::seconds{troupe::codec<int>::decode(argv[3])});
    return 0;
  }
  return troupe::application{}
      .add_entity<bank::account>("account")
      .add_entity<bank::transfer>("transfer")
      .add_entity<awaiting>("awaiting")
      .add_task("sleep",
                [](int seconds, const troupe::attempt&) { std::this_thread::sleep_for(std::chrono::seconds{seconds}); },
                {.concurrency = 512})
      .add<store_load>("store_load")
      .add("counter", count_key)
      .add<slow_counter>("slow_counter")
      .add("answer_count", answer_count)
      .add<windowed_counter>("windows")
      .add("join", join_name)
      .add("parse_request", parse_request)
      .add<sum_traffic>("sum_traffic")
      .add("add_total", add_total)
      .add_entity<spending>("spending")
      .add<hoarder>("hoarder")
      .run(argc, argv);
}
