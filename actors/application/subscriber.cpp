#include "actors/application/subscriber.hpp"

#include "actors/interface/broker_view.hpp"
#include "actors/supervision/tree.hpp"
#include "actors/worker/any_thread/restorer.hpp"
#include "actors/worker/any_thread/state_actor.hpp"
#include "actors/worker/handler/registry_link.hpp"
#include "actors/worker/instance/step_driver.hpp"
#include "runtime/client/group/subscription.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/worker/instance/stream_machine.hpp"

#include <troupe/group_consumer.hpp>

#include <spdlog/spdlog.h>

namespace troupe::detail {

namespace {

/// How long a consumer without a group, or with until_end, waits for the cluster and its topics.
constexpr std::chrono::seconds topics_patience{10};

worker::handler_settings subscriber_handler_settings(const subscriber_settings& settings) {
  const auto& what = settings.what;
  actor_definition definition{.name = what.group.empty() ? "consumer" : what.group};
  definition.max_restarts = what.max_restarts;
  definition.dead_letter_topic = what.dead_letter_topic;
  definition.max_attempts = what.max_attempts;
  definition.handler_timeout_ms = what.handler_timeout_ms;
  auto history = worker::make_history(definition, settings.status);
  worker::call_settings calls{definition, 0, settings.access.clock, false, what.commit == commit_policy::manual};
  calls.schemas = worker::schemas_for_handler(settings.schemas, what.handler_timeout_ms);
  return {settings.type, std::move(calls), std::move(history), settings.access.own_threads};
}

class subscriber {
public:
  static constexpr const char* name = "subscriber";

  subscriber(caf::event_based_actor* self, subscriber_settings settings)
      : self_(self), settings_(std::move(settings)), what_(settings_.what), children_(self, name), writer_(self),
        handler_(subscriber_handler_settings(settings_)),
        machine_(step_settings_of(handler_),
                 {.keeps_batches = true, .is_job = true, .commits_manually = what_.commit == commit_policy::manual}),
        driver_(self, children_, writer_, handler_, machine_, [this] { advance(); }) {
    what_.fetching = worker::step_consumer_options(std::move(what_.fetching));
    what_.fetching.assignments.clear();
  }

  caf::behavior start() {
    self_->set_down_handler([this](const caf::down_msg& down) { children_.on_down(down); });
    auto outputs = client::spawn_producer(self_->system(), settings_.access, worker::step_producer_options());
    driver_.start(children_.adopt(supervision::tree::actor_client, outputs.value()));
    if (what_.group.empty() || what_.until_end)
      await_topics();
    else
      join();
    return {
        [this](const view_update& update) { on_topics(*update.view->image); },
        [this](const client::partitions_assigned& notice) { on_assigned(notice); },
        [this](const client::partitions_revoked& notice) { on_revoked(notice); },
        [this](const client::group_failed& notice) { close(of_group(notice.why)); },
        [this](client::handed_batch& batch) {
          const client::named_partition input{batch.records.topic(), batch.records.partition()};
          note_partition(input);
          if (!what_.group.empty() && owned_.contains(input))
            resume_at_.try_emplace(input, client::group_offset{batch.records.first_offset()});
          reader_ = batch.from;
          machine_.add_batch(std::move(batch.records), batch.id);
          advance();
        },
        [this](const client::partition_notice& notice) { on_notice(notice); },
        [this](const client::delivery_report& report) {
          if (auto written = driver_.on_report(report); !written)
            close(written.error());
          advance();
        },
        [this](worker::handler_step& step) {
          driver_.on_step(step);
          advance();
        },
        [this](const worker::handler_crashed& crash) { on_crash(crash); },
        [this](worker::finish_work) { finish(false); },
    };
  }

private:
  error of_group(const error& what) const { return {what.code, "group '" + what_.group + "': " + what.message()}; }

  template <class Handle>
  auto as_handler() const {
    return [self = self_->address()](caf::actor_system&) { return caf::actor_cast<Handle>(self); };
  }

  // --- effects ---

  /// The one loop of effects. It runs after each event; one that an effect causes joins the running loop.
  void advance() {
    if (std::exchange(is_advancing_, true))
      return;
    while (auto next = driver_.next_effect())
      carry_out(*next);
    is_advancing_ = false;
  }

  void carry_out(const worker::step_effect& next) {
    namespace effect = worker::effect;
    if (const auto* batch = std::get_if<effect::release_batch>(&next))
      self_->send(reader_, client::batch_done{batch->id});
    else if (const auto* assignment = std::get_if<effect::confirm_assignment>(&next))
      std::exchange(on_assigned_, {})(assignment->starts);
    else if (const auto* due = std::get_if<effect::commit>(&next))
      commit(due->offsets);
    else if (std::holds_alternative<effect::record_crash>(next))
      commit_crash(driver_.take_crash());
    else if (std::holds_alternative<effect::end>(next))
      on_end();
  }

