// The base of a shard actor's state. It runs the contract of runtime/coordinator/shard.hpp against one partition: loads
// the log, merges writes into batches, reports their outcomes in log order, and reloads if an outcome is unknown.
#pragma once

#include "actors/coordinator/moment.hpp"
#include "actors/coordinator/shard_log.hpp"
#include "actors/interface/broker_lease.hpp"
#include "actors/interface/metadata_messages.hpp"
#include "actors/scheduler/deadline_timer.hpp"
#include "actors/supervision/supervisor.hpp"

#include <deque>
#include <map>
#include <span>
#include <string>
#include <vector>

namespace troupe {

/// Another node leads, or the partition is gone: the shard stops.
struct shard_lost {};

/// INTERNAL: appends the writes of all messages that were in the mailbox before it.
struct shard_flush {};

using shard_actor =
    partition_client::extend<caf::reacts_to<metadata_update>, caf::reacts_to<shard_lost>, caf::reacts_to<shard_flush>>;

struct shard_context {
  caf::actor_addr host; ///< the shard stops with it
  std::string topic;
  std::int32_t partition = 0;
  partition_actor log;
  leader_epoch epoch;        ///< also the coordinator epoch
  metadata::image_ptr image; ///< the driver keeps it current
  std::uint64_t seed = 0;    ///< changes with every load
  const clock_port* clock = nullptr;
  std::shared_ptr<const broker_lease> lease; ///< null: no other node could lead

  /// False if another node may have taken over, so that a read could be stale.
  bool holds_lease() const { return !lease || lease->holds(clock->monotonic_ns()); }
};

class shard_driver {
public:
  /// `label` starts log lines.
  shard_driver(caf::scheduled_actor* self, std::string_view label) : actor_(self), label_(label) {}
  virtual ~shard_driver() = default;

  /// Sets the actor's down handler and starts to load.
  void start(shard_context context);

  /// The handlers of shard_actor, followed by `more`.
  template <class Handle, class... Handlers>
  typename Handle::behavior_type behavior(Handlers... more) {
    return {[this](const append_reply& m) { receive(m); },
            [this](const fetch_reply& m) { receive(m); },
            [this](const fetch_wakeup& m) { log_.on(m); },
            [](const list_offset_reply&) {},
            [this](const epoch_end_reply& m) { advance(log_.on(m), m.code); },
            [this](const metadata_update& m) { receive(m); },
            [this](shard_lost) { actor_->quit(); },
            [this](shard_flush) { flush(); },
            std::move(more)...};
  }

protected:
  /// Before every load: fail the waiting requests with not_coordinator and create an empty core.
  virtual void reset() = 0;
  /// Before the records of each batch that replay() gets.
  virtual void replay_batch(const record::batch_view&) {}
  /// While loading. A record that fails is logged and skipped.
  virtual result<void> replay(const coordinator::logged_record& record) = 0;
  virtual void loaded() = 0;
  /// none: committed. Otherwise it is not in the log, though later writes may be; coordinator_not_available stands
  /// for the errors that pass.
  virtual void written(coordinator::write_id write, errc code) = 0;
  /// See wake_at().
  virtual void tick() = 0;
  /// Only when loaded.
  virtual void metadata_changed(const metadata_update&) {}
  /// For any actor but the host.
  virtual void actor_down(const caf::down_msg&) {}
  /// Transaction coordinators append markers directly to the partition. While this is true, the driver reads them back.
  virtual bool awaits_markers() const { return false; }
  /// In log order with replay() and written().
  virtual void replay_marker(const coordinator::logged_marker&) {}
  /// For a shard that never appends because a cluster link does: the driver keeps calling replay() after loaded(), and
  /// followed() after each series of records.
  virtual bool follows_log() const { return false; }
  virtual void followed() {}

  /// Appends at least one record, atomically. written() follows in a later message. Later writes may overtake one
  /// in a transaction, while the partition verifies it.
  void append(coordinator::write_id write, std::span<const coordinator::encoded_record> records,
              const std::optional<coordinator::offset_transaction>& transaction = {});
  /// Calls tick() once, at `due_ms` or earlier.
  void wake_at(std::int64_t due_ms) { timer_.set(due_ms); }
  /// none when loaded; otherwise the error for requests.
  errc status() const noexcept { return status_; }
  coordinator::moment now() const { return moment_of(*context_.clock); }
  const shard_context& context() const noexcept { return context_; }

private:
  struct batch {
    std::vector<coordinator::write_id> writes;
    std::int32_t records = 0;
    offset base = no_offset; ///< known once it is committed
  };

  void load();
  void reload(errc why);
  void advance(shard_log::progress progress, errc code);
  shard_log::progress replay_records(const fetch_reply& reply);
  void receive(const append_reply& reply);
  void receive(const fetch_reply& reply);
  void receive(const metadata_update& update);
  void flush(const std::optional<coordinator::offset_transaction>& transaction = {});
  void read_marker(const record::batch_view& one);
  bool read_tail(const bytes& slice);
  void report_committed();
  void follow_tail();

  caf::scheduled_actor* actor_;
  std::string_view label_;
  shard_context context_;
  shard_log log_;
  errc status_ = errc::coordinator_loading;
  deadline_timer timer_{actor_,
                        [this] {
                          if (status_ == errc::none)
                            tick();
                        },
                        [this] { return context_.clock->monotonic_ns() / ns_per_ms; }};
  record::batch_builder builder_;
  std::vector<coordinator::write_id> open_writes_; ///< in builder_
  std::map<std::uint64_t, batch> in_flight_;
  std::deque<batch> committed_; ///< behind markers that have not been read yet
  std::uint64_t last_batch_ = 0;
  std::uint64_t unreadable_ = 0; ///< records
  bool is_reading_tail_ = false;
};

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::shard_lost)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::shard_flush)
