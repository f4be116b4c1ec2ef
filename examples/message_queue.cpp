// A job queue: four workers share one partition, and a slow or failing job holds up no other. Start `work` as often as
// you like. Jobs that cannot be done end up in the topic "factorizers-failed".
//
//     message_queue 127.0.0.1:9092 work
//     message_queue 127.0.0.1:9092 submit 360 1000003 0 twelve
#include <troupe/troupe.hpp>

#include <iostream>
#include <syncstream>

/// Returning accepts the job, once its result is written. An exception would have it retried after a pause.
void factorize(const troupe::message& job, troupe::context& context) {
  auto rest = job.value<std::uint64_t>(); // a value that does not decode is rejected
  if (rest < 2)
    return context.reject();
  std::string factors;
  for (std::uint64_t divisor = 2; divisor <= rest / divisor; ++divisor) {
    for (; rest % divisor == 0 && rest > divisor; rest /= divisor)
      factors += std::to_string(divisor) + " * ";
    if (divisor % 1'000'000 == 0)
      context.renew(); // still making progress: keep the job
  }
  factors += std::to_string(rest);
  context.send("results", job.value(), factors);
  std::osyncstream{std::cout} << "worker " << context.instance() << ": " << job.value() << " = " << factors
                              << std::endl;
}

troupe::result<void> work(const troupe::cluster& cluster) {
  auto workers = cluster.work({.group = "factorizers", .topics = {"jobs"}, .workers = 4}, factorize);
  return workers.run_until_signal();
}

troupe::result<void> submit(const troupe::cluster& cluster, const std::vector<std::string_view>& numbers) {
  troupe::producer producer{cluster};
  for (auto number : numbers)
    producer.send("jobs", {.value = number});
  return producer.flush();
}

int main(int argc, char** argv) {
  if (argc < 3 || std::string_view{argv[2]} != (argc == 3 ? "work" : "submit")) {
    std::cerr << "usage: message_queue HOST:PORT (work | submit NUMBER...)\n";
    return 2;
  }
  troupe::cluster cluster{argv[1]};
  for (const auto* topic : {"jobs", "results"}) {
    auto created = troupe::admin_client{cluster}.create_topic({.name = topic, .partitions = 1});
    if (!created && created.error() != troupe::errc::topic_already_exists)
      return troupe::exit_status(created);
  }
  return troupe::exit_status(argc == 3 ? work(cluster) : submit(cluster, {argv + 3, argv + argc}));
}
