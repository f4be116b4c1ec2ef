#include "count_orders.hpp"

int main(int argc, char** argv) {
  return troupe::application{}.set_version("1.0").add<count_orders>("count_orders").run(argc, argv);
}
