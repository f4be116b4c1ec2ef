// Runs the snippets of the manual's pages about actors. house/docs fails if a page differs from this file.
#define CAF_SUITE manual_snippets
#include "caf/test/unit_test.hpp"

#include "examples/transfers.hpp"
#include "tests/integration/worker/shop.hpp"

#include <troupe/actor_handler.hpp>
#include <troupe/check.hpp>
#include <troupe/entity_request.hpp>
#include <troupe/json_codec.hpp>
#include <troupe/test_handler.hpp>

using namespace std::chrono_literals;
using troupe::test::lines;
using troupe::testing::test_handler;

namespace {

struct order {
  std::string product;
  int amount = 0;
};
TROUPE_JSON(order, product, amount)

struct cart {
  int items = 0;
};
TROUPE_JSON(cart, items)

struct wallet {
  std::int64_t balance = 0;

  void operator()(const troupe::message& change, troupe::context& context) {
    auto amount = change.value<std::int64_t>();
    if (balance + amount < 0)
      return context.reply("refused");
    balance += amount;
    context.tell("auditor", change.key(), amount);
    context.reply("ok");
  }
};
TROUPE_JSON(wallet, balance)

struct page_views {
  troupe::windows<std::int64_t> views{
      "views", troupe::tumbling{1min}, {.grace = 10s, .idle = 30s, .late = "late-views"}};

  void operator()(const troupe::message& view, troupe::context& context) {
    views.update(view, context, [](auto& count) { ++count; });
  }
  void closed(const troupe::window& minute, troupe::context& context) {
    context.send("views-per-minute", minute.key(), minute.value());
  }
};

struct timed_views : page_views {
  troupe::event_time time_of(const troupe::message& input) { return {input.value<std::int64_t>()}; }
};

struct paid_orders {
  using payment = int;
  troupe::join<order, payment> pairs{"pairs", 10min, {.grace = 1min}};

  void operator()(const troupe::message& input, troupe::context& context) {
    auto send = [&](const order& one, const payment& /*paid*/) { context.send("paid-orders", input.key(), one); };
    if (input.topic() == "orders")
      pairs.left(input, context, send);
    else
      pairs.right(input, context, send);
  }
};

struct carts_by_product {
  static troupe::new_key key_of(const troupe::message& sale) { return {sale.value<order>().product}; }

  void operator()(const troupe::message& sale, troupe::context& context) const {
    const auto key = sale.key<std::string>();
    const cart value{sale.value<order>().amount};
    auto& carts = context.store<std::string, cart>("carts");
    carts.put(key, value, {.ttl = 24h});
    carts.update(key, [](cart& one) { ++one.items; });
    context.schedule(key, 30min);
    context.unschedule(key);
    context.schedule_named("reminder", 24h);
  }
  void expired(const troupe::timer& due, troupe::context& context) const { context.send("out", due.key(), due.name()); }
  void flush(troupe::context& context) const {
    auto& carts = context.store<std::string, cart>("carts");
    carts.scan("a", "c", [](const std::string& key, const cart& one) {
      CAF_CHECK(key == "apple" && one.items == 3);
    }); // also scan_from, scan_prefix
  }
};

using risk = int;
struct http_response {
  int status;
};
constexpr std::string_view url = "scores";
http_response http_post(std::string_view /*url*/, std::string_view body) { return {body == "down" ? 503 : 200}; }
risk parse(http_response response) { return response.status / 100; }

struct score {
  static constexpr int concurrency = 64;
  risk prepare(const troupe::message& payment) const {
    auto response = http_post(url, payment.value());
    if (response.status == 503)
      throw troupe::retry_later{"the scoring service is down"};
    return parse(response);
  }
  void operator()(const troupe::message& payment, risk found, troupe::context& context) {
    context.send("out", payment.key(), found);
  }
};

struct count_orders {
  static constexpr int version = 2;
  void migrate(int from, troupe::context& context) { context.send("order-counts", "migrated", from); }
  void operator()(const troupe::message& order, troupe::context& context) {
    context.send("order-counts", order.key(), 1);
  }
};

void greet_buyer(const troupe::message& input, troupe::context& context) {
  using customer = std::string;
  const struct { std::string customer; } order{input.key<std::string>()};
  auto buyer = context.table<std::string, customer>("customers").get(order.customer);
  context.send("out", input.key(), buyer.value_or("unknown"));
}

namespace banking {

using bank::account, bank::credit, bank::credited, bank::debit, bank::debited, bank::deposit, bank::start;
constexpr troupe::entity_ref<account> accounts{"accounts"};

struct transfer { // its key is the transfer's id
  using messages = troupe::messages<start, debited, credited>;
  start order;
  troupe::pending_reply caller;

