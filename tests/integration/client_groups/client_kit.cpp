#include "tests/integration/client_groups/client_kit.hpp"

#include "actors/remote/request_router.hpp"
#include "runtime/base/random.hpp"
#include "runtime/wire/create_topics.hpp"
#include "runtime/wire/offset_fetch.hpp"
#include "tests/integration/native/places.hpp"
#include <troupe/remote_cluster.hpp>

#include <cstdlib>

#include <unistd.h>

namespace troupe::test {

using namespace client;

namespace {

group_handler::behavior_type recording_handler(group_handler::pointer self,
                                               const std::shared_ptr<recorded_consumer::guarded>& shared) {
  auto* log = &shared->log;
  auto lock = [shared] { return std::unique_lock{shared->mutex}; };
  auto starting = lock();
  log->owned.clear();
  return {
      [=](const handed_batch& batch) {
        auto locked = lock();
        log->foreign_batches += !log->owned.contains({batch.records.topic(), batch.records.partition()});
        for (auto& one : batch.records) {
          if (one.value == log->crash_once_on) {
            log->crash_once_on.clear();
            return self->quit(caf::sec::runtime_error);
          }
          log->seen.emplace(*one.value);
          if (one.value == log->withhold)
            log->withheld = batch.id;
        }
        if (log->withheld != batch.id)
          self->send(batch.from, batch_done{batch.id});
      },
      [=](const partition_notice& notice) {
        auto locked = lock();
        if (notice.what == partition_notice::kind::end_of_partition)
          log->end = notice.next.value();
        if (notice.what == partition_notice::kind::stopped)
          log->failure = notice.why.code;
      },
      [=](const partitions_assigned& notice) {
        auto locked = lock();
        log->owned.insert(notice.added.begin(), notice.added.end());
        ++log->assignments;
        log->identity = notice.identity;
        log->assignor_data = notice.user_data;
        if (log->answers_notices)
          self->send(notice.from, rebalance_done{notice.id, {}, log->starts});
      },
      [=](const partitions_revoked& notice) {
        auto locked = lock();
        for (auto& partition : notice.partitions)
          (notice.lost ? log->lost : log->revoked) += log->owned.erase(partition);
        self->send(notice.from, rebalance_done{notice.id, log->commit_on_revoke});
      },
      [=](const group_failed& notice) {
        auto locked = lock();
        log->failure = notice.why.code;
      },
  };
}

auto recorder_for(const recorded_consumer& consumer) {
  return [shared = consumer.shared](caf::actor_system& system) { return system.spawn(recording_handler, shared); };
}

} // namespace

client_kit::~client_kit() {
  for (auto& actor : actors_)
    caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
}

void client_kit::intercept(const std::function<void(client::detail::encoded_request&)>& change) {
  access.requests = access.system().spawn([change, router = access.requests]() -> caf::behavior {
    return {[=](const remote::routed_request& message) {
      change(*message.request);
      caf::anon_send(router, message);
    }};
  });
  actors_.push_back(access.requests);
}

void client_kit::lose_responses(std::uint64_t seed) {
  intercept([random = random_source{seed}](auto& request) mutable {
    if (random.below(5) == 0)
      request.done = [done = request.done](const auto&) { done(fail(errc::timed_out)); };
  });
}

std::string client_kit::topic(std::int32_t partitions, const std::string& prefix) {
  static int count = 0;
  auto name = prefix + "-" + std::to_string(access.run_until ? 0 : ::getpid()) + "-" + std::to_string(++count);
  wire::create_topics_request request;
  request.timeout_ms = 20'000;
  request.topics.push_back({name, partitions, -1, {}, {}});
  auto response = call<wire::create_topics_response>(access, destination::any_broker(), request);
  CAF_REQUIRE_EQUAL(response ? "" : response.error().message(), "");
  CAF_REQUIRE_EQUAL(response->topics.at(0).error_code, 0);
  return name;
}

send_records client_kit::record(const std::string& topic, const std::string& value, std::int32_t partition) {
  auto made = make_record(value);
  made.partition = partition_id{partition};
  return {0, {made}, {}, topic};
}

void client_kit::write(const std::string& topic, const std::vector<std::string>& by_partition) {
  if (!producer_)
    producer_ = keep(spawn_producer(access.system(), access, {.max_block_ms = 30'000, .topic_per_message = true}));
  for (std::int32_t partition = 0; auto& value : by_partition)
    caf::anon_send(producer_, record(topic, value, partition++));
  ask<producer_flushed>(producer_, flush_producer{});
}

group_consumer_options client_kit::options(const std::string& topic) const {
  return {.group = {.group_id = topic, .topics = {topic}, .protocol = protocol_, .heartbeat_interval_ms = 100},
          .auto_commit_interval_ms = 100};
}

recorded_consumer client_kit::join(const group_consumer_options& wanted, handler_log behavior) {
  recorded_consumer consumer;
  consumer.shared->log = std::move(behavior);
  consumer.actor = keep(spawn_group_consumer(access.system(), access, wanted, recorder_for(consumer)));
  return consumer;
}

recorded_consumer client_kit::read(const std::string& topic, isolation_level isolation) {
  recorded_consumer consumer;
  // So small that fetches end within transactions, and on Kafka within batches.
  consumer_options wanted{.assignments = {{topic}}, .max_partition_fetch_bytes = 200, .isolation = isolation};
  keep(spawn_consumer(access.system(), access, wanted, recorder_for(consumer)));
  return consumer;
}

errc client_kit::close(const recorded_consumer& consumer) {
  auto closed = ask<consumer_closed>(consumer.actor, close_consumer{});
  CAF_CHECK_EQUAL(consumer.log().foreign_batches, 0U);
  return closed.what.code;
}

std::int64_t client_kit::committed(const std::string& topic, std::int32_t partition) {
  wire::offset_fetch_request request;
  request.group_id = topic;
  request.topics.emplace().push_back({topic, {}, {partition}});
  auto response =
      call<wire::offset_fetch_response>(access, destination::group_coordinator(topic), request, {.max_version = 7});
  return response && response->error_code == 0 ? response->topics.at(0).partitions.at(0).committed_offset : -2;
}

transactional_producer_actor client_kit::transactional(const transaction_options& transaction,
                                                       producer_options wanted) {
  wanted.topic_per_message = true;
  return keep(spawn_transactional_producer(access.system(), access, wanted, transaction));
}

bool client_kit::eventually(const std::function<bool()>& condition) {
  for (auto end_ms = monotonic_ms(access.system()) + 40'000; !condition();) {
    if (monotonic_ms(access.system()) > end_ms)
      return false;
    sleep_for(access, std::chrono::milliseconds{10});
  }
  return true;
}

bool client_kit::sees(const recorded_consumer& consumer, const values& expected) {
  return eventually([&] { return consumer.log().seen.size() >= expected.size(); }) && consumer.log().seen == expected;
}

bool client_kit::owns(const recorded_consumer& consumer, std::size_t partitions) {
  return eventually([&] { return consumer.log().assignments > 0 && consumer.log().owned.size() == partitions; });
}

testing::test_node_options quick_node(std::uint64_t seed) {
  testing::test_node_options options{.seed = seed};
  options.node.offsets_topic_num_partitions = 2;
  options.node.transaction_state_log_num_partitions = 2;
  options.node.group_initial_rebalance_delay_ms = 0;
  options.node.group_consumer_heartbeat_interval_ms = options.node.group_consumer_min_heartbeat_interval_ms = 100;
  return options;
}

void on_each_cluster(const std::function<void(client_kit&)>& body, group_protocol protocol) {
  auto run = [&](const cluster_access& access) {
    client_kit kit{access, protocol};
    body(kit);
  };
  if (const char* servers = std::getenv("TROUPE_TEST_SERVERS")) {
    remote::client_system_config config;
    caf::actor_system system{config};
    run(remote::remote_cluster{system, {.servers = {servers}, .metadata_max_age_ms = 100}}.access());
    return;
  }
  run(testing::test_node{quick_node()}.access());
  run(remote_place(quick_node().node)->access());
}

} // namespace troupe::test
