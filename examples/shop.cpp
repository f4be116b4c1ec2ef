// A shop: carts that time out, a table of customers, and the revenue of each country by the minute.
// docs/tutorial-shop.md runs it.
#include <troupe/json_codec.hpp>
#include <troupe/troupe.hpp>

using namespace std::chrono_literals;

/// One for each customer. A message is the price of an item in cents, or "pay".
struct cart {
  int items = 0;
  std::int64_t cents = 0;

  void operator()(const troupe::message& command, troupe::context& context) {
    if (command.value() == "pay")
      return pay(command.key(), context);
    ++items;
    cents += command.value<std::uint32_t>();
    context.schedule(command.key(), std::chrono::seconds{context.option<int>("timeout_s").value_or(1'800)});
    context.reply(*this);
  }

  void pay(std::string_view customer, troupe::context& context) {
    const auto country = context.table<std::string, std::string>("customers").get(customer);
    if (!country)
      return context.reply("unknown customer");
    context.tell("revenue", *country, cents);
    context.reply("paid " + std::to_string(cents));
    context.delete_entity();
  }

  void expired(const troupe::timer& timeout, troupe::context& context) {
    context.send("abandoned-carts", timeout.key(), *this);
    context.delete_entity();
  }
};

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(cart, items, cents)
template <>
struct troupe::codec<cart> : troupe::json_codec<cart> {};

struct revenue {
  troupe::windows<std::int64_t> minutes{"minutes", troupe::tumbling{1min}, {.grace = 5s, .idle = 5s}};

  void operator()(const troupe::message& order, troupe::context& context) {
    minutes.update(order, context, [&](auto& cents) { cents += order.value<std::int64_t>(); });
  }

  void closed(const troupe::window& minute, troupe::context& context) {
    context.send("revenue-per-minute", {.key = minute.key(), .value = minute.value(), .timestamp = minute.start()});
  }
};

int main(int argc, char** argv) {
  return troupe::application{}.add_entity<cart>("cart").add<revenue>("revenue").run(argc, argv);
}
