// A seed draws a topology and its records. They run live and as a backlog, with other partitioners, partition counts
// and disturbances each time. The results must be those of topology_model.hpp.
#define CAF_SUITE topology_runs
#include "caf/test/unit_test.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/application/actor_moves.hpp"
#include "actors/application/actor_wait.hpp"
#include "runtime/base/crc32c.hpp"
#include "runtime/base/random.hpp"
#include "runtime/worker/placement/homes.hpp"
#include "tests/integration/worker/topology_model.hpp"
#include "tests/integration/worker/topology_script.hpp"
#include "tests/support/seeds.hpp"

#include <troupe/blocking.hpp>
#include <troupe/transactional_producer.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace troupe::test::staged;
using namespace std::chrono_literals;

namespace {

enum class shape : std::uint8_t { one_input, two_inputs, chain, diamond, rollup, files, calls };
constexpr std::array shape_names{"one input", "two inputs", "chain", "diamond", "rollup", "files", "calls"};
constexpr int devices = 5;
constexpr std::int64_t first_event_ms = 1'600'000'020'000;

template <class T>
void require(const result<T>& outcome) {
  if (!outcome)
    throw std::runtime_error{outcome.error().message()};
}

struct scenario {
  scenario(std::uint64_t seed, random_source& random) : form(static_cast<shape>(seed % shape_names.size())) {
    type = std::array{"monitor", "timed", "rekeyed", "lua"}[random.below(4)];
    has_table = form <= shape::chain && random.one_in(2);
    auto at = first_event_ms;
    for (std::int64_t id = 0; id < 30; ++id) {
      at += 1 + static_cast<std::int64_t>(random.below(random.one_in(5) ? 40'000 : 3'000));
      const auto* other = has_table && random.one_in(2) ? "price" : "delete";
      events.push_back({id, "d" + encoded(random.below(devices)), at, random.one_in(4) ? other : "beat",
                        static_cast<int>(random.below(2))});
    }
    end_ms = at + 2 * rollup_ms;
    for (const auto time_ms : {end_ms + rollup_ms, end_ms + 2 * rollup_ms}) // each closes the windows of one stage
      for (int device = 0; device < devices; ++device)
        events.push_back({std::ssize(events), "d" + encoded(device), time_ms + device, "end"});
  }

  bool has_aggregate() const { return form > shape::chain && form != shape::calls; }

  results expected() const {
    if (has_aggregate())
      return counted(events, form == shape::rollup ? rollup_ms : size_ms);
    return form == shape::calls ? called(events) : monitored(events, type != "lua");
  }

  std::vector<actor_definition> actors() const {
    auto copy = [](const std::string& name, const std::string& where) {
      return actor_definition{
          .name = name, .type = "copy", .inputs = {"a"}, .outputs = {"middle"}, .options = {{"where", where}}};
    };
    actor_definition last{.name = "last",
                          .type = form == shape::calls ? "caller" : type,
                          .inputs = {"middle"},
                          .outputs = {"out", "replies"}};
    last.tables.assign(has_table ? 1 : 0, "prices");
    if (last.type == "lua")
      last.options = {{"script", std::string{numbering_script}}, {"keeps_state", "true"}};
    if (has_aggregate()) {
      last.type = "aggregate";
      last.options = {{"by", "device"}, {"time", "at"}, {"window", "10s"}, {"idle", "0s"}};
    }
    auto first = last;
    switch (form) {
    case shape::chain:
      return {copy("first", "id>=0"), last};
    case shape::diamond:
      return {copy("left", "side=0"), copy("right", "side=1"), last};
    case shape::files:
      return {{.name = "reader", .type = "files", .outputs = {"a"}}, copy("parser", "id>=0"), last};
    case shape::rollup:
      first.name = "first";
      first.inputs = {"a", "b"};
      first.outputs = {"middle"};
      last.options = {{"time", "start"}, {"window", "1min"}, {"grace", "0s"}, {"sum", "count"}};
      return {first, last};
    default:
      last.inputs = {"a", "b"};
      last.inputs.resize(form == shape::two_inputs ? 2 : 1);
      return {last};
    }
  }

  shape form;
  std::string type;
  bool has_table = false;
  std::vector<event> events;
  std::int64_t end_ms = 0; ///< later windows have only the records that close the others
};

class topology_run {
public:
  topology_run(const scenario& drawn, std::uint64_t seed)
      : drawn_(drawn), random_(seed),
        cluster_({.topology = draw_cluster(),
                  .actors = program(),
                  .seed = seed,
                  .log_level = std::getenv("TROUPE_TEST_LOG") != nullptr ? "info" : "off"}) {
    file_reader::files = {};
  }
  ~topology_run() {
    if (transaction_)
      caf::anon_send_exit(transaction_, caf::exit_reason::kill);
  }

