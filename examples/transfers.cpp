// Transfers between accounts. No money is created or lost, whichever node is killed and when.
//
//     transfers up transfers.toml
//     transfers actor ask accounts alice --type deposit '{"amount": 100}'
//     transfers actor ask accounts bob --type deposit '{"amount": 0}'
//     transfers actor ask transfers t1 --type start --idempotency-key t1 '{"from": "alice", "to": "bob", "amount": 30}'
//     transfers actor get accounts
//
// The saga is in transfers.hpp. It does nothing about failures: each step commits together with what it tells.
// The idempotency key makes it safe to repeat the ask.
#include "transfers.hpp"

int main(int argc, char** argv) {
  return troupe::application{}
      .add_entity<bank::account>("account")
      .add_entity<bank::transfer>("transfer")
      .run(argc, argv);
}
