// The example's accounts and transfers in a simulated cluster.
#pragma once

#include "examples/transfers.hpp"

#include <troupe/test_cluster.hpp>

#include <cstdlib>

namespace troupe::test {

template <class Account = bank::account>
application bank_program() {
  return application{}.add_entity<Account>("account").template add_entity<bank::transfer>("transfer");
}

class bank_cluster : public testing::test_cluster {
public:
  explicit bank_cluster(int nodes = 1, std::uint64_t seed = 1)
      : test_cluster(
          {.topology = "group_initial_rebalance_delay_ms = 0\nnode = [{count = " + std::to_string(nodes) + R"(}]
            topic = [{name = 'accounts', partitions = 3}, {name = 'transfers', partitions = 2}, {name = 'dead'}])",
           .actors = bank_program(),
           .seed = seed,
           .log_level = std::getenv("TROUPE_TEST_LOG") != nullptr ? std::getenv("TROUPE_TEST_LOG") : "off"}) {
    for (const auto& [type, other] :
         {std::pair<std::string, std::string>{"account", "transfers"}, {"transfer", "accounts"}})
      define(
          {.name = type + "s", .type = type, .inputs = {type + "s"}, .outputs = {other}, .dead_letter_topic = "dead"});
  }

  /// The reply, or the error.
  template <class Message>
  std::string ask(const std::string& actor, const std::string& key, const Message& message,
                  const std::string& once = {}) {
    const auto reply = client().ask(actor, key, message, {std::chrono::minutes{1}, once});
    return reply ? *reply : reply.error().detail;
  }

  std::map<std::string, std::int64_t> balances() {
    const auto accounts =
        client().scan<std::string, bank::account>("accounts", {}, {}, {.timeout = std::chrono::minutes{1}});
    std::map<std::string, std::int64_t> all;
    for (const auto& [name, account] : accounts.value())
      if (!all.emplace(name, account.balance).second)
        throw std::runtime_error{name + " has two states"};
    return all;
  }

  admin_client admin{client()};
};

} // namespace troupe::test