  /// Returns the differences from the model.
  std::string run(bool is_live) {
    if (is_live)
      start_actors();
    while (written_ < drawn_.events.size()) {
      write(drawn_.events[written_++]);
      if (is_live)
        wait_up_to(random_.one_in(8) ? 600 : 20);
      if (is_live && random_.one_in(10))
        disturb();
      if (is_live && drawn_.form == shape::rollup && written_ == 15) // the second stage becomes idle
        wait_up_to(50'000);
    }
    if (!is_live) {
      start_actors();
      disturb();
    }
    release();
    auto found = settle();
    if (!found.empty() || drawn_.form > shape::two_inputs || !is_live)
      return found;
    note("rebuild");
    earlier_results_ = cluster_.records("out").size();
    require(
        command::plan_actor_reset(admin_, names_.back(), command::start_point{command::start_point::kind::beginning})
            .and_then([this](const auto& plan) { return command::reset_actor(admin_, plan); }));
    return settle();
  }

  const std::string& story() const { return story_; }

private:
  void note(const std::string& text) { story_ += "\n  " + encoded(cluster_.now().count()) + " " + text; }
  void wait_up_to(std::uint64_t most_ms) { cluster_.advance(std::chrono::milliseconds{random_.below(most_ms)}); }

  std::string draw_cluster() {
    story_ = std::string{"node = [{count = 1}"} + (random_.one_in(3) ? ", {roles = 'worker'}" : "")
             + "]\ntopic = [{name = 'out'}, {name = 'replies'}";
    for (const std::string topic : {"a", "b", "middle", "prices"})
      story_ += ", {name = '" + topic + "', partitions = "
                + encoded(partitions_[topic] = 1 + static_cast<std::int32_t>(random_.below(3))) + "}";
    return "allow_scripts = true\ngroup_initial_rebalance_delay_ms = 0\n" + (story_ += "]");
  }

  void start_actors() {
    for (auto actor : drawn_.actors()) {
      actor.guarantee = actor_guarantee::exactly_once;
      cluster_.define(actor);
      names_.push_back(actor.name);
    }
    for (const auto& name : names_)
      cluster_.run_until([&] {
        return std::ranges::count(cluster_.instances(name), instance_state::running, &instance_status::state) > 0;
      });
  }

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

  void write(const event& one) {
    const auto form = drawn_.form;
    if (form == shape::files)
      return file_reader::files.at(static_cast<std::size_t>(one.side)).push_back(one);
    if (one.verb == "price")
      cluster_.write("prices", {{encoded(one.id), "1"}});
    const std::string topic = one.side == 1 && (form == shape::two_inputs || form == shape::rollup) ? "b" : "a";
    const auto key =
        drawn_.has_aggregate() || (drawn_.type == "rekeyed" && form < shape::chain) ? encoded(one.id) : one.device;
    const auto value = encoded(one);
    const auto partition = partition_for(topic, key);
    note(topic + "-" + encoded(partition) + " " + value);
    writer_.send(topic, {.key = key,
                         .value = value,
                         .timestamp = drawn_.type == "monitor" || drawn_.type == "lua" ? one.at : -1,
                         .partition = partition});
    if (form <= shape::chain && random_.one_in(8))
      writer_.send(topic, {.key = key, .value = value, .headers = {{"reply-to", "replies"}}, .partition = partition});
    require(writer_.flush());
  }

  // --- disturbances ---

  void disturb() {
    const std::array all{&topology_run::pause,   &topology_run::restart_node, &topology_run::open_transaction,
                         &topology_run::rescale, &topology_run::rename,       &topology_run::release};
    (this->*all[random_.below(all.size())])();
  }

  void pause() {
    const auto& name = names_.at(random_.below(names_.size()));
    note("pause " + name);
    require(command::control_actor(admin_, name, command::actor_control::pause));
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
    const std::string topic = std::array{"a", "b", "middle", "prices"}[random_.below(4)];
    note("open a transaction in " + topic);
    const auto& access = cluster_.client().access();
    transaction_ =
        client::spawn_transactional_producer(access.system(), access, {.topic = topic}, {"other", 120'000}).value();
    caf::anon_send(transaction_, client::send_records{0, {client::make_record("aborted", "")}});
    require(client::ask<client::producer_flushed>(access, transaction_, client::flush_producer{}));
  }

  /// The actors before the last one go on writing its input meanwhile. Another rescale may follow at once.
  void rescale() {
    const auto inputs = drawn_.actors().back().inputs;
    const auto count = std::max(partitions_[inputs.front()], partitions_[inputs.back()]) + 1;
    note("rescale to " + encoded(count));
    auto access = cluster_.client().access();
    access.run_until = [this, wait = access.run_until](const auto& done, auto limit) {
      if (names_.size() > 1 && written_ < drawn_.events.size() && random_.one_in(6))
        write(drawn_.events[written_++]);
      return wait(done, limit);
    };
    admin_client admin{access};
    require(command::rescale_actor(admin, names_.back(), {count}));
    for (const auto& topic : inputs)
      partitions_[topic] = count;
    if (count < 6 && random_.one_in(3)) {
      wait_up_to(1'000);
      rescale();
    }
  }

  void rename() {
    auto& name = names_.at(random_.below(names_.size()));
    note("rename " + name);
    require(command::rename_actor(admin_, name, name + "x"));
    name += "x";
  }

  void release() {
    wait_up_to(2'000);
    note("release");
    if (transaction_)
      require(client::ask<client::producer_closed>(cluster_.client().access(), std::exchange(transaction_, {}),
                                                   client::close_producer{}));
    for (const auto& name : names_)
      require(command::control_actor(admin_, name, command::actor_control::resume));
  }

  // --- the end ---

  results sent() {
    results found;
    const auto all = cluster_.records("out");
    for (const auto& one : std::span{all}.subspan(earlier_results_)) {
      const std::string key{one.key()};
      if (!drawn_.has_aggregate())
        found[key].emplace_back(one.value());
      else if (const auto totals = nlohmann::json::parse(one.value()); totals.at("start") < drawn_.end_ms)
        found[key + " " + totals.at("start").dump()].push_back(totals.value("sum", totals).at("count").dump());
    }
    return found;
  }

  std::string settle() {
    auto expected = drawn_.expected();
    const auto waited = command::await_actors(admin_, {}, 40'000);
    const auto after_wait = sent();
    cluster_.advance(1s);
    auto found = sent();
    auto differences = waited ? "" : waited.error().detail;
    if (found != after_wait)
      differences += "results appeared after the actors had caught up";
    for (const auto& [key, lines] : found)
      expected.try_emplace(key);
    for (const auto& [key, lines] : expected)
      if (const auto [seen, wanted] = std::ranges::mismatch(found[key], lines); found[key] != lines)
        differences += "\n  " + key + " sent " + (seen == found[key].end() ? "nothing" : *seen) + " instead of "
                       + (wanted == lines.end() ? "nothing" : *wanted);
    for (const auto& name : names_)
      for (const auto& one : cluster_.instances(name))
        note(name + " " + encoded(one.instance) + " waits for '" + one.waits_for + "' " + one.last_error);
    return differences;
  }

  const scenario& drawn_;
  random_source random_;
  std::uint64_t client_ = random_.below(3);
  std::string story_;
  std::map<std::string, std::int32_t> partitions_;
  testing::test_cluster cluster_;
  admin_client admin_{cluster_.client()};
  producer writer_{cluster_.client()};
  client::transactional_producer_actor transaction_;
  std::vector<std::string> names_;
  std::size_t written_ = 0; ///< of the events
  std::size_t earlier_results_ = 0;
};

} // namespace

// TROUPE_SEEDS sets the last seed, and TROUPE_FIRST_SEED the first.
CAF_TEST(the same records give the same results) {
  seed_watch watch;
  const auto* first = std::getenv("TROUPE_FIRST_SEED");
  for (auto seed = codec<std::uint64_t>::decode(first != nullptr ? first : "1"); seed <= seeds_wanted(14); ++seed) {
    watch.begins(seed);
    random_source random{seed};
    const scenario drawn{seed, random};
    for (const auto is_live : {true, false}) {
      topology_run one{drawn, random.next()};
      std::string found;
      try {
        found = one.run(is_live);
      } catch (const std::runtime_error& thrown) {
        found = thrown.what();
      }
      if (!found.empty())
        CAF_TEST_PRINT_ERROR("seed " << seed << ", " << shape_names.at(static_cast<std::size_t>(drawn.form)) << ", "
                                     << drawn.type << (is_live ? ", live: " : ", backlog: ") << found << "\nafter:\n"
                                     << one.story());
      CAF_CHECK(found.empty());
    }
  }
}
