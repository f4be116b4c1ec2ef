// An application whose counter misbehaves on request. `unruly job SERVERS` runs it as a client, exactly once.
#include <troupe/actor_handler.hpp>
#include <troupe/troupe.hpp>

#include <csignal>
#include <cstdlib>

#include <unistd.h>

int recurse(int depth) { return depth < 0 ? 0 : recurse(depth + 1) + 1; }

/// Ends the process with a signal that it can catch.
void crash_on_request(const troupe::message& input) {
  if (input.value() == "boom")
    std::abort();
  if (input.value() == "overflow")
    recurse(0);
  if (void (*volatile wild)() = nullptr; input.value() == "jump")
    wild();
}

/// Crashes in a continuation, on one of the scheduler's threads.
caf::behavior fragile_actor(caf::event_based_actor* self) {
  const auto echo = self->spawn<caf::linked>([]() -> caf::behavior { return {[](int number) { return number; }}; });
  return {[self, echo](const troupe::message& input, troupe::context& context) {
    auto done = self->make_response_promise();
    self->request(echo, caf::infinite, 1).then([input, done, &context](int /*number*/) mutable {
      crash_on_request(input);
      context.send("out", input.key(), input.value());
      done.deliver(caf::unit);
    });
    return done;
  }};
}

struct unruly_counter {
  void operator()(const troupe::message& input, troupe::context& context) {
    auto& counts = context.store<std::string, int>("counts");
    auto count = counts.get(input.key()).value_or(0) + 1;
    counts.put(input.key(), count);
    context.send("out", input.key(), count);
    while (input.value() == "hang")
      ::pause();
    if (input.value() == "throw")
      throw 42;
    if (input.value() == "crash")
      std::raise(SIGKILL);
    crash_on_request(input);
  }
};

/// Sends one record to each partition of "in" every 20 ms.
struct ticker {
  void start(troupe::context& context) {
    context.every(std::chrono::milliseconds{20}, [](troupe::context& now) {
      for (std::int32_t partition = 0; partition < 3; ++partition)
        now.send("in", {.key = troupe::encoded(partition), .partition = partition});
    });
  }
};

/// A queue worker that sends each delivery count. The first delivery of "crash" kills its process.
void fragile_worker(const troupe::message& input, troupe::context& context) {
  if (input.value() == "crash" && input.delivery_count() == 1)
    std::raise(SIGKILL);
  if (input.value() == "throw" && input.delivery_count() < 3)
    throw std::runtime_error{"not yet"};
  context.send("out", input.value(), input.delivery_count());
}

std::string fragile_task(const std::string& word, const troupe::attempt& /*attempt*/) {
  if (word == "boom")
    std::abort();
  return word;
}

void call_fragile_task(const troupe::message& input, troupe::context& context) {
  if (input.header(troupe::call_header))
    context.send("out", input.key(), input.value());
  else
    context.call("fragile", input.value());
}

int main(int argc, char** argv) {
  const std::string_view command = argc == 3 ? argv[1] : "";
  if (command == "tick")
    return troupe::exit_status(troupe::cluster{argv[2]}.consume({.topics = {"dead"}}, ticker{}).run_until_signal());
  if (command == "work")
    return troupe::exit_status(troupe::cluster{argv[2]}
                                   .work({.group = "workers", .topics = {"in"}, .max_attempts = 4}, fragile_worker)
                                   .run_until_signal());
  if (command == "consumer")
    return troupe::exit_status(troupe::cluster{argv[2]}
                                   .consume({.group = "consumer",
                                             .topics = {"in"},
                                             .until_end = true,
                                             .dead_letter_topic = "dead",
                                             .max_attempts = 2,
                                             .membership = {.group_instance_id = "only"}},
                                            crash_on_request)
                                   .run_until_signal());
  troupe::application program;
  if (const auto* version = std::getenv("UNRULY_VERSION"))
    program.set_version(version);
  if (command != "job")
    return program.add<unruly_counter>("unruly")
        .add("fragile", crash_on_request)
        .add("fragile_actor", troupe::actor_handler(fragile_actor))
        .add("caller", call_fragile_task)
        .add_task("fragile", fragile_task)
        .run(argc, argv);
  const troupe::actor_definition counter{
      .name = "counter", .inputs = {"in"}, .guarantee = troupe::actor_guarantee::exactly_once};
  return troupe::exit_status(troupe::cluster{argv[2]}.run(counter, unruly_counter{}).run_until_signal());
}
