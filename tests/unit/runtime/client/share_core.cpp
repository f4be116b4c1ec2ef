#define CAF_SUITE share_core
#include "caf/test/unit_test.hpp"

#include "runtime/client/share/share_core.hpp"
#include "runtime/metadata/records.hpp"
#include "runtime/record/builder.hpp"
#include "runtime/wire/error_code.hpp"

using namespace troupe;
using namespace troupe::client;
using wire::error_code;

namespace {

const topic_id jobs{{1}};

bytes three_records(std::int64_t first) {
  record::batch_options options;
  options.base_offset = offset{first};
  record::batch_builder builder{options};
  for (int i = 0; i < 3; ++i)
    CAF_REQUIRE(builder.add(timestamp_ms{1}, std::nullopt, "job", {}));
  return builder.build();
}

/// Plays the cluster of a member whose first fetch is in flight to broker 1.
struct scripted_cluster {
  scripted_cluster() {
    lead(1);
    core.acquire(10);
    CAF_CHECK_EQUAL(sent(), "heartbeat 0;");
    heartbeat();
    CAF_CHECK_EQUAL(sent(), "fetch@1 0;");
  }

  void lead(std::int32_t broker) {
    const node_id leader{broker};
    const node_id other{3}; // leads a partition that is not assigned
    const std::vector<metadata::record> records{
        metadata::topic_record{"jobs", jobs},
        metadata::partition_record{jobs, partition_id{0}, {leader}, {leader}, leader, {}, {}},
        metadata::partition_record{jobs, partition_id{1}, {other}, {other}, other, {}, {}}};
    core.on_image(
        metadata::apply(metadata::metadata_image::empty(), records, metadata::metadata_version{1}).value().image);
  }

  void heartbeat(error_code code = error_code::none) {
    wire::share_group_heartbeat_response response;
    response.error_code = wire::number(code);
    response.member_epoch = 7;
    response.heartbeat_interval_ms = 60'000;
    response.assignment.emplace().topic_partitions.push_back({jobs, {0}});
    core.on_response({}, response, now_ms);
  }

  void fetched(std::vector<bytes> batches = {three_records(0)},
               std::vector<wire::acquired_range> ranges = {{0, 2, 1}}) {
    wire::share_fetch_response response;
    response.acquisition_lock_timeout_ms = 15'000;
    response.responses.push_back({jobs, {{0, 0, {}, 0, {}, {}, {std::move(batches)}, std::move(ranges)}}});
    core.on_response(node_id{1}, response, now_ms);
  }

  void acknowledged() { core.on_response(node_id{1}, wire::share_acknowledge_response{}, now_ms); }
  void acknowledged(error_code code) {
    wire::share_acknowledge_response response;
    response.responses.push_back({jobs, {{0, wire::number(code), {}, {}}}});
    core.on_response(node_id{1}, response, now_ms);
  }
  /// Returns the record of one more fetch.
  acquired_record fetch_offset(std::int64_t at) {
    core.acquire(1);
    sent();
    fetched({three_records(0)}, {{at, at, 1}});
    sent();
    return last.records.at(0);
  }
  void acknowledge(const std::vector<acknowledgement>& all) { core.acknowledge(all); }

  /// Each request with its epoch and its ranges: Gap, Accept, reLease, reJect or reNew.
  std::string sent() {
    last = core.advance(now_ms);
    std::ostringstream text;
    for (const auto& request : last.requests) {
      auto print = [&](const auto& body) {
        if constexpr (requires { body.topics; }) {
          text << (request.body.index() == 1 ? "fetch@" : "ack@") << request.broker->value() << ' '
               << body.share_session_epoch;
          for (const auto& topic : body.topics)
            for (const auto& [first, end, types, cause] : topic.partitions.at(0).acknowledgement_batches)
              text << ' ' << "GALJN"[types.at(0)] << first << '-' << end;
        } else {
          text << "heartbeat " << body.member_epoch;
        }
      };
      std::visit(print, request.body);
      text << ';';
    }
    return text.str();
  }

