// The controller's decisions as a pure state machine.
//
//   decide(command, now) -> records + reply    records go to the metadata log; the reply is parked until they
//                                              are committed
//   replay(records, version)                   what has been committed becomes the image
//
// decide() sees what it decided before, committed or not, so that many commands may be under way at once and
// share one write. Without records the reply may go out at once. When leadership is lost, uncommitted
// decisions are void: answer their callers with not_leader and call abandon(). When it is won, call lead(),
// and then decide what due() says, at next_due_ms() at the latest.
//
// The core only keeps that contract. Each command is decided by the class of its subject (*_control.hpp) on a draft.
#pragma once

#include "runtime/metadata/controller/controller_config.hpp"
#include "runtime/metadata/controller/feature_control.hpp"
#include "runtime/metadata/controller/network_watch.hpp"

#include <memory>
#include <optional>
#include <span>
#include <vector>

namespace troupe::metadata {

struct decision {
  std::vector<record> records;          // one batch of the metadata log
  reply answer;                         // to be given once `records` are committed
  std::vector<std::string> deletions{}; // for the node's log: each topic that `records` delete, and why
};

struct balancing_decision {
  std::vector<record> records;   ///< one batch of the metadata log
  std::vector<std::string> news; ///< for the node's log
};

class controller_core {
public:
  explicit controller_core(controller_config options);
  controller_core(const controller_core& other);
  controller_core& operator=(const controller_core& other);
  ~controller_core();

  /// Goes on from a snapshot's image (or an empty one); forgets everything else.
  void restore(image_ptr image);

  /// `now_ms`: a monotonic clock's; only brokers' lives depend on it.
  decision decide(const command& what, std::int64_t now_ms = 0);

  /// This node leads the quorum from now on, and has replayed all that was committed before. Propose the result before
  /// any other decision: it raises a metadata.version that is too low to serve at, and is empty otherwise.
  std::vector<record> lead(std::int64_t now_ms);
  /// A process has ended, as its connections show: it is fenced at once if it is the broker that it was. Nothing: no
  /// process of the node is there.
  void report_dead(node_id node, std::optional<broker_incarnation> incarnation);
  /// Nothing has come from the node since then, also before this node led.
  void report_silent(node_id node, std::int64_t since_ms);
  /// The controller has just not run for that long. The time does not count against any session.
  void report_stall(std::int64_t stall_ms, std::int64_t now_ms);
  std::int64_t session_timeout_ms(node_id node, std::int64_t now_ms) const;
  /// The unfenced brokers whose session has expired.
  std::vector<silent_broker> silent_brokers(std::int64_t now_ms) const;
  /// Brokers that are to step aside for broken connections, or to return. Call it several times a second.
  std::vector<report_sickness> network_faults_due(std::int64_t now_ms);
  /// What is to be decided now: fencing of the brokers that are silent.
  std::vector<command> due(std::int64_t now_ms) const;
  /// When due() may have something new to say; nothing: not before a command or replay() changes something. It
  /// stays in the past while a silent broker is spared: ask again several times a second then.
  std::optional<std::int64_t> next_due_ms() const;
  /// Partitions that are to go back to their preferred leaders.
  std::vector<named_partition> elections_due(std::int64_t now_ms) const;
  /// Reassignments that bring internal topics closer to their configured replication factor.
  alter_reassignments growth_due() const;
  /// Decides the balancer's next step. To be called about once a second.
  balancing_decision balance(std::int64_t now_ms);
  move_status moves(std::int64_t now_ms);

  /// A committed batch. The delta leads from the image before to the image after. Error corrupt: see apply().
  result<metadata_delta> replay(std::span<const record> records, metadata_version version);

  /// Forgets what was decided and not committed: leadership was lost.
  void abandon();

  /// To be told which nodes there are and what they support.
  feature_control& features();

  /// To be told about this node's connections and the voters.
  network_watch& network();

  /// What has been committed.
  const image_ptr& image() const;

private:
  struct state;
  std::unique_ptr<state> state_;
};

} // namespace troupe::metadata
