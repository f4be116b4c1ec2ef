// The consumer's actor: puts messages into consumer_core, carries out what comes of it, and watches over the handler.
#pragma once

#include "actors/client/consumer_group.hpp"
#include "actors/client/consumer_rest.hpp"
#include "actors/interface/broker_view.hpp"
#include "actors/scheduler/deadline_timer.hpp"
#include "actors/supervision/supervisor.hpp"
#include "runtime/client/consumer_core.hpp"
#include <troupe/consumer.hpp>

#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace troupe::client {

/// INTERNAL: the closing has taken its time.
struct consumer_overdue {};

/// INTERNAL: time has come to say what is waited for in vain.
struct consumer_review {};

using consumer_internal = group_consumer_actor::extend_with<group_listener>::extend<
    caf::reacts_to<view_update>, caf::reacts_to<append_reply>, caf::reacts_to<fetch_reply>,
    caf::reacts_to<fetch_wakeup>, caf::reacts_to<list_offset_reply>, caf::reacts_to<epoch_end_reply>,
    caf::reacts_to<consumer_overdue>, caf::reacts_to<consumer_review>, caf::reacts_to<consumer_rest>>;

class consumer_state {
public:
  static inline const char* name = "consumer";

  explicit consumer_state(consumer_internal::pointer self) : self_(self) {}

  void start(const cluster_access& cluster, consumer_options options, handler_factory make_handler);
  void start_in_group(const cluster_access& cluster, const group_consumer_options& options,
                      handler_factory make_handler, bool handles_notices);
  consumer_internal::behavior_type behavior();

  void batch_done(const client::batch_done& message);
  void pause(const std::string& topic, partition_id partition, bool paused);
  void seek(const seek_partition& message);
  void review();
  partition_position position(const get_position& message) const;
  caf::typed_response_promise<consumer_closed> close(const close_consumer& message);

  void on_view(const view_update& message);
  void on_fetched(fetch_reply& reply);
  void on_woken(const fetch_wakeup& wakeup);
  void on_offset(const list_offset_reply& reply);
  void on_alarm();
  void on_down(const caf::down_msg& down);
  void end(const error& what = {});
  void stop(const caf::error& reason);

private:
  using lane_id = consumer_core::lane_id;

  struct route {
    topic_id topic;
    caf::actor_id leader = 0; ///< 0: none for now
    leader_epoch epoch = no_leader_epoch;
  };

  std::int64_t now_ms() const;
  void step();
  void prepare(const cluster_access& cluster, consumer_options options, const topic_scope& topics);
  void supervise(handler_factory make_handler);
  consumer_group_hooks group_hooks();
  lane_id add_assigned(const named_partition& partition, start_point from);
  bool reads_committed() const { return options_.isolation == isolation_level::read_committed; }
  void add_lanes(std::size_t assignment);
  void follow_leader(lane_id which);
  void follow_replica(lane_id which);
  const partition_actor* leader_of(lane_id which) const;
  void send_questions();
  void ask_for_records(const consumer_core::fetch_order& order, const disk_allowance& from_disk);
  void hand_out();
  result<caf::actor> start_handler();
  void handler_ended();
  void set_alarm();
  /// To pause or not, or to go on elsewhere.
  struct wish {
    std::string topic;
    partition_id partition;
    std::variant<bool, start_point> what;
  };
  bool is_assigned(const wish& what) const;
  bool carry_out(const wish& what);
  void carry_out_or_keep(wish what);
  std::string hindrance() const;

  consumer_internal::pointer self_;
  cluster_access cluster_;
  consumer_options options_;
  handler_factory make_handler_;
  supervision::supervisor supervisor_{self_, name};
  supervision::child_id handler_id_ = 0;
  std::optional<consumer_core> core_;
  std::optional<consumer_group> group_;
  group_member_actor member_; ///< with `group_`
  view_ptr view_ = std::make_shared<broker_view>();
  std::vector<route> routes_;       ///< by lane
  std::vector<std::int32_t> added_; ///< by assignment: all partitions below have a lane
  batch_handler handler_;           ///< null: none is running
  std::vector<wish> early_;         ///< for partitions that are not known yet
  std::string hindrance_;           ///< at the latest review
  bool told_hindrance_ = false;     ///< it is in the log
  bool complained_ = false;         ///< of an answer that nobody waits for, since the handler started
  deadline_timer timer_{self_, [this] { on_alarm(); }};
  std::vector<caf::typed_response_promise<consumer_closed>> closing_;
};

consumer_internal::behavior_type consumer(consumer_internal::stateful_pointer<consumer_state> self,
                                          const cluster_access& cluster, const consumer_options& options,
                                          const handler_factory& make_handler);

} // namespace troupe::client

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::consumer_overdue)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::consumer_review)
