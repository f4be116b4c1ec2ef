#define CAF_SUITE saga_runs
#include "caf/test/unit_test.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "actors/operations/actor/actor_moves.hpp"
#include "runtime/base/crc32c.hpp"
#include "runtime/base/random.hpp"
#include "tests/integration/worker/bank.hpp"
#include "tests/support/seeds.hpp"

#include <troupe/cluster_access.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t bank_accounts = 9;

struct migrated_account : bank::account {
  static constexpr int version = 2;

  /// Fails on rows that it has migrated before, which would block their instance.
  static void migrate(int /*from*/, context& in) {
    auto& rows = in.store<std::string, nlohmann::json>("state");
    rows.for_each([&](const std::string& key, nlohmann::json row) {
      if (!row.emplace("is_migrated", true).second)
        throw std::logic_error{"migrated twice"};
      rows.put(key, row);
    });
  }
};
TROUPE_JSON(migrated_account, is_open, balance)

struct killed_command {};

/// Deposits and transfers with retries, while nodes fail and the actors are rescaled, renamed and upgraded. The model
/// knows only the deposits and the replies.
class saga_run {
public:
  explicit saga_run(std::uint64_t seed) : random_(seed), cluster_(3, seed) {
    const std::array changes{&saga_run::rescale_accounts, &saga_run::rescale_transfers, &saga_run::rename_transfers,
                             &saga_run::roll_out};
    for (std::size_t round = 0; round < changes.size(); ++round) {
      load();
      inject_fault();
      load();
      (this->*changes[(seed + round) % changes.size()])();
    }
    load();
    check();
  }

private:
  struct payment {
    bank::start order;
    std::optional<std::string> outcome{};
  };

  std::string any_account() { return "account-" + encoded(random_.below(bank_accounts)); }

  /// As Kafka's Java client does, or by one of two other hashes.
  std::int32_t any_partitioner(const std::string& key) {
    const std::array hashes{std::size_t{crc32c(key)}, std::hash<std::string>{}(key)};
    const auto choice = random_.below(hashes.size() + 1);
    return choice == hashes.size() ? -1 : static_cast<std::int32_t>(hashes[choice] % 3);
  }

  void send_deposit(std::size_t number) {
    const auto& [account, amount] = deposits_[number];
    writer_.send("accounts", {.key = account,
                              .value = encoded(bank::deposit{amount}),
                              .headers = {{type_header, "deposit"}, {idempotency_header, encoded(number)}},
                              .partition = any_partitioner(account)});
  }

  void send_transfer(std::size_t number) {
    const auto id = "t-" + encoded(number);
    if (random_.one_in(3))
      return writer_.send("transfers", {.key = id,
                                        .value = encoded(payments_[number].order),
                                        .headers = {{type_header, "start"}, {idempotency_header, id}},
                                        .partition = static_cast<std::int32_t>(random_.below(2))});
    cluster_.client().ask(transfers_, id, payments_[number].order,
                          [this, number](const result<std::string>& reply) {
                            if (reply)
                              note_outcome(number, *reply);
                          },
                          {.idempotency_key = id});
  }

  void note_outcome(std::size_t number, const std::string& outcome) {
    has_two_outcomes_ |= std::exchange(payments_[number].outcome, outcome).value_or(outcome) != outcome;
  }

  void load() {
    for (auto count = 3 + random_.below(10); count > 0; --count) {
      deposits_.emplace_back(any_account(), 1 + random_.below(50));
      payments_.push_back({{any_account(), any_account(), static_cast<std::int64_t>(1 + random_.below(60))}});
      for (const auto number : {deposits_.size() - 1, std::size_t{random_.below(deposits_.size())}}) {
        send_deposit(number);
        send_transfer(number);
      }
      cluster_.advance(std::chrono::milliseconds{random_.below(40)});
    }
  }

