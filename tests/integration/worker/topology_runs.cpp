// The topologies and records of topology_scenario.hpp run live and as a backlog, with other partitioners, partition
// counts and disturbances each time. The results must be those of topology_model.hpp. Those of script_scenario.hpp also
// run through the steps of `troupe try`.
#define CAF_SUITE topology_runs
#include "caf/test/unit_test.hpp"

#include "actors/application/actor_wait.hpp"
#include "actors/builtin/builtin_actors.hpp"
#include "actors/operations/actor/actor_moves.hpp"
#include "actors/operations/actor/actor_reset.hpp"
#include "runtime/base/crc32c.hpp"
#include "runtime/worker/placement/homes.hpp"
#include "tests/integration/worker/echo_service.hpp"
#include "tests/integration/worker/script_runs.hpp"
#include "tests/integration/worker/topology_scenario.hpp"
#include "tests/support/seeds.hpp"

#include <troupe/blocking.hpp>
#include <troupe/test_handler.hpp>
#include <troupe/transactional_producer.hpp>

#include <filesystem>
#include <fstream>

using namespace troupe;
using namespace troupe::test;
using namespace troupe::test::staged;
using namespace std::chrono_literals;

namespace {

template <class T>
void require(const result<T>& outcome) {
  if (!outcome)
    throw std::runtime_error{outcome.error().message()};
}

std::string differences_from(results expected, results found) {
  std::string differences;
  for (const auto& [key, lines] : found)
    expected.try_emplace(key);
  for (const auto& [key, lines] : expected)
    if (const auto [seen, wanted] = std::ranges::mismatch(found[key], lines); found[key] != lines)
      differences += "\n  " + key + " sent " + (seen == found[key].end() ? "nothing" : *seen) + " instead of "
                     + (wanted == lines.end() ? "nothing" : *wanted);
  return differences;
}

/// For a scenario of one actor with one input.
std::string run_in_test_handler(const scenario& drawn) {
  auto types = program();
  config::node_options node;
  node.allow_scripts = true;
  add_builtin_actors(types, node);
  const auto& actor = drawn.actors.front();
  testing::test_handler handler{types.types().at(actor.type).for_options(actor.options), actor};
  for (const auto& one : drawn.events) {
    if (one.verb == "price")
      handler.handle("prices", {.key = encoded(one.id), .value = "1"});
    handler.handle(actor.inputs.front(),
                   {.key = drawn.key_of(one), .value = encoded(one), .timestamp = drawn.timestamp_of(one)});
  }
  return differences_from(drawn.expected(), drawn.results_in(handler.sent("out")));
}

std::filesystem::path new_log_folder() {
  auto name = (std::filesystem::temp_directory_path() / "troupe-topology-XXXXXX").string();
  return ::mkdtemp(name.data());
}

class topology_run {
public:
  topology_run(const scenario& drawn, std::uint64_t seed)
      : drawn_(drawn), random_(seed),
        cluster_({.topology = draw_cluster(),
                  .actors = program(),
                  .seed = seed,
                  .log_level = std::getenv("TROUPE_TEST_LOG") != nullptr ? "info" : "off"}) {}
  ~topology_run() {
    if (transaction_)
      caf::anon_send_exit(transaction_, caf::exit_reason::kill);
    std::filesystem::remove_all(logs_);
  }

