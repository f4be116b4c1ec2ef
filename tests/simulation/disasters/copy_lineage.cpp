#include "tests/simulation/disasters/copy_lineage.hpp"

#include "runtime/record/builder.hpp"
#include "runtime/tier/layout.hpp"
#include "runtime/tier/tier_options.hpp"
#include "runtime/wire/alter_configs.hpp"
#include "runtime/wire/produce.hpp"
#include "tests/simulation/disasters/recovery.hpp"
#include "tests/simulation/disasters/store_commands.hpp"

namespace troupe::simulation::cluster {

namespace {

constexpr int lineage_cold_starts = 20;
constexpr std::size_t lineage_value_bytes = 3'000;
/// After a start of all brokers, nothing is removed for a while.
constexpr std::int64_t lineage_removal_hold_ms = 20'000;

const std::vector<std::pair<std::string, std::string>> lineage_configs{{"remote.storage.enable", "true"},
                                                                       {"retention.ms", "-1"},
                                                                       {"retention.bytes", "-1"},
                                                                       {"local.retention.ms", "100"}};

class copy_lineage {
public:
  copy_lineage(driver& runs, site& at) : driver_(runs), site_(at) {}

  void run() {
    site_.store_checks.reset(); // they know only the plan's topics
    create_first();
    for (auto steps = 3 + driver_.draw(5); steps > 0 && !driver_.failed(); --steps)
      take_step();
    driver_.heal();
    driver_.run_for(removal_time_ms());
    for (auto& one : topics_)
      check_records(one);
    check_erasure();
  }

private:
  struct live_topic {
    std::string name;
    log_copy::entries records{};
  };

  std::string next_name() { return "lineage." + std::to_string(++names_) + ".copy"; }
  live_topic& any() { return topics_[driver_.world.random.below(topics_.size())]; }

  /// Long enough for a deleted topic's delay, its purge, and a sweep.
  std::int64_t removal_time_ms() const {
    const auto& node = site_.drawn.nodes.front();
    const tier::tier_options options{.upload_interval_ms = node.remote_upload_interval_ms};
    return node.remote_deletion_delay_ms + lineage_removal_hold_ms + (6 * options.grace_ms());
  }

  void take_step() {
    driver_.resume_faults();
    site_.faults.heal(); // only the store goes on failing, because a lost disk may lose what is not uploaded
    const auto choice = topics_.size() == 1 && names_ == 1 ? driver_.draw(2) : driver_.draw(7);
    if (choice == 0 || choice == 2)
      copy(topics_.size() - 1);
    else if (choice == 1)
      undelete(any());
    else if (choice == 3)
      drop_configs(any());
    else if (choice == 4)
      start_cold();
    else if (topics_.size() > 1)
      empty_oldest();
    else
      write(topics_.front(), 1 + driver_.draw(3));
  }

  void create_first() {
    auto& first = topics_.emplace_back(live_topic{next_name()});
    driver_.await_admin(site_, "the creation of " + first.name, [&](admin_client& admin) {
      auto created = admin.create_topic(
          {.name = first.name, .partitions = 1, .configs = {lineage_configs.begin(), lineage_configs.end()}});
      return !created && created.error() == errc::topic_already_exists ? result<void>{} : created;
    });
    write(first, 1 + driver_.draw(14));
  }

