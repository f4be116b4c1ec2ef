// The requests of one client, from bytes to bytes: frames are taken apart, each request becomes an operation,
// operations run at the same time, and their answers leave in the order in which the requests came.
//
// A session owns no socket and no thread: a connection or any other actor feeds it.
#pragma once

#include "actors/interface/broker_lease.hpp"
#include "actors/interface/lost_peers.hpp"
#include "actors/interface/node_health.hpp"
#include "actors/kafka/access/topic_grants.hpp"
#include "actors/kafka/handlers/fetch_sessions.hpp"
#include "actors/kafka/server/kafka_metrics.hpp"
#include "actors/kafka/server/operation.hpp"
#include "actors/kafka/server/outbox.hpp"
#include "actors/kafka/server/parked_output.hpp"
#include "actors/kafka/server/request_admission.hpp"
#include "actors/kafka/server/session_options.hpp"
#include "actors/security/node_security.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/wire/frame.hpp"

#include <algorithm>
#include <atomic>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::memory {
class producer_pool;
}

namespace troupe::mirror {
class link_board;
}

namespace troupe::objects {
class object_store;
}

namespace troupe::tier {
class tier_board;
}

#include <caf/actor_system.hpp>

namespace troupe::worker {
class worker_board;
}

namespace troupe::kafka {

class authenticator;
class idle_partitions;
class share_sessions;
struct sasl_settings;

/// Unsent answers on all connections beyond which a Fetch returns no more than fetch_tight_bytes (and one batch
/// always).
constexpr std::size_t all_unsent_max_bytes = 256 * limits::mib;
constexpr std::size_t fetch_tight_bytes = 64 * limits::kib;
static_assert(limits::connection_unsent_max_bytes + limits::fetch_max_bytes < all_unsent_max_bytes,
              "one slow reader makes nothing tight");

/// Counts the bytes of all requests that wait for their answer, and of all answers that wait for their readers, so that
/// clients together cannot fill the memory.
struct byte_budget {
  std::atomic<std::size_t> used{0};
  std::size_t limit = limits::inflight_max_bytes;
  std::atomic<std::size_t> unsent{0};
  std::size_t unsent_limit = all_unsent_max_bytes;
  std::shared_ptr<request_memory> requests = {};         ///< null: no request waits for admission
  std::shared_ptr<memory::producer_pool> producers = {}; ///< null: new producers are not counted by user

  /// Fetch returns little then: enough for a reader to get on, too little for many that do not read.
  bool is_tight() const noexcept { return unsent.load(std::memory_order_relaxed) >= unsent_limit; }
  /// No records are loaded from disk then.
  bool is_exhausted() const noexcept { return unsent.load(std::memory_order_relaxed) / 2 >= unsent_limit; }
  /// Clients that are not reading give up their records then, which leaves the others room for a whole Fetch.
  bool is_contended() const noexcept { return unsent.load(std::memory_order_relaxed) >= unsent_limit / 2; }
  /// The most that one Fetch returns now, apart from its first batch.
  std::size_t fetch_bytes() const noexcept {
    return is_tight() ? fetch_tight_bytes : std::max(fetch_tight_bytes, unsent_limit / 4);
  }
  /// The most that one Fetch loads from disk now, apart from its first batch. At 0 it loads nothing.
  std::size_t disk_bytes() const noexcept { return is_exhausted() ? 0 : fetch_bytes(); }
};

/// What the handlers of a session need of the node. Everything that it points to outlives the session.
struct session_environment {
  caf::actor_system* system = nullptr;
  const clock_port* clock = nullptr;
  controller_actor controller;
  producer_id_actor producer_ids;
  group_actor groups;
  std::shared_ptr<byte_budget> budget;
  std::shared_ptr<kafka_metrics> metrics = kafka_metrics::unwatched();
  std::shared_ptr<fetch_session_cache> fetch_sessions; ///< null: none are kept
  std::shared_ptr<const session_options> options;
  std::shared_ptr<const broker_lease> lease; ///< null: nobody else could lead what this node leads
  std::shared_ptr<const lost_peers> lost;    ///< null: there are no others
  std::string client_address;                ///< "127.0.0.1"; set by whoever hosts the session
  session_client self;                       ///< where replies are sent to; set by whoever hosts the session
  std::shared_ptr<const troupe::security::node_security> security; ///< null: no ACLs, quotas or audit log
  troupe::security::principal principal; ///< set by the host of the session after authentication
  transaction_actor transactions = {};
  std::shared_ptr<const worker::worker_board> workers = {}; ///< null in tests without a node
  authenticator* sasl = nullptr;                            ///< set by the session; null on a listener without SASL
  std::int64_t fetch_quota_bytes = INT32_MAX; ///< set by the session: what its quota allows a Fetch to return
  std::shared_ptr<share_sessions> shares = {};
  std::shared_ptr<const node_health> health = std::make_shared<node_health>();
  std::shared_ptr<const tier::tier_board> tiers = {}; ///< null: the broker has no object store
  /// Takes metadata::alter_link in place of the controller, and checks the source first. Null in tests without a node.
  controller_actor link_manager = {};
  std::shared_ptr<const mirror::link_board> links = {};

