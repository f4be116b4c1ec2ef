#define CAF_SUITE refusals
#include "caf/test/unit_test.hpp"

#include "tests/integration/worker/shop.hpp"
#include "tests/support/check_contains.hpp"

#include <troupe/refusal.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

const std::string refusal_body{"no\n\0\xff", 5};

/// Replies with the count of the key in its store, and that of the calls of this object.
struct picky {
  std::string operator()(const message& input, context& in) {
    auto& counts = in.store<std::string, int>("counts");
    const auto count = counts.get(input.key()).value_or(0) + 1;
    counts.put(input.key(), count);
    in.send("out", input.key(), input.value());
    ++calls;
    if (input.value() == "no")
      troupe::refuse(409, refusal_body);
    if (input.value() == "wrong")
      troupe::refuse(200, "");
    return std::to_string(count) + ' ' + std::to_string(calls);
  }

  int calls = 0;
};

struct picky_shop : shop {
  picky_shop() : shop({picky{}}) {
    place([](auto& definition) { definition.dead_letter_topic = "dead"; });
  }
};

} // namespace

CAF_TEST(a refusal undoes its call and is no failure) {
  picky_shop cluster;
  const ask_options once{.timeout = 20s, .idempotency_key = "once"};
  const auto refused = refusal_in(cluster.client().ask("a", "k", "no", once).error());
  CAF_REQUIRE(refused.has_value());
  CAF_CHECK(refused->status() == 409 && refused->body() == refusal_body);
  CAF_CHECK_EQUAL(cluster.client().ask("a", "k", "yes", once).value(), "1 2");
  CAF_CHECK_EQUAL(cluster.contents("out"), lines{"k=yes"});
  CAF_CHECK_EQUAL(cluster.contents("dead"), lines{});
  CAF_CHECK_EQUAL(cluster.instances("a").at(0).last_error, "");
}

CAF_TEST(a refusal of a record that is no ask is a failure and so is another status) {
  picky_shop cluster;
  cluster.write("in", {{"k", "no"}});
  CAF_REQUIRE(cluster.commits(1));
  CAF_CHECK_EQUAL(cluster.contents("dead"), lines{"k=no"});
  const auto failed = cluster.client().ask("a", "k", "wrong", {20s}).error();
  CHECK_CONTAINS(failed.detail, "must be from 400 to 499");
  CAF_CHECK(!refusal_in(failed));
}

CAF_TEST(a deferred reply can be refused) {
  auto dismiss = [](const message&, context& in) { in.fail_reply(in.reply_later(), ask_refused{410, "gone"}.text()); };
  shop cluster{{dismiss}};
  cluster.place();
  CAF_CHECK_EQUAL(refusal_in(cluster.client().ask("a", "k", "", {20s}).error()).value().status(), 410);
}

CAF_TEST(only the text of a refusal is read as one) {
  CAF_CHECK(ask_refused::parse(ask_refused{404, ""}.text()).value().status() == 404);
  for (const auto* text :
       {"", "refused with status 503: a", "refused with status 4090: a", "a refused with status 409: "})
    CAF_CHECK(!ask_refused::parse(text));
}
