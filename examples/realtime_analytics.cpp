// Counts page views in windows of one second of event time:  realtime_analytics DIRECTORY [SECONDS]
// One actor generates views from a timer. Another keeps the open window in a store, so it survives a restart.
#include <troupe/embedded_node.hpp>
#include <troupe/troupe.hpp>

#include <iostream>
#include <random>

using namespace std::chrono_literals;

constexpr int views_per_tick = 50;
constexpr auto tick = 20ms;

struct visitors {
  long ticks_left;
  std::minstd_rand random{};

  void start(troupe::context& context) {
    context.every(tick, [this](troupe::context& now) {
      constexpr const char* pages[] = {"/home", "/search", "/basket", "/pay"};
      for (int i = 0; i < views_per_tick; ++i)
        now.send("views", "visitor", pages[std::min(random() % 4, random() % 4)]);
      if (--ticks_left == 0)
        now.stop();
    });
  }
};

struct window_counter {
  long expected;
  long seen = 0;

  void operator()(const troupe::message& view, troupe::context& context) {
    auto& window = context.store<std::string, std::int64_t>("window");
    auto& counts = context.store<std::string, std::size_t>("counts");
    auto close_window = [&] {
      std::cout << "second " << *window.get("second") % 3'600;
      counts.for_each([&](const std::string& page, std::size_t count) {
        std::cout << "  " << page << ' ' << count << ' ' << std::string(count / 100, '#');
        counts.erase(page);
      });
      std::cout << std::endl;
    };
    if (auto second = view.timestamp() / 1'000; second > window.get("second")) {
      if (counts.size() > 0)
        close_window();
      window.put("second", second);
    }
    counts.put(view.value(), counts.get(view.value()).value_or(0) + 1);
    if (++seen == expected) {
      close_window();
      std::cout << "counted " << seen << " views\n";
      context.stop();
    }
  }
};

int main(int argc, char** argv) {
  auto ticks = (argc > 2 ? std::strtol(argv[2], nullptr, 10) : 10) * (1s / tick);
  if (argc < 2 || ticks < 1) {
    std::cerr << "usage: realtime_analytics DIRECTORY [SECONDS]\n";
    return 2;
  }
  troupe::embedded_node node{{.data_directory = argv[1]}};
  if (auto started = node.start(); !started)
    return troupe::exit_status(started);
  troupe::cluster cluster{node.access()};
  if (auto topic = troupe::admin_client{cluster}.await_topic("views", true); !topic)
    return troupe::exit_status(troupe::fail(std::move(topic)));
  auto source = cluster.run({.name = "visitors", .outputs = {"views"}}, visitors{ticks});
  auto counter = cluster.run({.name = "windows", .inputs = {"views"}}, window_counter{ticks * views_per_tick});
  return troupe::exit_status(counter.run_until_signal());
}