  void operator()(const start& message, troupe::context& context) {
    order = message;
    caller = context.reply_later();
    context.tell("accounts", order.from, debit{order.amount});
  }
  void operator()(const debited&, troupe::context& context) {
    context.tell("accounts", order.to, credit{order.amount});
  }
  void operator()(const credited&, troupe::context& context) {
    context.reply(caller, "done");
    context.delete_entity();
  }
};
TROUPE_JSON(transfer, order, caller)

void charge_ada(const troupe::message& /*input*/, troupe::context& context) {
  context.tell(accounts["ada"], debit{30});
}

caf::behavior biller(caf::event_based_actor* self) {
  return {[self](const troupe::message& bill, troupe::context& context) {
    troupe::request(self, troupe::actor_calls{context}, accounts[bill.key()], deposit{bill.value<std::int64_t>()})
        .then([context, key = bill.key<std::string>()](std::int64_t balance) mutable {
          context.send("statements", key, balance);
        });
  }};
}

} // namespace banking

std::map<std::string, std::string> archive;

bool upload(const std::string& name, const std::string& value) {
  archive[name] = value;
  return true;
}

struct archiver {
  static constexpr bool acts_exactly_once = true;
  static auto& outbox(troupe::context& in) { return in.store<std::int64_t, std::string>("outbox"); }

  void start(troupe::context& in) { committed(in); } // a crash may have skipped it
  void operator()(const troupe::message& input, troupe::context& in) {
    outbox(in).put(in.stored_input().offset(), std::string{input.value()});
  }
  void committed(troupe::context& in) {
    outbox(in).for_each([&](std::int64_t offset, const std::string& value) {
      if (!upload(in.run_id() + "-" + std::to_string(offset), value)) // a repetition has the same name and bytes
        throw troupe::outage{"the archive does not respond"};
      outbox(in).erase(offset);
    });
  }
};

caf::behavior pricer(caf::event_based_actor* self, const caf::actor& prices) {
  return {[self, prices](const troupe::message& item, troupe::context& context) {
    auto done = self->make_response_promise();
    self->request(prices, 5s, item.value<std::string>()).then([context, done](int cents) mutable {
      context.send("quotes", context.key(), cents);
      done.deliver(caf::unit); // this ends the invocation
    });
    return done;
  }};
}

/// An actor whose type and input have its name.
std::string actor_toml(const std::string& name, const std::string& outputs) {
  return "[[topic]]\nname = '" + name + "'\n[[actor]]\nname = '" + name + "'\ntype = '" + name + "'\ninputs = ['" + name
         + "']\nguarantee = 'exactly-once'\noutputs = [" + outputs + "]\n";
}

} // namespace

CAF_TEST(an archiver uploads what is committed) {
  test_handler actor{archiver{}};
  actor.tell("key", "value");
  CAF_CHECK(archive.size() == 1 && archive.begin()->second == "value" && actor.keys("outbox").empty());
}

CAF_TEST(handlers without a cluster) {
  auto wallets = troupe::testing::test_handler::entity<wallet>({.outputs = {"auditor"}});
  CHECK(wallets.ask("ada", 100) == "ok");
  wallets.advance(1h); // fires its timers
  CHECK(wallets.get<wallet>("ada")->balance == 100 && wallets.sent("auditor").size() == 1);

  test_handler views{timed_views{}};
  for (const auto time_ms : {1'000, 2'000, 71'000, 3'000})
    views.tell("/", time_ms);
  CAF_CHECK(views.sent("views-per-minute").at(0).value() == "2" && views.sent("late-views").size() == 1);

  test_handler pairs{paid_orders{}, {.inputs = {"orders", "payments"}}};
  pairs.tell("1", order{"apple", 2});
  pairs.handle("payments", {"1", "80"});
  CAF_CHECK(pairs.sent("paid-orders").at(0).value<order>().amount == 2);

  test_handler carts{carts_by_product{}};
  carts.tell("1", order{"apple", 2});
  CAF_CHECK(carts.get<cart>("apple", "carts").value().items == 3);
  carts.advance(25h);
  CAF_CHECK(carts.sent("out").at(0).value() == "reminder" && !carts.get<cart>("apple", "carts"));

  test_handler scores{score{}};
  scores.tell("1", "80");
  CAF_CHECK(scores.sent("out").at(0).value() == "2");
}

