// What a producer decides: which partition a record goes to, when a batch is sent, what is reported to whom. Pure: time
// comes in as numbers, effects are taken out.
//
// Effects come about in `advance`, which must follow whatever was put in.
#pragma once

#include "runtime/client/delivery_queue.hpp"
#include "runtime/record/builder.hpp"
#include <troupe/new_record.hpp>
#include <troupe/producer_options.hpp>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace troupe::client {

/// Numbers the topics of a producer; 0 is producer_options::topic.
using topic_index = std::uint32_t;

class producer_core {
public:
  struct append_order {
    partition_id to;
    std::uint64_t number;
    bytes batch;
    record::batch_warrant warrant;
    topic_index topic = 0;
  };
  struct report {
    sender_key to;
    delivery what;
  };

  /// `seed` chooses the partition that records without a key begin with. Of each record that the gate let in, the
  /// memory is given back there once it is reported. The gate outlives this.
  producer_core(const producer_options& options, std::uint64_t seed, credit_sink& gate);

  /// Takes the contents of the records. `wall`: the time of those that have none. If `topic` is an error, they are
  /// reported with it.
  template <class AdmittedRecords>
  void send(AdmittedRecords& message, std::int64_t now_ms, timestamp_ms wall, const result<topic_index>& topic = 0) {
    take_records({message.from, message.what.first_id, 1, message.paid_from}, message.what.records, now_ms, wall,
                 topic);
  }

  topic_index add_topic(std::string name);
  const std::string& topic_name(topic_index topic) const { return topics_[topic].name; }
  bool has_records_for(topic_index topic) const;
  /// It is another topic of the same name. What was not answered goes there.
  void topic_changed(topic_index topic = 0);
  /// The topic is there, with so many partitions. They become fewer only if it was made again: what waits for one that
  /// is gone is given up then.
  void topic_found(std::int32_t partition_count, std::int64_t now_ms, topic_index topic = 0);
  bool has_topic(topic_index topic = 0) const noexcept { return partition_count(topic) > 0; }
  /// What is said of records that have waited for the topic in vain.
  void topic_missing(error why, topic_index topic = 0) { topics_[topic].why_missing = std::move(why); }
  /// While a broker is being asked for the topic, its records wait for a moment even if max_block_ms is shorter.
  void set_looked_up(topic_index topic, bool is_looked_up);
  std::int32_t partition_count(topic_index topic = 0) const noexcept { return topics_[topic].partition_count; }
  /// The partition has another leader than before, or (false) none for now.
  void leader_changed(partition_id of, bool is_reachable, topic_index topic = 0);
  void answered(partition_id by, delivery_queue::answer what, std::int64_t now_ms, topic_index topic = 0);

  /// True once for each id that is to be fetched.
  bool take_identity_request() { return std::exchange(wants_identity_, false); }
  void set_identity(producer_id id, producer_epoch epoch);
  void no_identity(errc why);
  /// Batches are transactional from now on, and all sequence numbers restart. No record may be outstanding.
  void set_transactional_identity(producer_id id, producer_epoch epoch);

  /// `take_flushed` gives the token once all that was sent before has been reported.
  void flush(std::uint64_t token);
  /// Refuses what is sent from now on.
  void close() noexcept { is_closed_ = true; }
  /// Reports all that is left with this error.
  void give_up_all(const error& why);

  void advance(std::int64_t now_ms);

  /// Hands each one out; `to` puts nothing in here.
  template <class F>
  void take_orders(F to) {
    std::for_each(orders_.begin(), orders_.end(), to);
    orders_.clear();
  }
  template <class F>
  void take_reports(F to) {
    std::for_each(reports_.begin(), reports_.end(), to);
    reports_.clear();
  }
  std::vector<std::uint64_t> take_flushed();
  /// When `advance` is to be called if nothing else happens; nothing: never.
  std::optional<std::int64_t> due_at_ms() const noexcept { return due_at_ms_; }

  /// Taken and not reported.
  std::uint64_t outstanding_records() const noexcept { return outstanding_; }

private:
  struct open_batch {
    std::unique_ptr<record::batch_builder> builder; ///< null: none is open
    std::vector<record_run> runs;
    std::int64_t opened_ms = 0;
    std::uint64_t generation = 0;
  };
  /// What leads to one partition. Only those that have had a record have one: a process may have hundreds of producers
  /// that each write to one of a thousand partitions.
  struct lane {
    lane(topic_index of, partition_id which, const delivery_rules& rules) : topic(of), id(which), queue(rules) {}

