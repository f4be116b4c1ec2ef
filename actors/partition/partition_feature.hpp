// How an optional feature takes part in a partition actor. The actor calls these hooks and names no feature.
#pragma once

#include "actors/partition/partition_context.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

namespace troupe {

class leader_role;
class local_replica;
class log_truncation;
class partition_features;
class transaction_rescan;

/// What a feature may use. All of it outlives the feature.
struct partition_parts {
  const partition_context& context;
  local_replica& replica;
  log_truncation& truncation;
  transaction_rescan& rescan;
  std::optional<leader_role>& leader;
  partition_features& features;
};

/// Each default is what a plain topic does.
class partition_feature {
public:
  partition_feature() = default;
  partition_feature(const partition_feature&) = delete;
  partition_feature& operator=(const partition_feature&) = delete;
  virtual ~partition_feature() = default;

  // --- roles ---

  /// The context has new metadata. Before a new role, it may begin a truncation, for which the role then waits.
  virtual void on_assignment(bool /*is_new_role*/) {}
  /// Whether the elected replica must not lead yet. It is asked again after a truncation that this call begins, or
  /// else when wants_to_prepare() says so.
  virtual bool delays_leadership() { return false; }
  /// Whether to ask delays_leadership() again. A leader resigns for it.
  virtual bool wants_to_prepare(bool /*leads*/) { return false; }
  /// The role ends. Appends that the feature holds go to `held`.
  virtual void resign(std::vector<append_request>& /*held*/) {}

  // --- events ---

  /// At the start, and when the topic's options have changed.
  virtual void on_options() {}
  /// In every state, before the actor's own housekeeping.
  virtual void on_housekeeping(const housekeep& /*message*/) {}
  /// After a change of the metadata, the options or the segments, and now and then. It may give orders to the flusher.
  virtual void review(bool /*leads*/) {}
  virtual void on_truncated() {}
  /// Only in a leader.
  virtual void on_high_watermark() {}
  /// Only in a leader: a follower asks for the local records below that offset to go.
  virtual void on_eviction_request(offset /*end*/) {}
  /// The reply to a read with a part of own_read.
  virtual void on_read(fetch_reply& /*reply*/) {}

  // --- requests. True: the feature has taken the request, and replies to it ---

  /// In any role.
  virtual bool refuses_append(const append_request& /*request*/) { return false; }
  virtual bool refuses_deletion(const delete_records_request& /*request*/) { return false; }
  /// Only in a leader. To go on with an append later, call leader_role::admit() with the next stage.
  virtual bool takes_append(append_request& /*request*/) { return false; }
  virtual bool takes_deletion(const delete_records_request& /*request*/) { return false; }
};

/// The features of one partition, in a fixed order; none for a plain topic. A feature joins when the metadata or the
/// options first ask for it, and stays. features/features.cpp has the list.
class partition_features {
public:
  /// After the log is open. `revived`: see partition_start.
  void start(const partition_parts& parts, bool revived);
  /// After a change of the context.
  void join_wanted(const partition_parts& parts);
  /// A message that only one feature knows. That feature joins if it has not yet.
  void deliver(const partition_parts& parts, mirror_request& request);

  template <class Hook, class... Arguments>
  void each(Hook hook, Arguments&&... arguments) {
    for (const auto& feature : slots_)
      if (feature)
        ((*feature).*hook)(arguments...);
  }
  /// Stops at the first feature that returns true.
  template <class Hook, class... Arguments>
  bool any(Hook hook, Arguments&&... arguments) {
    return std::ranges::any_of(slots_,
                               [&](const auto& feature) { return feature && ((*feature).*hook)(arguments...); });
  }

private:
  enum class slot : std::uint8_t;
  template <class Feature>
  Feature& join(slot where, const partition_parts& parts);

  std::vector<std::unique_ptr<partition_feature>> slots_;
};

} // namespace troupe
