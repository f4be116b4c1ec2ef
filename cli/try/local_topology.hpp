// Runs actors in this thread, without a cluster: each has one instance, and topics are lists in memory.
#pragma once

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
  };
  struct failure {
    std::string actor;
    std::string origin; ///< the line of the sample that has led to it
    std::string error;
    entry record;
    std::string dead_letter_topic;
  };
  using entries_by_name = std::map<std::string, std::vector<entry>>;

  /// Leaves out the actors whose type `types` lacks. Throws if one does not start.
  local_topology(const std::vector<actor_definition>& actors, const application& types, std::int64_t wall_ms);

  /// Also handles all that follows from the record. Throws std::length_error if that does not end.
  void write(const std::string& topic, client::new_record record, const std::string& origin);
  /// Fires the timers and closes the windows of each actor, after those of the actors that write its inputs.
  void finish();

  const entries_by_name& topics() const { return topics_; }
  const std::vector<failure>& failures() const { return failures_; }
  /// Of the actors that have a state, by actor.
  entries_by_name states() const;

private:
  struct running_actor {
    actor_definition definition;
    testing::test_handler handler;
    std::vector<std::string> outputs; ///< with its dead-letter topic
    bool is_finished = false;
  };

  void append_to(const std::string& topic, client::new_record record);
  void deliver_pending();
  void call(running_actor& actor, const outgoing_message& input, const std::function<void()>& step);
  bool has_unfinished_writer(const running_actor& reader) const;

  std::int64_t wall_ms_;
  std::list<running_actor> actors_;
  std::deque<message> pending_;
  std::string origin_;
  entries_by_name topics_;
  std::vector<failure> failures_;
};

} // namespace troupe::command
