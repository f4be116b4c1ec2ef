// An application whose handlers block, for threads_test.py.
#include <troupe/troupe.hpp>

#include <atomic>
#include <cstdlib>
#include <thread>

#include <unistd.h>

namespace {

using namespace std::chrono_literals;

/// Blocks until `count` calls have arrived, so it returns only if they overlap.
void meet(std::atomic<int>& arrived, int count) {
  for (++arrived; arrived < count;)
    std::this_thread::sleep_for(1ms);
}

/// Counts by key, after a call that does what the value says.
struct caller {
  static constexpr int concurrency = 8;

  std::string prepare(const troupe::message& input) const {
    static std::atomic<int> running{0}, met{0}, refusals{0}, charges{0};
    if (input.value() == "charge")
      return "charge-" + std::to_string(++charges);
    const auto is_within_limit = ++running <= concurrency;
    if (input.value() == "meet")
      meet(met, concurrency);
    std::this_thread::sleep_for(std::chrono::milliseconds{input.offset() * 7 % 10}); // so they return out of order
    --running;
    while (input.value() == "hang")
      ::pause();
    if (input.value() == "slow")
      std::this_thread::sleep_for(300ms);
    if (input.value() == "boom")
      std::abort();
    if (input.value() == "throw")
      throw std::runtime_error{"exploded"};
    if (input.value() == "busy" && ++refusals <= 5)
      throw troupe::retry_later{"503"};
    return is_within_limit ? std::to_string(input.offset()) : "too many calls";
  }

  void operator()(const troupe::message& input, const std::string& prepared, troupe::context& context) {
    if (!context.has_stores())
      return context.send("out", prepared, input.delivery_count());
    auto& counts = context.store<std::string, int>("counts");
    auto count = counts.get(input.key()).value_or(0) + 1;
    counts.put(input.key(), count);
    context.send("out", prepared, count);
  }
};

struct crowd {
  static constexpr int concurrency = 12;

  static void prepare(const troupe::message& /*input*/) {
    static std::atomic<int> met{0};
    meet(met, concurrency);
  }
};

/// Each instance blocks until all of them do.
struct gatherer {
  static constexpr bool stateless = true;

  void start(troupe::context& context) {
    static std::atomic<int> met{0};
    if (auto all = context.option<int>("meet"))
      meet(met, *all);
  }
  void operator()(const troupe::message&) {}
};

} // namespace

int main(int argc, char** argv) {
  return troupe::application{}.add<caller>("caller").add<crowd>("crowd").add<gatherer>("gatherer").run(argc, argv);
}
