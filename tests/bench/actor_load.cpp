// The actor types of actors.py.
#include <troupe/troupe.hpp>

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

} // namespace

int main(int argc, char** argv) {
  return troupe::application{}.add("counter", count_key).add<slow_counter>("slow_counter").run(argc, argv);
}
