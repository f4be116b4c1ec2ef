// The actor around share_core.
#include <troupe/share_consumer.hpp>

#include "actors/client/member_seed.hpp"
#include "actors/client/variant_request.hpp"
#include "actors/remote/request_router.hpp"
#include "actors/scheduler/deadline_timer.hpp"
#include "runtime/base/option_check.hpp"
#include "runtime/client/share/share_core.hpp"

#include <spdlog/spdlog.h>

namespace troupe::client {

/// INTERNAL: the outcome of a share_effects::request.
struct share_member_reply {
  std::optional<node_id> broker;
  result<share_member_response> response;
};

} // namespace troupe::client

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::share_member_reply)

namespace troupe::client {

namespace {

using share_internal = share_consumer_actor::extend<caf::reacts_to<view_update>, caf::reacts_to<share_member_reply>>;

class share_consumer_state {
public:
  static inline const char* name = "share_consumer";

  explicit share_consumer_state(share_internal::pointer self) : self_(self), timer_(self, [this] { step(); }) {}
  /// A broker releases the records of a session whose connection closes.
  ~share_consumer_state() {
    self_->demonitor(worker_.address());
    self_->demonitor(cluster_.views.address());
    remote::close_channel(cluster_.requests, self_->id());
    if (auto leave = core_ ? core_->leave_request() : std::nullopt)
      send_request<wire::share_group_heartbeat_response>(cluster_, destination::group_coordinator(leave->group_id),
                                                         *leave, {orphan_close_ms}, [](const auto&) {});
  }

  share_internal::behavior_type start(const cluster_access& cluster, share_options options,
                                      const share_worker& worker) {
    const auto topics = scope_of(options);
    core_.emplace(std::move(options), member_seed(cluster, self_->id()));
    self_->monitor(worker_ = worker);
    cluster_ = cluster;
    self_->monitor(cluster_.views);
    self_->set_down_handler([this](const caf::down_msg& down) { on_down(down); });
    self_->send(cluster_.views, view_subscription{self_, topics});
    return {
        [this](const view_update& update) {
          core_->on_image(update.view->image);
          step();
        },
        [this](const share_member_reply& reply) {
          core_->on_response(reply.broker, reply.response, timer_.now_ms());
          step();
        },
        [this](const acquire_records& request) {
          core_->acknowledge(request.acknowledgements);
          if (request.total_after)
            core_->acquire_in_total(request.max_records, *request.total_after, request.order,
                                    request.skips_spent_since);
          else
            core_->acquire(request.max_records);
          step();
        },
        [this](const acknowledge_records& request) {
          core_->acknowledge(request.acknowledgements);
          step();
        },
        [this](drain_share_consumer) {
          core_->acquire(0);
          return await(drains_);
        },
        [this](const close_share_consumer& request) {
          core_->close(timer_.now_ms() + std::clamp<std::int64_t>(request.timeout_ms, 1, day_ms),
                       request.undoes_deliveries);
          return await(closes_);
        },
    };
  }

private:
  static constexpr std::int64_t orphan_close_ms = 2'000;

  template <class T>
  using promises = std::vector<caf::typed_response_promise<T>>;

  template <class T>
  caf::typed_response_promise<T> await(promises<T>& waiting) {
    auto promise = waiting.emplace_back(self_->make_response_promise<T>());
    step();
    return promise;
  }

  template <class T>
  static void respond(promises<T>& waiting) {
    for (auto& promise : std::exchange(waiting, {}))
      promise.deliver(T{});
  }

  void on_down(const caf::down_msg& down) {
    if (down.source == worker_.address())
      core_->close(timer_.now_ms() + orphan_close_ms);
    else
      core_->stop({errc::shutting_down, "the connection to the cluster was closed"});
    step();
  }

  void step() {
    auto now = timer_.now_ms();
    auto effects = core_->advance(now);
    for (auto& request : effects.requests)
      send(request);
    for (const auto& text : effects.warnings)
      spdlog::warn("share group {}: {}", core_->options().group_id, text);
    if (!effects.records.empty())
      self_->send(worker_, records_acquired{std::move(effects.records), self_});
    if (effects.unacknowledged != errc::none)
      self_->send(worker_, acknowledgement_failed{effects.unacknowledged});
    if (effects.failure != errc::none)
      self_->send(worker_, group_failed{effects.failure});
    if (effects.is_closed || core_->is_drained())
      respond(drains_);
    if (!effects.is_closed)
      return timer_.set(core_->due_at_ms(now));
    respond(closes_);
    self_->quit();
  }

  /// A session lives as long as its connection, so it has a channel of its own.
  void send(share_effects::request& request) {
    const auto& options = core_->options();
    auto broker = request.broker;
    send_variant<share_member_response>(
        cluster_, broker ? destination::broker(*broker) : destination::group_coordinator(options.group_id),
        std::move(request.body),
        {.timeout_ms = options.request_timeout_ms + options.fetch_max_wait_ms,
         .use_cached_coordinator = !request.is_retry,
         .channel = broker ? self_->id() : 0},
        [me = share_internal{self_}, broker](result<share_member_response> response) {
          caf::anon_send(me, share_member_reply{broker, std::move(response)});
        });
  }

  share_internal::pointer self_;
  deadline_timer timer_;
  cluster_access cluster_;
  share_worker worker_;
  std::optional<share_core> core_;
  promises<share_consumer_drained> drains_;
  promises<share_consumer_closed> closes_;
};

} // namespace

result<share_consumer_actor> spawn_share_consumer(caf::actor_system& system, const cluster_access& cluster,
                                                  share_options options, const share_worker& worker) {
  if (!worker)
    return fail(errc::invalid_argument, "worker: must not be null");
  return check(options).transform([&]() -> share_consumer_actor {
    return system.spawn([=](share_internal::stateful_pointer<share_consumer_state> self) {
      return self->state.start(cluster, options, worker);
    });
  });
}

} // namespace troupe::client
