// Gives each output its timestamp, and checks it against its topic's limits. It runs on the handler's thread.
//
// An output inherits the time of its record or timer, unless that time is known to lose it:
//
// clang-format off
//     the output                         gets                if windows may follow
//     its topic would refuse that time   the clock's time    the earliest accepted time, if its own is too old
//     is of a replayed dead letter       the inherited time  the clock's time
// clang-format on
//
// So its time depends only on its own cause and on the definitions, never on other records.
//
// Until the upgrade is finalized, windows on a node of 0.9.0 do not wait for a record that goes round a cycle. So its
// rule holds: that record gets the clock's time, and once it has come round, no later output gets an earlier time.
#pragma once

#include "actors/worker/any_thread/topology_view.hpp"
#include "actors/worker/handler/call_state.hpp"
#include "runtime/worker/progress/cycle_turns.hpp"

namespace troupe::worker {

/// The topic would refuse the output. A retry would fail again, as for a record that cannot be decoded.
class refused_output : public decode_error {
public:
  refused_output(std::string_view topic, const std::string& why)
      : decode_error({}, {}), text_("cannot write to topic '" + std::string{topic} + "': " + why) {}
  const char* what() const noexcept override { return text_.c_str(); }

private:
  std::string text_;
};

class output_rules {
public:
  /// Before each step. It takes up the changes of the topics and the actors.
  void follow(const call_settings& settings);

  void load(const time_mark& mark);
  /// For a commit.
  void store(time_mark& mark, steady_instant now);

  /// For an output of the current call. Throws refused_output.
  void apply(const call_state& call, std::string_view topic, client::new_record& output);
  /// Whether the current call is for a replayed dead letter, whose time later windows may have passed.
  bool is_late_replay(const call_state& call) const { return call.is_replay && protects_windows_; }

private:
  struct topic_rules {
    topic_limits likely{}; ///< for an inherited time
    topic_limits known{};  ///< for failing a record
  };

  void follow_topics(const call_settings& settings, const topic_catalog& catalog);
  /// Empty: the clock's time.
  std::optional<event_instant> time_for(const call_state& call, std::string_view topic, const topic_limits& limits,
                                        event_instant inherited);
  /// For an instance whose turns are not awaited. Empty: the clock's time.
  std::optional<event_instant> time_without_turns(const call_state& call, std::string_view topic,
                                                  event_instant inherited);

  std::weak_ptr<const topic_catalog> catalog_;
  std::weak_ptr<const actor_graph> graph_; ///< weak, or each idle instance would keep the graph of its start
  std::map<std::string, topic_rules, std::less<>> topics_;
  std::set<std::string, std::less<>> cycle_outputs_;
  bool protects_windows_ = false; ///< a later actor may have windows, and the definition does not insist on input times
  /// With the time of the clock, the outputs of a backlog would all count in the later windows of the present.
  bool feeds_windows_ = false;
  bool can_store_turns_ = false;
  turn_log turns_;
  std::optional<event_instant> cycling_since_; ///< when it has first given a turn the clock's time
  std::optional<event_instant> floor_;         ///< the latest time of a record that may have come round since
};

/// As context::passes_time_on().
bool passes_time_on(const call_settings& settings);

} // namespace troupe::worker
