#define CAF_SUITE stream_hub

#include "caf/test/unit_test.hpp"

#include "actors/http_listener/stream_hub.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/random.hpp"
#include "runtime/base/strings.hpp"

using namespace troupe;
using namespace troupe::http_listener;

namespace {

using notice_kind = client::partition_notice::kind;

/// A topic of two partitions, the consumers that the hub has opened on it, and the hub's clients.
struct world {
  struct consumer {
    stream_position next;
    bool may_deliver = true;
  };
  struct subscriber {
    stream_hub::stream_id id = 0;
    stream_position start;
    std::array<std::vector<std::int64_t>, 2> offsets{}; ///< of the records that it has got
    std::string last_id{};
    std::string last_piece{};
    bool is_ready = true; ///< it has not been told to wait, or has been woken
    bool has_ended = false;
  };

  explicit world(std::size_t limit_bytes = 64 * limits::mib) : hub(limit_bytes) {}

  std::array<std::int64_t, 2> ends{};
  std::size_t value_bytes = 10;
  bool is_allowed = true;
  std::map<reader_id, consumer> consumers;
  std::deque<subscriber> subscribers;
  stream_hub hub;

  stream_hub::stream_id open(const stream_position& from, std::uint64_t user, std::optional<std::string> key = {}) {
    auto start = [this](reader_id id, const stream_position& position) {
      consumers[id] = {position};
      return std::shared_ptr<void>{nullptr, [this, id](void*) { consumers.erase(id); }};
    };
    return hub.add({user, from, std::move(key), start, [this] { return is_allowed; }});
  }

  subscriber& subscribe(std::vector<std::int64_t> from, std::uint64_t user = 1, std::optional<std::string> key = {}) {
    const stream_position start{{}, std::move(from)};
    return subscribers.emplace_back(subscriber{open(start, user, std::move(key)), start});
  }

  void deliver(std::size_t partition) {
    for (auto& [id, one] : consumers) {
      const auto first = one.next.offsets[partition];
      const auto end = std::min(ends[partition], first + 20);
      if (!one.may_deliver || first == end)
        continue;
      std::vector<client::new_record> records;
      for (auto at = first; at < end; ++at)
        records.push_back(client::make_record(at % 2 ? "odd" : "even", std::string(value_bytes, 'x')));
      one.next.offsets[partition] = end;
      one.may_deliver = false;
      hub.deliver(
          id,
          client::make_batch("t", partition_id{static_cast<std::int32_t>(partition)}, offset{first}, records).value(),
          [&flag = one.may_deliver] { flag = true; });
    }
  }

  /// One piece, as a connection takes it.
  void read(subscriber& one) {
    if (!one.is_ready || one.has_ended)
      return;
    const auto piece = hub.next(one.id);
    if (piece.empty()) {
      one.is_ready = false;
      one.has_ended = !hub.await(one.id, [&one] { one.is_ready = true; });
      return;
    }
    one.last_piece = piece;
    for (const auto line : strings::split(piece, '\n'))
      if (line.starts_with("id: "))
        one.last_id = line.substr(4);
      else if (line.starts_with("data: {\"partition\":") && line.substr(21).starts_with("\"offset\":"))
        one.offsets.at(line[19] == '1').push_back(std::stoll(std::string{line.substr(30, 12)}));
  }

  void run(const std::vector<subscriber*>& readers, int rounds = 200) {
    for (int round = 0; round < rounds; ++round) {
      deliver(static_cast<std::size_t>(round % 2));
      for (auto* one : readers)
        for (int i = 0; i < 20; ++i)
          read(*one);
      hub.balance();
    }
  }

  bool has_all(const subscriber& one) const {
    for (std::size_t partition = 0; partition < 2; ++partition) {
      auto next = one.start.offsets[partition];
      if (!std::ranges::all_of(one.offsets[partition], [&](auto at) { return at == next++; })
          || next != ends[partition])
        return false;
    }
    return true;
  }
};

} // namespace

CAF_TEST(streams of one user share a consumer once they are at the same position) {
  world all;
  all.ends = {50, 30};
  std::vector readers{&all.subscribe({50, 30}), &all.subscribe({50, 30}), &all.subscribe({0, 7}),
                      &all.subscribe({50, 30}, 2)};
  all.run(readers);
  CAF_CHECK_EQUAL(all.consumers.size(), 2u);
  all.ends = {90, 31};
  all.run(readers);
  for (const auto* one : readers) {
    CAF_CHECK(all.has_all(*one));
    all.hub.remove(one->id);
  }
  all.hub.balance();
  CAF_CHECK(all.consumers.empty());
}

CAF_TEST(a stalled client holds neither the others nor memory and misses nothing) {
  world all;
  all.value_bytes = 10'000;
  auto& fast = all.subscribe({0, 0});
  auto& stalled = all.subscribe({0, 0});
  all.read(stalled);
  all.read(fast);
  all.ends = {500, 500};
  all.run({&fast});
  CAF_CHECK(all.has_all(fast));
  CAF_CHECK_EQUAL(all.hub.used_bytes(), 0u);
  all.run({&stalled});
  CAF_CHECK(all.has_all(stalled));
}