  mutable topic_grants readable = {};
  mutable topic_grants writable = {};
  idle_partitions* idle = nullptr; ///< set by the session
  std::weak_ptr<objects::object_store> store = {};
  /// False for actors, which also ask for topics that they can do without.
  bool audits_metadata = true;
  bool sends_files = false; ///< the host of the session uses gather() and next_file_range(), never drain()
};

class session {
public:
  session(session_environment environment, view_ptr view);
  ~session();

  session(const session&) = delete;
  session& operator=(const session&) = delete;

  // --- authentication, before the first input ---
  /// Serves only ApiVersions until the client has authenticated. `is_private`: it may send a password.
  void require_sasl(const sasl_settings& settings, bool is_private);
  void set_principal(security::principal client) { environment_.principal = std::move(client); }

  // --- input ---
  /// Bytes from the client.
  void receive(std::string_view data);
  /// Where the next bytes can be read to, so that receive() need not copy them. May be empty.
  std::span<char> input_room() noexcept { return held_input_.empty() ? frames_.room() : std::span<char>{}; }
  /// A newer view of topics and partitions.
  void on(const view_update& update);
  /// Whether a request may be waiting for any change to the metadata, and not only for a partition or a group.
  bool awaits_metadata() const;
  /// The next call must bring a view again.
  void release_view() { view_ = nullptr; }
  /// Time has passed.
  void tick();
  /// For how long after the last byte neither tick() nor overdue() has anything to do, unless there is another input.
  std::int64_t rest_ns() const;
  /// A reply to one of its operations.
  template <class Reply>
  requires requires(Reply& reply) { reply.tag.request; }
  void on(Reply& reply) {
    auto request = reply.tag.request;
    if constexpr (std::is_same_v<Reply, fetch_wakeup>) {
      wake(reply);
    } else if (request == unmute_tag) {
      unmute();
    } else if (request == admitted_tag) {
      admission_.resume();
      receive_held();
    } else if (request == reload_tag) {
      if constexpr (std::is_same_v<Reply, fetch_reply>)
        on_reloaded(reply);
    } else if (auto* work = find(request)) {
      if constexpr (std::is_same_v<Reply, fetch_reply>)
        uses_files_ |= std::ranges::any_of(reply.batches, &bytes::is_in_file);
      work->on_reply(context_of(request), any_reply::of(reply));
      check_finished(request);
    }
  }

  // --- output ---
  /// Appends up to `max_bytes` of answers that are ready, in order.
  void drain(std::vector<char>& out, std::size_t max_bytes);
  /// The same without a copy: returns how many of `parts` it has set. They are valid until consume().
  std::size_t gather(std::span<std::string_view> parts, std::size_t max_bytes);
  /// The bytes that come next, if they are in a file: gather() sets no part then. See range_of().
  bytes next_file_range() const { return outbox_.next_file_range(); }
  void consume(std::size_t size_bytes) { outbox_.consume(size_bytes); }
  bool has_output() const { return !parked_.empty() || (!slots_.empty() && slots_.front().work->done()); }
  /// How many bytes of what was drained the client has not taken yet.
  void set_undelivered(std::size_t size_bytes) noexcept;
  std::size_t undelivered() const noexcept { return undelivered_bytes_; }
  /// The same, with what waits to be drained of an answer that was begun.
  std::size_t unsent() const noexcept { return undelivered_bytes_ + outbox_.size() + parked_.size(); }
  /// The client has taken nothing for `stalled_ns`. If memory is contended, its fetched records are released. The next
  /// gather() or drain() starts to read them again.
  void release_if_stalled(std::int64_t stalled_ns);
  /// Nothing is written or read for this client while that many bytes wait for it.
  std::size_t unsent_limit() const noexcept {
    return environment_.budget->is_tight() ? fetch_tight_bytes : limits::connection_unsent_max_bytes;
  }

