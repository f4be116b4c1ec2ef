#define CAF_SUITE ordinary_days
// Looks for false alarms. A seed draws events that any cluster meets. No correct record may be refused, nothing may
// expire early, and every warning must end by itself. The protections must still act when they are needed.
#include "runtime/base/random.hpp"
#include "tests/support/seeds.hpp"

#include <troupe/cluster_access.hpp>
#include <troupe/test_cluster.hpp>

#include "caf/test/unit_test.hpp"

#include <spdlog/fmt/fmt.h>

using namespace troupe;
using namespace std::chrono_literals;
using std::chrono::milliseconds;

namespace {

constexpr milliseconds retention = 24h;

std::string topology_of(std::size_t brokers) {
  return fmt::format(R"(log_retention_check_interval_ms = "1s"
      node = [{{count = {0}}}, {{count = 2, roles = "worker"}}])",
                     brokers);
}

class ordinary_run {
public:
  explicit ordinary_run(std::uint64_t seed)
      : seed_(seed), random_(seed), brokers_(1 + seed % 3), nodes_({.topology = topology_of(brokers_), .seed = seed}) {
    const auto kept_ms = std::to_string(retention.count());
    create("events", 3, {{"retention.ms", kept_ms}});
    create("table", 1,
           {{"cleanup.policy", "compact"},
            {"delete.retention.ms", kept_ms},
            {"segment.ms", "1000"},
            {"min.cleanable.dirty.ratio", "0"}});
  }

  void play() {
    static constexpr std::array events{std::pair{"sleep", &ordinary_run::sleep},
                                       std::pair{"a pause of all machines", &ordinary_run::pause_all},
                                       std::pair{"a pause of one machine", &ordinary_run::pause_one},
                                       std::pair{"a wrong clock", &ordinary_run::correct_a_clock},
                                       std::pair{"new workers", &ordinary_run::replace_workers},
                                       std::pair{"a rolling restart", &ordinary_run::restart_all},
                                       std::pair{"an isolation", &ordinary_run::isolate_one}};
    write();
    for (int count = 0; count < 8; ++count) {
      const auto& [name, event] = events.at(random_.below(events.size()));
      event_ = name;
      (this->*event)();
      write();
      require(nodes_.run_until([this] { return warnings().empty(); }, 5min), "a warning stays");
      check_records();
    }
    event_ = "the retention time";
    suspend_all(2 * retention);
    nodes_.advance(15s);
    require(nodes_.records("events").empty(), "records do not expire");
  }

private:
  // --- events ---

  void sleep() {
    suspend_all(some_hours());
    write();
    require_silence(5s);
  }

  /// No clock of a paused virtual machine counts the pause. NTP then sets each wall clock.
  void pause_all() {
    auto length = some_hours();
    skipped_ += length;
    for (const auto& node : names_)
      nodes_.step_clock(node, length);
    write();
    if (brokers_ > 1)
      return require_silence(5s);
    for (int round = 0; round < 3; ++round) { // long enough for a compaction
      nodes_.advance(11s);
      write();
    }
    random_.one_in(2) ? restart_all() : suspend_all(length);
  }

  void pause_one() {
    const auto& paused = brokers_ > 1 ? any_broker() : names_.back();
    auto length = some_hours();
    nodes_.freeze(paused);
    nodes_.advance(5s);
    skipped_ += length;
    for (const auto& node : names_)
      if (node != paused)
        nodes_.suspend(node, length);
    nodes_.heal();
    await_clock_warning();
    write();
    nodes_.step_clock(paused, length);
  }

  void correct_a_clock() {
    const auto& wrong = any_broker();
    auto error = random_.one_in(3) ? -some_hours() : some_hours();
    nodes_.step_clock(wrong, error);
    write();
    if (brokers_ > 1 || error > 0ms)
      await_clock_warning();
    nodes_.advance(15s);
    write();
    nodes_.step_clock(wrong, -error);
  }

