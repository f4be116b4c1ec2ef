#include "actors/worker/instance/queue_worker.hpp"

#include "actors/supervision/tree.hpp"
#include "actors/worker/any_thread/state_actor.hpp"
#include "actors/worker/instance/step_driver.hpp"
#include "runtime/worker/instance/queue_machine.hpp"

#include <troupe/share_consumer.hpp>

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

/// For the other nodes to learn of a crash, before its record is released to them.
constexpr std::chrono::milliseconds crash_announcement_time{500};

/// An instance keeps its member id when it moves, and so its partitions.
client::share_options share_options_of(const placed_settings& actor, std::int32_t number) {
  topic_id id;
  std::ranges::copy("instance-" + std::to_string(number), id.bytes.begin());
  return {.group_id = actor.definition.name,
          .topics = actor.definition.inputs,
          .member_id = actor.is_local ? "" : id.to_string(),
          .renew_locks = true,
          .postpones = true,
          .runs_in_parallel = true}; // it holds a whole batch when it dies
}

queue_settings queue_settings_of(const placed_settings& actor) {
  const auto& definition = actor.definition;
  queue_settings settings{.batch_ms = definition.commit_interval_ms,
                          .max_attempts = definition.queue_attempts_max(),
                          .logs_failed_records = !actor.is_local};
  if (!settings.max_attempts)
    settings.retry_for_ms = std::int64_t{definition.retry_for_ms};
  return settings;
}

class queue_worker {
public:
  static constexpr const char* name = "actor_instance";

  queue_worker(caf::event_based_actor* self, instance_settings settings)
      : self_(self), settings_(std::move(settings)), actor_(*settings_.actor), history_(*settings_.history),
        children_(self, name), writer_(self),
        machine_(step_settings_of(handler_settings_of(settings_)), queue_settings_of(actor_)),
        driver_(self, children_, writer_, handler_settings_of(settings_), machine_, [this] { advance(); }) {}

  caf::behavior start() {
    history_.status->set_state(instance_state::starting);
    self_->set_down_handler([this](const caf::down_msg& down) { children_.on_down(down); });
    children_.log_to(actor_.log);
    // The definition was validated, so neither fails.
    auto consumer =
        client::spawn_share_consumer(self_->system(), *actor_.cluster, share_options_of(actor_, settings_.number),
                                     caf::actor_cast<client::share_worker>(self_));
    auto outputs = client::spawn_producer(self_->system(), *actor_.cluster, step_producer_options());
    consumer_ = children_.adopt(supervision::tree::actor_client, consumer.value());
    driver_.start(children_.adopt(supervision::tree::actor_client, outputs.value()));
    return {
        [this](client::records_acquired& acquired) {
          machine_.acquired(std::move(acquired.records), driver_.now());
          advance();
        },
        [this](const client::acknowledgement_failed& notice) {
          auto text = "records may be delivered again: " + notice.why.message();
          spdlog::warn("queue {}: {}", actor_.definition.name, text);
          if (machine_.current_phase() != step_machine::phase::running && error_ == errc::none && !actor_.node)
            error_ = {notice.why.code, text};
        },
        [this](const client::group_failed& notice) {
          error_ = {notice.why.code, "share group '" + actor_.definition.name + "': " + notice.why.message()};
          finish();
        },
        [this](const client::delivery_report& report) {
          std::ignore = writer_.on_report(report); // each write's observer gets its error
          advance();
        },
        [this](handler_step& step) {
          driver_.on_step(step);
          advance();
        },
        [this](const handler_crashed& crash) { on_crash(crash); },
        [this](client::share_consumer_drained) {
          machine_.drained();
          advance();
        },
        [this](client::share_consumer_closed) { quit(); },
        [](const identity_changed&) {}, // acknowledgements carry no generation
        [this](finish_work) { finish(); },
    };
  }

private:
  void finish() {
    machine_.finish(true);
    advance();
  }

  /// The one loop of effects. It runs after each event; one that an effect causes joins the running loop.
  void advance() {
    if (std::exchange(is_advancing_, true))
      return;
    while (auto next = driver_.next_effect())
      carry_out(*next);
    is_advancing_ = false;
  }

  void carry_out(step_effect& next) {
    if (auto* verdicts = std::get_if<effect::acknowledge>(&next))
      acknowledge(std::move(*verdicts));
    else if (std::holds_alternative<effect::drain_queue>(next))
      self_->send(consumer_, client::drain_share_consumer{});
    else if (std::holds_alternative<effect::record_crash>(next))
      close_after_crash(driver_.take_crash().report);
    else if (std::holds_alternative<effect::end>(next))
      self_->send(consumer_, client::close_share_consumer{});
  }

  void acknowledge(effect::acknowledge verdicts) {
    if (verdicts.acquires > 0)
      self_->send(consumer_, client::acquire_records{verdicts.acquires, std::move(verdicts.records)});
    else if (!verdicts.records.empty())
      self_->send(consumer_, client::acknowledge_records{std::move(verdicts.records)});
  }

  void on_crash(const handler_crashed& crash) {
    std::optional<crashed_record> record;
    if (crash.input)
      record = crashed_record{system_clock{}.wall().value(),
                              actor_.definition.name,
                              {crash.input->topic, crash.input->partition.value(), crash.record_offset}};
    actor_.trials->note_crash(crash.report, std::move(record));
    driver_.on_crash(crash);
    advance();
  }

  void close_after_crash(const crash_report& report) {
    auto delay = actor_.node ? crash_announcement_time : std::chrono::milliseconds{0};
    supervision::run_after(self_, delay, [this, report] {
      acknowledge({machine_.take_acknowledgements()});
      advance();
      self_->demonitor(consumer_.address()); // or a restarted instance would use up another delivery
      self_->request(consumer_, caf::infinite, client::close_share_consumer{})
          .then([report](client::share_consumer_closed) {}, [](const caf::error&) {});
    });
  }

  /// The parent learns the outcome from the status. After an error, a node restarts the instance and a job fails.
  void quit() {
    auto status = history_.status->get();
    if (status.state == instance_state::failed) {
      error_.detail = status.last_error;
    } else if (error_ == errc::none) {
      history_.status->set_state(instance_state::stopped);
    } else if (!actor_.node) {
      history_.failure_code = error_.code;
      history_.note_failure(error_.detail, std::nullopt);
    }
    history_.exit_reason = error_.detail;
    self_->quit(caf::make_error(caf::sec::runtime_error, error_.detail));
  }

  caf::event_based_actor* self_;
  instance_settings settings_;
  const placed_settings& actor_;
  instance_history& history_;
  supervision::supervisor children_;
  output_writer writer_;
  queue_machine machine_;
  step_driver driver_;
  client::share_consumer_actor consumer_;
  error error_;
  bool is_advancing_ = false;
};

} // namespace

caf::actor spawn_queue_worker(caf::actor_system& system, instance_settings settings) {
  return spawn_state<queue_worker>(system, std::move(settings));
}

} // namespace troupe::worker
