// Seeded queues with the shortest settings: every committed job ends in a result or a dead letter.
#define CAF_SUITE queue_model
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "tests/integration/worker/shop.hpp"

#include <troupe/blocking.hpp>
#include <troupe/transactional_producer.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

constexpr std::array job_kinds{"good", "good", "good", "flaky", "outage", "poison", "rejected"};

/// The service of the jobs "outage" is down until `is_up`.
struct obedient {
  const bool* is_up;

  void operator()(const message& job, context& context) const {
    const auto kind = job.value();
    if (kind == "rejected")
      return context.reject();
    if (kind == "poison" || (kind == "outage" && !*is_up))
      return context.release();
    if (kind == "flaky" && job.delivery_count() < 3)
      throw std::runtime_error{"exploded"};
    context.send("out", job.key(), "done");
  }
};

class queue_run {
public:
  /// `has_faults`: a node loses its power, so a job may end more than once.
  queue_run(std::uint64_t seed, bool has_faults)
      : random_(seed), has_faults_(has_faults),
        cluster_({obedient{&is_up_}, has_faults ? "{count = 3}" : "{count = 1}", 1 + draw(3), seed}) {}

  void run() {
    const auto name_is_taken = random_.one_in(3);
    if (name_is_taken)
      CAF_REQUIRE(cluster_.admin.create_topic({.name = "a-failed"}));
    submit(); // before the first worker
    start_workers();
    for (int round = 0; round < 3; ++round) {
      cluster_.advance(std::chrono::milliseconds{draw(3'000)});
      if (has_faults_ && round == 1)
        cut_power();
      submit();
    }
    cluster_.advance(20s);
    is_up_ = true;
    CAF_REQUIRE(drains());
    check(name_is_taken ? "a-failed-2" : "a-failed");
    CAF_CHECK(!name_is_taken || cluster_.records("a-failed").empty());
  }

private:
  int draw(int below) { return static_cast<int>(random_.below(static_cast<std::uint64_t>(below))); }

  void submit() {
    if (random_.one_in(2))
      submit_aborted();
    std::vector<std::pair<std::string, std::string>> jobs{{encoded(kinds_.size()), "rejected"}};
    for (int left = draw(8); left > 0; --left)
      jobs.emplace_back(encoded(kinds_.size() + jobs.size()), job_kinds.at(random_.below(job_kinds.size())));
    kinds_.insert(jobs.begin(), jobs.end());
    cluster_.write("in", jobs);
  }

  void submit_aborted() {
    const auto& access = cluster_.client().access();
    auto producer = client::spawn_transactional_producer(access.system(), access, {.topic = "in"}, {"payouts"}).value();
    caf::anon_send(producer, client::send_records{0, {client::make_record("aborted", "good")}});
    CAF_REQUIRE(client::ask<client::producer_flushed>(access, producer, client::flush_producer{}));
    CAF_REQUIRE(client::ask<client::transaction_result>(access, producer, client::abort_transaction{}));
    caf::anon_send_exit(producer, caf::exit_reason::user_shutdown);
  }

  /// Only the time of the retries is set, so that poison jobs need not take half an hour in every run.
  void start_workers() {
    constexpr std::int64_t retry_for_ms = 120'000;
    const auto count = 1 + draw(3);
    if (random_.one_in(2)) {
      workers_ = cluster_.client().work(
          {.group = "a", .topics = {"in"}, .workers = count, .retry_for_ms = retry_for_ms}, obedient{&is_up_});
      return;
    }
    cluster_.actor.mode = actor_mode::queue;
    cluster_.actor.instances = count;
    cluster_.actor.retry_for_ms = retry_for_ms;
    cluster_.place();
  }

  void cut_power() {
    const auto victim = cluster_.nodes().at(random_.below(3));
    cluster_.power_cut(victim);
    cluster_.advance(std::chrono::seconds{1 + draw(15)});
    cluster_.start(victim);
  }

  bool drains() {
    for (int polls = 0; polls < 60; ++polls) {
      cluster_.advance(5s);
      auto positions = cluster_.admin.share_offsets("a").value_or(admin_client::share_positions{})["in"];
      if (!positions.empty() && std::ranges::all_of(positions, [](const auto& one) { return one.second.lag == 0; }))
        return true;
    }
    return false;
  }

  void check(const std::string& failed_topic) {
    lines ends;
    for (const auto& result : cluster_.records("out"))
      ends.push_back(result.key<std::string>() + " done");
    for (const auto& letter : cluster_.records(failed_topic))
      ends.push_back(letter.key<std::string>() + " " + letter.value<std::string>());
    lines expected;
    for (const auto& [key, kind] : kinds_)
      expected.push_back(key + " " + (kind == "poison" || kind == "rejected" ? kind : "done"));
    std::ranges::sort(ends);
    std::ranges::sort(expected);
    if (has_faults_)
      ends.erase(std::ranges::unique(ends).begin(), ends.end());
    CAF_CHECK_EQUAL(ends, expected);
  }

  random_source random_;
  bool has_faults_;
  bool is_up_ = false;
  std::map<std::string, std::string> kinds_; ///< by the job's key
  shop cluster_;
  std::optional<job> workers_;
};

} // namespace

CAF_TEST(every job ends in a result or a dead letter once) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    CAF_MESSAGE("seed " << seed);
    queue_run{seed, false}.run();
  }
}

CAF_TEST(a power cut loses no job and gives none both ends) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    CAF_MESSAGE("seed " << seed);
    queue_run{seed, true}.run();
  }
}
