#include "actors/worker/instance/input_scan.hpp"

#include "actors/scheduler/deadline_timer.hpp"
#include "actors/worker/any_thread/restorer.hpp"
#include "actors/worker/any_thread/state_actor.hpp"
#include "actors/worker/any_thread/surveys.hpp"

namespace troupe::worker {

namespace {

/// Between the surveys that wait for the commits of the instances, or for the leader of an input.
constexpr std::int64_t scan_survey_pause_ms = 50;

class input_scan {
public:
  static constexpr const char* name = "actor_scan";

  input_scan(caf::event_based_actor* self, input_scan_settings settings)
      : self_(self), settings_(std::move(settings)), actor_(*settings_.instance.actor) {}

  /// The instance waits for the result, so it gets one also after an exception or a kill.
  ~input_scan() {
    if (reader_ != nullptr) // before it sees this actor end, which it would log as a failure of its handler
      caf::anon_send_exit(reader_, caf::exit_reason::user_shutdown);
    caf::anon_send(settings_.parent, input_scanned{std::move(settings_.order), std::move(error_)});
  }

  caf::behavior start() {
    self_->monitor(settings_.parent);
    self_->set_down_handler([this](const caf::down_msg&) { self_->quit(); });
    self_->set_exit_handler([this](const caf::exit_msg&) { finish("its reader has ended"); });
    note_progress();
    survey();
    return {
        [this](const client::handed_batch& batch) {
          add(batch.records);
          self_->send(batch.from, client::batch_done{batch.id});
        },
        [this](const client::partition_notice& notice) { on_notice(notice); },
    };
  }

private:
  void survey() {
    survey_query query;
    if (!settings_.awaits_peers)
      query.own = settings_.instance.partitions;
    take_survey(self_, actor_, settings_.instance.image(), std::move(query),
                [this](const survey_ptr& found) { on_survey(*found); });
  }

  void on_survey(const input_survey& found) {
    unavailable_.reset();
    for (const auto& [input, gauge] : found.ends.gauges) {
      const auto is_input = found.cuts.contains(input) || settings_.partitions.contains(input);
      if (is_input && gauge.goal)
        first_ends_.try_emplace(input, *gauge.goal);
      else if (is_input) // it may be getting a new leader
        unavailable_ = input;
    }
    if (!unavailable_ && is_forwarded(found))
      read(found);
    else
      survey_timer_.set(survey_timer_.now_ms() + scan_survey_pause_ms);
  }

  bool is_forwarded(const input_survey& found) {
    std::int64_t missing = 0;
    for (const auto& [input, end] : first_ends_)
      if (found.is_shared && input.topic != actor_.definition.inputs.back() && found.ends.gauges.contains(input))
        missing += std::max<std::int64_t>(end.value() - found.ends.gauges.at(input).done.value_or(0), 0);
    if (!unforwarded_ || missing < *unforwarded_) {
      unforwarded_ = missing;
      note_progress();
    }
    return missing == 0;
  }

  void read(const input_survey& found) {
    std::vector<client::assignment> assignments;
    for (const auto& [input, partition] : settings_.partitions) {
      if (!found.ends.gauges.contains(input))
        return finish(input.to_string() + " is unavailable");
      const offset end{found.ends.gauges.at(input).goal.value_or(0)};
      auto& extent = settings_.order->extent_of(input);
      extent.read = std::max(extent.read, partition.position.next);
      extent.covered = partition.settings.is_repartition ? end : first_ends_.at(input);
      if (extent.read < end) {
        assignments.push_back({input.topic, input.partition, client::start_point::at(extent.read)});
        unread_[input] = end;
      }
    }
    if (assignments.empty())
      return finish();
    auto reader = spawn_reader(self_, *actor_.cluster, std::move(assignments));
    if (!reader)
      return finish(reader.error().message());
    reader_ = reader->address();
  }

  /// It divides the batch as the intake does, which leaves out the records that are forwarded or handled.
  void add(const client::record_batch& records) {
    const client::named_partition input{records.topic(), records.partition()};
    if (!unread_.contains(input))
      return;
    const auto& partition = settings_.partitions.at(input);
    auto unmerged = partition.settings;
    unmerged.has_time_of = true; // keeps the timestamps of asks and leaps, which the intake lowers for its merge
    input_lanes divided{std::move(unmerged)};
    auto from = partition.position;
    from.next = settings_.order->extent_of(input).read;
    divided.resume(from);
    divided.add(records);
    for (const auto& lane : divided.lanes()) {
      const input_order::lane_key key{input, partition.settings.is_repartition ? lane.id : 0};
      for (std::size_t index = 0; index < lane.size() && !divided.is_forwarding(lane); ++index)
        settings_.order->add(key, offset{lane[index].offset}, wall_instant{lane[index].time.value()});
    }
    move_to(input, records.next_offset());
  }

  void on_notice(const client::partition_notice& notice) {
    using enum client::partition_notice::kind;
    const client::named_partition input{notice.topic, notice.partition};
    if (notice.what == stopped)
      finish("cannot read " + input.to_string() + ": " + notice.why.message());
    else if ((notice.what == truncated || notice.what == reset) && notice.next < notice.from)
      finish(input.to_string() + " was truncated");
    else if (notice.what == end_of_partition && unread_.contains(input))
      move_to(input, notice.next);
  }

  void move_to(const client::named_partition& input, offset next) {
    if (auto& extent = settings_.order->extent_of(input); next > extent.read) {
      extent.read = next;
      note_progress();
    }
    if (next >= unread_.at(input))
      unread_.erase(input);
    if (unread_.empty())
      finish();
  }

  /// An instance that has nothing to wait for commits only at its interval.
  std::int64_t patience_ms() const {
    return merge_patience_ms + (settings_.awaits_peers ? actor_.definition.commit_interval_ms : 0);
  }

  void note_progress() {
    gives_up_at_ms_ = patience_timer_.now_ms() + patience_ms();
    patience_timer_.set(gives_up_at_ms_);
  }

  void check_patience() {
    if (patience_timer_.now_ms() < gives_up_at_ms_)
      patience_timer_.set(gives_up_at_ms_);
    else if (unavailable_)
      finish(unavailable_->to_string() + " is unavailable");
    else
      finish("it has made no progress for " + std::to_string(patience_ms()) + " ms");
  }

  void finish(std::string why = {}) {
    error_ = std::move(why);
    self_->quit();
  }

  caf::event_based_actor* self_;
  input_scan_settings settings_;
  const placed_settings& actor_;
  partition_offsets first_ends_;            ///< of the partitions of all instances, if they forward records
  std::optional<std::int64_t> unforwarded_; ///< the fewest records that a survey has found yet to be forwarded
  partition_offsets unread_;                ///< the ends that the reader has yet to reach
  std::optional<client::named_partition> unavailable_; ///< in the last survey
  caf::actor_addr reader_;
  std::string error_ = "its actor was terminated"; ///< unless finish() says otherwise
  std::int64_t gives_up_at_ms_ = 0;
  deadline_timer survey_timer_{self_, [this] { survey(); }};
  deadline_timer patience_timer_{self_, [this] { check_patience(); }};
};

} // namespace

caf::actor spawn_input_scan(caf::actor_system& system, input_scan_settings settings) {
  return spawn_state<input_scan>(system, std::move(settings));
}

} // namespace troupe::worker
