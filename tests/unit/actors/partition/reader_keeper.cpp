#define CAF_SUITE reader_keeper
#include "caf/test/dsl.hpp"

#include "actors/storage/reader.hpp"
#include "actors/storage/reader_keeper.hpp"
#include "runtime/simulated/simulated_file_system.hpp"
#include "runtime/storage/segment/segment_files.hpp"
#include "tests/unit/runtime/storage/log/log_workshop.hpp"

#include <algorithm>

using namespace troupe;

namespace {

/// What the stand-in for a reader dies of.
constexpr std::uint64_t poison = 13;

/// Answers each order with its own tag, and dies of one.
reader_actor::behavior_type mortal_reader(reader_actor::pointer self, reader_keeper_actor keeper) {
  auto serve = [self, keeper](request_tag tag, auto reply, const partition_client& to) {
    if (tag.request == poison) {
      self->quit(caf::sec::runtime_error);
      return;
    }
    reply.tag = tag;
    self->send(to, std::move(reply));
    self->send(keeper, order_done{});
  };
  self->monitor(keeper);
  self->set_down_handler([self](const caf::down_msg& down) { self->quit(down.reason); });
  return {
      [serve](read_order& o) { serve(o.reply.tag, o.reply, o.reply_to); },
      [serve](search_order& o) { serve(o.tag, list_offset_reply{}, o.reply_to); },
      [serve](const stamp_order& o) { serve(o.tag, list_offset_reply{}, o.reply_to); },
      [](const check_order&) {},
      [](const partitions_forgotten&) {},
  };
}

struct answers {
  std::vector<std::pair<std::uint64_t, errc>> all;
};

partition_client::behavior_type listener(partition_client::stateful_pointer<answers> self) {
  auto note = [self](const auto& reply) { self->state.all.emplace_back(reply.tag.request, reply.code); };
  return {
      [](const append_reply&) {},    [note](const fetch_reply& r) { note(r); },
      [](const fetch_wakeup&) {},    [note](const list_offset_reply& r) { note(r); },
      [](const epoch_end_reply&) {},
  };
}

struct fixture : test_coordinator_fixture<> {
  system_clock clock;
  supervision_log_ptr supervision = std::make_shared<supervision_log>(clock);

