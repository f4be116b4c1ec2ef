// Runs a scenario of topology_scenario.hpp once, live or as a backlog. Its seed draws the nodes, the partitioner, the
// partition counts, short disturbances, and at most one long outage. None of those may change a result.
#pragma once

#include "actors/operations/actor/actor_moves.hpp"
#include "actors/operations/actor/actor_reset.hpp"
#include "actors/operations/actor/selective_reset.hpp"
#include "runtime/base/crc32c.hpp"
#include "runtime/worker/placement/homes.hpp"
#include "tests/integration/worker/echo_service.hpp"
#include "tests/integration/worker/recorded_cluster.hpp"
#include "tests/integration/worker/topology_scenario.hpp"

#include <filesystem>
#include <fstream>

namespace troupe::test::staged {

/// Throws std::runtime_error if a command fails.
class topology_run {
public:
  topology_run(const scenario& drawn, std::uint64_t seed)
      : drawn_(drawn), random_(seed), cluster_(draw_nodes(), program(), seed) {
    create_topics();
  }
  ~topology_run() { std::filesystem::remove_all(logs_); }

  /// These two return the differences from the model.
  std::string live() {
    define_actors();
    cluster_.await_start(actors_);
    int kills_left = 2; // more would count as crashes that the actors have caused
    for (auto until_outage = 3 + random_.below(20); has_next();) {
      write_next();
      wait_up_to(random_.one_in(8) ? 600 : 20);
      if (random_.one_in(10))
        disturb();
      if (drawn_.last == "lua" && random_.one_in(5))
        reset_keys();
      if (drawn_.has_small_stores && random_.one_in(20) && kills_left-- > 0)
        kill_soon();
      if (--until_outage == 0)
        live_outage();
    }
    auto found = settle();
    if (found.empty() && actors_.size() == 1 && drawn_.is_ordered())
      found = rebuild();
    return found.empty() ? close_windows() : found;
  }

  std::string backlog() {
    while (has_next()) {
      write_next();
      if (outage_ == outage::transaction && random_.one_in(15))
        begin_transaction();
    }
    if (outage_ == outage::node)
      stop_second_node();
    define_actors();
    if (outage_ == outage::node || outage_ == outage::transaction)
      sit_out(long_outage(random_));
    if (drawn_.has_small_stores)
      kill_soon();
    cluster_.await_start(actors_);
    disturb();
    const auto found = settle();
    return found.empty() ? close_windows() : found;
  }

  const std::string& story() const { return cluster_.story(); }

private:
  enum class outage : std::uint8_t {
    none,
    stall,       ///< no record enters, as in an import that is interrupted
    pause,       ///< of one actor
    transaction, ///< of another client
    node,        ///< the second one, which runs the first source, or has the only replica of some input
    service,     ///< some calls of the `http` actors fail for over ten minutes
  };

  static constexpr auto second_node = "n2";

  static std::filesystem::path new_log_folder() {
    auto name = (std::filesystem::temp_directory_path() / "troupe-topology-XXXXXX").string();
    return ::mkdtemp(name.data());
  }

  void wait_up_to(std::uint64_t most_ms) { cluster_.advance(std::chrono::milliseconds{random_.below(most_ms)}); }

  // --- the cluster ---

  outage draw_outage() {
    if (std::ranges::count(drawn_.actors, "http", &actor_definition::type) > 0 && random_.one_in(12))
      return outage::service;
    constexpr std::array others{outage::none,  outage::none,        outage::stall, outage::stall,
                                outage::pause, outage::transaction, outage::node,  outage::node};
    return others.at(random_.below(others.size()));
  }

  std::string draw_nodes() {
    has_second_broker_ = outage_ == outage::node && (drawn_.entries.front().files == 0 || random_.one_in(3));
    std::string nodes = "{roles = 'both'}";
    if (has_second_broker_)
      nodes += ", {roles = 'broker'}";
    else if (outage_ == outage::node || random_.one_in(3))
      nodes += ", {roles = 'worker'}";
    return "min_insync_replicas = 1\nallowed_urls = ['" + service_.url() + "']\nfile_directories = ['" + logs_.string()
           + "']\nnode = [" + nodes + "]\ntopic = [{name = 'out'}, {name = 'replies'}]";
  }

  /// A second broker has the only replica of partition 0 of the first entry.
  void create_topics() {
    for (const auto& name : drawn_.topics) {
      const auto count = 1 + static_cast<std::int32_t>(random_.below(drawn_.single_partitions.contains(name) ? 1 : 3));
      partitions_[name] = count;
      cluster_.note(name + " has " + encoded(count) + " partitions");
      admin_client::new_topic topic{.name = name};
      if (has_second_broker_ && name == drawn_.entries.front().topic) {
        topic.replicas.assign(static_cast<std::size_t>(count), {1});
        topic.replicas.front() = {2};
      } else {
        topic.partitions = count;
      }
      must(cluster_.admin.create_topic(topic));
    }
  }