  // --- starting ---

  void await_topics() {
    missing_ = {errc::timed_out, "no broker of the cluster has responded"};
    self_->send(settings_.access.views,
                view_subscription{caf::actor_cast<view_subscriber>(self_), topic_scope::of(what_.topics)});
    supervision::run_after(self_, topics_patience, [this] {
      if (missing_)
        close(*missing_);
    });
  }

  void on_topics(const metadata::metadata_image& image) {
    if (!missing_ || image.broker_count() == 0)
      return;
    client::partition_set all;
    for (const auto& wanted : what_.topics) {
      const auto* topic = image.find_topic(wanted);
      missing_ = {errc::unknown_topic_or_partition, "topic '" + wanted + "' does not exist, or is not authorized"};
      if (!topic)
        return;
      for (std::int32_t i = 0; i < std::ssize(topic->partitions); ++i)
        all.insert({wanted, partition_id{i}});
    }
    missing_.reset();
    if (!what_.group.empty())
      return join();
    unfinished_ = owned_ = std::move(all);
    assign([this](const auto& starts) { read_all(starts); });
  }

  void read_all(const worker::start_offsets& starts) {
    auto options = what_.fetching;
    for (const auto& [input, first] : starts) // the first assignment of a partition counts
      options.assignments.push_back({input.topic, input.partition, client::start_point::at(first)});
    auto at_end = options.auto_offset_reset == client::offset_reset::latest;
    for (const auto& topic : what_.topics)
      options.assignments.push_back(
          {topic, client::all_partitions, at_end ? client::start_point::end() : client::start_point::beginning()});
    adopt(client::spawn_consumer(self_->system(), settings_.access, std::move(options),
                                 as_handler<client::batch_handler>()));
  }

  void join() {
    client::group_consumer_options options{what_.membership, what_.fetching, client::commit_mode::manual};
    options.group.group_id = what_.group;
    options.group.topics = what_.topics;
    options.group.topic_pattern = what_.pattern;
    adopt(client::spawn_group_consumer(self_->system(), settings_.access, std::move(options),
                                       as_handler<client::group_handler>()));
  }

  template <class Handle>
  void adopt(const result<Handle>& consumer) {
    if (consumer)
      consumer_ = children_.adopt(supervision::tree::actor_client, supervision::untyped(*consumer));
    else
      close(consumer.error());
  }

  // --- partitions ---

  /// Drops the input of partitions that are not owned. Calls `done` once the handler knows, after a commit.
  void assign(std::function<void(const worker::start_offsets&)> done = {}) {
    on_assigned_ = std::move(done);
    machine_.assign(owned_, on_assigned_ != nullptr);
    advance();
  }

  void on_assigned(const client::partitions_assigned& notice) {
    owned_ = notice.owned;
    unfinished_.insert(notice.added.begin(), notice.added.end());
    for (const auto& [input, position] : notice.committed) {
      resume_at_[input] = position;
      handler_.history->crashes.load(input, position);
    }
    assign([this, notice](const auto& starts) {
      client::rebalance_done done{notice.id};
      for (const auto& [input, first] : starts)
        if (notice.added.contains(input))
          done.starts[input] = client::start_point::at(first);
      self_->send(notice.from, std::move(done));
    });
    stop_if_at_end();
  }

  void on_revoked(const client::partitions_revoked& notice) {
    for (const auto& one : notice.partitions) {
      owned_.erase(one);
      unfinished_.erase(one);
    }
    assign([this, notice](const auto&) {
      client::rebalance_done done{notice.id};
      for (const auto& one : notice.partitions) {
        resume_at_.erase(one);
        if (auto position = handled_.extract(one); !notice.lost)
          done.offsets.insert(std::move(position));
      }
      self_->send(notice.from, std::move(done));
    });
  }

  /// Without a group, a partition that is added to its topic arrives unannounced.
  void note_partition(const client::named_partition& input) {
    if (what_.group.empty() && owned_.insert(input).second)
      assign();
  }

  void on_notice(const client::partition_notice& notice) {
    if (auto taken = machine_.add_notice(notice, true); !taken)
      return close(taken.error());
    advance();
    if (notice.what == client::partition_notice::kind::end_of_partition)
      unfinished_.erase({notice.topic, notice.partition});
    stop_if_at_end();
  }

  void stop_if_at_end() {
    if (what_.until_end && !owned_.empty() && unfinished_.empty())
      finish(true);
  }

  // --- commits ---

  void commit(const client::offset_map& offsets) {
    for (const auto& [input, position] : offsets)
      if (owned_.contains(input) || handled_.contains(input))
        handled_[input] = resume_at_[input] = marked(input, position);
    commit_later();
    machine_.committed();
  }

  client::group_offset marked(const client::named_partition& input, client::group_offset position) {
    position.metadata = to_metadata(handler_.history->crashes.mark(input, position.next));
    return position;
  }

