// A seed draws an entity's features, its input and disturbances. The outcome must be that of the sequential model.
#define CAF_SUITE model_runs
#include "caf/test/unit_test.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/operations/actor/actor_moves.hpp"
#include "actors/operations/actor/actor_replay.hpp"
#include "runtime/base/crc32c.hpp"
#include "runtime/base/random.hpp"
#include "tests/integration/worker/recorded_cluster.hpp"
#include "tests/integration/worker/sequential_model.hpp"
#include "tests/integration/worker/shop.hpp"
#include "tests/support/seeds.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace troupe::test::generated;
using namespace std::chrono_literals;

namespace {

template <class T>
application program_of() {
  return application{}.add_entity<T>("tested").add_task("post", generated::post,
                                                        {.concurrency = 4, .timeout = 3s, .backoff_max = 2s});
}

features draw_features(random_source& random) {
  features drawn{.verbs = {"plain"}, .advance_ms = random.one_in(2) ? 2'000 : 3'000};
  drawn.window_ms = drawn.advance_ms * (random.one_in(3) ? 2 : 1);
  drawn.idle_ms = random.one_in(2) ? 1'000 : 0;
  drawn.orders_calls = random.one_in(2);
  // An instance learns of `idle` from its first window, so an event timer could not count on it.
  const std::vector<lines> groups{{"count", "count", "count"},
                                  {"timer", "cancel"},
                                  {drawn.idle_ms == 0 ? "event-timer" : "timer", "cancel"},
                                  {"call", "call"},
                                  {"keyed", "retry"},
                                  {"ask"},
                                  {"delete"}};
  for (const auto& group : groups)
    if (!random.one_in(3))
      drawn.verbs.insert(drawn.verbs.end(), group.begin(), group.end());
  return drawn;
}

class model_run {
public:
  explicit model_run(std::uint64_t seed)
      : random_(seed),
        cluster_({program_of<subject>().types().at("tested"),
                  random_.one_in(3) ? "{count = 1}, {roles = 'worker'}" : "{count = 1}", partitions_, seed}) {
    world = {draw_features(random_)};
    note(encoded(cluster_.nodes().size()) + " nodes, " + encoded(partitions_) + " partitions, idle "
         + encoded(world.drawn.idle_ms) + ", lag " + encoded(lag_ms_)
         + (has_other_partitioner_ ? ", another partitioner" : ""));
  }

  /// Returns the differences from the model.
  std::string run() {
    cluster_.place([this](auto& actor) {
      actor.guarantee = {}; // the default
      actor.dead_letter_topic = "dead";
      actor.restart_backoff_max_ms = 1'000;
      if (const auto store = random_.below(4); store == 0)
        actor.store = metadata::actor_store::disk;
      else if (store == 1) // the state moves to disk
        actor.store_max_bytes = 4'000;
    });
    if (!cluster_.reaches(instance_state::running, static_cast<std::size_t>(partitions_)))
      return "the actor does not start";
    if (has_hanging_key_ = random_.one_in(4); has_hanging_key_)
      write(std::string{hanging_key}, {"hang", ++last_id_});
    for (int episode = 0; episode < 2; ++episode) {
      load();
      hold_up();
      for (auto left = 1 + random_.below(2); left > 0; --left) {
        load();
        wait_up_to(random_.one_in(3) ? 11s : 2s);
        disturb();
      }
      load();
      release();
    }
    return settle();
  }

  const std::string& story() const { return story_; }

private:
  static constexpr std::uint64_t keys = 6;

  struct sent_record {
    std::string key{};
    instruction what{};
    std::int64_t wall_ms = 0;
  };