CAF_TEST(stalled replays give their memory to a client that reads) {
  world all{2 * limits::mib};
  all.value_bytes = 10'000;
  all.ends = {200, 200};
  for (std::int64_t i = 0; i < 50; ++i) {
    auto& stalled = all.subscribe({i, 0});
    for (int round = 0; round < 20 && stalled.offsets[0].empty(); ++round) {
      all.deliver(0);
      all.read(stalled);
      all.hub.balance();
    }
    CAF_REQUIRE(!stalled.offsets[0].empty());
    CAF_REQUIRE(all.consumers.size() <= 6);
  }
  auto& reading = all.subscribe({100, 0});
  all.run({&reading});
  CAF_CHECK(all.has_all(reading));
}

CAF_TEST(a key selects records and a heartbeat carries the position past the others) {
  world all;
  all.ends = {5, 0};
  auto& one = all.subscribe({0, 0}, 1, "odd");
  all.run({&one}, 3);
  CAF_CHECK_EQUAL(one.offsets[0], (std::vector<std::int64_t>{1, 3}));
  for (int second = 0; second < 15; ++second)
    all.hub.tick();
  all.read(one);
  CAF_CHECK(one.last_id.ends_with(".5.0"));
}

CAF_TEST(a new stream does not wait behind those that take turns) {
  world all{2 * limits::mib};
  all.value_bytes = 10'000;
  all.ends = {100'000, 0};
  std::vector<world::subscriber*> slow;
  auto round = [&] {
    all.deliver(0);
    for (auto* one : slow)
      all.read(*one);
    all.hub.balance();
  };
  for (std::int64_t i = 0; i < 50; ++i)
    slow.push_back(&all.subscribe({i * 1'000, 0}));
  for (int i = 0; i < 100; ++i)
    round();
  auto& late = *slow.emplace_back(&all.subscribe({99'999, 0}));
  for (int i = 0; i < 6; ++i)
    round();
  CAF_CHECK_EQUAL(late.offsets[0].size(), 1u);
}

CAF_TEST(records of other keys do not wake a stream) {
  world all;
  auto& one = all.subscribe({0, 0}, 1, "odd");
  auto& other = all.subscribe({0, 0}, 1, "rare");
  all.run({&one, &other}, 1);
  all.ends = {100, 0};
  all.run({&one});
  CAF_CHECK_EQUAL(one.offsets[0].size(), 50u);
  all.hub.remove(one.id);
  all.ends = {200, 70};
  all.run({});
  CAF_CHECK(!other.is_ready);
  for (int second = 0; second < 15; ++second)
    all.hub.tick();
  all.read(other);
  CAF_CHECK(other.last_id.ends_with(".200.70"));
}

CAF_TEST(lost records and failures are events) {
  world all;
  auto& one = all.subscribe({3, 0});
  all.run({&one}, 1);
  const auto reader = all.consumers.begin()->first;
  all.hub.deliver(reader, {notice_kind::reset, "t", partition_id{0}, offset{3}, offset{9}});
  all.read(one);
  CAF_CHECK(one.last_piece.ends_with(".9.0\nevent: reset\ndata: {\"partition\":0,\"from\":3,\"to\":9}\n\n"));
  all.hub.deliver(reader,
                  {notice_kind::stopped, "t", partition_id{1}, offset{0}, offset{5}, {errc::corrupt, "a\n\nb"}});
  all.read(one);
  CAF_CHECK(one.last_id.ends_with(".9.0"));
  CAF_CHECK_EQUAL(std::ranges::count(one.last_piece, '\n'), 4);
  all.read(one);
  CAF_CHECK(one.has_ended);
}

CAF_TEST(a stream ends when it is no longer allowed) {
  world all;
  auto& one = all.subscribe({0, 0});
  all.run({&one}, 1);
  all.is_allowed = false;
  all.hub.tick();
  all.read(one);
  CAF_CHECK(one.has_ended);
}

CAF_TEST(every client gets every record once whatever the order of events) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    random_source random{seed};
    auto below = [&](std::uint64_t end) { return random.next() % end; };
    world all{(1 + below(8)) * limits::mib};
    all.value_bytes = seed % 2 ? 100 : 15'000;
    std::vector<world::subscriber*> readers;
    for (int step = 0; step < 1'500; ++step) {
      const auto choice = below(100);
      auto* one = readers.empty() ? nullptr : readers[below(1 + below(readers.size()))];
      if (!one || (choice == 0 && readers.size() < 6))
        readers.push_back(&all.subscribe({below(2) ? all.ends[0] : 0, all.ends[1]}, below(2)));
      else if (choice == 1 && !one->last_id.empty()) { // it reconnects
        all.hub.remove(std::exchange(one->id, all.open(parse_event_id(one->last_id).value(), 1)));
        one->is_ready = true;
      } else if (choice < 5)
        all.ends.at(below(2)) += static_cast<std::int64_t>(below(12));
      else if (choice < 25)
        all.deliver(below(2));
      else if (choice < 30)
        all.hub.balance();
      else if (choice < 32)
        all.hub.tick();
      else
        all.read(*one);
    }
    all.run(readers);
    for (const auto* one : readers)
      if (!all.has_all(*one))
        CAF_FAIL("seed " << seed);
    CAF_CHECK_LESS_OR_EQUAL(all.consumers.size(), 2u);
  }
}
