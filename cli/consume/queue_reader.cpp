#include "cli/consume/queue_reader.hpp"

#include "actors/admin_client/share_progress.hpp"
#include "actors/operations/number_text.hpp"
#include "cli/consume/job_pool.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/failed_jobs_topic.hpp"
#include "runtime/metadata/configs/share_config.hpp"
#include "runtime/worker/failures/replayed_letter.hpp"

#include <troupe/share_consumer.hpp>

namespace troupe::command {

namespace {

constexpr std::int32_t queue_poll_ms = 100;
constexpr std::int64_t queue_check_ms = 3'000;
/// Kafka reports no start offset until a record is acknowledged, so such a partition is at its end after this silence.
constexpr std::int64_t unstarted_patience_ms = 10'000;
constexpr std::int64_t delivery_rules_check_ms = 10'000;

using group_configs = std::vector<admin_client::config_entry>;

/// Nothing unless the group itself sets it.
std::optional<std::string> own_group_config(const group_configs& configs, std::string_view name) {
  const auto found = std::ranges::find(configs, name, &admin_client::config_entry::name);
  if (found == configs.end() || found->source != admin_client::config_source::group)
    return std::nullopt;
  return std::string{strings::trim(found->value.value_or(""))};
}

bool offers_troupe_defaults(const group_configs& configs) {
  return std::ranges::count(configs, metadata::share_defaults_config, &admin_client::config_entry::name) > 0;
}

metadata::share_config delivery_rules_of(const std::string& group, const group_configs& configs) {
  metadata::share_config rules;
  for (const auto& one : configs) {
    const auto value = one.value.value_or("");
    for (auto [name, number] : {std::pair{metadata::share_delivery_limit_config, &rules.delivery_limit},
                                {"share.delivery.backoff.ms", &rules.backoff_ms},
                                {"share.delivery.backoff.max.ms", &rules.backoff_max_ms}})
      if (one.name == name)
        *number = strings::to_number<std::int64_t>(strings::trim(value)).value_or(*number);
    if (one.name == metadata::dead_letter_topic_config)
      rules.dead_letter_topic = strings::trim(value);
  }
  rules.has_own_limit = own_group_config(configs, metadata::share_delivery_limit_config).has_value();
  // The brokers store the defaults only once this worker has fetched.
  rules.lacks_stored_defaults =
      offers_troupe_defaults(configs) && !own_group_config(configs, metadata::share_defaults_config);
  const auto discards = metadata::to_flag(own_group_config(configs, metadata::share_discard_config).value_or("false"));
  if (rules.lacks_stored_defaults && rules.dead_letter_topic.empty() && !discards)
    rules.dead_letter_topic = metadata::preferred_failed_jobs_topic(group);
  rules.uses_failed_jobs_topic = !rules.dead_letter_topic.empty()
                                 && own_group_config(configs, metadata::dead_letter_topic_config).value_or("").empty();
  return rules;
}

class queue_reader {
public:
  queue_reader(admin_client& admin, const queue_read_options& options)
      : admin_(admin), options_(options), reading_(options.reading), self_(admin.access().system()) {}

  result<queue_end> run() {
    auto consumer = plan().and_then([this] {
      return client::spawn_share_consumer(self_->system(), admin_.access(),
                                          {.group_id = *reading_.group,
                                           .topics = reading_.topics,
                                           .topic_pattern = reading_.pattern,
                                           .renew_locks = true, // the output may be a pager, and a job may be slow
                                           .fetch_max_wait_ms = queue_poll_ms,
                                           .postpones = may_fail_records(),
                                           .starts_at_earliest = starts_at_earliest(),
                                           .runs_in_parallel = options_.runs_in_parallel,
                                           .defaults_to_earliest = defaults_to_first_job()},
                                          caf::actor_cast<client::share_worker>(self_));
    });
    if (!consumer)
      return fail(std::move(consumer));
    self_->monitor(consumer_ = *consumer);
    read_rules(admin_);
    acquire({});
    while (consumer_) {
      auto behavior = make_behavior();
      self_->receive(behavior);
    }
    if (options_.jobs)
      options_.on_warning(options_.jobs->schedule().summary());
    if (!status_)
      return fail(std::move(status_));
    return has_made_no_progress() ? queue_end::without_progress : queue_end::normal;
  }

private:
  /// Only then does the group need Troupe's default dead-letter topic.
  bool may_fail_records() const {
    return options_.jobs != nullptr || options_.verdict != client::acknowledge_type::accept;
  }
  bool runs_jobs_to_end() const { return options_.jobs && !reading_.until.empty(); }