    topic_index topic;
    partition_id id;
    delivery_queue queue;
    open_batch open;
    bool is_dirty = false;  ///< is in dirty_
    bool is_active = false; ///< is in active_
  };
  /// A record that waits for its topic.
  struct waiting_record {
    record_run run;
    new_record record;
    std::uint64_t generation;
    std::int64_t taken_ms;
  };
  struct topic_state {
    std::string name;
    topic_index index = 0;
    std::vector<lane*> lanes{}; ///< by partition, or null; from partition_count on: of an earlier topic of that name
    std::vector<std::optional<bool>> reachable{}; ///< likewise; empty: not known yet
    std::int32_t partition_count = 0;
    std::int32_t sticky = 0; ///< the partition for records without a key
    std::deque<waiting_record> waiting{};
    error why_missing{errc::unknown_topic_or_partition, {}};
    bool is_looked_up = false;

    lane*& at(std::int32_t partition) { return lanes[static_cast<std::size_t>(partition)]; }
    bool is_reachable(std::int32_t partition) const { return reachable[static_cast<std::size_t>(partition)] == true; }
    std::optional<partition_id> choose(const new_record& record);
    void next_sticky() noexcept;
  };
  struct flush_mark {
    std::uint64_t token;
    std::uint64_t generation; ///< the last one that it waits for
  };

  void take_records(record_run first, std::vector<new_record>& records, std::int64_t now_ms, timestamp_ms wall,
                    const result<topic_index>& topic);
  void take_record(topic_state& topic, record_run run, new_record& record, std::uint64_t generation,
                   std::int64_t now_ms);
  lane& add_lane(topic_state& topic, partition_id partition);
  bool is_reachable(const lane& which) const { return topics_[which.topic].is_reachable(which.id.value()); }
  void put(lane& to, const record_run& run, const new_record& record, std::uint64_t generation, std::int64_t now_ms);
  void open(lane& which, std::uint64_t generation, std::int64_t now_ms);
  void close(lane& which);
  void give_up(lane& which, const error& why);
  bool is_due(const lane& which, std::int64_t now_ms) const noexcept;
  void touch(lane& which);
  void pump(lane& which, std::int64_t now_ms);
  void expire(std::int64_t now_ms);
  void consider_due(std::optional<std::int64_t> at) noexcept;
  std::optional<std::int64_t> due_of(const lane& which, std::int64_t now_ms) const noexcept;
  void refuse(const record_run& run, error why);
  void fail_one(const record_run& run, std::uint64_t generation, error why);
  void settle(lane& of);
  void settle(partition_id of, batch_outcome& outcome);
  void count(std::uint64_t generation, std::int64_t records);

  producer_options options_;
  delivery_rules rules_;
  credit_sink& gate_;
  std::deque<lane> lanes_;
  std::deque<topic_state> topics_;
  std::set<topic_index> awaited_; ///< records wait for these topics
  std::vector<lane*> dirty_;      ///< to be looked at by `advance`
  std::vector<lane*> active_;     ///< that have something, and perhaps some that have not
  std::vector<std::unique_ptr<record::batch_builder>> spare_builders_;
  std::vector<record::header_view> headers_; ///< of the record at hand
  std::uint64_t seed_;
  producer_id id_ = no_producer_id;
  producer_epoch epoch_{-1};
  std::optional<errc> identity_error_; ///< why there is no first id yet
  bool wants_identity_ = false;
  bool awaits_identity_ = false;
  bool is_transactional_ = false;
  bool is_closed_ = false;
  std::uint64_t generation_ = 0;       ///< counts flushes
  std::uint64_t first_generation_ = 0; ///< of outstanding_by_generation_
  std::deque<std::int64_t> outstanding_by_generation_{0};
  std::uint64_t outstanding_ = 0;
  std::vector<flush_mark> flushes_;
  std::optional<std::int64_t> due_at_ms_;
  std::vector<append_order> orders_;
  std::vector<report> reports_;
};

} // namespace troupe::client
