#define CAF_SUITE fetches
#include "tests/unit/actors/kafka/kafka_node.hpp"

#include "runtime/wire/error_code.hpp"
#include "runtime/wire/fetch.hpp"
#include "runtime/wire/list_offsets.hpp"

using namespace troupe;

namespace {

/// Two partitions that are here and answer as they are told.
struct fixture : kafka_node {
  fixture() {
    create("t", 2);
    partition = caf::actor_cast<partition_actor>(
        sys.spawn([asked = asked_, listed = listed_](caf::event_based_actor* self) -> caf::behavior {
          self->set_default_handler(caf::drop);
          return {[asked](const ::troupe::fetch_request& m) { asked->push_back(m); },
                  [listed](const list_offset_request& m) { *listed = m.tag; }};
        }));
    auto view = std::make_shared<broker_view>();
    view->image = core.image();
    view->set_routes(view->image->find_topic("t")->id,
                     std::make_shared<std::vector<partition_actor>>(std::vector<partition_actor>(2, partition)));
    session->on(view_update{view});
  }
  ~fixture() { anon_send_exit(partition, caf::exit_reason::user_shutdown); }

  /// What so many partitions are asked for a client that would wait for `min_bytes`.
  std::vector<::troupe::fetch_request> fetch(std::int32_t partitions, std::int32_t min_bytes,
                                             std::int32_t max_bytes = 1'500) {
    wire::fetch_request request;
    auto& topic = request.topics.emplace_back();
    topic.topic = "t";
    for (std::int32_t i = 0; i < partitions; ++i) {
      auto& wanted = topic.partitions.emplace_back();
      wanted.partition = i;
      wanted.partition_max_bytes = max_bytes / 3 * 2;
    }
    request.max_bytes = max_bytes;
    request.max_wait_ms = 1'000;
    request.min_bytes = min_bytes;
    asked_->clear();
    send(request, 11);
    sched.run();
    return *asked_;
  }

  void reply(request_tag tag, bool has_more) {
    fetch_reply reply;
    reply.tag = tag;
    reply.high_watermark = offset{7};
    reply.batches.push_back(bytes::copy_of("some"));
    reply.size_bytes = 4;
    reply.has_more = has_more;
    session->on(reply);
  }

  std::int16_t latest_refused_with(errc code, wire::api_version version) {
    wire::list_offsets_request request;
    request.topics.push_back({"t", {{}}});
    request.topics[0].partitions[0].timestamp = list_offset::latest;
    send(request, version);
    sched.run();
    list_offset_reply reply;
    reply.tag = *listed_;
    reply.code = code;
    session->on(reply);
    return take<wire::list_offsets_response>().topics.at(0).partitions.at(0).error_code;
  }

  partition_actor partition;
  std::shared_ptr<std::vector<::troupe::fetch_request>> asked_ =
      std::make_shared<std::vector<::troupe::fetch_request>>();
  std::shared_ptr<request_tag> listed_ = std::make_shared<request_tag>();
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(fetches_tests, fixture)

CAF_TEST(a client waits for its minimum unless only its maximum keeps it from more) {
  auto tag = fetch(1, 900).at(0).tag;
  reply(tag, false);
  CAF_CHECK(!has_answer());
  request_deadline late{tag};
  session->on(late);
  CAF_CHECK_EQUAL(take<wire::fetch_response>().responses.size(), 1u);
  reply(fetch(1, 900).at(0).tag, true);
  CAF_CHECK(has_answer());
}

CAF_TEST(what partitions read from disk for one answer is counted together) {
  auto asked = fetch(2, 1);
  CAF_REQUIRE_EQUAL(asked.size(), 2u);
  CAF_REQUIRE(asked[0].from_disk);
  CAF_CHECK_EQUAL(asked[0].from_disk->load(), 1'500);
  CAF_CHECK(asked[0].from_disk == asked[1].from_disk);
}

CAF_TEST(clients that do not know why an offset is not available are told what they know) {
  CAF_CHECK_EQUAL(latest_refused_with(errc::offset_not_available, 4),
                  wire::number(wire::error_code::leader_not_available));
  CAF_CHECK_EQUAL(latest_refused_with(errc::offset_not_available, 5),
                  wire::number(wire::error_code::offset_not_available));
}

CAF_TEST(the limit of the broker bounds the whole response and the minimum) {
  constexpr auto unlimited = std::numeric_limits<std::int32_t>::max();
  auto batch = bytes::copy_of(std::string(limits::fetch_max_bytes / 2 + 1, 'x'));
  store_be(batch.mutable_data() + 8, static_cast<std::int32_t>(batch.size() - 12));
  for (auto& request : fetch(2, unlimited, unlimited)) {
    fetch_reply large;
    large.tag = request.tag;
    large.batches = {batch};
    large.size_bytes = batch.size();
    session->on(large);
  }
  auto response = take<wire::fetch_response>();
  std::size_t sent_bytes = 0;
  for (auto& one : response.responses.at(0).partitions)
    for (auto& slice : one.records->slices)
      sent_bytes += slice.size();
  CAF_CHECK_EQUAL(sent_bytes, batch.size());
}

CAF_TEST(an oversized batch is read from disk only if it opens the response) {
  for (auto has_earlier_records : {true, false}) {
    auto asked = fetch(2, 1);
    CAF_CHECK(!asked.at(0).defers_oversized_batch && asked.at(1).defers_oversized_batch);
    fetch_reply deferred;
    deferred.tag = asked[1].tag;
    deferred.from_disk = deferred.has_more = true;
    session->on(deferred);
    fetch_reply empty;
    empty.tag = asked[0].tag;
    if (has_earlier_records)
      reply(asked[0].tag, false);
    else
      session->on(empty);
    sched.run();
    CAF_REQUIRE_EQUAL(asked_->size(), has_earlier_records ? 2u : 3u);
    if (!has_earlier_records) {
      CAF_CHECK(!asked_->back().defers_oversized_batch && !asked_->back().from_disk);
      reply(asked_->back().tag, false);
    }
    CAF_CHECK_EQUAL(take<wire::fetch_response>().responses.at(0).partitions.size(), 2u);
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