  /// Whether more may be read now.
  bool wants_input() const noexcept;
  /// How much to read at most, so that little is buffered if the next request has to wait for memory.
  std::size_t read_limit() const noexcept;
  /// Nothing more is read until other sessions need less memory.
  bool waits_for_others() const noexcept;
  /// The client broke a rule of the protocol, and what it asked for before that has been answered: close.
  bool failed() const noexcept { return !failure_.empty() && slots_.empty(); }
  /// The user was deleted, or a response that was begun cannot be completed: close without sending anything more.
  bool is_revoked() const noexcept { return revoked_; }
  const std::string& failure() const noexcept { return failure_; }
  /// The failure is a request that is too large, malformed or of an unsupported version.
  bool got_invalid_request() const noexcept { return got_invalid_request_; }
  /// Why the connection is to be closed after `quiet_ns` without a byte in either direction; empty: it is not.
  std::string overdue(std::int64_t quiet_ns, bool has_unsent) const;
  /// No request is under way.
  bool idle() const noexcept { return slots_.empty(); }

  /// Requests so far, those that wait for their answer included.
  std::uint64_t requests() const noexcept { return first_request_ + slots_.size(); }
  std::size_t waiting_requests() const noexcept { return slots_.size(); }
  /// What the client calls itself in its newest request; empty before there is one that waits.
  std::string_view client_name() const noexcept {
    return slots_.empty() || !slots_.back().header.client_id ? std::string_view{} : *slots_.back().header.client_id;
  }

  std::int64_t now_ns() const { return environment_.clock->monotonic_ns(); }
  const session_environment& environment() const noexcept { return environment_; }

private:
  /// In place of a request's number, in the timer that ends a quota delay.
  static constexpr std::uint64_t unmute_tag = UINT64_MAX;
  /// Likewise in the message that ends a wait for memory.
  static constexpr std::uint64_t admitted_tag = UINT64_MAX - 1;
  /// Likewise in a fetch of parked records.
  static constexpr std::uint64_t reload_tag = UINT64_MAX - 2;

  struct slot {
    wire::request_header header;
    operation_ptr work;
    std::size_t size_bytes = 0;
    std::int64_t begun_ns = 0;
    memory::byte_semaphore::permit reservation = {};
  };

  void receive_held();
  void handle_frame(const bytes& frame);
  result<operation_ptr> start(wire::request_frame& request, std::uint64_t number);
  void follow_authenticator();
  void follow_isolation();
  bool may_send_away() const;
  void fill_outbox(std::size_t min_bytes);
  void resume_parked();
  void on_reloaded(fetch_reply& reply);
  void abandon_response(const error& why);
  void mute(std::int32_t time_ms);
  void unmute();
  void wake(const fetch_wakeup& wakeup);
  void check_finished(std::uint64_t request);
  void give_turns();
  void refuse(std::string why);
  void refuse_as_invalid(std::string why);
  void account_for_unsent() noexcept;
  operation* find(std::uint64_t request) noexcept;
  operation_context context_of(std::uint64_t request) const { return {environment_, *view_, {request, 0}}; }

  session_environment environment_;
  view_ptr view_;
  view_versions fetched_versions_; ///< of the last view that fetches have looked at
  std::unique_ptr<idle_partitions> idle_;
  wire::frame_reader frames_;
  request_admission admission_;
  std::int64_t frame_started_ns_ = 0; ///< of the frame that is not complete; 0: there is none
  std::deque<slot> slots_;
  std::uint64_t first_request_ = 0; ///< the number of the request at the front of slots_
  std::uint64_t turn_ = 0;          ///< of the first one that has not had its turn
  std::size_t inflight_bytes_ = 0;
  outbox outbox_;                        ///< the answer that is being drained
  std::vector<topic_partition> sources_; ///< of the last splices in outbox_
  parked_output parked_;                 ///< follows outbox_
  std::uint32_t reloads_ = 0;            ///< in the tag of a fetch for parked_; other replies are outdated
  std::int64_t reload_at_ns_ = 0;        ///< no such fetch is sent before
  std::size_t undelivered_bytes_ = 0;
  std::size_t accounted_bytes_ = 0; ///< in the budget's `unsent`
  std::string failure_;
  std::unique_ptr<authenticator> sasl_;
  std::optional<std::int64_t> opened_isolated_ns_; ///< if the node was isolated when the client connected
  bool has_used_partitions_ = false;
  bool uses_files_ = false; ///< a response has had records that are sent from a segment
  bool revoked_ = false;
  bool got_invalid_request_ = false;
  std::size_t mutes_ = 0;  ///< quota delays that have not ended
  std::string held_input_; ///< received while muted or waiting for memory
};

} // namespace troupe::kafka
