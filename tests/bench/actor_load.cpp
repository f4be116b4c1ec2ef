// The actor types of actors.py and keyed_count.py, and a client:  compare-actor-load calls SERVERS SECONDS
#include <troupe/troupe.hpp>

#include <algorithm>
#include <atomic>
#include <iostream>
#include <random>
#include <semaphore>
#include <thread>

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

/// Prints the median times of an ask and a get in milliseconds, and the asks per second with 2,000 in flight.
int measure_calls(const troupe::cluster& cluster, std::chrono::seconds time) {
  constexpr int in_flight = 2'000;
  std::cout << median_ms(time, [&](const auto& key) { return cluster.ask("a", key, ""); }) << ' '
            << median_ms(time, [&](const auto& key) { return cluster.get("a", key); }) << ' ';
  std::counting_semaphore<in_flight> room{in_flight};
  std::atomic<int> failures{0};
  std::int64_t asks = 0;
  const auto began = bench_clock::now();
  for (; bench_clock::now() < began + time; ++asks) {
    room.acquire();
    cluster.ask("a", asks % 10'000, "", [&](const troupe::result<std::string>& reply) {
      failures += !reply;
      room.release();
    });
  }
  for (int i = 0; i < in_flight; ++i)
    room.acquire();
  std::cout << static_cast<double>(asks) / std::chrono::duration<double>(bench_clock::now() - began).count() << '\n';
  return failures > 0;
}

} // namespace

int main(int argc, char** argv) {
  if (argc == 4 && std::string_view{argv[1]} == "calls")
    return measure_calls(troupe::cluster{argv[2]}, std::chrono::seconds{troupe::codec<int>::decode(argv[3])});
  return troupe::application{}
      .add("counter", count_key)
      .add<slow_counter>("slow_counter")
      .add("answer_count", answer_count)
      .add<windowed_counter>("windows")
      .add("join", join_name)
      .add<hoarder>("hoarder")
      .run(argc, argv);
}
