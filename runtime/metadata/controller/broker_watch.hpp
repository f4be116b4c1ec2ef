// Which brokers are alive, as far as the controller that leads the quorum has heard. Nothing of this is in
// the metadata log: a new leader gives every broker the whole session timeout again, unless it knows since
// when its node has been silent. Time is a monotonic clock's, in milliseconds.
//
// The timeout of a broker grows to twice the delays that keep recurring: gaps between its heartbeats, and stalls of
// the controller. It only ever exceeds the configured timeout, from which brokers derive their leases.
#pragma once

#include "runtime/metadata/controller/recent_delays.hpp"
#include "runtime/metadata/image.hpp"

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <vector>

namespace troupe::metadata {

/// What follows from an expired session. Only the first two lead to fencing.
enum class silence_verdict : std::uint8_t {
  dead,
  silent,
  own_broker,         ///< it runs in the controller's process
  last_broker,        ///< no other broker is heard either
  needed,             ///< it is still connected, and partitions would fall below min.insync.replicas
  controller_cut_off, ///< another voter reaches it, and is about to take over
};

constexpr bool leads_to_fencing(silence_verdict verdict) { return verdict <= silence_verdict::silent; }

struct silent_broker {
  node_id node;
  broker_epoch epoch;
  silence_verdict verdict;
};

class broker_watch {
public:
  /// Timeouts adapt, and flapping is damped, only if `timeout_max_ms` is the larger one.
  explicit broker_watch(std::int64_t session_timeout_ms, std::int64_t timeout_max_ms = 0)
      : timeout_ms_(session_timeout_ms), timeout_max_ms_(std::max(session_timeout_ms, timeout_max_ms)) {}

  /// This node leads the quorum from now on.
  void arm(const metadata_image& image, std::int64_t now_ms);
  /// The broker has registered or serves again: its first heartbeat is awaited.
  void await(node_id node, broker_epoch epoch, std::int64_t now_ms);
  void hear(node_id node, broker_epoch epoch, metadata_version has, std::int64_t now_ms);
  /// Its process has ended, as somebody saw.
  void report_dead(node_id node, broker_epoch epoch);
  /// Nothing has come from its node since then. Matters where no heartbeat has come since this node leads: what is
  /// awaited since then has been missing for longer.
  void report_silent(node_id node, std::int64_t since_ms);
  /// The controller has just not run for that long, so it could not hear anything.
  void report_stall(std::int64_t stall_ms, std::int64_t now_ms);
  /// The broker is being fenced without having asked for it.
  void report_fenced(node_id node);
  /// The broker is being fenced, for whatever reason.
  void count_fencing(node_id node, std::int64_t now_ms);
  void forget(node_id node) { sessions_.erase(node); }

  /// Whether it sent a heartbeat within the configured timeout, since this node leads.
  bool is_alive(node_id node, broker_epoch epoch, std::int64_t now_ms) const;
  /// What its last heartbeat said; nothing before the first one.
  std::optional<metadata_version> version_of(node_id node, broker_epoch epoch) const;
  /// For how long it is known to be in this life, by a controller that leads; -1: not at all.
  std::int64_t age_ms(node_id node, broker_epoch epoch, std::int64_t now_ms) const;

  /// The timeout that the broker's next heartbeat has to meet.
  std::int64_t timeout_ms(node_id node, std::int64_t now_ms) const;
  bool was_heard_since(node_id node, std::int64_t since_ms) const;
  bool is_dead(node_id node, broker_epoch epoch) const;
  /// Whether its silence is still shorter than the longest timeout.
  bool may_wait_for(const broker& b, std::int64_t now_ms) const {
    return now_ms < silent_since_ms(b) + timeout_max_ms_;
  }
  /// Whether another broker is in service and has not fallen silent too.
  bool hears_others(const metadata_image& image, node_id node, std::int64_t now_ms) const;
  /// Whether it was fenced for silence repeatedly, and its heartbeats have not been regular for long enough since.
  bool is_flapping(node_id node, std::int64_t now_ms) const;
  /// Whether its last two fencings were less than a minute apart, and the last one less than a minute ago.
  bool was_fenced_repeatedly(node_id node, std::int64_t now_ms) const;
  /// Whether it has been registered for `settle_ms`, and back for a multiple of that after repeated fencing.
  bool has_settled(const broker& b, std::int64_t settle_ms, std::int64_t now_ms) const;

  /// The unfenced brokers of `image` whose session has expired, in the order of their ids.
  std::vector<const broker*> silent(const metadata_image& image, std::int64_t now_ms) const;
  /// When silent() may have something new to say; nothing if no broker is unfenced.
  std::optional<std::int64_t> next_deadline_ms(const metadata_image& image) const;

private:
  struct session {
    broker_epoch epoch;
    std::int64_t since_ms = 0;
    std::int64_t last_ms = 0; // of a sign of life, or since when one has been awaited
    bool is_dead = false;
    std::optional<metadata_version> version;                            // of heartbeats; nothing: there was none
    std::int64_t heard_ms = std::numeric_limits<std::int64_t>::min();   // the last heartbeat; stalls do not move it
    std::int64_t awaited_ms = std::numeric_limits<std::int64_t>::min(); // when a silence of all brokers ended
    bool is_out = false;                                                // fenced since its last heartbeat
    recent_delays gaps = {};                                            // between heartbeats, that the session survived
    recent_delays outages = {};                                         // gaps during which it was fenced
    std::int64_t regular_since_ms = 0;
    std::int64_t back_ms = 0;  // when its last outage ended
    std::int64_t relapses = 0; // the recent outages before that one
    std::int64_t fenced_ms = std::numeric_limits<std::int64_t>::min();
    bool was_fenced_repeatedly = false;
  };
  void note_gap(session& s, std::int64_t now_ms) const;
  bool adapts() const { return timeout_max_ms_ > timeout_ms_; }
  std::int64_t silent_since_ms(const broker& b) const;
  const session* find(node_id node, broker_epoch epoch) const;
  std::int64_t deadline_ms(const broker& b) const;

  std::int64_t timeout_ms_;
  std::int64_t timeout_max_ms_;
  std::map<node_id, session> sessions_;
  std::int64_t armed_ms_ = 0;
  std::int64_t heard_any_ms_ = 0;
  recent_delays stalls_;
};

} // namespace troupe::metadata
