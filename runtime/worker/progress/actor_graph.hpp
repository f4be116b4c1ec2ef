// Which actors write the inputs of which, by their definitions. Pure.
#pragma once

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
  };
  using actor_list = std::vector<const actor*>;

  void add(const actor& one);
  /// The other actors whose records can reach it, each after those that write its inputs, unless they form a cycle.
  actor_list upstream_of(const std::string& name) const { return reachable(name, true); }
  actor_list downstream_of(const std::string& name) const { return reachable(name, false); }

private:
  actor_list reachable(const std::string& name, bool is_upstream) const;
  void visit(const actor& from, bool is_upstream, std::set<std::string>& visited, actor_list& found) const;

  std::map<std::string, actor> actors_;
  std::multimap<std::string, std::string> writers_; ///< by topic
  std::multimap<std::string, std::string> readers_;
};

} // namespace troupe::worker