  /// They share a machine whose clock is wrong.
  void replace_workers() {
    auto error = random_.one_in(2) ? -some_hours() : some_hours();
    for (auto step : {error, -error}) {
      for (auto index = brokers_; index < names_.size(); ++index) {
        nodes_.kill(names_[index]);
        nodes_.step_clock(names_[index], step);
        nodes_.start(names_[index]);
      }
      nodes_.advance(10s);
      require(!has_warning("sick"), "a broker is blamed");
      write();
    }
  }

  void restart_all() {
    for (const auto& node : names_) {
      nodes_.stop(node);
      nodes_.start(node);
      nodes_.advance(5s);
    }
  }

  void isolate_one() {
    if (brokers_ < 3)
      return;
    nodes_.isolate(any_broker());
    require(nodes_.run_until([this] { return has_warning("isolated"); }, 5s), "the node keeps its clients");
    nodes_.heal();
  }

  void suspend_all(milliseconds length) {
    skipped_ += length;
    for (const auto& node : names_)
      nodes_.suspend(node, length);
  }

  milliseconds some_hours() { return std::chrono::hours{2 + random_.below(random_.one_in(2) ? 10 : 200)}; }
  const std::string& any_broker() { return names_.at(random_.below(brokers_)); }

  // --- records ---

  void create(const std::string& topic, std::int32_t partitions, const std::map<std::string, std::string>& configs) {
    CAF_REQUIRE(admin_client{nodes_.client()}.create_topic(
        {topic, partitions, static_cast<std::int16_t>(brokers_), {configs.begin(), configs.end()}}));
  }

  std::int64_t true_ms() const { return nodes_.client().access().clock->wall().value() + skipped_.count(); }

  /// A record for each partition, and a tombstone.
  void write() {
    producer writer{nodes_.client()};
    for (std::int32_t partition = 0; partition < 4; ++partition) {
      const auto key = std::to_string(written_at_.size());
      written_at_[key] = true_ms();
      writer.send(partition < 3 ? "events" : "table", {.key = key, .timestamp = true_ms(), .partition = partition % 3});
    }
    if (auto stored = writer.flush(); !stored)
      require(false, "a record is refused: " + stored.error().message());
  }

  void check_records() {
    nodes_.advance(3s);
    auto missing = written_at_;
    for (const auto* topic : {"events", "table"})
      for (const auto& one : nodes_.records(topic))
        missing.erase(one.key<std::string>());
    for (const auto& [key, at_ms] : missing)
      require(true_ms() - at_ms >= retention.count(), "record " + key + " has expired early");
  }

  // --- warnings ---

  std::string warnings() const {
    std::string all;
    for (const auto& node : names_)
      for (const auto& one : nodes_.warnings(node))
        all += fmt::format("; {}: {}", node, one);
    return all;
  }

  bool has_warning(std::string_view word) const { return warnings().find(word) != std::string::npos; }

  void await_clock_warning() {
    require(nodes_.run_until([this] { return has_warning("clock") || has_warning("sick"); }, 10s), "no node warns");
  }

  void require_silence(milliseconds time) {
    require(!nodes_.run_until([this] { return !warnings().empty(); }, time), "a false alarm");
  }

  void require(bool holds, const std::string& otherwise) const {
    if (!holds)
      CAF_FAIL(fmt::format("seed {}: after {}, {}{}", seed_, event_, otherwise, warnings()));
  }

  std::uint64_t seed_;
  random_source random_;
  std::size_t brokers_;
  testing::test_cluster nodes_;
  std::vector<std::string> names_ = nodes_.nodes(); ///< the brokers, then the workers
  std::string event_ = "the start";
  milliseconds skipped_{0}; ///< by which the true time is ahead of virtual time
  std::map<std::string, std::int64_t> written_at_;
};

} // namespace

// TROUPE_SEEDS sets the last seed.
CAF_TEST(protections do no harm on ordinary days) {
  test::seed_watch watch;
  for (std::uint64_t seed = 1; seed <= test::seeds_wanted(12); ++seed) {
    watch.begins(seed);
    ordinary_run{seed}.play();
  }
}
