// Runs actors in this thread, without a cluster: each has one instance, and topics are lists in memory.
// One virtual clock fires the timers of all.
#pragma once

#include "actors/builtin/lua/trial_settings.hpp"
#include "actors/worker/any_thread/crash_guard.hpp"

#include <troupe/new_record.hpp>
#include <troupe/test_handler.hpp>

#include <deque>
#include <list>

namespace troupe::command {

class local_topology {
public:
  struct entry {
    std::optional<std::string> key{};
    std::optional<std::string> value{};
    std::optional<std::int64_t> timestamp{}; ///< of a record of a topic
  };
  struct failure {
    std::string actor;
    std::string origin; ///< the line of the sample that has led to it
    std::string error;
    entry record;
    bool stops_actor = false; ///< in a cluster
  };
  struct asked {
    std::string actor;
    std::string origin;
    entry reply; ///< with the key of the ask, and without a value until it is answered
    bool has_failed = false;
  };
  struct clock_times {
    std::int64_t start_ms = 0;
    std::int64_t real_ms = 0;
  };
  using entries_by_name = std::map<std::string, std::vector<entry>>;

  /// Whether `types` has its type, and it is not a source that may read files or the network.
  static bool runs(const actor_definition& actor, const application& types);

  /// Leaves out the actors that it does not run. Throws if one does not start.
  local_topology(const std::vector<actor_definition>& actors, const application& types, clock_times times,
                 builtin::lua::trial_settings& scripts);

  /// Fires the timers that are due before that time. The clock never goes back.
  void advance_to(std::int64_t wall_ms, const std::string& origin);
  /// Also handles all that follows from the record. Throws std::length_error if that does not end.
  void write(const std::string& topic, client::new_record record, const std::string& origin);
  /// Likewise. Throws std::invalid_argument if no such actor runs.
  void ask(const std::string& actor, client::new_record record, const std::string& origin);
  /// Fires the timers and closes the windows of each actor, after those of the actors that write its inputs.
  void finish();

  bool has_reader(std::string_view topic) const;
  const entries_by_name& topics() const { return topics_; }
  const std::vector<failure>& failures() const { return failures_; }
  const std::vector<asked>& asks() const { return asks_; }
  /// By actor. The further stores of a program's own type are named ACTOR/STORE.
  entries_by_name states() const;

private:
  struct running_actor {
    actor_definition definition;
    testing::test_handler handler;
    std::vector<std::string> outputs; ///< with its dead-letter topic
    bool can_reply = false;
    /// An aggregate does not: its windows stay open to the end, and it compares its records' times with the real clock.
    bool follows_clock = true;
    bool is_own = false; ///< its type is not built in
    bool is_finished = false;
  };

  void append_to(const std::string& topic, client::new_record record);
  asked* find_ask(std::string_view id);
  asked* ask_behind(const running_actor& actor, const outgoing_message& input);
  void deliver_pending();
  void deliver(running_actor& actor, const std::string& topic, outgoing_message record);
  void fire_timers(const std::function<bool(std::int64_t due_ms)>& should_fire);
  void add_failure(const running_actor& actor, const outgoing_message& input, std::string_view error);
  void give_up(const running_actor& actor, const outgoing_message& input, std::string_view error);
  void collect(running_actor& actor);
  bool has_unfinished_writer(const running_actor& reader) const;

  std::int64_t wall_ms_;
  std::int64_t real_ms_;
  builtin::lua::trial_settings& scripts_;
  std::size_t spare_timers_; ///< how many more may fire
  std::list<running_actor> actors_;
  std::deque<message> pending_;
  std::string origin_ = "the start";
  std::string called_actor_; ///< the one whose code runs, or has run last
  entries_by_name topics_;
  std::vector<failure> failures_;
  std::vector<asked> asks_; ///< the id of an ask is its position
  worker::crash_guard crash_guard_;
};

} // namespace troupe::command