  /// plan() sets the start of every topic that exists. All records of one that is created later, even under the same
  /// name, come after that start.
  bool starts_at_earliest() const {
    return options_.sets_start && reading_.from.where != admin_requests::start_point::kind::end;
  }

  bool defaults_to_first_job() const { return !options_.sets_start; }

  result<void> plan() {
    const auto configs = admin_.describe_configs({admin_client::resource_type::group, *reading_.group});
    auto own_config = [&](std::string_view name) { return configs ? own_group_config(*configs, name) : std::nullopt; };
    const auto is_committed = own_config(metadata::share_isolation_config) != "read_uncommitted";
    const auto first_job = admin_requests::start_point{admin_requests::start_point::kind::beginning};
    admin_client::topic_offsets starts;
    for (const auto& name : reading_.topics) {
      auto topic = admin_.await_topic(name);
      auto from = topic.and_then([&](const topic_info& found) {
        return admin_requests::resolve_start(admin_, found, defaults_to_first_job() ? first_job : reading_.from);
      });
      auto ends = from ? admin_.list_offsets(*topic, admin_client::latest, is_committed) : from;
      if (!ends)
        return fail(std::move(ends));
      for (auto [partition, first] : *from)
        starts[name][partition] = std::min(first, (*ends)[partition]);
      ends_[name] = std::move(*ends);
    }
    if (runs_jobs_to_end())
      began_at_ = read_share_progress(admin_, *reading_.group).value_or(share_progress{}).now;
    if (defaults_to_first_job() && own_config(metadata::share_offset_reset_config).value_or("earliest") == "earliest")
      start_at_first_job(starts, configs && !offers_troupe_defaults(*configs));
    // The second attempt finds the offsets that another member has set meanwhile.
    return !options_.sets_start || set_missing_starts(starts) ? result<void>{} : set_missing_starts(starts);
  }

  /// Those of `starts` for which the group has no start offset.
  result<admin_client::topic_offsets> missing_starts(const admin_client::topic_offsets& starts) {
    return admin_.share_offsets(*reading_.group).transform([&](admin_client::share_positions known) {
      admin_client::topic_offsets missing;
      for (const auto& [topic, partitions] : starts)
        for (auto [partition, first] : partitions)
          if (known[topic][partition].start == no_offset)
            missing[topic][partition] = first;
      return missing;
    });
  }

  result<void> set_missing_starts(const admin_client::topic_offsets& starts) {
    return missing_starts(starts).and_then([&](const admin_client::topic_offsets& missing) {
      return missing.empty() ? result<void>{} : admin_.alter_share_offsets(*reading_.group, missing);
    });
  }

  /// `sets_offsets`: the brokers may ignore share_options::defaults_to_earliest.
  void start_at_first_job(const admin_client::topic_offsets& starts, bool sets_offsets) {
    const auto missing = missing_starts(starts).value_or(admin_client::topic_offsets{});
    // This fails if the group has members, which have then chosen the start.
    if (missing.empty() || (sets_offsets && !admin_.alter_share_offsets(*reading_.group, missing)))
      return;
    std::int64_t waiting = 0;
    for (const auto& [topic, partitions] : missing)
      for (auto [partition, first] : partitions)
        waiting += ends_[topic][partition] - first;
    if (waiting > 0)
      options_.on_warning("starting at the first job; " + operations::counted(waiting, "job")
                          + (waiting == 1 ? " is" : " are") + " waiting");
  }

  /// A worker without DescribeConfigs on its group assumes the defaults.
  void read_rules(admin_client& admin) {
    if (!options_.jobs || operations::monotonic_ms() < rules_due_ms_)
      return;
    const auto configs = admin.describe_configs({admin_client::resource_type::group, *reading_.group});
    if (configs)
      set_rules(delivery_rules_of(*reading_.group, *configs));
    rules_due_ms_ = !configs && configs.error() == errc::permission_denied
                        ? INT64_MAX
                        : operations::monotonic_ms() + delivery_rules_check_ms;
  }

