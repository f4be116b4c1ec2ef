// Transfers between accounts. No money is created or lost, whichever node is killed and when.
//
//     transfers up transfers.toml
//     echo 'alice:{"amount": 100}' | transfers produce credits --key-separator :
//     echo 'alice:{"amount": 30, "to": "bob"}' | transfers produce transfers --key-separator :
//     transfers consume balances --from beginning --isolation read_committed
//
// Two accounts may belong to different instances, so a transfer debits one and sends a credit to the other. The code
// does nothing about failures: guarantee = "exactly-once" in the topology commits the debit and the credit together.
#include <troupe/json_codec.hpp>
#include <troupe/troupe.hpp>

struct payment {
  std::int64_t amount = 0;
  std::string to{};
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(payment, amount, to)

template <>
struct troupe::codec<payment> : troupe::json_codec<payment> {};

struct accounts {
  void operator()(const troupe::message& request, troupe::context& context) {
    auto [amount, to] = request.value<payment>();
    if (amount <= 0)
      throw std::invalid_argument{"the amount must be positive"};
    auto& balances = context.store<std::string, std::int64_t>("balances");
    auto balance = balances.get(request.key()).value_or(0);
    if (request.topic() == "credits") {
      balance += amount;
    } else if (amount <= balance && !to.empty()) {
      balance -= amount;
      context.send("credits", to, payment{amount});
    } else {
      return context.send("declined", request.forwarded());
    }
    balances.put(request.key(), balance);
    context.send("balances", request.key(), balance);
  }
};

int main(int argc, char** argv) { return troupe::application{}.add<accounts>("accounts").run(argc, argv); }
