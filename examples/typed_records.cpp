// An actor that reads Avro orders and writes Protobuf invoices, in the schema registry's wire format.
//
//     typed_records up typed_records.toml
#include <troupe/avro_codec.hpp>
#include <troupe/protobuf_codec.hpp>
#include <troupe/troupe.hpp>

#include <invoice.pb.h>

struct order {
  std::string customer;
  std::int64_t cents = 0;
  int quantity = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(order, customer, cents, quantity)

template <>
struct troupe::codec<order> : troupe::avro_codec<order> {
  static constexpr auto schema = R"({"type": "record", "name": "Order", "fields": [
    {"name": "customer", "type": "string"},
    {"name": "cents", "type": "long"},
    {"name": "quantity", "type": "int", "default": 1}]})";
};

template <>
struct troupe::codec<billing::Invoice> : troupe::protobuf_codec<billing::Invoice> {};

struct bill {
  void operator()(const troupe::message& input, troupe::context& context) const {
    auto placed = input.value<order>();
    billing::Invoice invoice;
    invoice.set_customer(placed.customer);
    invoice.set_cents(placed.cents * placed.quantity);
    context.send("invoices", placed.customer, invoice);
  }
};

int main(int argc, char** argv) { return troupe::application{}.add<bill>("bill").run(argc, argv); }
