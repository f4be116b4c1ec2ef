#define CAF_SUITE stream_hub

#include "caf/test/unit_test.hpp"

#include "tests/unit/actors/http_listener/stream_world.hpp"

using namespace troupe;
using namespace troupe::test;
using troupe::http_listener::event_style;

namespace {

using notice_kind = client::partition_notice::kind;
using client_list = std::vector<model_client*>;

/// One node, whose clients are driven by the test.
struct world {
  explicit world(std::size_t limit_bytes = 64 * limits::mib) : node(topic, limit_bytes) {}

  model_topic topic;
  model_node node;
  http_listener::stream_hub& hub = node.hub;
  std::deque<model_client> clients;

  model_client& subscribe(model_offsets from, std::uint64_t source = 1, std::optional<std::string> key = {},
                          event_style style = event_style::plain) {
    auto& one = clients.emplace_back(topic, from);
    one.source = source;
    one.key = std::move(key);
    one.style = style;
    one.connect(node);
    return one;
  }

  void run(const client_list& readers, int rounds = 200) {
    for (int round = 0; round < rounds; ++round) {
      node.fetch(static_cast<std::size_t>(round % 2));
      for (auto* one : readers)
        one->read(20);
      hub.balance();
    }
  }

  void run_seconds(const client_list& readers, int seconds) {
    for (int second = 0; second < seconds; ++second) {
      run(readers, 10);
      hub.tick();
    }
    run(readers, 2);
  }
};

bool all_have_all(const client_list& clients) { return std::ranges::all_of(clients, &model_client::has_all); }

} // namespace

CAF_TEST(streams of one source share a consumer once they are at the same position) {
  world all;
  all.topic.ends = {50, 30};
  client_list readers{&all.subscribe({50, 30}), &all.subscribe({50, 30}), &all.subscribe({0, 7}),
                      &all.subscribe({50, 30}, 2)};
  all.run(readers);
  CAF_CHECK_EQUAL(all.node.consumers.size(), 2u);
  all.topic.ends = {90, 31};
  all.run(readers);
  CAF_CHECK(all_have_all(readers));
  for (auto* one : readers)
    one->disconnect();
  all.hub.balance();
  CAF_CHECK(all.node.consumers.empty());
}

CAF_TEST(streams that resume together read their backlog about twice) {
  world all;
  all.topic = {.ends = {400, 400}, .value_bytes = 200};
  client_list readers;
  for (std::int64_t i = 0; i < 100; ++i)
    readers.push_back(&all.subscribe({(i * 37 + 200) % 400, (i * 91 + 200) % 400}, 1, "odd"));
  all.run(readers, 60);
  CAF_CHECK(all_have_all(readers));
  CAF_CHECK_LESS(all.node.fetched_bytes, 2 * 800 * 230u);
}

