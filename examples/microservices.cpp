// Request and reply over topics. Run the service as often as you like; a request waits in its topic while none runs.
//
//     microservices 127.0.0.1:9092 serve
//     microservices 127.0.0.1:9092 ask apple pear
#include <troupe/actor_handler.hpp>
#include <troupe/troupe.hpp>

#include <iostream>
#include <random>

/// The service is a CAF actor. A request names its reply topic in a header, and the reply repeats its id.
caf::behavior price_service(caf::event_based_actor*, const std::map<std::string, std::string>& prices) {
  return {[prices](const troupe::message& request, troupe::context& context) {
    auto found = prices.find(request.key<std::string>());
    const std::string price = found == prices.end() ? "not for sale" : found->second;
    context.send(request.header("reply-to").value_or("price-replies"),
                 {.key = request.key(), .value = price, .headers = {{"request-id", request.header("request-id")}}});
  }};
}

troupe::result<void> serve(const troupe::cluster& cluster) {
  auto service =
      troupe::actor_handler(price_service, std::map<std::string, std::string>{{"apple", "0.40"}, {"pear", "0.55"}});
  return cluster.consume({.group = "prices", .topics = {"price-requests"}}, service).run_until_signal();
}

struct reply_printer {
  std::string id;
  std::set<std::string> pending;
  troupe::admin_client::partition_offsets ends;

  /// Skips the replies that were there before the requests.
  std::int64_t assigned(std::string_view, std::int32_t partition) {
    return ends[troupe::partition_id{partition}].value();
  }

  void operator()(const troupe::message& reply, troupe::context& context) {
    if (reply.header("request-id") == id && pending.erase(reply.key<std::string>()) > 0) // a reply may come twice
      std::cout << reply.key() << ": " << reply.value() << '\n';
    if (pending.empty())
      context.stop();
  }
};

troupe::result<void> ask(const troupe::cluster& cluster, const std::set<std::string>& items) {
  auto ends = troupe::admin_client{cluster}.list_offsets("price-replies", troupe::admin_client::latest);
  if (!ends)
    return troupe::fail(std::move(ends));
  auto id = std::to_string(std::random_device{}());
  auto replies = cluster.consume({.topics = {"price-replies"}}, reply_printer{id, items, *ends});
  troupe::producer producer{cluster};
  for (const auto& item : items)
    producer.send("price-requests", {.key = item, .headers = {{"reply-to", "price-replies"}, {"request-id", id}}});
  return producer.flush().and_then([&] { return replies.wait(std::chrono::seconds{30}); });
}

int main(int argc, char** argv) {
  const std::string_view command = argc > 2 ? argv[2] : "";
  if (command != (argc == 3 ? "serve" : "ask")) {
    std::cerr << "usage: microservices HOST:PORT (serve | ask ITEM...)\n";
    return 2;
  }
  troupe::cluster cluster{argv[1]};
  for (const auto* topic : {"price-requests", "price-replies"})
    if (auto created = troupe::admin_client{cluster}.create_topic({.name = topic, .partitions = 4});
        !created && created.error() != troupe::errc::topic_already_exists)
      return troupe::exit_status(created);
  return troupe::exit_status(command == "serve" ? serve(cluster) : ask(cluster, {argv + 3, argv + argc}));
}
