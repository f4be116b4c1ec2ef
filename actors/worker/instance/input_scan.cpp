#include "actors/worker/instance/input_scan.hpp"

#include "actors/scheduler/deadline_timer.hpp"
#include "actors/worker/any_thread/restorer.hpp"
#include "actors/worker/any_thread/state_actor.hpp"
#include "actors/worker/any_thread/surveys.hpp"

namespace troupe::worker {

namespace {

/// Between the surveys of a scan that cannot begin to read.
constexpr std::int64_t scan_survey_pause_ms = 200;

class input_scan {
public:
  static constexpr const char* name = "actor_scan";

  input_scan(caf::event_based_actor* self, input_scan_settings settings)
      : self_(self), settings_(std::move(settings)), actor_(*settings_.instance.actor) {}

  /// The instance waits for the result, so it gets one also after an exception or a kill.
  ~input_scan() {
    if (reader_ != nullptr) // before it sees this actor end, which it would log as a failure of its handler
      caf::anon_send_exit(reader_, caf::exit_reason::user_shutdown);
    input_scanned result{.order = std::move(settings_.order)};
    if (!error_.empty())
      result = {.what = input_scanned::outcome::failed, .error = std::move(error_)};
    caf::anon_send(settings_.parent, std::move(result));
  }

  caf::behavior start() {
    self_->monitor(settings_.parent);
    self_->set_down_handler([this](const caf::down_msg&) { self_->quit(); });
    self_->set_exit_handler([this](const caf::exit_msg&) { finish("its reader has ended"); });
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
    survey_query query{.finds_transactions = true};
    if (!settings_.includes_peers)
      query.own = settings_.instance.partitions;
    take_survey(self_, actor_, settings_.instance.image(), std::move(query),
                [this](const survey_ptr& found) { on_survey(*found); });
  }

  void on_survey(const input_survey& found) {
    if (is_forwarded(found) && is_committed(found))
      return read(found);
    if (!std::exchange(is_detached_, true))
      self_->send(settings_.parent, input_scanned{input_scanned::outcome::undecided});
    survey_timer_.set(survey_timer_.now_ms() + scan_survey_pause_ms);
  }

  /// Whether the partition has reached the end that it had when this was first called for it.
  bool has_reached_end(const client::named_partition& input, const progress_gauge& gauge,
                       std::optional<std::int64_t> reached) {
    if (!gauge.goal)
      return false;
    return reached >= ends_.try_emplace(input, *gauge.goal).first->second.value();
  }

  bool is_forwarded(const input_survey& found) {
    auto is_done = true;
    for (const auto& [input, gauge] : found.ends.gauges)
      if (found.cuts.contains(input) && input.topic != actor_.definition.inputs.back())
        is_done &= has_reached_end(input, gauge, gauge.done.value_or(0));
    return is_done;
  }

  /// The end of the repartition partition is noted only now, so that it includes all that was forwarded.
  bool is_committed(const input_survey& found) {
    auto is_done = true;
    for (const auto& [input, partition] : settings_.partitions) {
      const auto gauge = found.ends.gauges.find(input);
      is_done &= gauge != found.ends.gauges.end() && has_reached_end(input, gauge->second, gauge->second.stable_goal);
    }
    return is_done;
  }

  void read(const input_survey& found) {
    std::vector<client::assignment> assignments;
    for (const auto& [input, partition] : settings_.partitions) {
      const offset end{found.ends.gauges.at(input).stable_goal.value_or(0)};
      auto& extent = settings_.order->extent_of(input);
      extent.read = std::max(extent.read, partition.position.next);
      extent.covered = ends_.at(input);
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
    auto& extent = settings_.order->extent_of(input);
    extent.read = std::max(extent.read, next);
    if (next >= unread_.at(input))
      unread_.erase(input);
    if (unread_.empty())
      finish();
  }

  void finish(std::string why = {}) {
    error_ = std::move(why);
    self_->quit();
  }

  caf::event_based_actor* self_;
  const caf::actor own_handle_{self_}; ///< its reader has only a weak one, and an actor without a handle ends
  input_scan_settings settings_;
  const placed_settings& actor_;
  partition_offsets ends_;   ///< that it covers; with `includes_peers`, of the partitions of all instances
  partition_offsets unread_; ///< the ends that the reader has yet to reach
  caf::actor_addr reader_;
  std::string error_ = "its actor was terminated"; ///< unless finish() says otherwise
  bool is_detached_ = false;                       ///< the instance does not wait for it
  deadline_timer survey_timer_{self_, [this] { survey(); }};
};

} // namespace

caf::actor spawn_input_scan(caf::actor_system& system, input_scan_settings settings) {
  return spawn_state<input_scan>(system, std::move(settings));
}

} // namespace troupe::worker
