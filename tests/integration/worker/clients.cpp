#define CAF_SUITE clients
#include "caf/test/unit_test.hpp"

#include "tests/integration/worker/shop.hpp"

#include <troupe/boost_codec.hpp>
#include <troupe/json_codec.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

struct noting {
  lines* seen;
  std::optional<std::int64_t> first{};

  auto assigned(std::string_view topic, std::int32_t partition) const {
    seen->push_back("+" + std::string{topic} + encoded(partition));
    return first;
  }
  void revoked(std::string_view topic, std::int32_t partition) const {
    seen->push_back("-" + std::string{topic} + encoded(partition));
  }
  void operator()(const message& input, context& context) const {
    seen->emplace_back(input.value());
    if (input.value() == "commit")
      context.commit(input);
    if (input.value() == "stop")
      context.stop();
  }
};

lines consumed(shop& cluster, subscription what, std::optional<std::int64_t> first = {}) {
  lines seen;
  what.until_end = true;
  if (auto outcome = cluster.client().consume(std::move(what), noting{&seen, first}).wait(1min); !outcome)
    return {outcome.error().detail};
  return seen;
}

template <class Codec>
bool refuses(std::string_view data) try {
  Codec::decode(data);
  return false;
} catch (const decode_error&) {
  return true;
}

} // namespace

CAF_TEST(a group continues right after the record at which it stopped) {
  shop cluster;
  cluster.write("in", {{"", "1"}, {"", "stop"}, {"", "3"}});
  CAF_CHECK_EQUAL(consumed(cluster, {"a", {"in"}}), (lines{"+in0", "1", "stop", "-in0"}));
  CAF_CHECK_EQUAL(consumed(cluster, {.group = "a", .pattern = "i."}), (lines{"+in0", "3", "-in0"}));
  CAF_CHECK_EQUAL(cluster.committed(), 3);
}

CAF_TEST(offsets are committed by hand or kept by the application) {
  shop cluster;
  cluster.write("in", {{"", "commit"}, {"", "2"}, {"", "3"}});
  const subscription manual{.group = "a", .topics = {"in"}, .commit = commit_policy::manual};
  CAF_CHECK_EQUAL(consumed(cluster, manual), (lines{"+in0", "commit", "2", "3", "-in0"}));
  CAF_CHECK_EQUAL(consumed(cluster, manual, 2), (lines{"+in0", "3", "-in0"}));
  CAF_CHECK_EQUAL(consumed(cluster, {.topics = {"in"}}, 2), (lines{"+in0", "3", "-in0"}));
  CAF_CHECK_EQUAL(cluster.committed(), 1);
}

CAF_TEST(members that come and go handle each record once) {
  for (const auto& assignors :
       {std::vector<client::assignor>{}, {client::range_assignor()}, {client::cooperative_sticky_assignor()}}) {
    shop cluster{{.partitions = 4}};
    std::map<std::string, int> handled;
    std::set<int> members;
    std::deque<job> jobs;
    for (int i = 0; i < 60; ++i) {
      if (i % 20 == 0)
        jobs.push_back(cluster.client().consume(
            {.group = "a", .topics = {"in"}, .membership = {.assignors = assignors, .heartbeat_interval_ms = 500}},
            [&, i](const message& input) { ++handled[input.key<std::string>()], members.insert(i); }));
      if (i == 45)
        jobs.pop_front();
      cluster.write("in", {{encoded(i), ""}});
      cluster.advance(assignors.empty() ? 700ms : 100ms);
    }
    CAF_CHECK(cluster.commits(60));
    CAF_CHECK(handled.size() == 60 && std::ranges::all_of(handled, [](const auto& one) { return one.second == 1; }));
    CAF_CHECK_EQUAL(members.size(), 3u);
  }
}

CAF_TEST(a job ends with the cause of its failure) {
  shop cluster;
  cluster.write("in", {{"x", "boom"}});
  CAF_CHECK_EQUAL(consumed(cluster, {}), lines{"topics: name at least one, or a pattern"});
  CAF_CHECK_EQUAL(consumed(cluster, {"a", {"typo"}}), lines{"topic 'typo' does not exist, or is not authorized"});
  CAF_CHECK(consumed(cluster, {.group = "a", .pattern = "("}).at(0).starts_with("topic_pattern"));
  CAF_CHECK(consumed(cluster, {.group = "a", .pattern = "in|dead", .dead_letter_topic = "dead"})
                .at(0)
                .starts_with("pattern: must not"));
  auto error_of = [](const job& failing) { return failing.wait(1min).error().detail; };
  const auto& client = cluster.client();
  CAF_CHECK(error_of(client.consume({.topics = {"in"}, .max_restarts = 0}, counting{})).find("has no stores")
            != std::string::npos);
  CAF_CHECK_EQUAL(error_of(client.run({.name = "a", .inputs = {"in"}, .max_restarts = 1}, counting{})),
                  "in-0 offset 0: exploded");
  CAF_CHECK(error_of(client.run({.name = "a", .inputs = {"typo"}}, counting{})).starts_with("topic 'typo'"));
  auto misdirect = [](const message& input, context& context) { context.send("typo", input.forwarded()); };
  CAF_CHECK(error_of(client.consume({"a", {"in"}}, misdirect)).starts_with("cannot write to topic 'typo'"));
  CAF_CHECK_EQUAL(cluster.committed(), 0);
}