  share_core core{{.group_id = "g", .topics = {"jobs"}, .renew_locks = true}, 1};
  share_effects last;
  std::int64_t now_ms = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(sharing, scripted_cluster)

CAF_TEST(acknowledgements are merged and travel with the next fetch) {
  fetched();
  CAF_CHECK_EQUAL(sent(), "");
  acknowledge({{3, acknowledge_type::reject}, {2}, {1}});
  core.acquire(1);
  CAF_CHECK_EQUAL(sent(), "fetch@1 1 A0-1 J2-2;");
  acknowledge({{1}});
  CAF_CHECK(sent().empty() && last.unacknowledged == errc::invalid_record_state);
}

CAF_TEST(records lose their locks when the partition gets another leader) {
  fetched();
  sent();
  const auto record = last.records.at(0);
  lead(1);
  CAF_CHECK(!record.has_lost_lock());
  lead(2);
  CAF_CHECK(record.has_lost_lock());
  now_ms = 5'000;
  CAF_CHECK_EQUAL(sent(), "ack@1 1;"); // no renewal
}

CAF_TEST(records lose their locks when the session fails) {
  fetched();
  sent();
  const auto record = last.records.at(0);
  now_ms = 5'000;
  CAF_CHECK_EQUAL(sent(), "ack@1 1 N0-2;");
  core.on_response(node_id{1}, fail(errc::timed_out, "no response"), now_ms);
  CAF_CHECK(record.has_lost_lock());
}

CAF_TEST(missing records are gaps but corrupt ones are released) {
  std::string corrupt{three_records(13).view()};
  corrupt.back() ^= 1;
  fetched({three_records(0), three_records(10), bytes::copy_of(corrupt)}, {{2, 10, 1}, {12, 14, 2}});
  CAF_CHECK_EQUAL(sent(), "ack@1 1 G3-9 L13-14;");
  std::vector<std::int64_t> seen;
  for (const auto& one : last.records)
    seen.insert(seen.end(), {one.record->offset.value(), one.delivery_count});
  CAF_CHECK_EQUAL(seen, (std::vector<std::int64_t>{2, 1, 10, 1, 12, 2}));
  CAF_CHECK_EQUAL(last.warnings.size(), 1u);
}

CAF_TEST(renewals travel alone) {
  fetched();
  now_ms = core.due_at_ms(now_ms).value();
  CAF_CHECK_EQUAL(now_ms, 5'000);
  acknowledge({{1}});
  CAF_CHECK_EQUAL(sent(), "ack@1 1 N1-2;");
  acknowledged();
  CAF_CHECK_EQUAL(sent(), "ack@1 2 A0-0;");
}

CAF_TEST(a lost lock does not void the renewal of a later one) {
  const auto lost = fetch_offset(0);
  const auto later = fetch_offset(1);
  now_ms = 5'000;
  for (const std::string refused : {"ack@1 2 N0-1;", "ack@1 3 N0-0;"}) {
    CAF_CHECK_EQUAL(sent(), refused);
    acknowledged(error_code::invalid_record_state);
  }
  CAF_CHECK_EQUAL(sent(), "ack@1 4 N1-1;");
  acknowledged(error_code::none);
  now_ms = 15'000;
  CAF_CHECK_EQUAL(sent(), "ack@1 5 N1-1;");
  CAF_CHECK(lost.has_lost_lock() && !later.has_lost_lock());
  now_ms = core.due_at_ms(now_ms).value(); // the broker does not respond
  CAF_CHECK(sent().empty() && now_ms == 20'000 && later.has_lost_lock());
}

CAF_TEST(a lost lock does not void the acceptance of a later one) {
  acknowledge({{fetch_offset(0).id}, {fetch_offset(1).id}});
  for (const std::string expected : {"ack@1 2 A0-1;", "ack@1 3 A0-0;", "ack@1 4 A1-1;"}) {
    CAF_CHECK_EQUAL(sent(), expected);
    acknowledged(error_code::invalid_record_state);
  }
  CAF_CHECK_EQUAL(sent(), "");
}

CAF_TEST(a second delivery of a record ends the first) {
  const auto first = fetch_offset(0);
  const auto second = fetch_offset(0);
  acknowledge({{first.id, acknowledge_type::release}});
  CAF_CHECK(sent().empty() && first.has_lost_lock() && !second.has_lost_lock());
}

CAF_TEST(a total limit makes the brokers take turns) {
  const auto first = fetch_offset(0);
  core.acquire_in_total(1, 0); // the worker has not seen that record yet
  CAF_CHECK_EQUAL(sent(), "");
  core.acquire_in_total(1, first.id);
  CAF_CHECK_EQUAL(sent(), "fetch@1 1;");
  CAF_CHECK_EQUAL(sent(), "");
  fetched({}, {});
  CAF_CHECK_EQUAL(sent(), "fetch@3 0;");
  now_ms = core.due_at_ms(now_ms).value(); // that broker hangs
  CAF_CHECK_EQUAL(sent(), "fetch@1 2;");
}

CAF_TEST(a broker with records keeps its turn for a short time) {
  core.acquire_in_total(1, fetch_offset(0).id);
  for (std::int64_t at = 1; const std::string expected : {"fetch@1 1;", "fetch@1 2;"}) {
    CAF_CHECK_EQUAL(sent(), expected);
    fetched({three_records(0)}, {{at, at, 1}});
    core.acquire_in_total(1, static_cast<std::uint64_t>(++at));
    now_ms += 200;
  }
  CAF_CHECK_EQUAL(sent(), "fetch@3 0;");
}

CAF_TEST(new records come first only if every broker that works is asked for them before a retry) {
  auto next_fetch = [&] {
    const auto text = sent();
    const auto* fetch = text.empty() ? nullptr : std::get_if<wire::share_fetch_request>(&last.requests[0].body);
    return fetch ? text.substr(5, 2) + " order " + std::to_string(fetch->retry_order) : "";
  };
  auto is_empty_at = [&](std::int32_t broker) {
    core.on_response(node_id{broker}, wire::share_fetch_response{}, now_ms);
  };
  core.acquire_in_total(1, fetch_offset(0).id, retry_order::new_first);
  CAF_CHECK_EQUAL(next_fetch(), "@1 order 3");
  is_empty_at(1);
  CAF_CHECK_EQUAL(next_fetch(), "@3 order 3");
  is_empty_at(3);
  CAF_CHECK_EQUAL(next_fetch(), "@1 order 2");
  fetched({three_records(0)}, {{1, 1, 1}});

  acknowledge({{1}}); // broker 1 is busy with this when the next search begins
  CAF_CHECK_EQUAL(sent(), "ack@1 3 A0-0;");
  core.acquire_in_total(1, 2, retry_order::new_first);
  CAF_CHECK_EQUAL(next_fetch(), "@3 order 3");
  is_empty_at(3);
  CAF_CHECK_EQUAL(next_fetch(), "");
  now_ms = core.due_at_ms(now_ms).value(); // it hangs
  CAF_CHECK_EQUAL(next_fetch(), "@3 order 2");
}

CAF_TEST(a broken session is closed before the next one opens) {
  fetched();
  acknowledge({{1}});
  core.acquire(1);
  sent();
  core.on_response(node_id{1}, fail(errc::timed_out), now_ms);
  CAF_CHECK(sent().empty() && last.unacknowledged == errc::timed_out);
  acknowledge({{2}});
  now_ms = core.due_at_ms(now_ms).value();
  CAF_CHECK_EQUAL(sent(), "ack@1 -1;");
  acknowledged();
  CAF_CHECK_EQUAL(sent(), "fetch@1 0;");
}

CAF_TEST(an acknowledgement goes to the broker that has the lock) {
  fetched();
  lead(2);
  acknowledge({{1}});
  core.acquire(1);
  CAF_CHECK_EQUAL(sent(), "ack@1 1 A0-0;fetch@2 0;");
}

CAF_TEST(a fenced member rejoins and an unauthorized one stops) {
  now_ms = 60'000;
  CAF_CHECK_EQUAL(sent(), "heartbeat 7;");
  heartbeat(error_code::fenced_member_epoch);
  now_ms = core.due_at_ms(now_ms).value();
  CAF_CHECK_EQUAL(sent(), "heartbeat 0;");
  heartbeat(error_code::group_authorization_failed);
  fetched({}, {});
  now_ms += 1'000;
  CAF_CHECK(sent().empty() && last.failure == errc::permission_denied);
}

CAF_TEST(closing reports acknowledgements that are not confirmed in time) {
  fetched();
  acknowledge({{1}});
  core.close(100);
  CAF_CHECK(sent() == "ack@1 -1 A0-0;" && !last.is_closed);
  now_ms = core.due_at_ms(now_ms).value();
  CAF_CHECK(sent().empty() && last.is_closed && last.unacknowledged == errc::timed_out);
}

CAF_TEST_FIXTURE_SCOPE_END()