  void inject_fault() {
    const auto node = cluster_.nodes()[random_.below(3)];
    const std::array faults{&bank_cluster::kill, &bank_cluster::power_cut, &bank_cluster::freeze};
    (cluster_.*faults[random_.below(faults.size())])(node);
    cluster_.advance(std::chrono::milliseconds{random_.below(4'000)});
    cluster_.heal();
    cluster_.start(node);
  }

  /// Kills the command twice, at any of its waits. An operator then resumes the actor too early, or a node fails.
  void interrupt_and_repeat(const std::string& actor, const std::function<result<void>(admin_client&)>& command) {
    for (int attempt = 0;; ++attempt) {
      auto access = cluster_.client().access();
      auto waits = attempt < 2 ? 1 + random_.below(110) : UINT64_MAX; // a command has about 100
      access.run_until = [&waits, wait = access.run_until](const auto& done, auto limit) {
        if (--waits == 0)
          throw killed_command{};
        return wait(done, limit);
      };
      try {
        admin_client admin{access};
        const auto done = command(admin);
        if (done)
          return;
        CAF_MESSAGE(done.error().detail);
        CAF_REQUIRE_LESS(attempt, 5);
      } catch (const killed_command&) {
        if (random_.one_in(2))
          (void)admin_requests::control_actor(cluster_.admin, actor, admin_requests::actor_control::resume);
        else
          inject_fault();
        cluster_.advance(std::chrono::milliseconds{random_.below(1'500)});
        load();
      }
    }
  }

  void resume(const std::string& actor) {
    CAF_REQUIRE(admin_requests::control_actor(cluster_.admin, actor, admin_requests::actor_control::resume));
  }

  void rescale(const std::string& actor, std::int32_t instances) {
    interrupt_and_repeat(actor, [&](admin_client& admin) {
      return operations::rescale_actor(admin, actor, {instances}).transform([](const auto&) {});
    });
    resume(actor);
  }
  void rescale_accounts() { rescale("accounts", 5); }
  void rescale_transfers() { rescale(transfers_, 3); }

  void rename_transfers() {
    interrupt_and_repeat(transfers_, [&](admin_client& admin) {
      const auto done = operations::rename_actor(admin, "transfers", "payments");
      return done || !admin_requests::find_actor(admin, "transfers") ? result<void>{} : done.transform([](bool) {});
    });
    resume(transfers_ = "payments");
  }

  void roll_out() {
    for (const auto& node : cluster_.nodes()) {
      cluster_.upgrade(node, bank_program<migrated_account>());
      load();
      inject_fault();
    }
    check_liveness("accounts");
  }

  void check_liveness(const std::string& actor) {
    const auto input = actor == "accounts" ? actor : "transfers";
    CAF_REQUIRE(cluster_.run_until(
        [&] {
          const auto all = cluster_.instances(actor);
          return all.size() == cluster_.admin.describe_topic(input).value().partitions.size()
                 && std::ranges::all_of(all, [](const auto& one) { return one.state == instance_state::running; });
        },
        2min));
  }

  void check() {
    CAF_REQUIRE(writer_.flush());
    std::map<std::string, std::int64_t> expected;
    for (const auto& [account, amount] : deposits_)
      expected[account] += amount;
    for (std::size_t number = 0; number < payments_.size(); ++number) {
      const auto id = "t-" + encoded(number);
      const auto order = payments_[number].order;
      note_outcome(number, cluster_.ask(transfers_, id, order, id));
      const auto& outcome = *payments_[number].outcome;
      CAF_REQUIRE(outcome == "done" || outcome == "insufficient funds" || outcome == "no such account"
                  || outcome == "timed out");
      if (outcome == "done") {
        expected[order.from] -= order.amount;
        expected[order.to] += order.amount;
      }
    }
    check_liveness("accounts");
    check_liveness(transfers_);
    cluster_.advance(20s);
    CAF_REQUIRE(!has_two_outcomes_);
    CAF_REQUIRE(cluster_.client().scan(transfers_).value().empty());
    CAF_REQUIRE_EQUAL(cluster_.balances(), expected);
    CAF_REQUIRE(cluster_.records("dead").empty());
  }

  random_source random_;
  std::vector<std::pair<std::string, std::int64_t>> deposits_;
  std::vector<payment> payments_;
  bool has_two_outcomes_ = false;
  bank_cluster cluster_;
  producer writer_{cluster_.client()};
  std::string transfers_ = "transfers";
};

} // namespace

CAF_TEST(money is conserved and every request takes effect once) {
  seed_watch watch;
  for (auto seed = first_seed(); seed <= seeds_wanted(8); ++seed) {
    watch.begins(seed);
    const saga_run run{seed};
  }
}