CAF_TEST(a last flush that fails is retried or reported) {
  struct failing_flush {
    int* flushes;
    void operator()(const message& input, context& context) const {
      if (input.value() == "stop")
        context.stop();
    }
    void flush(context&) const {
      if (++*flushes < 3)
        throw std::runtime_error{"disk full"};
    }
  };
  shop cluster;
  for (const std::string value : {"more", "stop"}) {
    int flushes = 0;
    cluster.write("in", {{"", value}});
    auto outcome = cluster.client()
                       .consume({.group = "a", .topics = {"in"}, .until_end = true}, failing_flush{&flushes})
                       .wait(1min);
    CAF_CHECK(value == "more" ? outcome.has_value() : !outcome && outcome.error().detail == "disk full");
    CAF_CHECK_EQUAL(cluster.committed(), 1);
  }
}

CAF_TEST(stopping an actor reports whether its last commit succeeded) {
  struct buffering {
    bool* has_handled;
    bool fails;
    void operator()(const message&, context&) const { *has_handled = true; }
    void flush(context&) const {
      if (fails && *has_handled)
        throw std::runtime_error{"disk full"};
    }
  };
  auto stopped = [](bool flush_fails, bool broker_dies) {
    auto has_handled = false;
    shop cluster;
    cluster.write("in", {{"x", ""}});
    cluster.actor.commit_interval_ms = 5'000;
    auto running = cluster.client().run(cluster.actor, buffering{&has_handled, flush_fails});
    CAF_REQUIRE(cluster.run_until([&] { return has_handled; }));
    if (broker_dies)
      cluster.kill("n1");
    auto outcome = running.stop();
    return outcome ? std::string{"done"} : outcome.error().detail;
  };
  CAF_CHECK_EQUAL(stopped(false, false), "done");
  CAF_CHECK_EQUAL(stopped(true, false), "disk full");
  CAF_CHECK_EQUAL(stopped(false, true), "instance 0 did not commit before it was stopped");
}

CAF_TEST(one producer writes to many topics and reports each failure once) {
  shop cluster;
  producer writer{cluster.client(), {.buffer_memory_bytes = 4 << 20}};
  std::int64_t next = 0;
  for (std::int64_t i = 0; i < 60; ++i)
    writer.send("in", i, std::string(100'000, 'v'),
                [&, i](const auto& written) { CAF_CHECK(written && written->offset == i && next++ == i); });
  CAF_CHECK_GREATER(next, 0); // send() has waited
  writer.send("out", {.value = "", .headers = {{"h", "1"}, {"h", "2"}}, .timestamp = 1'700'000'000'000});
  writer.send("typo", "k", "v");
  CAF_CHECK(writer.flush().error() == errc::unknown_topic_or_partition);
  CAF_CHECK(writer.flush() && next == 60);
  auto read = cluster.records("out").at(0);
  CAF_CHECK(!read.has_key() && read.has_value() && read.header("h") == "2" && read.timestamp() == 1'700'000'000'000);
  CAF_CHECK(producer(cluster.client(), {.linger_ms = -1}).flush().error().detail.starts_with("linger_ms"));
}

CAF_TEST(codecs return what they encoded and refuse the rest) {
  CAF_CHECK(codec<double>::decode(encoded(0.1)) == 0.1 && codec<bool>::decode(encoded(true)));
  for (const auto* text : {"", "1 ", "1.5", "128", "x"})
    CAF_CHECK(refuses<codec<std::int8_t>>(text));
  CAF_CHECK_EQUAL(json_codec<lines>::decode(json_codec<lines>::encode({"a", "\n"})), (lines{"a", "\n"}));
  CAF_CHECK(refuses<json_codec<lines>>("[1]") && refuses<json_codec<lines>>("["));
  CAF_CHECK(refuses<codec<nlohmann::json>>(std::string(100'000, '[') + std::string(100'000, ']')));
  CAF_CHECK_EQUAL(boost_codec<std::string>::decode(boost_codec<std::string>::encode("a b")), "a b");
  CAF_CHECK(refuses<boost_codec<int>>("99999999999") && refuses<boost_codec<int>>("22 serialization::archive 18 x"));
}
