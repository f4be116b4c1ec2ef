// Which actors write the inputs of which, by their definitions. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace troupe::worker {

class actor_graph {
public:
  struct actor {
    std::string name;
    std::vector<std::string> inputs{};
    std::vector<std::string> outputs{};
    bool is_queue = false;
    bool is_paused = false;
    bool stamps_with_input_time = false;
    std::vector<std::string> tables{}; ///< those whose writers it waits for, as for those of its inputs
    bool is_singleton = false;
    bool waits_for_upstream = false;
    bool is_delay = false;           ///< it holds records back, and sends them with the clock's time
    bool sends_as_calls_end = false; ///< so not in the order of its input
    bool may_have_windows = true;
    bool is_aggregate = false;
    bool windows_by_timestamp = false; ///< known only of an aggregate
  };
  using actor_list = std::vector<const actor*>;
  using partition_counts = std::function<std::int32_t(const std::string& topic)>;

  void add(const actor& one);
  /// The other actors whose records can reach it, each after those that write its inputs, unless they form a cycle.
  actor_list upstream_of(const std::string& name) const { return reachable(name, true); }
  actor_list downstream_of(const std::string& name) const { return reachable(name, false); }
  /// Those from which records can come back to it.
  std::vector<std::string> outputs_in_cycle(const std::string& name) const;
  /// Whether it is a stream, other than an aggregate, whose outputs count in later windows by their timestamps.
  bool feeds_windows(const std::string& name) const;
  /// Whether the actors before it keep its inputs in the order of time, provided that the producers do.
  bool reads_in_order(const std::string& name, const partition_counts& partitions_of) const;
  /// Whether actors write the topic, and may put a record behind one that has entered later.
  bool is_interleaved(const std::string& topic, const partition_counts& partitions_of) const;

private:
  /// By actor. It is false while the actor is being checked, so a cycle is not in order.
  using order_verdicts = std::map<std::string, bool>;

  bool reads_in_order(const actor& reader, const partition_counts& partitions_of, order_verdicts& known) const;
  bool writes_in_order(const actor& writer, const partition_counts& partitions_of, order_verdicts& known) const;
  actor_list reachable(const std::string& name, bool is_upstream) const;
  void visit(const actor& from, bool is_upstream, std::set<std::string>& visited, actor_list& found) const;

  std::map<std::string, actor> actors_;
  std::multimap<std::string, std::string> writers_; ///< by topic
  std::multimap<std::string, std::string> readers_;
};

} // namespace troupe::worker
