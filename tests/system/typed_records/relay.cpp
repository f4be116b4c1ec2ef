// Actors that add 1,000 to the id of each order. `relay write SERVERS PROPERTIES TOPIC ID` is a producer instead.
#include "tests/system/typed_records/orders.hpp"

#include <troupe/remote_cluster.hpp>
#include <troupe/troupe.hpp>

namespace {

constexpr std::int64_t id_step = 1'000;

template <class Order>
struct relay {
  static constexpr bool stateless = true;

  void operator()(const troupe::message& input, troupe::context& context) const {
    auto order = input.value<Order>();
    if constexpr (std::is_same_v<Order, shop::protobuf_order>)
      order.set_id(order.id() + id_step);
    else
      order.id += id_step;
    context.send(context.outputs().front(), input.key(), order);
  }
};

troupe::result<void> write_order(const std::string& servers, const std::string& path, const char* topic,
                                 const char* id) {
  return troupe::security::read_client_properties(path).and_then([&](const auto& properties) {
    troupe::cluster cluster{troupe::remote::remote_options{.servers = {servers}, .security = properties.security}};
    troupe::producer producer{cluster};
    producer.send(topic, "key", shop::avro_order{.id = std::stoll(id)});
    return producer.flush();
  });
}

} // namespace

int main(int argc, char** argv) {
  if (argc == 6 && std::string_view{argv[1]} == "write")
    return troupe::exit_status(write_order(argv[2], argv[3], argv[4], argv[5]));
  return troupe::application{}
      .add<relay<shop::avro_order>>("avro")
      .add<relay<shop::json_order>>("json")
      .add<relay<shop::protobuf_order>>("protobuf")
      .run(argc, argv);
}