  void define_actors() {
    actors_ = drawn_.actors;
    for (auto& actor : actors_) {
      if (actor.type == "http")
        actor.options["url"] = service_.url();
      if (actor.type == "file_source" && outage_ == outage::node)
        actor.nodes = {&actor == &actors_.front() ? second_node : "n1"};
      cluster_.define(actor);
    }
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

  const event& next() const { return drawn_.events.at(entered_.size()); }
  const scenario::entry& entry_of(const event& one) const {
    return drawn_.entries.at(static_cast<std::size_t>(one.side));
  }
  /// The ends of current records are left to settle(), so that they are still current when they are handled.
  bool has_next() const {
    return entered_.size() < drawn_.events.size() && !(drawn_.is_current && next().verb == "end");
  }

  /// The next event with its final time. If it is current, this waits for its turn.
  event take_next() {
    auto one = next();
    if (!drawn_.is_current)
      return one;
    if (!entered_.empty()) {
      const auto& before = drawn_.events.at(entered_.size() - 1);
      const auto gap_ms = (one.at - one.skew) - (before.at - before.skew);
      cluster_.advance(std::chrono::milliseconds{gap_ms});
    }
    one.at = cluster_.wall_ms() + one.skew;
    return one;
  }

  /// The record that shows a time to be wrong follows it at once.
  void write_next(open_transaction* transaction = nullptr) {
    const auto one = take_next();
    if (one.verb == "price")
      cluster_.write("prices", {{encoded(one.id), "1"}});
    if (entry_of(one).files > 0)
      write_line(one);
    else
      write_record(one, transaction);
    entered_.push_back({one, cluster_.wall_ms()});
    if (one.verb == "wrong")
      write_next(transaction);
  }

  void write_line(const event& one) {
    const auto& entry = entry_of(one);
    const auto file = entry.topic + "-" + encoded(one.route % entry.files) + "x.log";
    cluster_.note(file + " " + encoded(one));
    std::ofstream{logs_ / file, std::ios::app} << encoded(one) << '\n';
  }

  void write_record(const event& one, open_transaction* transaction) {
    const auto& topic = entry_of(one).topic;
    const auto key = drawn_.key_of(one);
    const auto value = encoded(one);
    const auto partition = partition_for(topic, key);
    cluster_.note(topic + "-" + encoded(partition) + " " + value);
    const outgoing_message record{
        .key = key, .value = value, .timestamp = drawn_.timestamp_of(one), .partition = partition};
    if (transaction != nullptr)
      return transaction->write(record);
    writer_.send(topic, record);
    // An ask does not wait for an unavailable input, so it takes the records before it along.
    if (drawn_.takes_asks() && random_.one_in(8) && outage_ != outage::node)
      writer_.send(topic, {.key = key, .value = value, .headers = {{"reply-to", "replies"}}, .partition = partition});
    must(writer_.flush());
  }

  // --- long outages ---

  void live_outage() {
    switch (outage_) {
    case outage::none:
      return;
    case outage::stall:
      release();
      return sit_out(std::chrono::milliseconds{drawn_.last == "rollup" ? 50'000 : 18'000});
    case outage::pause:
      pause();
      break;
    case outage::transaction:
      begin_transaction();
      break;
    case outage::node:
      stop_node_with_unread_input();
      break;
    case outage::service:
      release(); // a transaction would time out
      service_.set_degraded(true);
      break;
    }
    for (auto left = 4 + random_.below(8); left > 0 && can_write_next(); --left)
      write_next();
    sit_out(outage_ == outage::service ? std::chrono::minutes{11} : long_outage(random_));
  }

  void stop_node_with_unread_input() {
    release(); // a transaction could not end meanwhile
    control_all(admin_requests::actor_control::pause);
    for (auto left = 4 + random_.below(8); left > 0 && has_next(); --left)
      write_next();
    stop_second_node();
    control_all(admin_requests::actor_control::resume);
  }

  void stop_second_node() {
    cluster_.note("stop the second node");
    cluster_.stop(second_node);
  }

  /// Whether its partition is sure to have a leader.
  bool can_write_next() const {
    return has_next() && (!has_second_broker_ || entry_of(next()).topic != drawn_.entries.front().topic);
  }

  void sit_out(std::chrono::milliseconds duration) {
    cluster_.note("wait " + encoded(duration.count()) + " ms");
    cluster_.advance(duration);
    service_.set_degraded(false);
    if (outage_ == outage::node)
      start_node(second_node);
    if (outage_ == outage::service) // for the next attempts
      cluster_.advance(std::chrono::minutes{1});
  }

  // --- short disturbances ---

  void disturb() {
    const std::array all{&topology_run::pause,   &topology_run::restart_node, &topology_run::begin_transaction,
                         &topology_run::rescale, &topology_run::rename,       &topology_run::redefine,
                         &topology_run::release};
    (this->*all[random_.below(all.size())])();
  }

  void pause() {
    const auto& name = any_actor().name;
    cluster_.note("pause " + name);
    must(admin_requests::control_actor(cluster_.admin, name, admin_requests::actor_control::pause));
  }

  void redefine() {
    auto& actor = any_actor();
    cluster_.note("redefine " + actor.name);
    scenario::change(actor);
    cluster_.define(actor);
  }

  std::string any_node() { return cluster_.nodes().at(random_.below(cluster_.nodes().size())); }

  /// Returns once all partitions have leaders, because a record that waits in its producer would not be punctual.
  void start_node(const std::string& node) {
    cluster_.start(node);
    cluster_.write("replies", {{"", ""}});
    must(cluster_.admin.await_topic(drawn_.entries.front().topic));
  }

  void restart_node() {
    const auto node = any_node();
    cluster_.note("restart " + node);
    if (random_.one_in(3))
      cluster_.stop(node);
    else
      cluster_.kill(node);
    wait_up_to(2'000);
    start_node(node);
  }

  /// So soon after a record or a start that the state may be on its way to disk.
  void kill_soon() {
    wait_up_to(random_.one_in(2) ? 30 : 600);
    const auto node = any_node();
    cluster_.note("kill " + node);
    cluster_.kill(node);
    start_node(node);
  }

  /// It either has the next record and commits, or has an invalid one and aborts.
  void begin_transaction() {
    if (transaction_)
      return;
    will_commit_ = has_next() && entry_of(next()).files == 0 && random_.one_in(2);
    const auto& topic = will_commit_ ? entry_of(next()).topic : drawn_.topics.at(random_.below(drawn_.topics.size()));
    cluster_.note("open a transaction in " + topic + (will_commit_ ? " for the next record" : ""));
    transaction_.emplace(cluster_.client(), topic);
    if (will_commit_)
      write_next(&*transaction_);
    else
      transaction_->write({.key = "aborted", .value = ""});
  }

  /// The script numbers each device's records, so the later results are right only if the repeated inputs have rebuilt
  /// the count, once each and before any newer record.
  void reset_keys() {
    operations::reset_selection selection;
    for (auto left = 1 + random_.below(3); left > 0; --left)
      selection.keys.insert(entered_.at(random_.below(entered_.size())).device);
    cluster_.note("reset " + strings::join(selection.keys, " "));
    const auto done =
        operations::plan_selective_reset(cluster_.admin, actors_.back().name, selection)
            .and_then([this](const operations::selective_reset& plan) {
              wait_up_to(300);
              return operations::run_selective_reset(cluster_.admin, plan, operations::newer_inputs::include);
            });
    if (!done && (done.error() == errc::busy || done.error() == errc::not_found))
      return cluster_.note(done.error().detail);
    must(done);
    has_repeats_ = true;
  }

  /// A rescale or a rename is refused until then.
  void await_repeats() {
    if (!std::exchange(has_repeats_, false))
      return;
    release();
    cluster_.await_actors(actors_);
  }

  /// The earlier actors go on writing its input meanwhile. Another rescale may follow at once.
  void rescale() {
    await_repeats();
    const auto& chosen = any_actor();
    const auto is_keyed = chosen.type == "http" || chosen.options.contains("keeps_state");
    const auto& actor = is_keyed && drawn_.merge != scenario::merging::sorted ? chosen : actors_.back();
    const auto count = std::max(partitions_[actor.inputs.front()], partitions_[actor.inputs.back()]) + 1;
    const bool waits = must(admin_requests::find_actor(cluster_.admin, actor.name)).wait_for_upstream;
    const auto is_written_by_test =
        (waits && actor.inputs.size() > 1) || std::ranges::any_of(drawn_.entries, [&](const auto& entry) {
          return std::ranges::count(actor.inputs, entry.topic) > 0;
        });
    if (waits) // the rescale waits for the earlier actors
      release();
    cluster_.note("rescale " + actor.name + " to " + encoded(count));
    auto access = cluster_.client().access();
    access.run_until = [&, wait = access.run_until](const auto& done, auto limit) {
      if (!is_written_by_test && !drawn_.is_current && has_next() && random_.one_in(6))
        write_next();
      return wait(done, limit);
    };
    admin_client admin{access};
    must(operations::rescale_actor(admin, actor.name, {count}));
    for (const auto& topic : actor.inputs)
      partitions_[topic] = count;
    if (count < 6 && random_.one_in(3)) {
      wait_up_to(1'000);
      rescale();
    }
  }

  void rename() {
    await_repeats();
    auto& name = any_actor().name;
    cluster_.note("rename " + name);
    must(operations::rename_actor(cluster_.admin, name, name + "x"));
    name += "x";
  }

  void control_all(admin_requests::actor_control what) {
    for (const auto& actor : actors_)
      must(admin_requests::control_actor(cluster_.admin, actor.name, what));
  }

  void release() {
    wait_up_to(2'000);
    cluster_.note("release");
    if (transaction_ && will_commit_)
      transaction_->commit();
    else if (transaction_)
      transaction_->abort();
    transaction_.reset();
    control_all(admin_requests::actor_control::resume);
  }

  // --- the end ---

  /// Waits for the actors. Nothing may appear after that.
  std::string check(std::optional<std::int64_t> open_from_ms) {
    cluster_.await_actors(actors_);
    const auto sent = cluster_.records("out");
    auto letters = cluster_.default_letters(actors_);
    for (const auto& earlier : earlier_letters_)
      if (const auto found = std::ranges::find(letters, earlier); found != letters.end())
        letters.erase(found);
    std::vector<message> results{sent.begin() + static_cast<std::ptrdiff_t>(earlier_results_), sent.end()};
    std::erase_if(results, [](const message& one) { return one.header(repeat_header).has_value(); });
    auto differences = drawn_.check(entered_, results, letters, open_from_ms);
    cluster_.advance(std::chrono::seconds{1});
    if (cluster_.records("out").size() != sent.size())
      differences += "\n  results appeared after the actors had caught up";
    cluster_.note_states(actors_);
    return differences;
  }

  std::string settle() {
    release();
    while (entered_.size() < drawn_.events.size())
      write_next();
    for (const auto& actor : actors_) // only the windows of records wait for one that is not due yet
      if (actor.type == "delay" && !drawn_.has_windows()) {
        cluster_.await_actors(actors_);
        cluster_.advance(std::chrono::seconds{std::stoi(actor.options.at("after"))});
      }
    if (drawn_.is_current && drawn_.last == "aggregate") { // until the clock has passed the last window's grace
      cluster_.await_actors(actors_);
      cluster_.advance(std::chrono::seconds{16});
    }
    return check(drawn_.open_from_ms(entered_));
  }

  std::string rebuild() {
    cluster_.note("rebuild");
    earlier_results_ = cluster_.records("out").size();
    earlier_letters_ = cluster_.default_letters(actors_);
    const admin_requests::start_point beginning{admin_requests::start_point::kind::beginning};
    const auto plan = must(operations::plan_actor_reset(cluster_.admin, actors_.back().name, beginning));
    must(operations::reset_actor(cluster_.admin, plan));
    return check(drawn_.open_from_ms(entered_));
  }

  /// Afterwards, every record is in a result or is a dead letter.
  std::string close_windows() {
    if (!drawn_.has_windows())
      return "";
    for (const auto& actor : actors_)
      if (actor.type == "aggregate" || &actor == &actors_.back()) {
        cluster_.note("close the windows of " + actor.name);
        // The windows of fast clocks close only with a time.
        must(application_support::close_windows(cluster_.admin, actor.name,
                                                drawn_.is_current ? cluster_.wall_ms() + 3'600'000 : INT64_MAX));
        cluster_.await_actors(actors_);
      }
    return check(std::nullopt);
  }

  echo_service service_;
  const std::filesystem::path logs_ = new_log_folder();
  const scenario& drawn_;
  random_source random_;
  const std::uint64_t client_ = random_.below(3);
  const outage outage_ = draw_outage();
  bool has_second_broker_ = false;
  std::map<std::string, std::int32_t> partitions_;
  recorded_cluster cluster_;
  producer writer_{cluster_.client()};
  std::optional<open_transaction> transaction_;
  bool will_commit_ = false;
  bool has_repeats_ = false; ///< which may be yet to be handled
  std::vector<actor_definition> actors_;
  std::vector<entered_event> entered_; ///< the events that are written so far
  // From before a rebuild.
  std::size_t earlier_results_ = 0;
  std::vector<std::string> earlier_letters_;
};

} // namespace troupe::test::staged
