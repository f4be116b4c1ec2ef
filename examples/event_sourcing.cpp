// An inventory with one entity for each item. A command is checked against the item's state; if it is accepted, the new
// state and its event commit together. Other services rebuild any view from the events.
//
//     event_sourcing up event_sourcing.toml
//     event_sourcing actor ask stock apples 10        receives 10
//     event_sourcing actor ask stock apples -- -3     ships 3
//     event_sourcing consume stock-events --from beginning
#include <troupe/boost_codec.hpp>
#include <troupe/troupe.hpp>

struct item {
  std::int64_t in_stock = 0;
  std::int64_t events = 0;

  void operator()(const troupe::message& command, troupe::context& context) {
    const std::int64_t quantity = command.value<std::int32_t>();
    if (in_stock + quantity < 0)
      return context.reply("only " + std::to_string(in_stock) + " in stock");
    in_stock += quantity;
    const auto event = (quantity < 0 ? "shipped " : "received ") + std::to_string(std::abs(quantity));
    context.send("stock-events", command.key(), "#" + std::to_string(++events) + " " + event);
    context.reply(std::to_string(in_stock) + " in stock");
  }

  void serialize(auto& archive, unsigned /*version*/) { archive& in_stock& events; }
};

template <>
struct troupe::codec<item> : troupe::boost_codec<item> {};

int main(int argc, char** argv) { return troupe::application{}.add_entity<item>("item").run(argc, argv); }