  /// A broker never copies a failed record to its own topic, so the worker must not rely on that copy.
  void set_rules(metadata::share_config rules) {
    if (std::ranges::count(reading_.topics, rules.dead_letter_topic) > 0) {
      if (rules_due_ms_ == 0)
        options_.on_warning("topic '" + rules.dead_letter_topic
                            + "' is also the group's dead-letter topic, so its failed jobs are discarded");
      rules.dead_letter_topic.clear();
    }
    guesses_topic_ = rules.lacks_stored_defaults && rules.uses_failed_jobs_topic;
    options_.jobs->schedule().set_rules(rules);
  }

  bool is_for_other_group(const client::acquired_record& one) const {
    return std::ranges::any_of(one.record->headers(), [&](const auto& header) {
      return header.key == worker::replay_header
             && worker::is_replay_for_other(header.value.value_or(""), *reading_.group, one.batch.topic());
    });
  }

  void on_acquired(const std::vector<client::acquired_record>& records) {
    last_received_ = records.back().id;
    if (std::exchange(guesses_topic_, false)) { // the preferred name may be that of a user's topic
      rules_due_ms_ = operations::monotonic_ms();
      read_rules(admin_);
    }
    std::vector<client::acknowledgement> done;
    std::vector<client::acquired_record> own;
    for (const auto& one : records)
      if (is_for_other_group(one))
        done.push_back({one.id});
      else
        own.push_back(one);
    const auto written = options_.on_records(own);
    for (std::size_t i = 0; i < written && !options_.jobs; ++i)
      done.push_back({own[i].id, options_.verdict});
    served_at_ms_ = received_at_ms_ = operations::monotonic_ms();
    check_group(queue_check_ms);
    acquire(std::move(done));
  }

  caf::behavior make_behavior() {
    const auto wait_ms = std::clamp<std::int64_t>(jobs_due_ms_ - operations::monotonic_ms(), 1, queue_poll_ms);
    return {[this](const client::records_acquired& acquired) { on_acquired(acquired.records); },
            [this](const client::acknowledgement_failed& failed) {
              options_.on_warning("records may be delivered again: " + failed.why.message());
            },
            [this](const client::group_failed& failed) {
              status_ = fail(failed.why.code, "group '" + *reading_.group + "': " + failed.why.detail);
            },
            [this](caf::ok_atom) { acquire({}); }, // a job has ended
            [this](client::share_consumer_drained) {
              is_drained_ = true;
              acquire({});
            },
            [this](client::share_consumer_closed) { consumer_ = nullptr; },
            [this](const caf::down_msg&) {
              status_ = fail(errc::shutting_down, "the consumer stopped unexpectedly");
              consumer_ = nullptr;
            },
            caf::after(std::chrono::milliseconds{wait_ms}) >>
                [this] {
                  check_group(reading_.until.empty() ? std::min(reading_.give_up_ms / 4, queue_check_ms)
                                                     : queue_poll_ms);
                  acquire({});
                }};
  }

  void advance_jobs(job_pool& jobs, client::acquire_records& next) {
    if (!status_ || is_at_end_)
      jobs.schedule().enter(job_schedule::phase::stopping);
    else if (next.max_records == 0)
      jobs.schedule().enter(job_schedule::phase::finishing);
    const auto effects = jobs.advance(operations::monotonic_ms(), [self = caf::actor_cast<caf::actor>(self_)] {
      caf::anon_send(self, caf::ok_atom::value);
    });
    std::ranges::for_each(effects.messages, std::ref(options_.on_warning));
    std::ranges::copy(effects.verdicts, std::back_inserter(next.acknowledgements));
    status_ = status_ ? jobs.status() : status_;
    next.max_records = status_ ? std::min(next.max_records, effects.demand) : 0;
    next.total_after = last_received_;
    next.order = effects.order;
    if (jobs.schedule().leaves_jobs())
      next.skips_spent_since = began_at_;
    jobs_due_ms_ = effects.due_ms;
  }

  void acquire(std::vector<client::acknowledgement> done) {
    if (is_closing_)
      return;
    auto* jobs = options_.jobs;
    auto wanted = status_ && !is_at_end_ ? options_.wanted() : 0;
    client::acquire_records next{.acknowledgements = std::move(done)};
    if (std::cmp_less(wanted, next.max_records))
      next.max_records = static_cast<std::int32_t>(wanted);
    if (jobs)
      advance_jobs(*jobs, next);
    self_->send(consumer_, std::move(next));
    if (wanted == 0 && !std::exchange(is_draining_, true))
      self_->send(consumer_, client::drain_share_consumer{});
    if (jobs && !jobs->schedule().is_idle()) {
      received_at_ms_ = operations::monotonic_ms();
    } else if (is_drained_) {
      is_closing_ = true;
      self_->send(consumer_, client::close_share_consumer{admin_.options().timeout_ms, jobs != nullptr});
    }
  }

