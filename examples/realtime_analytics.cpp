// Counts page views in windows of one second of event time:  realtime_analytics DIRECTORY [SECONDS]
// One actor generates views from a timer. Another counts them; a view that arrives late counts in its own window.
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
        now.send("views", pages[std::min(random() % 4, random() % 4)], "visitor");
      if (--ticks_left == 0)
        now.stop();
    });
  }
};

struct window_counter {
  long expected;
  long counted = 0;
  troupe::windows<std::size_t> views{"views", troupe::tumbling{1s}, {.grace = 500ms, .idle = 1s}};

  void operator()(const troupe::message& view, troupe::context& context) {
    views.update(view, context, [](auto& count) { ++count; });
  }

  void closed(const troupe::window& page, troupe::context& context) {
    const auto count = page.value<std::size_t>();
    std::cout << "second " << page.start() / 1'000 % 3'600 << "  " << page.key() << ' ' << count << ' '
              << std::string(count / 100, '#') << std::endl;
    if ((counted += static_cast<long>(count)) == expected) {
      std::cout << "counted " << counted << " views\n";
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