  fixture() {
    client = sys.spawn(listener);
    keeper = sys.spawn(reader_keeper, make_reader{[this](reader_keeper_actor to) {
                         ++readers;
                         last = sys.spawn(mortal_reader, std::move(to));
                         return last;
                       }},
                       supervision);
    run();
  }
  ~fixture() {
    caf::anon_send_exit(keeper, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(client, caf::exit_reason::user_shutdown);
    run();
  }

  void read(std::uint64_t number) {
    fetch_reply reply;
    reply.tag.request = number;
    caf::anon_send(keeper, read_order{{}, std::move(reply), client});
  }
  void search(std::uint64_t number) { caf::anon_send(keeper, search_order{{}, {number, 0}, client, {}}); }
  void stamp(std::uint64_t number) {
    caf::anon_send(keeper, stamp_order{.read = {}, .tag = {number, 0}, .reply_to = client});
  }

  const std::vector<std::pair<std::uint64_t, errc>>& heard() {
    return caf::actor_cast<partition_client::stateful_pointer<answers>>(client)->state.all;
  }

  partition_client client;
  reader_keeper_actor keeper;
  reader_actor last;
  int readers = 0;
};

using heard_list = std::vector<std::pair<std::uint64_t, errc>>;

} // namespace

CAF_TEST_FIXTURE_SCOPE(reader_keeper_tests, fixture)

CAF_TEST(orders are answered in their order) {
  read(1);
  search(2);
  stamp(3);
  run();
  CAF_CHECK(heard() == (heard_list{{1, errc::none}, {2, errc::none}, {3, errc::none}}));
  CAF_CHECK_EQUAL(readers, 1);
}

CAF_TEST(the order that kills the reader is answered with an error and all others by the next reader) {
  read(1);
  read(poison);
  read(2);
  search(3);
  run();
  CAF_CHECK_EQUAL(readers, 2);
  CAF_CHECK_EQUAL(supervision->count().restarts, 1u);
  CAF_CHECK_EQUAL(supervision->events(10).size(), 2u);
  CAF_CHECK(heard() == (heard_list{{1, errc::none}, {poison, errc::io_error}, {2, errc::none}, {3, errc::none}}));
}

CAF_TEST(each kind of order that kills is answered) {
  search(poison);
  stamp(poison);
  read(poison);
  read(4);
  run();
  CAF_CHECK_EQUAL(readers, 4);
  CAF_CHECK(
      heard()
      == (heard_list{{poison, errc::io_error}, {poison, errc::io_error}, {poison, errc::io_error}, {4, errc::none}}));
}

CAF_TEST(a reader that was ended from outside is replaced after a while and orders wait for it) {
  caf::anon_send_exit(last, caf::exit_reason::kill);
  while (sched.try_run_once()) {
  }
  CAF_CHECK_EQUAL(readers, 1);
  read(1);
  while (sched.try_run_once()) {
  }
  CAF_CHECK(heard().empty());
  run();
  CAF_CHECK_EQUAL(readers, 2);
  CAF_CHECK(heard() == (heard_list{{1, errc::none}}));
}

CAF_TEST(partitions are spread over readers that fail independently) {
  caf::anon_send_exit(keeper, caf::exit_reason::user_shutdown);
  std::vector<reader_actor> started;
  make_reader make = [&](reader_keeper_actor to) { return started.emplace_back(sys.spawn(mortal_reader, to)); };
  keeper = sys.spawn(reader_pool, make, supervision, std::size_t{2});
  run();
  CAF_CHECK_EQUAL(started.size(), 1u);
  for (std::uint64_t number : {poison, poison + 1, poison + 2, poison + 3}) {
    read_order order{{}, {}, client};
    order.reply.tag.request = number;
    order.read.partition.partition = partition_id{static_cast<std::int32_t>(number)};
    caf::anon_send(keeper, order);
  }
  sched.run();
  CAF_CHECK(
      std::ranges::is_permutation(heard(), heard_list{{poison, errc::io_error}, {14, errc::none}, {16, errc::none}}));
  run();
  CAF_CHECK_EQUAL(started.size(), 3u);
  CAF_CHECK(heard().size() == 4 && heard().back() == std::pair(poison + 2, errc::none));
}

CAF_TEST(what a request may not send any more is not read) {
  test::simulated_file_system files{1};
  auto one = sys.spawn(reader, &files, storage::segment_reader_options{}, keeper, std::make_shared<storage_metrics>());
  read_order order;
  order.read.segments.push_back({offset{0}, offset{5}, 100}); // which does not exist
  order.read.limit = offset{5};
  order.reply_to = client;
  for (std::int64_t left : {0, 1}) {
    order.allowance = std::make_shared<std::atomic<std::int64_t>>(left);
    caf::anon_send(one, order);
    run();
  }
  CAF_CHECK(heard() == (heard_list{{0, errc::none}, {0, errc::offset_not_available}}));
  caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
  run();
}

CAF_TEST(a fetch reserves its room in the response before it reads and loads no more) {
  test::simulated_file_system files{1};
  std::string content;
  for (int i = 0; i < 10; ++i)
    content += test::make_batch({.base = i, .payload_bytes = 10'000 - limits::batch_header_size_bytes}).data.view();
  CAF_REQUIRE(files.make_directories(storage::partition_directory("data", {})));
  files.plant_file(storage::segment_path("data", {}, offset{0}), content);
  files.plant_file(storage::index_path("data", {}, offset{0}), "");
  auto one = sys.spawn(reader, &files, storage::segment_reader_options{.directory = "data"}, keeper,
                       std::make_shared<storage_metrics>());
  read_order order;
  order.read = {{}, offset{0}, offset{10}, 35'000, true, {{offset{0}, offset{10}, content.size()}}, {}};
  order.reply_to = client;
  order.fetch.emplace().defers_oversized_batch = true;
  for (std::int64_t room : {5'000, 45'000, 65'000}) {
    order.allowance = std::make_shared<std::atomic<std::int64_t>>(room);
    files.on_operation = [&](auto, auto&) { CAF_CHECK_LESS_OR_EQUAL(order.allowance->load(), room - 35'000); };
    auto before = files.read_bytes();
    for (int partition = 0; partition < 200; ++partition)
      caf::anon_send(one, order);
    run();
    CAF_CHECK_EQUAL(static_cast<std::int64_t>(files.read_bytes() - before) / 5'000, room / 5'000 - 1);
  }
  caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
  run();
}

CAF_TEST_FIXTURE_SCOPE_END()
