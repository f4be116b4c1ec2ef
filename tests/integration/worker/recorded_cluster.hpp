// What the seeded runs share: a simulated cluster that records the steps of a run, and a transaction that stays open.
// Every function throws std::runtime_error if a request fails.
#pragma once

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/application/actor_wait.hpp"
#include "actors/application/actor_windows.hpp"
#include "runtime/base/random.hpp"

#include <troupe/blocking.hpp>
#include <troupe/test_cluster.hpp>
#include <troupe/transactional_producer.hpp>

#include <cstdlib>

namespace troupe::test {

template <class T>
T must(result<T> outcome) {
  if (!outcome)
    throw std::runtime_error{outcome.error().message()};
  if constexpr (!std::is_void_v<T>)
    return std::move(*outcome);
}

/// Of another client. It does not time out within a run.
class open_transaction {
public:
  open_transaction(const cluster& client, const std::string& topic)
      : access_(client.access()), producer_(must(client::spawn_transactional_producer(
                                      access_.system(), access_, {.topic = topic}, {"other", timeout_ms}))) {
    request(client::init_transactions{});
  }
  open_transaction(const open_transaction&) = delete;
  open_transaction& operator=(const open_transaction&) = delete;
  ~open_transaction() { caf::anon_send_exit(producer_, caf::exit_reason::kill); }

  /// Returns once the record is written.
  void write(const outgoing_message& one) {
    auto record = client::make_record(*one.key, *one.value);
    record.timestamp = timestamp_ms{one.timestamp};
    record.partition = partition_id{one.partition};
    caf::anon_send(producer_, client::send_records{0, {record}});
    must(client::ask<client::producer_flushed>(access_, producer_, client::flush_producer{}));
  }
  void commit() { request(client::commit_transaction{}); }
  void abort() { request(client::abort_transaction{}); }

private:
  static constexpr std::int64_t timeout_ms = 900'000;

  template <class Request>
  void request(const Request& what) {
    const auto ended = must(client::ask<client::transaction_result>(access_, producer_, what));
    if (ended.what != errc::none)
      throw std::runtime_error{ended.what.message()};
  }

  const cluster_access& access_;
  client::transactional_producer_actor producer_;
};

/// TROUPE_TEST_LOG shows the nodes' log.
class recorded_cluster : public testing::test_cluster {
public:
  recorded_cluster(const std::string& topology, application actors, std::uint64_t seed)
      : test_cluster({.topology = "allow_scripts = true\ngroup_initial_rebalance_delay_ms = 0\n" + topology,
                      .actors = std::move(actors),
                      .seed = seed,
                      .log_level = std::getenv("TROUPE_TEST_LOG") != nullptr ? "info" : "off"}),
        story_(topology) {}

  std::int64_t wall_ms() const { return admin_requests::wall_ms_of(admin); }
  void note(const std::string& text) { story_ += "\n  " + encoded(now().count()) + " " + text; }
  const std::string& story() const { return story_; }

  void await_start(const std::vector<actor_definition>& actors) {
    for (const auto& actor : actors)
      run_until([&] {
        return std::ranges::count(instances(actor.name), instance_state::running, &instance_status::state) > 0;
      });
  }

  /// As `troupe actor wait`. If that fails, the story ends with what each instance waits for.
  void await_actors(const std::vector<actor_definition>& actors) {
    const auto waited = application_support::await_actors(admin, {}, patience_ms);
    if (!waited)
      note_states(actors);
    must(waited);
  }

  void note_states(const std::vector<actor_definition>& actors) {
    for (const auto& actor : actors)
      for (const auto& one : instances(actor.name))
        note(actor.name + " " + encoded(one.instance) + " is at " + encoded(one.watermark_ms) + ", and waits for '"
             + one.waits_for + "' " + one.last_error);
  }

  /// The values in the topics NAME-failed, which take the letters of actors without a dead_letter_topic. A rename
  /// copies them, so the topics of former names do not count.
  std::vector<std::string> default_letters(const std::vector<actor_definition>& actors) {
    std::vector<std::string> values;
    for (const auto& topic : must(admin.list_topics()))
      if (std::ranges::any_of(actors, [&](const auto& actor) { return topic.name == actor.name + "-failed"; }))
        for (const auto& letter : records(topic.name))
          values.emplace_back(letter.value());
    return values;
  }

  admin_client admin{client()};

private:
  static constexpr std::int64_t patience_ms = 60'000;

  std::string story_;
};

/// Longer than a minute, which is ample for any timeout that could end a wait.
inline std::chrono::milliseconds long_outage(random_source& random) {
  return std::chrono::milliseconds{68'000 + random.below(10'000)};
}

} // namespace troupe::test
