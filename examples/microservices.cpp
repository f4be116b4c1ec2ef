// A service that the cluster runs, and a client that asks it. A request waits in its topic while no instance runs.
//
//     microservices up microservices.toml
//     microservices ask 127.0.0.1:9092 apple pear
#include <troupe/actor_handler.hpp>
#include <troupe/troupe.hpp>

#include <iostream>

/// The service is a CAF actor. Its prices are the options of its [[actor]].
caf::behavior price_service(caf::event_based_actor*) {
  return {[](const troupe::message& request, troupe::context& context) {
    context.reply(context.option(request.key()).value_or("not for sale"));
  }};
}

troupe::result<void> print_prices(const troupe::cluster& cluster, const std::vector<std::string>& items) {
  for (const auto& item : items) {
    auto price = cluster.ask("prices", item, "");
    if (!price)
      return troupe::fail(std::move(price));
    std::cout << item << ": " << *price << '\n';
  }
  return {};
}

int main(int argc, char** argv) {
  if (argc > 3 && std::string_view{argv[1]} == "ask")
    return troupe::exit_status(print_prices(troupe::cluster{argv[2]}, {argv + 3, argv + argc}));
  return troupe::application{}.add("price_service", troupe::actor_handler(price_service)).run(argc, argv);
}