  /// The consumer retries for ever, and does not know what other members have finished.
  void check_group(std::int64_t interval_ms) {
    if (is_draining_ || !status_ || operations::monotonic_ms() - checked_at_ms_ < interval_ms)
      return;
    admin_client impatient{admin_.access(), {.timeout_ms = queue_check_ms, .bootstrap_wait_ms = 0}};
    auto positions = read_share_progress(impatient, *reading_.group);
    checked_at_ms_ = operations::monotonic_ms();
    if (positions) {
      served_at_ms_ = checked_at_ms_;
      read_rules(impatient);
      is_at_end_ = !reading_.until.empty() && has_finished(*positions);
    } else if (checked_at_ms_ - served_at_ms_ > reading_.give_up_ms) {
      status_ = fail(errc::timed_out, "giving up: " + positions.error().detail);
    }
  }

  bool has_finished(share_progress& progress) const {
    for (const auto& [topic, partitions] : ends_)
      for (auto [partition, end] : partitions)
        if (!is_finished(topic, partition, end, progress.topics[topic][partition]))
          return false;
    return true;
  }

  /// Whether each record below `end` is finished, or has had its runs and stays in the queue.
  bool is_finished(const std::string& topic, partition_id partition, offset end,
                   const share_progress::partition& seen) const {
    if (seen.start == no_offset)
      return checked_at_ms_ - received_at_ms_ >= unstarted_patience_ms;
    if (!seen.has_unfinished_below(end))
      return true;
    if (!options_.jobs)
      return false;
    auto& schedule = options_.jobs->schedule();
    if (!began_at_)
      return schedule.has_left_the_rest(topic, partition, seen.start, end, seen.lag);
    if (schedule.leaves_jobs() && seen.is_spent_below(end, *began_at_))
      return true;
    // The leader's clock may be behind the one that gave `began_at_`. A left job that runs again must end first,
    // because a run that fails while the worker stops is not counted.
    return schedule.is_idle() && schedule.has_left_all(topic, partition, seen.start, seen.lag);
  }

  bool has_made_no_progress() {
    if (!runs_jobs_to_end() || options_.jobs->schedule().has_finished_a_job())
      return false;
    // Only a hint: the broker may have failed such a job, or another worker may have finished it.
    const auto has_returned_jobs = options_.jobs->schedule().returned() > 0;
    admin_client impatient{admin_.access(), {.timeout_ms = queue_check_ms, .bootstrap_wait_ms = 0}};
    auto progress = read_share_progress(impatient, *reading_.group);
    if (!progress)
      return has_returned_jobs || !is_at_end_;
    for (const auto& [topic, partitions] : ends_)
      for (auto [partition, end] : partitions) {
        const auto& seen = progress->topics[topic][partition];
        // The jobs that it has left have failed in the broker, which is still writing their dead letters.
        if (is_at_end_ && progress->now && seen.start != no_offset && seen.waiting == 0)
          continue;
        if (seen.has_unfinished_below(end) || (seen.start == no_offset && has_returned_jobs))
          return true;
      }
    return false;
  }

  admin_client& admin_;
  const queue_read_options& options_;
  const read_options& reading_;
  caf::scoped_actor self_;
  client::share_consumer_actor consumer_;
  admin_client::topic_offsets ends_;
  std::optional<timestamp_ms> began_at_; ///< by the broker's clock, if it reports spent records
  result<void> status_;
  std::int64_t received_at_ms_ = operations::monotonic_ms();
  std::int64_t served_at_ms_ = received_at_ms_;
  std::int64_t checked_at_ms_ = received_at_ms_;
  std::int64_t rules_due_ms_ = 0;
  std::int64_t jobs_due_ms_ = INT64_MAX;
  std::uint64_t last_received_ = 0;
  bool guesses_topic_ = false; ///< the brokers have not yet reported the name of the group's default dead-letter topic
  bool is_at_end_ = false;
  bool is_draining_ = false;
  bool is_drained_ = false;
  bool is_closing_ = false;
};

} // namespace

result<queue_end> read_queue(admin_client& admin, const queue_read_options& options) {
  return queue_reader{admin, options}.run();
}

} // namespace troupe::command
