// What the entity of model_program.hpp does if each record is handled when it is written. The model knows nothing of
// partitions, instances or disturbances.
//
// What is due by a record's timestamp happens before that record. One process would not fix three other orders either,
// so a deletion or a cancellation may come before or after these, which happen at most once:
//
// - A timer or window that comes due while the record is on its way to the broker.
// - The result of an open call, which enters when the task returns. A deletion does not wait for it.
// - An event that has failed, or waits behind one that has. It enters again with its retry or replay.
#pragma once

#include "tests/integration/worker/model_program.hpp"

namespace troupe::test::generated {

class sequential_model {
public:
  using line_list = std::vector<std::string>;
  struct moment {
    std::int64_t event_ms = 0; ///< the record's timestamp
    std::int64_t wall_ms = 0;  ///< when its write was acknowledged
  };

  /// The records' timestamps are `lag_ms` behind the clock.
  explicit sequential_model(std::int64_t lag_ms) : lag_ms_(lag_ms) {}

  /// Returns the reply.
  std::int64_t apply(const std::string& key, const instruction& what, moment at) {
    auto& one = keys_[key];
    if (what.verb == "read")
      return one.digest;
    if (replies_.contains(what.id))
      return replies_[what.id];
    replies_[what.id] = one.digest = chained(one.digest, what.id);
    one.records.push_back("record " + encoded(what.id) + " " + encoded(one.digest));
    if (what.verb == "count") {
      count(one, at.event_ms);
    } else if (what.verb.ends_with("timer")) {
      const auto is_wall = what.verb == "timer";
      one.events["timer " + encoded(what.id)] = {what.number + (is_wall ? 0 : lag_ms_),
                                                 what.number + (is_wall ? 1 : 0)};
    } else if (what.verb == "call") {
      one.events[one.results.emplace_back("result " + encoded(what.id))].due_ms = at.wall_ms;
      calls_.push_back(what.id);
    } else if (const auto timer = one.events.find("timer " + encoded(what.number));
               what.verb == "cancel" && timer != one.events.end()) {
      timer->second.is_cancelled = true;
      timer->second.is_optional |= !timer->second.precedes(at);
      if (timer->second.due_ms > at.wall_ms)
        one.events.erase(timer);
    } else if (what.verb == "delete") {
      for (const auto& [name, pending] : std::exchange(one.events, {}))
        if (pending.precedes(at) && !pending.is_optional)
          one.before_deletion.push_back(pending.line(name));
        else if (pending.due_ms <= at.wall_ms)
          one.concurrent.push_back(pending.line(name));
      one.digest = 0;
    }
    return replies_[what.id];
  }

  /// A result that has become a dead letter comes after those that have not.
  void expect_replays(const std::string& key) { keys_[key].has_replays = true; }

  /// Empty if the lines that each key has sent, and the entities that are stored, are those of the model.
  std::string differences(std::map<std::string, line_list> sent, std::map<std::string, std::string> stored) const {
    std::string found;
    for (const auto& [key, one] : keys_)
      for (const auto& text : compare(key, one, sent[key], stored[key]))
        found.append("\n  ").append(key).append(" ").append(text);
    if (sent.size() > keys_.size() || stored.size() > keys_.size())
      found += "\n  a key without input has output or state";
    for (const auto id : calls_)
      if (const auto ids = world.call_ids[id].size(); ids != 1)
        found += "\n  call " + encoded(id) + " was made with " + encoded(ids) + " ids";
    return found;
  }

private:
  struct event {
    std::int64_t due_ms = 0;               ///< by the wall clock
    std::int64_t timestamp_ms = INT64_MAX; ///< of the first record that comes after it
    int count = 0;                         ///< of a window
    bool is_optional = false;
    bool is_cancelled = false;

    bool precedes(moment record) const { return timestamp_ms <= record.event_ms; }
    std::string line(const std::string& name) const { return count > 0 ? name + " " + encoded(count) : name; }
  };
  struct key_history {
    std::int64_t digest = 0;
    line_list records;
    line_list results;
    std::map<std::string, event> events; ///< of its current entity
    line_list before_deletion;
    line_list concurrent; ///< with a deletion
    bool has_replays = false;
  };

  void count(key_history& one, std::int64_t time_ms) const {
    const auto& drawn = world.drawn;
    for (auto start = time_ms - time_ms % drawn.advance_ms; start + drawn.window_ms > time_ms;
         start -= drawn.advance_ms) {
      auto& open = one.events["window " + encoded(start)];
      open.due_ms = start + drawn.window_ms + grace_ms + lag_ms_;
      open.timestamp_ms = open.due_ms - lag_ms_;
      ++open.count;
    }
  }

  static line_list compare(const std::string& key, const key_history& one, const line_list& sent,
                           const std::string& stored) {
    line_list found;
    line_list records;
    std::multiset<std::string> events;
    std::vector<std::ptrdiff_t> result_order;
    for (const auto& line : sent) {
      if (line.starts_with("record"))
        records.push_back(line);
      else
        events.insert(line);
      if (line.starts_with("result"))
        result_order.push_back(std::ranges::find(one.results, line) - one.results.begin());
    }
    if (const auto [seen, wanted] = std::ranges::mismatch(records, one.records); records != one.records)
      found.push_back("sent " + (seen == records.end() ? "nothing" : *seen) + " instead of "
                      + (wanted == one.records.end() ? "nothing" : *wanted));
    if (world.drawn.orders_calls && !one.has_replays && !std::ranges::is_sorted(result_order))
      found.emplace_back("got its results out of order");
    int handled = 0;
    for (const auto& [name, expected] : one.events)
      if (events.extract(expected.line(name)))
        ++handled;
      else if (!expected.is_optional && !(expected.is_cancelled && world.has_failed(key, name)))
        found.push_back("lacks " + expected.line(name));
    for (const auto& line : one.before_deletion)
      if (!events.extract(line) && !world.has_failed(key, line))
        found.push_back("lacks " + line + " before its deletion");
    for (const auto& line : one.concurrent)
      events.extract(line);
    for (const auto& line : events)
      found.push_back("has a surplus " + line);
    if (const auto state = one.digest == 0 ? "" : encoded(one.digest) + " " + encoded(handled); stored != state)
      found.push_back("has the state '" + stored + "' instead of '" + state + "'");
    return found;
  }

  std::int64_t lag_ms_;
  std::map<std::string, key_history> keys_;
  std::map<std::int64_t, std::int64_t> replies_; ///< by id
  std::vector<std::int64_t> calls_;
};

} // namespace troupe::test::generated
