// A decision while it is being made.
#pragma once

#include "runtime/base/random.hpp"
#include "runtime/metadata/controller/controller_config.hpp"
#include "runtime/metadata/controller/partition_change.hpp"

#include <algorithm>
#include <set>
#include <vector>

namespace troupe::metadata {

/// Collects the records of one decision, and shows the image with them. It changes nothing outside itself, so a draft
/// that is discarded leaves no trace.
class draft {
public:
  /// `base`: the image with all earlier decisions, committed or not.
  draft(image_ptr base, const controller_config& config, random_source& random, std::int64_t now_ms)
      : base_(std::move(base)), image_(base_), config_(config), random_(random), now_ms_(now_ms) {}

  const metadata_image& base() const { return *base_; }
  const image_ptr& image() const { return image_; }
  const controller_config& config() const { return config_; }
  random_source& random() { return random_; }
  std::int64_t now_ms() const { return now_ms_; }
  bool empty() const { return records_.empty(); }

  /// The records count at once for everything that is decided after them.
  void add(std::vector<record> more);
  /// For the node's log, once the records are committed.
  void note_deletion(std::string text) { deletions_.push_back(std::move(text)); }
  /// Rolls back to the base.
  void discard();
  /// Returns the error of `decide()`, and rolls back to the base if there is one.
  error all_or_nothing(auto&& decide) {
    error wrong = decide();
    if (wrong != errc::none)
      discard();
    return wrong;
  }
  std::vector<record> take_records() { return std::move(records_); }
  std::vector<std::string> take_deletions() { return std::move(deletions_); }

  /// Whether an unknown option is still answered with a near one.
  bool gives_hints() const { return hints_left_ > 0; }
  void count_hint(const error& what);

private:
  image_ptr base_;
  image_ptr image_;
  const controller_config& config_;
  random_source& random_;
  std::int64_t now_ms_;
  std::vector<record> records_;
  std::vector<std::string> deletions_;
  std::size_t hints_left_ = 16; ///< more would only keep the controller busy: no person sends so many mistakes
};

/// New states of partitions that are added to a draft together, because each addition copies a topic.
class partition_round {
public:
  explicit partition_round(draft& into) : into_(into), standing_(*into.image()) {}

  const broker_standing& standing() const { return standing_; }
  std::vector<record>& changes() { return changes_; }
  /// Call it before looking at a partition: a second change of the same one needs to see the first.
  void make_room(const topic_partition& tp);
  void finish();

private:
  draft& into_;
  broker_standing standing_;
  std::vector<record> changes_;
  std::set<topic_partition> changed_;
};

/// The base of the classes that decide the commands of one subject. An object lives for one decision. It need not look
/// at `validate_only`: controller_core discards the draft of such a command.
class subject_control {
public:
  explicit subject_control(draft& into) : draft_(into) {}

protected:
  draft& into() const { return draft_; }
  const metadata_image& image() const { return *draft_.image(); }
  const controller_config& config() const { return draft_.config(); }
  std::int64_t now_ms() const { return draft_.now_ms(); }
  void add(std::vector<record> records) { draft_.add(std::move(records)); }

  /// Errors: unknown_broker, stale_broker_epoch.
  error check_broker(node_id node, broker_epoch epoch) const;
  /// Not zero, and not the id of a topic.
  topic_id random_topic_id();
  replica_rules rules_of(const topic& t) const { return config().defaults.rules_of(t, image()); }
  /// Adds `first`, and what change_partitions() makes of the image before it.
  void add_changes(std::vector<record> first, const broker_standing& standing, auto&& concerns, auto&& change) {
    auto rules = [this](const topic& t) { return rules_of(t); };
    std::ranges::move(change_partitions(image(), standing, rules, concerns, change), std::back_inserter(first));
    add(std::move(first));
  }

private:
  draft& draft_;
};

} // namespace troupe::metadata
