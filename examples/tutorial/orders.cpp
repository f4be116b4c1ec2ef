#include "count_orders.hpp"

int main(int argc, char** argv) { return troupe::application{}.add<count_orders>("count_orders").run(argc, argv); }
