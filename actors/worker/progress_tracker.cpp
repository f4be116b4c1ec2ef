#include "actors/worker/progress_tracker.hpp"

#include "actors/supervision/supervisor.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

constexpr std::int64_t first_survey_pause_ms = 10;
constexpr std::int64_t urgent_survey_pause_ms = 100;
constexpr std::int64_t survey_pause_ms = 500;

std::optional<client::named_partition> forwarded_partition_of(const instance_settings& instance) {
  if (!instance.actor->has_repartition_topic())
    return std::nullopt;
  return client::named_partition{instance.actor->definition.inputs.back(), partition_id{instance.number}};
}

} // namespace

progress_tracker::progress_tracker(caf::event_based_actor* self, const instance_settings& instance, owner events)
    : self_(self), instance_(instance), owner_(std::move(events)), timer_(self, owner_.wake),
      core_(forwarded_partition_of(instance)) {}

void progress_tracker::start(const client::offset_map& committed, const std::function<void()>& read) {
  const auto& actor = *instance_.actor;
  core_.move_to(committed);
  watches_transactions_ =
      instance_.image && actor.has_changelog() && committed.size() > (actor.has_repartition_topic() ? 2U : 1U);
  if (!watches_transactions_)
    return read();
  survey({instance_.partitions}, [this, read] {
    read();
    watch_transactions();
  });
}

/// To a reader, an open transaction looks like the end of its partition, so the other inputs would run ahead.
void progress_tracker::watch_transactions() {
  supervision::run_after(self_, std::chrono::milliseconds{survey_pause_ms}, [this] {
    if (instance_.history->status->get().watermark_ms < 0 && !exchanges_records_)
      return watch_transactions();
    survey({instance_.partitions}, [this] { watch_transactions(); });
  });
}

void progress_tracker::update(call_state& state, const std::optional<client::named_partition>& input) {
  exchanges_records_ = state.shares_watermark || instance_.actor->repartitions();
  held_event_ms_ = state.times.held_event_ms();
  core_.move_to(owner_.positions());
  const auto reached = core_.reached(exchanges_records_);
  state.timers_cleared_ms = reached.timers_ms;
  state.progress.shared_watermark_ms = state.shares_watermark ? reached.event_ms : released_event_ms();
  state.times.set_progress(reached.handled_ms, watches_transactions_ && input && core_.hides_records(*input));
}

void progress_tracker::request_survey(bool is_urgent) {
  if (is_surveying_ || is_frozen_)
    return;
  const auto is_shared = core_.needs_shared_survey(exchanges_records_);
  const auto may_wait = is_shared || core_.is_behind();
  const auto urgent_pause_ms = may_wait ? urgent_survey_pause_ms : first_survey_pause_ms;
  if (const auto due_ms = surveyed_ms_ + (is_urgent ? urgent_pause_ms : survey_pause_ms); timer_.now_ms() < due_ms)
    return timer_.set(due_ms);
  is_surveying_ = true;
  survey({is_shared ? std::nullopt : std::optional{instance_.partitions}, may_wait || watches_transactions_, is_retry_},
         [this] {
           is_surveying_ = false;
           surveyed_ms_ = timer_.now_ms();
         });
}

void progress_tracker::survey(const survey_query& query, const std::function<void()>& then) {
  survey_inputs(self_, *instance_.actor, instance_.image(), query,
                [this, then, held_ms = held_event_ms_](input_survey& found) {
                  found.held_event_ms = held_ms;
                  if (found.is_shared)
                    is_retry_ = lacks_commits(found);
                  add(found);
                  then();
                });
}

void progress_tracker::add(const input_survey& survey) {
  supervision::run_after(self_, {}, owner_.wake);
  if (is_frozen_ || (survey.is_shared && owner_.is_rescaling()))
    return;
  core_.move_to(owner_.positions());
  for (const auto& input : core_.add(survey, timer_.now_ms()))
    spdlog::warn("actor {}: instance {}: {} has made no progress for {} ms: timers no longer wait for its records",
                 instance_.actor->definition.name, instance_.number, input.to_string(), timer_patience_ms);
}

} // namespace troupe::worker