CAF_TEST(a test cluster) {
  const auto toml = "[[node]]\ncount = 3\n[[topic]]\nname = 'order-counts'\n" + actor_toml("orders", "");
  const auto application = troupe::application{}.add<count_orders>("orders");
  troupe::testing::test_cluster cluster{{.topology = toml, .actors = application, .seed = 7}};
  cluster.write("orders", {{"alice", "3 apples"}});
  cluster.kill("n1");
  bool counted = cluster.run_until([&] { return !cluster.records("order-counts").empty(); });
  CAF_CHECK(counted);
}

CAF_TEST(calls of an entity and a table) {
  auto program = troupe::application{}.add_entity<wallet>("wallet");
  troupe::testing::test_cluster nodes{
      {.topology =
           "node = [{count = 1}]\ntopic = [{name = 'in'}, {name = 'audit'}, {name = 'out'}, {name = 'customers'}]",
       .actors = program.add("auditor", greet_buyer)}};
  nodes.write("customers", {{"ada", "UK"}});
  troupe::actor_definition auditor{.name = "auditor", .type = "auditor", .inputs = {"audit"}};
  auditor.tables = {"customers"};
  nodes.define(auditor);
  nodes.define({.name = "wallets", .type = "wallet", .inputs = {"in"}});
  const auto& cluster = nodes.client();
  auto reply = cluster.ask("wallets", "ada", -30);
  auto told = cluster.tell("wallets", "ada", 5);
  CAF_CHECK(reply.value() == "refused" && told && cluster.ask("wallets", "ada", 1));
  auto state = cluster.get<wallet>("wallets", "ada");
  auto range = cluster.scan<std::string, wallet>("wallets", "a", "c");
  CAF_CHECK(state.value().value().balance == 6 && range.value().size() == 1);
  CAF_REQUIRE(nodes.run_until([&] { return !nodes.records("out").empty(); }));
  CAF_CHECK(nodes.records("out").at(0).value() == "UK");
}

CAF_TEST(a saga and continuations of CAF actors) {
  using banking::accounts, bank::deposit, bank::start;
  auto spawn_pricer = [](caf::actor_system& system) {
    return system.spawn(pricer, system.spawn([] { return caf::behavior{[](const std::string&) { return 40; }}; }));
  };
  troupe::testing::test_cluster nodes{
      {.topology = "[[node]]\ncount = 1\n[[topic]]\nname = 'statements'\n[[topic]]\nname = 'quotes'\n"
                   + actor_toml("accounts", "'transfers'") + actor_toml("transfers", "'accounts'")
                   + actor_toml("bills", "") + actor_toml("items", ""),
       .actors = troupe::application{}
                     .add_entity<bank::account>("accounts")
                     .add_entity<banking::transfer>("transfers")
                     .add("bills", troupe::actor_handler(banking::biller))
                     .add("items", troupe::actor_handler_from(spawn_pricer))}};
  const auto& cluster = nodes.client();
  auto balance = cluster.ask(accounts["ada"], deposit{100});
  CAF_CHECK(balance.value() == 100 && cluster.ask(accounts["bob"], deposit{0}));
  const std::string id = "t1";
  auto outcome = cluster.ask("transfers", id, start{"ada", "bob", 30}, {.idempotency_key = id});
  CAF_CHECK(outcome.value() == "done");

  nodes.write("bills", {{"ada", "1"}, {"bob", "2"}, {"ada", "3"}});
  nodes.write("items", {{"a", "apple"}, {"b", "pear"}});
  nodes.advance(3s);
  lines sent;
  for (const auto* topic : {"statements", "quotes"})
    for (const auto& one : nodes.records(topic))
      sent.push_back(one.key<std::string>() + "=" + one.value<std::string>());
  CAF_CHECK_EQUAL(sent, (lines{"ada=71", "bob=32", "ada=74", "a=40", "b=40"}));

  test_handler charges{banking::charge_ada, {.outputs = {"accounts"}}};
  charges.tell("any", "");
  CAF_CHECK(charges.sent("accounts").at(0).value<bank::debit>().amount == 30);
}
