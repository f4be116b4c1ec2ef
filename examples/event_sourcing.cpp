// An inventory whose only storage is its events. Each run replays them, checks the command, and appends an event.
//
//     event_sourcing DIRECTORY receive apples 10
//     event_sourcing DIRECTORY ship apples 3
//     event_sourcing DIRECTORY show [EVENTS]        the stock now, or after that many events
#include <troupe/boost_codec.hpp>
#include <troupe/embedded_node.hpp>
#include <troupe/troupe.hpp>

#include <iostream>

struct stock_changed {
  std::string reason;
  int quantity = 0;

  void serialize(auto& archive, unsigned /*version*/) { archive& reason& quantity; }
};

template <>
struct troupe::codec<stock_changed> : troupe::boost_codec<stock_changed> {};

using inventory = std::map<std::string, std::int64_t>;

troupe::result<inventory> replay(const troupe::cluster& cluster, std::int64_t events) {
  inventory stock;
  auto apply = [&](const troupe::message& event) {
    if (event.offset() < events)
      stock[std::string{event.key()}] += event.value<stock_changed>().quantity;
  };
  auto job = cluster.consume({.topics = {"stock"}, .until_end = true, .max_restarts = 0}, apply);
  return job.wait().map([&] { return stock; });
}

troupe::result<void> change(const troupe::cluster& cluster, const std::string& item, const stock_changed& event) {
  return replay(cluster, INT64_MAX).and_then([&](inventory stock) -> troupe::result<void> {
    if (stock[item] + event.quantity < 0)
      return troupe::fail(troupe::errc::invalid_argument, "only " + std::to_string(stock[item]) + " in stock");
    troupe::producer producer{cluster};
    producer.send("stock", item, event);
    return producer.flush();
  });
}

void print(const inventory& stock) {
  for (const auto& [item, quantity] : stock)
    std::cout << item << ": " << quantity << '\n';
}

int main(int argc, char** argv) try {
  const std::string command = argc > 2 ? argv[2] : "";
  if (command != "show" && (argc != 5 || (command != "receive" && command != "ship")))
    throw std::invalid_argument{"usage: event_sourcing DIRECTORY (receive|ship ITEM QUANTITY | show [EVENTS])"};
  troupe::embedded_node node{{.data_directory = argv[1]}}; // locks the directory, so there is one writer
  if (auto started = node.start(); !started)
    return troupe::exit_status(started);
  troupe::cluster cluster{node.access()};
  auto created = troupe::admin_client{cluster}.create_topic({.name = "stock", .configs = {{"retention.ms", "-1"}}});
  if (!created && created.error() != troupe::errc::topic_already_exists)
    return troupe::exit_status(created);
  if (command == "show")
    return troupe::exit_status(replay(cluster, argc > 3 ? troupe::codec<int>::decode(argv[3]) : INT64_MAX).map(print));
  const int quantity = troupe::codec<std::uint16_t>::decode(argv[4]);
  return troupe::exit_status(change(cluster, argv[3], {command, command == "ship" ? -quantity : quantity}));
} catch (const std::exception& thrown) {
  std::cerr << thrown.what() << '\n';
  return 2;
}