  /// Makes the next commit carry the input's crash mark, even if nothing of it was handled.
  void refresh_mark(const client::named_partition& input) {
    if (auto found = resume_at_.find(input); found != resume_at_.end())
      if (auto now = marked(input, found->second); !now.metadata.empty())
        handled_[input] = std::move(now);
  }

  void on_crash(const worker::handler_crashed& crash) {
    if (!crash.input || what_.group.empty())
      return;
    handler_.trials->note_crash(crash.report);
    driver_.on_crash(crash);
    advance();
  }

  void commit_crash(const worker::handler_crashed& crash) {
    is_closing_ = true;
    refresh_mark(*crash.input);
    self_->request(consumer_, caf::infinite, client::commit_offsets{handled_})
        .then([report = crash.report](const client::offsets_committed&) {}, [](const caf::error&) {});
  }

  /// One commit is in flight at a time. A manual one does not wait for the interval.
  void commit_later(bool is_retry = false) {
    if (what_.group.empty() || is_closing_ || handled_.empty() || handled_ == committed_
        || std::exchange(is_committing_, true))
      return;
    auto delay_ms = what_.commit == commit_policy::manual && !is_retry ? 0 : what_.commit_interval_ms;
    supervision::run_after(self_, std::chrono::milliseconds{delay_ms}, [this] {
      auto on_outcome = [this, sent = handled_](const client::offsets_committed& outcome) {
        is_committing_ = false;
        if (outcome.what == errc::none)
          committed_ = sent;
        else if (outcome.what != errc::illegal_generation && !is_closing_)
          spdlog::warn("consumer: cannot commit: {}; retrying", of_group(outcome.what).detail);
        commit_later(outcome.what != errc::none);
      };
      self_->request(consumer_, caf::infinite, client::commit_offsets{handled_})
          .then(on_outcome, [](const caf::error&) {});
    });
  }

  // --- ending ---

  void finish(bool drain) {
    machine_.finish(drain);
    advance();
  }

  void on_end() {
    auto status = settings_.status->get();
    if (status.blocked_at)
      refresh_mark({status.blocked_at->topic, partition_id{status.blocked_at->partition}});
    close(status.state == instance_state::failed ? error{errc::invalid_record, status.last_error} : error{});
  }

  /// A group consumer that closes revokes its partitions, which commits them.
  void close(const error& why) {
    if (std::exchange(is_closing_, true))
      return;
    if (why != errc::none)
      settings_.on_error(why);
    machine_.abandon();
    advance();
    if (!consumer_ || what_.group.empty())
      return self_->quit();
    self_->request(consumer_, caf::infinite, client::close_consumer{})
        .then([this](const client::consumer_closed& closed) {
          if (closed.what != errc::none)
            settings_.on_error(of_group(closed.what));
          self_->quit();
        });
  }

  caf::event_based_actor* self_;
  subscriber_settings settings_;
  subscription& what_;
  supervision::supervisor children_;
  worker::output_writer writer_;
  worker::handler_settings handler_;
  worker::stream_machine machine_;
  worker::step_driver driver_;
  caf::actor consumer_;
  client::consumer_actor reader_; ///< the sender of the batches
  std::function<void(const worker::start_offsets&)> on_assigned_;
  std::optional<error> missing_;
  client::partition_set owned_;
  client::partition_set unfinished_; ///< not yet read to their end
  client::offset_map handled_;
  client::offset_map committed_;
  client::offset_map resume_at_; ///< where the next process would start
  bool is_committing_ = false;
  bool is_closing_ = false;
  bool is_advancing_ = false;
};

} // namespace

result<caf::actor> spawn_subscriber(subscriber_settings settings) {
  const auto& what = settings.what;
  if (what.group.empty() && (!what.pattern.empty() || what.commit == commit_policy::manual))
    return fail(errc::invalid_argument, "group: a pattern and manual commits need one");
  if (what.topics.empty() && what.pattern.empty())
    return fail(errc::invalid_argument, "topics: name at least one, or a pattern");
  if (std::ranges::count(what.topics, what.dead_letter_topic) > 0)
    return fail(errc::invalid_argument, "topics: must not contain the dead_letter_topic or an empty name");
  if (!what.dead_letter_topic.empty() && client::matches_pattern(what.dead_letter_topic, what.pattern))
    return fail(errc::invalid_argument,
                "pattern: must not match the dead_letter_topic, or its records would circulate");
  for (auto [option, value] :
       {std::pair{"max_attempts", what.max_attempts}, std::pair{"handler_timeout_ms", what.handler_timeout_ms},
        std::pair{"commit_interval_ms", what.commit_interval_ms}})
    if (value < 1 || value > INT32_MAX)
      return fail(errc::invalid_argument, std::string{option} + ": must be from 1 to " + std::to_string(INT32_MAX));
  auto& system = settings.access.system();
  return worker::spawn_state<subscriber>(system, std::move(settings));
}

} // namespace troupe::detail