CAF_TEST(a stream does not wait for a reader that is far behind) {
  world all;
  all.topic = {.ends = {100'000, 0}, .value_bytes = 1'000};
  client_list readers{&all.subscribe({0, 0})};
  all.run(readers, 3);
  readers.push_back(&all.subscribe({99'999, 0}));
  all.run(readers, 4);
  CAF_CHECK_EQUAL(readers[1]->records, 1u);
}

CAF_TEST(a stream leaves a reader whose records are larger than estimated) {
  world all;
  all.topic = {.ends = {10'000, 0}, .value_bytes = 10'000};
  client_list readers{&all.subscribe({0, 0}), &all.subscribe({9'999, 0})};
  all.run_seconds(readers, 2);
  CAF_CHECK_EQUAL(readers[1]->records, 1u);
}

CAF_TEST(a stream leaves a reader that cannot read older records) {
  world all;
  all.topic.ends = {1'000, 0};
  all.node.leaders[0].hangs_below = 500;
  client_list readers{&all.subscribe({0, 0}), &all.subscribe({990, 0})};
  all.run_seconds(readers, 5);
  CAF_CHECK(readers[0]->records == 0 && readers[1]->has_all());
}

CAF_TEST(a corrupt batch stops only the streams that need it) {
  world all;
  all.topic.ends = {100, 0};
  all.node.leaders[0].corrupt_at = 30;
  client_list readers{&all.subscribe({0, 0}), &all.subscribe({90, 0})};
  all.run(readers, 12);
  CAF_CHECK(readers[0]->has_ended && readers[0]->records == 30 && readers[0]->last_id.ends_with(".30.0"));
  CAF_CHECK(readers[0]->last_event.find("event: stopped\n") != std::string::npos);
  CAF_CHECK_EQUAL(std::ranges::count(readers[0]->last_event, '\n'), 4);
  CAF_CHECK(!readers[1]->has_ended && readers[1]->has_all());
}

CAF_TEST(a deposed leader does not move a stream backwards) {
  world all;
  all.topic.ends = {101, 0};
  all.node.leaders[0].stale_end = 100;
  auto& one = all.subscribe({101, 0});
  all.run_seconds({&one}, 12);
  CAF_CHECK_EQUAL(all.node.fetched_bytes, 0u);
  all.node.leaders = {};
  all.topic.ends = {102, 0};
  all.run_seconds({&one}, 1);
  CAF_CHECK(one.records == 1 && one.rewinds == 0);
}

CAF_TEST(a position that stays beyond the end is reset even beside a live stream) {
  world all;
  all.topic.ends = {40, 0};
  client_list readers{&all.subscribe({40, 0}), &all.subscribe({100, 0})};
  for (int second = 0; second < 25; ++second) {
    ++all.topic.ends[0];
    all.run_seconds(readers, 1);
    CAF_REQUIRE(second >= 15 || readers[1]->rewinds == 0);
  }
  CAF_CHECK(readers[0]->records == 25 && readers[0]->rewinds == 0);
  CAF_CHECK(readers[1]->records == 65 && readers[1]->rewinds == 1);
}

CAF_TEST(a truncation by leader epochs is a reset at once) {
  world all;
  all.topic.ends = {10, 0};
  auto& one = all.subscribe({0, 0});
  all.run({&one}, 3);
  all.hub.deliver(all.node.consumers.begin()->first,
                  {notice_kind::truncated, "t", partition_id{0}, offset{10}, offset{8}});
  one.read();
  CAF_CHECK(one.last_event.ends_with(".8.0\nevent: reset\ndata: {\"partition\":0,\"from\":10,\"to\":8}\n\n"));
  auto& late = all.subscribe({9, 0});
  late.read(2);
  CAF_CHECK(late.records == 0 && late.rewinds == 0);
}

CAF_TEST(a resumed stream gets the records that have replaced its own whichever reader it finds) {
  // Another stream is behind the loss, within the lost records, at the same offset, or beyond it.
  for (const std::int64_t other_at : {0, 95, 100, 110}) {
    world all;
    all.topic = {.ends = {100, 0}, .epoch_starts = {{1, 0}}};
    auto& one = all.subscribe({0, 0});
    all.run({&one}, 20);
    CAF_REQUIRE(one.last_id.ends_with(".100-1.0"));
    one.disconnect();
    all.hub.balance();
    all.topic.elect(5, 90);
    all.topic.ends[0] = 110;
    auto& other = all.subscribe({other_at, 0});
    other.read();
    one.connect(all.node);
    all.run({&one, &other}, 40);
    CAF_CHECK(one.rewinds == 1 && one.records == 120 && one.last_id.ends_with(".110-5.0"));
    CAF_CHECK(other.rewinds == 0 && other.has_all());
  }
}

CAF_TEST(a loss of records does not move a stream that has read their replacements) {
  world all;
  all.topic = {.ends = {110, 0}, .epoch_starts = {{1, 0}, {5, 90}}};
  auto& old = all.clients.emplace_back(all.topic, model_offsets{100, 0});
  auto& recent = all.clients.emplace_back(all.topic, model_offsets{105, 0});
  old.last_id = topic_id{}.to_string() + ".100-1.0";
  recent.last_id = topic_id{}.to_string() + ".105-5.0";
  for (auto* one : {&old, &recent}) {
    one->connect(all.node);
    one->read();
  }
  all.run({&old, &recent}, 20);
  CAF_CHECK(old.rewinds == 1 && old.records == 20);
  CAF_CHECK(recent.rewinds == 0 && recent.records == 5);
}

CAF_TEST(an open stream that has fallen behind notices lost records) {
  world all;
  all.topic = {.ends = {10, 0}, .value_bytes = 10'000, .epoch_starts = {{1, 0}}};
  auto& stalled = all.subscribe({0, 0});
  all.run({&stalled}, 5);
  all.hub.replace_consumers(1);
  all.topic.elect(2, 6);
  all.topic.ends[0] = 400;
  auto& fast = all.subscribe({0, 0});
  all.run({&fast});
  all.run({&stalled});
  CAF_CHECK(stalled.rewinds == 1 && stalled.records == 404);
}

CAF_TEST(streams that resume after a clean election share their readers and are not reset) {
  world all;
  all.topic = {.ends = {400, 0}, .value_bytes = 200, .epoch_starts = {{1, 0}, {2, 210}}};
  client_list readers;
  for (std::int64_t i = 0; i < 100; ++i) {
    const auto at = 1 + (i * 37 + 200) % 399;
    auto& one = *readers.emplace_back(&all.clients.emplace_back(all.topic, model_offsets{at, 0}));
    one.last_id = topic_id{}.to_string() + '.' + std::to_string(at) + (at > 210 ? "-2.0" : "-1.0");
    one.connect(all.node);
  }
  all.run(readers, 80);
  CAF_CHECK(std::ranges::all_of(readers, [](const auto* one) { return one->has_all() && one->rewinds == 0; }));
  CAF_CHECK_LESS(all.node.fetched_bytes, 2 * 400 * 230u);
  CAF_CHECK_EQUAL(all.node.consumers.size(), 1u);
}

CAF_TEST(a denial stops the streams only if other consumers get it too) {
  world all;
  auto& one = all.subscribe({0, 0});
  int denials = 0;
  for (all.run({&one}, 1); !one.has_ended && denials < 100; all.run_seconds({&one}, 1), ++denials)
    all.hub.deliver(all.node.consumers.begin()->first,
                    {notice_kind::stopped, "t", partition_id{0}, offset{0}, no_offset, {errc::permission_denied, ""}});
  CAF_CHECK_EQUAL(denials, http_listener::stream_reader::refusals_to_believe + 1);
}

CAF_TEST(deleted records are a reset for the streams that lack them) {
  world all;
  all.topic = {.starts = {9, 0}, .ends = {9, 0}};
  client_list readers{&all.subscribe({3, 0}), &all.subscribe({9, 0})};
  all.run(readers, 3);
  CAF_CHECK(readers[0]->last_event.ends_with(".9.0\nevent: reset\ndata: {\"partition\":0,\"from\":3,\"to\":9}\n\n"));
  CAF_CHECK(readers[1]->last_event.ends_with("retry: 1000\n\n"));
}

CAF_TEST(a stalled client holds neither the others nor memory and misses nothing) {
  world all;
  all.topic.value_bytes = 10'000;
  auto& fast = all.subscribe({0, 0});
  auto& stalled = all.subscribe({0, 0});
  stalled.read();
  fast.read();
  all.topic.ends = {500, 500};
  all.run({&fast});
  CAF_CHECK(fast.has_all());
  CAF_CHECK_EQUAL(all.hub.used_bytes(), 0u);
  all.run({&stalled});
  CAF_CHECK(stalled.has_all());
}

CAF_TEST(stalled replays give their memory to a client that reads) {
  world all{2 * limits::mib};
  all.topic = {.ends = {200, 200}, .value_bytes = 10'000};
  for (std::int64_t i = 0; i < 50; ++i) {
    auto& stalled = all.subscribe({i, 0}, static_cast<std::uint64_t>(10 + i));
    for (int round = 0; round < 20 && stalled.records == 0; ++round) {
      all.node.fetch(0);
      stalled.read();
      all.hub.balance();
    }
    CAF_REQUIRE(stalled.records > 0);
    CAF_REQUIRE(all.node.consumers.size() <= 6);
  }
  auto& reading = all.subscribe({100, 0});
  all.run({&reading});
  CAF_CHECK(reading.has_all());
}

CAF_TEST(stalled clients beside prompt ones on other topics do not delay a new stream) {
  world all{2 * limits::mib};
  all.topic.value_bytes = 10'000;
  client_list prompt;
  for (std::uint64_t source = 10; source < 16; ++source) {
    prompt.push_back(&all.subscribe({0, 0}, source));
    all.subscribe({0, 0}, source).read();
    all.run(prompt, 3);
  }
  all.topic.ends = {60, 0};
  all.run(prompt, 20);
  auto& late = all.subscribe({59, 0});
  all.run({&late}, 5);
  CAF_CHECK(all_have_all(prompt) && late.records == 1);
}

CAF_TEST(a new stream does not wait behind those that take turns) {
  world all{2 * limits::mib};
  all.topic = {.ends = {100'000, 0}, .value_bytes = 10'000};
  client_list slow;
  auto round = [&] {
    all.node.fetch(0);
    for (auto* one : slow)
      one->read();
    all.hub.balance();
  };
  for (std::int64_t i = 0; i < 50; ++i)
    slow.push_back(&all.subscribe({i * 1'000, 0}, static_cast<std::uint64_t>(10 + i)));
  for (int i = 0; i < 100; ++i)
    round();
  auto& late = *slow.emplace_back(&all.subscribe({99'999, 0}));
  for (int i = 0; i < 6; ++i)
    round();
  CAF_CHECK_EQUAL(late.records, 1u);
}

CAF_TEST(a large record is held once for all clients) {
  world all{2 * limits::mib};
  all.topic.value_bytes = 200'000;
  client_list readers;
  for (int i = 0; i < 200; ++i)
    readers.push_back(&all.subscribe({0, 0}));
  all.run(readers, 2);
  all.topic.ends = {1, 0};
  all.node.fetch(0);
  std::size_t in_connections = 0;
  for (auto* one : readers) {
    one->read();
    in_connections += one->piece_bytes;
  }
  all.hub.balance();
  CAF_CHECK_LESS(in_connections + all.hub.used_bytes(), 2 * limits::mib);
  all.run(readers, 5);
  CAF_CHECK(all_have_all(readers));
}

CAF_TEST(clients that stall within different large records lose their streams and can resume) {
  world all{limits::mib};
  all.topic = {.ends = {12, 0}, .value_bytes = 300'000, .batch_records = 1};
  client_list stalled;
  for (std::int64_t i = 0; i < 12; ++i) {
    auto& one = *stalled.emplace_back(&all.subscribe({i, 0}, static_cast<std::uint64_t>(10 + i)));
    for (int round = 0; round < 20 && one.piece_bytes < 1'000; ++round) {
      one.read();
      all.run({}, 1);
    }
  }
  all.run({}, 12);
  CAF_CHECK_LESS(all.hub.used_bytes(), 2 * limits::mib);
  stalled[0]->read();
  CAF_REQUIRE(stalled[0]->has_ended);
  stalled[0]->connect(all.node);
  all.run({stalled[0]}, 60);
  CAF_CHECK_EQUAL(stalled[0]->records, 12u);
}

CAF_TEST(a key selects records and a heartbeat carries the position past the others) {
  world all;
  all.topic.ends = {5, 0};
  auto& one = all.subscribe({0, 0}, 1, "odd");
  all.run({&one}, 3);
  CAF_CHECK_EQUAL(one.records, 2u);
  all.run_seconds({&one}, 15);
  CAF_CHECK_EQUAL(one.last_event, "id: " + topic_id{}.to_string() + ".5.0\nretry: 1000\n\n");
}

CAF_TEST(an event source gets the position with data and the id after a large record) {
  world all;
  all.topic = {.ends = {1, 0}, .value_bytes = 20'000};
  auto& one = all.subscribe({0, 0}, 1, {}, event_style::event_source);
  const auto id = "id: " + topic_id{}.to_string();
  one.read();
  CAF_CHECK_EQUAL(one.last_event, id + ".0.0\nevent: position\ndata: {}\nretry: 1000\n\n");
  all.run({&one}, 1);
  CAF_CHECK(one.records == 1 && one.last_event.ends_with("}\n" + id + ".1.0\n\n"));
}

CAF_TEST(records of other keys do not wake a stream) {
  world all;
  auto& one = all.subscribe({0, 0}, 1, "odd");
  auto& other = all.subscribe({0, 0}, 1, "rare");
  all.run({&one, &other}, 1);
  all.topic.ends = {100, 0};
  all.run({&one});
  CAF_CHECK_EQUAL(one.records, 50u);
  one.disconnect();
  all.topic.ends = {200, 70};
  all.run({});
  CAF_CHECK(!other.is_woken);
  all.run_seconds({&other}, 15);
  CAF_CHECK(other.last_id.ends_with(".200.70"));
}

CAF_TEST(a stream that is no longer allowed gets nothing more) {
  world all;
  auto& one = all.subscribe({0, 0});
  all.run({&one}, 1);
  all.node.is_ready = false;
  all.hub.end_disallowed();
  all.topic.ends = {5, 0};
  auto& late = all.subscribe({0, 0});
  all.run({&one, &late}, 3);
  CAF_CHECK(one.has_ended && late.has_ended && one.records + late.records == 0);
}
