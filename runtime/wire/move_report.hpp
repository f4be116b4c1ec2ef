// Troupe's extension of ListPartitionReassignments, in a tagged field: the balancer's state and the progress of moves.
// The names and units are those of runtime/metadata/moves.hpp.
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

struct move_report {
  struct move {
    std::string topic;
    std::int32_t partition = 0;
    std::string cause;
    std::vector<std::int32_t> adding;
    std::vector<std::int32_t> removing;
    std::int64_t size_bytes = -1;
    std::int64_t copied_bytes = -1;
    std::int64_t time_left_ms = -1;
    std::string obstacle;

    bool operator==(const move&) const = default;
  };
  struct drained_broker {
    std::int32_t node = 0;
    std::int32_t replicas = 0; ///< that it still has

    bool operator==(const drained_broker&) const = default;
  };
  struct pinned_topic {
    std::string name;
    std::vector<std::int32_t> partitions;

    bool operator==(const pinned_topic&) const = default;
  };

  std::string state; ///< "unknown": the controller did not respond; empty: the broker lacks the extension
  bool auto_balance = false;
  std::string reason;
  std::vector<move> moves;
  std::int64_t moving = 0;
  std::int64_t queued = 0;
  std::int64_t bytes_left = 0;
  std::int64_t time_left_ms = 0;
  std::vector<drained_broker> drained;
  std::vector<pinned_topic> pinned;

  bool operator==(const move_report&) const = default;
};

template <class F>
void describe(F& f, move_report& m) {
  f("state", m.state);
  f("auto_balance", m.auto_balance);
  f("reason", m.reason);
  f("moves", m.moves);
  f("moving", m.moving);
  f("queued", m.queued);
  f("bytes_left", m.bytes_left);
  f("time_left_ms", m.time_left_ms);
  f("drained", m.drained);
  f("pinned", m.pinned);
}

template <class F>
void describe(F& f, move_report::move& m) {
  f("topic", m.topic);
  f("partition", m.partition);
  f("cause", m.cause);
  f("adding", m.adding);
  f("removing", m.removing);
  f("size_bytes", m.size_bytes);
  f("copied_bytes", m.copied_bytes);
  f("time_left_ms", m.time_left_ms);
  f("obstacle", m.obstacle);
}

template <class F>
void describe(F& f, move_report::drained_broker& m) {
  f("node", m.node);
  f("replicas", m.replicas);
}

template <class F>
void describe(F& f, move_report::pinned_topic& m) {
  f("name", m.name);
  f("partitions", m.partitions);
}

} // namespace troupe::wire
