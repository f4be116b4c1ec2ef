// The actor type of stateful_test.py.
#include "tests/integration/worker/ledger.hpp"

int main(int argc, char** argv) { return troupe::application{}.add<troupe::test::ledger>("ledger").run(argc, argv); }
