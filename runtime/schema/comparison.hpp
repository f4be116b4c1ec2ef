// Decides whether a reader's type can read a writer's, for types that may be recursive.
//
// A format's rules turn one pair of types into problems and into demands on other pairs. Every pair counts as readable
// until a problem reaches it, which gives the greatest fixed point. Each pair is examined once, without recursion, and
// a demand's next alternative is examined only after the one before has failed.
#pragma once

#include "runtime/schema/fault.hpp"
#include "runtime/schema/limits.hpp"
#include "runtime/schema/schema.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>

namespace troupe::schema {

/// What the rules find for one pair. A step, such as ".email", extends the path.
template <class Pair>
struct findings {
  struct demand {
    std::string step;
    std::vector<Pair> alternatives; // at least one; the first explains a failure of all
  };

  std::vector<incompatibility> problems; // with a step as the path
  std::vector<demand> demands;

  void reject(std::string kind, std::string message, std::string step = {}) {
    if (problems.size() < limits::incompatibilities)
      problems.push_back({std::move(kind), std::move(step), std::move(message)});
  }

  void require(Pair pair, std::string step = {}) { demands.push_back({std::move(step), {pair}}); }

  void require_any(std::vector<Pair> alternatives, std::string step = {}) {
    demands.push_back({std::move(step), std::move(alternatives)});
  }
};

template <class Pair>
class comparison {
public:
  using rules = std::function<void(const Pair&, findings<Pair>&)>;

  comparison(rules apply, budget& work) : apply_(std::move(apply)), work_(work) {}

  /// Has no meaning once the budget is exhausted.
  bool holds(const Pair& pair) {
    auto& start = state_of(pair);
    while (!work_.is_exhausted() && !(failures_.empty() && unexamined_.empty())) {
      auto& list = failures_.empty() ? unexamined_ : failures_;
      auto* next = list.back();
      list.pop_back();
      if (next->has_failed)
        for (auto waiting : std::exchange(next->waiting, {}))
          advance(waiting);
      else
        examine(*next);
    }
    return !start.has_failed;
  }

  /// The problems nearest to the root first. Empty if the pair holds.
  std::vector<incompatibility> explain(const Pair& root, std::string_view root_name) {
    std::vector<incompatibility> problems;
    std::vector<visit> visits;
    std::set<Pair> seen{root};
    if (!holds(root))
      visits.push_back({root, 0, {}});
    for (std::size_t i = 0; i < visits.size() && problems.size() < limits::incompatibilities; ++i) {
      auto found = findings_of(visits[i].pair);
      if (work_.is_exhausted())
        break;
      for (auto& problem : found.problems) {
        problem.path = path_of(visits, i, root_name, problem.path);
        if (problems.size() < limits::incompatibilities && std::ranges::count(problems, problem) == 0)
          problems.push_back(std::move(problem));
      }
      for (auto& [step, alternatives] : found.demands)
        if (std::ranges::none_of(alternatives, [&](const Pair& pair) { return holds(pair); })
            && seen.insert(alternatives.front()).second)
          visits.push_back({alternatives.front(), i, std::move(step)});
    }
    if (problems.empty() && work_.is_exhausted())
      problems.push_back({"TOO_COMPLEX", excerpt(root_name),
                          "the comparison takes more than " + std::to_string(limits::comparison_steps) + " steps"});
    else if (problems.empty() && !visits.empty())
      problems.push_back({"NO_MATCHING_ALTERNATIVE", excerpt(root_name), "no alternative of a recursive type matches"});
    return problems;
  }

private:
  struct state {
    const Pair* pair = nullptr;
    bool has_failed = false;
    std::vector<std::size_t> waiting; // the open demands that rely on this pair
  };

  struct open_demand {
    state* owner;
    std::vector<Pair> alternatives;
    std::size_t next = 0;
  };

  struct visit {
    Pair pair;
    std::size_t parent;
    std::string step;
  };

  state& state_of(const Pair& pair) {
    auto [entry, is_new] = states_.try_emplace(pair);
    if (is_new) {
      entry->second.pair = &entry->first;
      unexamined_.push_back(&entry->second);
    }
    return entry->second;
  }

  findings<Pair> findings_of(const Pair& pair) {
    findings<Pair> found;
    apply_(pair, found);
    work_.spend(2 + found.problems.size());
    for (const auto& demand : found.demands)
      work_.spend(1 + demand.alternatives.size() / 4);
    return found;
  }

  void examine(state& current) {
    auto found = findings_of(*current.pair);
    if (!found.problems.empty())
      return mark_failed(current);
    for (auto& demand : found.demands) {
      demands_.push_back({&current, std::move(demand.alternatives)});
      advance(demands_.size() - 1);
    }
  }

  void advance(std::size_t index) {
    auto& demand = demands_[index];
    while (!demand.owner->has_failed && demand.next < demand.alternatives.size())
      if (auto& candidate = state_of(demand.alternatives[demand.next++]); !candidate.has_failed)
        return candidate.waiting.push_back(index);
    mark_failed(*demand.owner);
  }

  void mark_failed(state& current) {
    if (!std::exchange(current.has_failed, true))
      failures_.push_back(&current);
  }

  std::string path_of(const std::vector<visit>& visits, std::size_t at, std::string_view root_name, std::string last) {
    std::vector<std::string> steps{std::move(last)};
    for (; at != 0; at = visits[at].parent)
      steps.push_back(visits[at].step);
    work_.spend(steps.size() / 8);
    std::erase(steps, "");
    return join_path(root_name, steps);
  }

  rules apply_;
  budget& work_;
  std::map<Pair, state> states_;
  std::vector<open_demand> demands_;
  std::vector<state*> unexamined_;
  std::vector<state*> failures_;
};

} // namespace troupe::schema