  /// Returns the differences from the model.
  std::string run(bool is_live) {
    if (is_live)
      start_actors();
    for (auto has_idled = false; written_ < drawn_.events.size();) {
      write_next();
      if (is_live)
        wait_up_to(random_.one_in(8) ? 600 : 20);
      if (is_live && random_.one_in(10))
        disturb();
      if (is_live && drawn_.last == "rollup" && written_ >= 15 && !std::exchange(has_idled, true))
        wait_up_to(50'000);
    }
    if (!is_live) {
      start_actors();
      disturb();
    }
    release();
    auto found = settle();
    if (!found.empty() || actors_.size() > 1 || !drawn_.is_ordered() || !is_live)
      return found;
    note("rebuild");
    earlier_results_ = cluster_.records("out").size();
    require(operations::plan_actor_reset(admin_, actors_.back().name,
                                         admin_requests::start_point{admin_requests::start_point::kind::beginning})
                .and_then([this](const auto& plan) { return operations::reset_actor(admin_, plan); }));
    return settle();
  }

  const std::string& story() const { return story_; }

private:
  void note(const std::string& text) { story_ += "\n  " + encoded(cluster_.now().count()) + " " + text; }
  void wait_up_to(std::uint64_t most_ms) { cluster_.advance(std::chrono::milliseconds{random_.below(most_ms)}); }

  std::string draw_cluster() {
    story_ = std::string{"node = [{count = 1}"} + (random_.one_in(3) ? ", {roles = 'worker'}" : "")
             + "]\ntopic = [{name = 'out'}, {name = 'replies'}";
    for (const auto& topic : drawn_.topics)
      story_ +=
          ", {name = '" + topic + "', partitions = "
          + encoded(partitions_[topic] =
                        1 + static_cast<std::int32_t>(random_.below(drawn_.single_partitions.contains(topic) ? 1 : 3)))
          + "}";
    return "allow_scripts = true\ngroup_initial_rebalance_delay_ms = 0\nallowed_urls = ['" + service_.url()
           + "']\nfile_directories = ['" + logs_.string() + "']\n" + (story_ += "]");
  }

  void start_actors() {
    actors_ = drawn_.actors;
    for (auto& actor : actors_) {
      if (actor.type == "http")
        actor.options["url"] = service_.url();
      cluster_.define(actor);
    }
    for (const auto& actor : actors_)
      cluster_.run_until([&] {
        return std::ranges::count(cluster_.instances(actor.name), instance_state::running, &instance_status::state) > 0;
      });
  }

  actor_definition& any_actor() { return actors_.at(random_.below(actors_.size())); }

  // --- input ---

  /// By murmur2, a CRC or FNV-1a, as the clients for Java, C and Go do.
  std::int32_t partition_for(const std::string& topic, const std::string& key) {
    const auto count = partitions_[topic];
    std::uint32_t fnv = 2'166'136'261;
    for (const auto letter : key)
      fnv = (fnv ^ static_cast<std::uint8_t>(letter)) * 16'777'619;
    return client_ == 0
               ? worker::home_of(key, count)
               : static_cast<std::int32_t>((client_ == 1 ? crc32c(key) : fnv) % static_cast<std::uint32_t>(count));
  }

  /// The record that shows a time to be wrong follows it at once.
  void write_next() {
    const auto& one = drawn_.events[written_++];
    write(one);
    if (one.verb == "wrong")
      write_next();
  }

  void write(const event& one) {
    if (one.verb == "price")
      cluster_.write("prices", {{encoded(one.id), "1"}});
    const auto& entry = drawn_.entries.at(static_cast<std::size_t>(one.side));
    const auto value = encoded(one);
    if (entry.files > 0) {
      const auto file = entry.topic + "-" + encoded(one.route % entry.files) + "x.log";
      note(file + " " + value);
      std::ofstream{logs_ / file, std::ios::app} << value << '\n';
      return;
    }
    const auto key = drawn_.key_of(one);
    const auto partition = partition_for(entry.topic, key);
    note(entry.topic + "-" + encoded(partition) + " " + value);
    writer_.send(entry.topic,
                 {.key = key, .value = value, .timestamp = drawn_.timestamp_of(one), .partition = partition});
    if (drawn_.takes_asks() && random_.one_in(8))
      writer_.send(entry.topic,
                   {.key = key, .value = value, .headers = {{"reply-to", "replies"}}, .partition = partition});
    require(writer_.flush());
  }

  // --- disturbances ---

  void disturb() {
    const std::array all{&topology_run::pause,   &topology_run::restart_node, &topology_run::open_transaction,
                         &topology_run::rescale, &topology_run::rename,       &topology_run::redefine,
                         &topology_run::release};
    (this->*all[random_.below(all.size())])();
  }

  void pause() {
    const auto& name = any_actor().name;
    note("pause " + name);
    require(admin_requests::control_actor(admin_, name, admin_requests::actor_control::pause));
  }

  void redefine() {
    auto& actor = any_actor();
    note("redefine " + actor.name);
    scenario::change(actor);
    cluster_.define(actor);
  }

  void restart_node() {
    const auto node = cluster_.nodes().at(random_.below(cluster_.nodes().size()));
    note("restart " + node);
    random_.one_in(3) ? cluster_.stop(node) : cluster_.kill(node);
    wait_up_to(2'000);
    cluster_.start(node);
    cluster_.write("replies", {{"", ""}}); // waits for the broker
  }

  void open_transaction() {
    if (transaction_)
      return;
    const auto& topic = drawn_.topics.at(random_.below(drawn_.topics.size()));
    note("open a transaction in " + topic);
    const auto& access = cluster_.client().access();
    transaction_ =
        client::spawn_transactional_producer(access.system(), access, {.topic = topic}, {"other", 120'000}).value();
    caf::anon_send(transaction_, client::send_records{0, {client::make_record("aborted", "")}});
    require(client::ask<client::producer_flushed>(access, transaction_, client::flush_producer{}));
  }

  /// The earlier actors go on writing its input meanwhile. Another rescale may follow at once.
  void rescale() {
    const auto& chosen = any_actor();
    const auto is_keyed = chosen.type == "http" || chosen.options.contains("keeps_state");
    const auto& actor = is_keyed && drawn_.merge != scenario::merging::sorted ? chosen : actors_.back();
    const auto count = std::max(partitions_[actor.inputs.front()], partitions_[actor.inputs.back()]) + 1;
    const auto is_written_by_test = (actor.wait_for_upstream && actor.inputs.size() > 1)
                                    || std::ranges::any_of(drawn_.entries, [&](const auto& entry) {
                                         return std::ranges::count(actor.inputs, entry.topic) > 0;
                                       });
    if (actor.wait_for_upstream) // the rescale waits for the earlier actors
      release();
    note("rescale " + actor.name + " to " + encoded(count));
    auto access = cluster_.client().access();
    access.run_until = [&, wait = access.run_until](const auto& done, auto limit) {
      if (!is_written_by_test && written_ < drawn_.events.size() && random_.one_in(6))
        write_next();
      return wait(done, limit);
    };
    admin_client admin{access};
    require(operations::rescale_actor(admin, actor.name, {count}));
    for (const auto& topic : actor.inputs)
      partitions_[topic] = count;
    if (count < 6 && random_.one_in(3)) {
      wait_up_to(1'000);
      rescale();
    }
  }

  void rename() {
    auto& name = any_actor().name;
    note("rename " + name);
    require(operations::rename_actor(admin_, name, name + "x"));
    name += "x";
  }

  void release() {
    wait_up_to(2'000);
    note("release");
    if (transaction_)
      require(client::ask<client::producer_closed>(cluster_.client().access(), std::exchange(transaction_, {}),
                                                   client::close_producer{}));
    for (const auto& actor : actors_)
      require(admin_requests::control_actor(admin_, actor.name, admin_requests::actor_control::resume));
  }

  // --- the end ---

  results sent() {
    const auto all = cluster_.records("out");
    return drawn_.results_in(std::span{all}.subspan(earlier_results_));
  }

  std::string settle() {
    for (const auto& actor : actors_) // nothing waits for a record that is not due yet
      if (actor.type == "delay" && application_support::await_actors(admin_, {actor.name}, patience_ms))
        cluster_.advance(std::chrono::seconds{std::stoi(actor.options.at("after"))});
    const auto waited = application_support::await_actors(admin_, {}, patience_ms);
    const auto after_wait = sent();
    cluster_.advance(1s);
    const auto found = sent();
    auto differences = waited ? "" : waited.error().detail;
    if (found != after_wait)
      differences += "results appeared after the actors had caught up";
    for (const auto& actor : actors_)
      for (const auto& one : cluster_.instances(actor.name))
        note(actor.name + " " + encoded(one.instance) + " waits for '" + one.waits_for + "' " + one.last_error);
    return differences + differences_from(drawn_.expected(), found);
  }

  static constexpr std::int64_t patience_ms = 40'000;

  echo_service service_;
  const std::filesystem::path logs_ = new_log_folder();
  const scenario& drawn_;
  random_source random_;
  std::uint64_t client_ = random_.below(3);
  std::string story_;
  std::map<std::string, std::int32_t> partitions_;
  testing::test_cluster cluster_;
  admin_client admin_{cluster_.client()};
  producer writer_{cluster_.client()};
  client::transactional_producer_actor transaction_;
  std::vector<actor_definition> actors_;
  std::size_t written_ = 0; ///< of the events
  std::size_t earlier_results_ = 0;
};

/// TROUPE_SEEDS sets the last seed, and TROUPE_FIRST_SEED the first.
std::uint64_t first_seed() {
  const auto* first = std::getenv("TROUPE_FIRST_SEED");
  return codec<std::uint64_t>::decode(first != nullptr ? first : "1");
}

} // namespace

CAF_TEST(the same records give the same results) {
  seed_watch watch;
  for (auto seed = first_seed(); seed <= seeds_wanted(14); ++seed) {
    watch.begins(seed);
    random_source random{seed};
    const scenario drawn{seed, random};
    if (drawn.actors.size() == 1 && drawn.entries.size() == 1 && drawn.last != "caller")
      CAF_CHECK_EQUAL("seed " + encoded(seed) + run_in_test_handler(drawn), "seed " + encoded(seed));
    for (const auto is_live : {true, false}) {
      topology_run one{drawn, random.next()};
      std::string found;
      try {
        found = one.run(is_live);
      } catch (const std::runtime_error& thrown) {
        found = thrown.what();
      }
      if (!found.empty())
        CAF_TEST_PRINT_ERROR("seed " << seed << (is_live ? ", live: " : ", backlog: ") << drawn.to_string() << found
                                     << "\nafter:\n"
                                     << one.story());
      CAF_CHECK(found.empty());
    }
  }
}

CAF_TEST(scripts give the same results live and as a backlog and in a trial) {
  seed_watch watch;
  for (auto seed = first_seed(); seed <= seeds_wanted(10); ++seed) {
    watch.begins(seed);
    random_source random{seed};
    const script_scenario drawn{random};
    const auto title = "seed " + encoded(seed) + " (" + drawn.to_string() + "), ";
    CAF_CHECK_EQUAL(title + "trial" + differences_from(drawn.expected(), tried(drawn)), title + "trial");
    for (const auto is_live : {true, false}) {
      script_run one{drawn, random.next()};
      std::string found;
      try {
        found = differences_from(drawn.expected(), is_live ? one.live() : one.backlog());
      } catch (const std::runtime_error& thrown) {
        found = thrown.what();
      }
      if (!found.empty())
        CAF_TEST_PRINT_ERROR(title << (is_live ? "live: " : "backlog: ") << found << "\nafter:\n" << one.story());
      CAF_CHECK(found.empty());
    }
  }
}