  /// Each record gets an object of its own, so that there are pages too.
  void write(live_topic& topic, std::int64_t count) {
    const place where{topic.name, 0};
    for (; count > 0 && !driver_.failed(); --count) {
      record::batch_builder builder{{}};
      const auto value = std::to_string(++values_) + std::string(lineage_value_bytes, 'v');
      CHECK(builder.add(driver_.world.clock.wall(), "key", value).has_value());
      wire::produce_request request{.transactional_id = {}, .acks = -1, .timeout_ms = 2'000, .topic_data = {}};
      request.topic_data.push_back({topic.name, {}, {{0, builder.build()}}});
      std::int64_t end = 0;
      driver_.await("a write to " + topic.name, [&] {
        const auto response = driver_.client_at(site_).ask<wire::produce_response>(
            {where, 3, 12}, request, [](auto& r) { return r.responses.at(0).partition_responses.at(0).error_code; });
        if (!response || response->responses[0].partition_responses[0].error_code != 0)
          return "it is not acknowledged";
        end = response->responses[0].partition_responses[0].base_offset + 1;
        return "";
      });
      driver_.await("an upload of " + topic.name, [&] { return stored_end(topic) >= end ? "" : "it is pending"; });
    }
    topic.records = check_records(topic);
    await_backup(topic);
  }

  const metadata::topic* find(const live_topic& topic) const { return site_.image().find_topic(topic.name); }

  /// Of the highest head.
  std::int64_t stored_end(const live_topic& topic) const {
    const auto* known = find(topic);
    if (known == nullptr)
      return 0;
    const auto heads = tier::heads_folder(tier::partition_folder(cluster_id_of(site_), {known->id, partition_id{0}}));
    const auto& objects = driver_.world.store.bucket().objects();
    std::int64_t end = 0;
    for (auto one = objects.lower_bound(heads); one != objects.end() && one->first.starts_with(heads); ++one)
      end = tier::decode_head(one->second.view()).value().end.value();
    return end;
  }

  /// What the manual asks for before a topic can be brought back: its last upload, and a snapshot.
  void await_backup(const live_topic& topic) {
    driver_.await("the backup of " + topic.name, [&]() -> std::string {
      const auto* known = find(topic);
      if (known == nullptr || !is_in_a_snapshot(driver_, known->id))
        return "no snapshot has it";
      folders_.insert(tier::topic_folder(cluster_id_of(site_), known->id));
      return topic.records.empty() || stored_end(topic) > topic.records.rbegin()->first ? "" : "it is pending";
    });
  }

  /// All brokers may die during the copy. Only the success of the command is relied on.
  void restore(const std::string& source, const live_topic& restored, bool is_deleted) {
    auto& on_time = driver_.world.on_time;
    const auto usual = on_time;
    std::optional<std::int64_t> kill_at_ms;
    auto is_kill_pending = driver_.draw(3) == 0;
    on_time = [&] {
      usual();
      if (is_kill_pending && !kill_at_ms && find(restored) != nullptr)
        kill_at_ms = driver_.world.clock.ms() + driver_.draw(300);
      if (is_kill_pending && kill_at_ms && driver_.world.clock.ms() >= *kill_at_ms) {
        is_kill_pending = false;
        site_.faults.blackout(false);
      }
    };
    driver_.await(
        "the restore of " + restored.name,
        [&] { return restore_topic(driver_, site_, source, restored.name, is_deleted).problem; }, outcome::correctness);
    on_time = usual;
    if (const auto* known = find(restored))
      folders_.insert(tier::topic_folder(cluster_id_of(site_), known->id));
  }

  void copy(std::size_t index) {
    topics_.push_back({next_name(), topics_[index].records});
    restore(topics_[index].name, topics_.back(), false);
    if (driver_.draw(3) == 0)
      write(topics_.back(), 1 + driver_.draw(3));
  }

  void undelete(live_topic& topic) {
    driver_.heal(); // the restore must begin within the deletion delay
    remove(topic);
    const auto deleted = std::exchange(topic.name, next_name());
    restore(deleted, topic, true);
  }

  void remove(const live_topic& topic) {
    driver_.await_admin(site_, "the deletion of " + topic.name, [&](admin_client& admin) {
      auto deleted = admin.delete_topic(topic.name);
      return deleted || find(topic) != nullptr ? deleted : result<void>{};
    });
  }

  /// AlterConfigs replaces all configs, also the one that names the source.
  void drop_configs(const live_topic& topic) {
    constexpr std::int8_t topic_resource = 2;
    wire::alter_configs_request request{.resources = {{topic_resource, topic.name, {}}}};
    for (const auto& [key, value] : lineage_configs)
      request.resources.front().configs.push_back({key, value});
    driver_.await_admin(site_, "new configs for " + topic.name, [&](admin_client& admin) {
      return admin.call_any<wire::alter_configs_response>(request).and_then([](const auto& response) {
        return response.responses.at(0).error_code == 0 ? result<void>{} : fail(errc::busy, "they are refused");
      });
    });
  }

  void empty_oldest() {
    auto& oldest = topics_.front();
    if (driver_.draw(2) == 0 || oldest.records.empty()) {
      remove(oldest);
      topics_.erase(topics_.begin());
      return;
    }
    const offset end{oldest.records.rbegin()->first + 1};
    driver_.await_admin(site_, "the deletion of the records of " + oldest.name, [&](admin_client& admin) {
      return admin.delete_records(oldest.name, {{partition_id{0}, end}}).transform([](const auto&) {});
    });
    oldest.records.clear();
  }

  /// Each start gives the cluster a new writer token, under which every partition commits again.
  void start_cold() {
    driver_.heal();
    for (int start = 0; start < lineage_cold_starts && !driver_.failed(); ++start) {
      const auto before = site_.image().store_writer();
      site_.faults.blackout(false);
      driver_.await("a cold start", [&] {
        const auto writer = site_.image().store_writer();
        auto has_committed = [&](const live_topic& topic) {
          const auto& history = find(topic)->partitions.front().tier->history;
          return history.writer() == writer && history.is_checked();
        };
        return writer != before && std::ranges::all_of(topics_, has_committed) ? "" : "a partition has not committed";
      });
    }
    await_leaders(driver_, site_); // not await_service(), which would wait for a voter that a fault has lost for good
    driver_.await("all replicas", [&] { return site_.faults.what_is_missing(); });
  }

  /// Returns all that the topic has.
  log_copy::entries check_records(const live_topic& topic) {
    std::optional<log_copy> read;
    driver_.await(
        "a read of " + topic.name,
        [&] {
          read = driver_.read_log(site_, {topic.name, 0});
          return read && read->end >= stored_end(topic) ? "" : "it fails";
        },
        outcome::correctness);
    if (driver_.failed())
      return {};
    for (const auto& [at, record] : topic.records)
      if (const auto found = read->committed.find(at);
          found == read->committed.end() || found->second.value != record.value) {
        driver_.world.report.fail(outcome::correctness,
                                  "copies: " + topic.name + " has lost offset " + std::to_string(at));
        break;
      }
    return read->committed;
  }

  void check_erasure() {
    for (const auto& one : topics_)
      remove(one);
    // The time of a deletion may be from a clock that is far ahead of the others.
    if (site_.drawn.clock_jumps || site_.drawn.wrong_clock)
      return;
    const auto& objects = driver_.world.store.bucket().objects();
    auto first_left = [&]() -> std::string {
      for (const auto& folder : folders_)
        if (const auto one = objects.lower_bound(folder); one != objects.end() && one->first.starts_with(folder))
          return one->first;
      return {};
    };
    if (!driver_.run_until([&] { return first_left().empty(); }, removal_time_ms()) && !driver_.failed())
      driver_.world.report.fail(outcome::liveness, "copies: " + first_left() + " of a deleted topic is still there");
  }

  driver& driver_;
  site& site_;
  std::vector<live_topic> topics_; ///< the oldest first
  std::set<std::string> folders_;  ///< of all that there have been
  int names_ = 0;
  int values_ = 0;
};

} // namespace

void live_through_copies(driver& runs, site& at) { copy_lineage{runs, at}.run(); }

} // namespace troupe::simulation::cluster