  std::int64_t wall_ms() const { return admin_requests::wall_ms_of(cluster_.admin); }
  void note(const std::string& text) { story_ += "\n  " + encoded(wall_ms()) + " " + text; }
  std::int64_t up_to(std::chrono::milliseconds most) {
    return static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(most.count())));
  }
  void wait_up_to(std::chrono::milliseconds most) { cluster_.advance(std::chrono::milliseconds{up_to(most)}); }
  std::string any_key() { return random_.one_in(5) ? std::string{fragile_key} : "k" + encoded(random_.below(keys)); }

  // --- input ---

  std::int32_t partition_for(const std::string& key) const {
    return has_other_partitioner_ ? static_cast<std::int32_t>(crc32c(key) % static_cast<std::uint32_t>(partitions_))
                                  : -1;
  }

  void write(const std::string& key, const instruction& what, std::int64_t ahead_ms = 0) {
    const auto text = what.text();
    const auto time_ms = wall_ms() - lag_ms_ + ahead_ms;
    note(key + " " + text);
    outgoing_message record{.key = key, .value = text, .timestamp = time_ms, .partition = partition_for(key)};
    if (what.verb == "keyed")
      record.headers.push_back({idempotency_header, text});
    writer_.send("in", record);
    must(writer_.flush());
    model_.apply(key, what, {time_ms, wall_ms()});
  }

  void ask(const std::string& key, const instruction& what) {
    note(key + " is asked " + what.text());
    world.failing_ask = what.id;
    const auto reply = cluster_.client().ask(name_, key, what.text(), {40s, what.verb == "keyed" ? what.text() : ""});
    world.failing_ask = 0;
    const auto text = reply ? *reply : reply.error().detail;
    if (what.verb == "fail" ? !text.ends_with("exploded") : text != encoded(model_.apply(key, what, {})))
      throw std::runtime_error{"the reply to " + what.text() + " is: " + text};
  }

  void load() {
    for (auto left = 3 + random_.below(8); left > 0; --left) {
      send_one();
      wait_up_to(random_.one_in(8) ? 1s : 20ms);
    }
  }

  void send_one() {
    const auto& verbs = world.drawn.verbs;
    sent_record next{any_key(), {verbs[random_.below(verbs.size())], ++last_id_}, wall_ms()};
    auto& [key, what, now_ms] = next;
    const auto can_ask = !is_held_up_ && !is_rescaling_;
    auto is_ask = what.verb == "ask" && can_ask;
    if (is_ask) {
      what.verb = std::array{"read", "keyed", "fail"}[random_.below(3)];
      key = has_other_partitioner_ ? "asked" : key; // two partitioners give one key no order
    } else if (what.verb == "retry" && now_ms - last_keyed_.wall_ms < retention.count() - 1'000) {
      next = last_keyed_;
      is_ask = can_ask && !has_other_partitioner_ && random_.one_in(2);
    } else if (what.verb.ends_with("timer")) {
      what.number = now_ms + 500 + up_to(6s) - (what.verb == "timer" ? 0 : lag_ms_);
      last_timer_ = next;
    } else if (what.verb == "cancel" && !last_timer_.key.empty()) {
      key = last_timer_.key;
      what.number = last_timer_.what.id;
    }
    if (what.verb == "keyed")
      last_keyed_ = next;
    is_ask ? ask(key, what) : write(key, what);
  }

  // --- disturbances that last until release() ---

  void control(admin_requests::actor_control what) { must(admin_requests::control_actor(cluster_.admin, name_, what)); }

  void hold_up() {
    if (random_.one_in(3))
      begin_transaction();
    if (is_paused_ = random_.one_in(3); is_paused_) {
      note("pause");
      control(admin_requests::actor_control::pause);
    }
    if (random_.one_in(2)) {
      world.trouble = static_cast<generated::outage>(1 + random_.below(3));
      note("outage " + encoded(static_cast<int>(world.trouble)));
    }
    if (world.trouble == generated::outage::events_fail)
      model_.expect_replays(std::string{fragile_key});
    is_held_up_ = transaction_ || is_paused_ || world.trouble != generated::outage::none;
  }

  void begin_transaction() {
    transaction_.emplace(cluster_.client(), "in");
    will_commit_ = random_.one_in(2);
    const auto key = any_key();
    const instruction what{"plain", ++last_id_};
    note(key + " " + what.text() + " in a transaction that " + (will_commit_ ? "commits" : "aborts"));
    transaction_->write(
        {.key = key, .value = what.text(), .timestamp = wall_ms() - lag_ms_, .partition = partition_for(key)});
    if (will_commit_)
      model_.apply(key, what, {});
  }

  void release() {
    note("release");
    world.trouble = generated::outage::none;
    is_held_up_ = false;
    if (transaction_ && will_commit_)
      transaction_->commit();
    else if (transaction_)
      transaction_->abort();
    transaction_.reset();
    if (std::exchange(is_paused_, false))
      control(admin_requests::actor_control::resume);
  }

  // --- disturbances that happen once ---

  void disturb() {
    const std::array all{&model_run::restart_actor, &model_run::restart_node, &model_run::rescale,
                         &model_run::rescale,       &model_run::rename,       &model_run::roll_out};
    if (random_.one_in(2))
      replay();
    (this->*all[random_.below(all.size())])();
  }

  void replay() {
    if (!must(operations::replay_dead_letters(cluster_.admin, name_, false)).records.empty())
      note("replay");
  }

  void restart_actor() {
    note("restart");
    control(admin_requests::actor_control::restart);
  }

  /// A record that waited for the broker in its producer would not be punctual.
  void await_broker() {
    writer_.send("out", "", "");
    must(writer_.flush());
  }

  void restart_node() {
    const auto node = cluster_.nodes().at(random_.below(cluster_.nodes().size()));
    const auto how = random_.below(3);
    note(std::array{"stop ", "kill ", "power cut of "}[how] + node);
    (cluster_.*std::array{&shop::stop, &shop::kill, &shop::power_cut}[how])(node);
    wait_up_to(3s);
    cluster_.start(node);
    await_broker();
  }

  void roll_out() {
    for (const auto& node : cluster_.nodes()) {
      note("upgrade " + node);
      cluster_.upgrade(node, program_of<upgraded_subject>());
      await_broker();
      send_one();
    }
  }

  void rename() {
    note("rename");
    must(operations::rename_actor(cluster_.admin, name_, name_ + "a"));
    name_ += "a";
  }

  /// Where the manual promises their order, records are also written during the command, or after the topic has grown.
  void rescale() {
    const auto count = partitions_ + 1;
    const auto goes_on_writing = !has_other_partitioner_ && !transaction_;
    if (const auto checked = operations::rescale_actor(cluster_.admin, name_, {count}, true);
        !checked && checked.error().detail.ends_with("migrate first"))
      return;
    is_rescaling_ = true;
    if (goes_on_writing && random_.one_in(3)) {
      note("add a partition");
      must(cluster_.admin.create_partitions({{"in", count}}));
      cluster_.advance(1s);
      load();
    }
    note("rescale to " + encoded(count));
    auto access = cluster_.client().access();
    access.run_until = [&, wait = access.run_until](const auto& done, auto limit) {
      if (goes_on_writing && random_.one_in(12))
        send_one();
      return wait(done, limit);
    };
    admin_client admin{access};
    must(operations::rescale_actor(admin, name_, {count}));
    note("rescaled");
    partitions_ = count;
    is_rescaling_ = false;
  }

  // --- the end ---

  std::string differences() {
    std::map<std::string, lines> sent;
    for (const auto& one : cluster_.records("out"))
      if (!one.key().empty())
        sent[one.key<std::string>()].emplace_back(one.value());
    const auto stored = must(cluster_.client().scan(name_));
    return model_.differences(std::move(sent), {stored.begin(), stored.end()});
  }

  /// Without `idle`, a later record has to close the windows. With it, not even regular restarts keep them open.
  std::string settle() {
    for (std::uint64_t key = 0; key < keys && world.drawn.idle_ms == 0; ++key)
      write("k" + encoded(key), {"read"}, 20'000);
    const auto keeps_restarting = world.drawn.idle_ms > 0 && random_.one_in(4);
    std::string found = "unchecked";
    for (int round = 0; round < 12 && !found.empty(); ++round) {
      if (keeps_restarting)
        restart_actor();
      cluster_.advance(3s);
      replay();
      if (round >= 2) // by now, every cancelled timer and deleted window would be due
        found = differences();
    }
    return found;
  }

  random_source random_;
  std::int32_t partitions_ = 1 + static_cast<std::int32_t>(random_.below(2));
  std::int64_t lag_ms_ = random_.one_in(2) ? 300'000 : 0;
  bool has_other_partitioner_ = random_.one_in(4);
  sequential_model model_{lag_ms_};
  shop cluster_;
  producer writer_{cluster_.client()};
  std::optional<open_transaction> transaction_;
  std::string name_ = "a";
  std::string story_;
  std::int64_t last_id_ = 0;
  sent_record last_keyed_;
  sent_record last_timer_;
  bool has_hanging_key_ = false;
  bool will_commit_ = false;
  bool is_paused_ = false;
  bool is_held_up_ = false;
  bool is_rescaling_ = false;
};

} // namespace

CAF_TEST(no disturbance changes what an entity does) {
  seed_watch watch;
  for (auto seed = first_seed(); seed <= seeds_wanted(10); ++seed) {
    watch.begins(seed);
    model_run one{seed};
    std::string found;
    try {
      found = one.run();
    } catch (const std::runtime_error& thrown) {
      found = thrown.what();
    }
    if (!found.empty())
      CAF_TEST_PRINT_ERROR("seed " << seed << ": " << found << "\nafter:" << one.story());
    CAF_CHECK(found.empty());
  }
}
