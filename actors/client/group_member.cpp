// The actor around member_core.
#include "actors/client/member_seed.hpp"
#include "actors/client/variant_request.hpp"
#include "actors/scheduler/deadline_timer.hpp"
#include "actors/supervision/supervisor.hpp"
#include "runtime/base/option_check.hpp"
#include "runtime/client/consumer_protocol.hpp"
#include "runtime/client/group/member_core.hpp"
#include "runtime/wire/metadata.hpp"
#include <troupe/group_member.hpp>

#include <spdlog/spdlog.h>

namespace troupe::client {

/// INTERNAL: the outcome of a member_core::request.
struct member_reply {
  std::uint64_t id = 0;
  result<member_response> response;
};

/// INTERNAL: the outcome of check_login_later().
struct login_checked {
  error what;
};

} // namespace troupe::client

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::member_reply)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::login_checked)

namespace troupe::client {

namespace {

using member_internal = group_member_actor::extend<caf::reacts_to<view_update>, caf::reacts_to<member_reply>,
                                                   caf::reacts_to<login_checked>>;

class member_state {
public:
  static inline const char* name = "group_member";

  explicit member_state(member_internal::pointer self) : self_(self), timer_(self, [this] { step(); }) {}
  ~member_state() {
    self_->demonitor(listener_.address());
    self_->demonitor(cluster_.views.address());
  }

  member_internal::behavior_type start(const cluster_access& cluster, group_options options,
                                       const group_listener& listener) {
    cluster_ = cluster;
    listener_ = listener;
    core_.emplace(std::move(options), member_seed(cluster, self_->id()));
    self_->send(cluster_.views, view_subscription{self_, scope_of(core_->state().options)});
    self_->monitor(listener_);
    self_->monitor(cluster_.views);
    self_->set_down_handler([this](caf::down_msg& down) {
      if (down.source == listener_.address())
        return close({.timeout_ms = orphan_close_ms});
      core_->disconnect({errc::shutting_down, "the connection to the cluster was closed"});
      step();
    });
    check_login_later();
    return {
        [this](login_checked& m) {
          if (m.what != errc::authentication_failed)
            return check_login_later();
          core_->disconnect(std::move(m.what));
          step();
        },
        [this](member_reply& m) { on_reply(std::move(m)); },
        [this](const view_update& m) {
          view_ = m.view;
          core_->on_image(m.view->image);
          for (auto& reply : std::exchange(held_joins_, {}))
            on_reply(std::move(reply));
          step();
        },
        [this](rebalance_done& m) {
          core_->acknowledge(m.id, std::move(m.offsets), timer_.now_ms());
          step();
        },
        [this](request_rebalance& m) {
          core_->set_user_data(std::move(m.user_data));
          step();
        },
        [this](commit_offsets& m) { return await(commits_, core_->commit(std::move(m.offsets), timer_.now_ms())); },
        [this](fetch_committed& m) { return await(fetches_, core_->fetch(std::move(m.partitions), timer_.now_ms())); },
        [this](close_member& m) {
          auto promise = closers_.emplace_back(self_->make_response_promise<member_closed>());
          close(std::move(m));
          return promise;
        },
    };
  }

private:
  static constexpr std::int64_t orphan_close_ms = 2'000;
  static constexpr std::chrono::seconds login_check_interval{1};

  template <class T>
  using promises = std::map<std::uint64_t, caf::typed_response_promise<T>>;

  template <class T>
  caf::typed_response_promise<T> await(promises<T>& waiting, std::uint64_t ticket) {
    auto promise = waiting[ticket] = self_->make_response_promise<T>();
    step();
    return promise;
  }

  /// The leader assigns the topics of all members, so it first needs a view of those.
  void on_reply(member_reply reply) {
    const auto* joined = reply.response ? std::get_if<wire::join_group_response>(&*reply.response) : nullptr;
    if (joined != nullptr) {
      auto topics = topic_scope::none();
      for (const auto& one : joined->members)
        topics.add(topic_scope::of(read_subscription(one.metadata.view()).value_or(member_subscription{}).topics));
      self_->send(cluster_.views, view_subscription{self_, topics});
      if (!view_->covers(topics))
        return held_joins_.push_back(std::move(reply));
    }
    core_->on_response(reply.id, reply.response, timer_.now_ms());
    step();
  }

  /// The core sends nothing until it has metadata, so it would never learn that the cluster rejects the credentials.
  void check_login_later() {
    supervision::run_after(self_, login_check_interval, [this] {
      if (core_->state().image)
        return;
      wire::metadata_request no_topics;
      no_topics.topics.emplace();
      auto done = [me = member_internal{self_}](const result<wire::metadata_response>& response) {
        caf::anon_send(me, login_checked{response ? error{} : response.error()});
      };
      send_request<wire::metadata_response>(cluster_, destination::any_broker(), std::move(no_topics),
                                            {core_->state().options.request_timeout_ms}, done);
    });
  }

  void close(close_member request) {
    core_->close(std::move(request.offsets), request.remove_static_member,
                 timer_.now_ms() + std::clamp<std::int64_t>(request.timeout_ms, 1, day_ms));
    step();
  }

  void step() {
    auto now = timer_.now_ms();
    for (auto& effect : core_->advance(now))
      std::visit([this](auto& one) { apply(one); }, effect);
    timer_.set(core_->due_at_ms(now));
  }

  const std::string& group() const { return core_->state().options.group_id; }

  void apply(member_core::request& request) {
    send_variant<member_response>(cluster_, destination::group_coordinator(group()), std::move(request.body),
                                  {request.timeout_ms, request.max_version, !request.is_retry},
                                  [me = member_internal{self_}, id = request.id](result<member_response> response) {
                                    caf::anon_send(me, member_reply{id, std::move(response)});
                                  });
  }
  void apply(member_core::assigned& event) {
    auto& member = core_->state();
    self_->send(listener_,
                partitions_assigned{event.id, std::move(event.added), member.owned, std::move(event.committed),
                                    member.identity, member.assignor_data, self_});
  }
  void apply(member_core::revoked& event) {
    self_->send(listener_,
                partitions_revoked{event.id, std::move(event.partitions), event.lost, core_->state().identity, self_});
  }
  void apply(const member_core::failed& event) { self_->send(listener_, group_failed{event.why}); }
  void apply(const member_core::warning& event) { spdlog::warn("group {}: {}", group(), event.text); }
  void apply(offset_queue::outcome& outcome) {
    if (auto commit = commits_.extract(outcome.ticket))
      commit.mapped().deliver(offsets_committed{outcome.what});
    else if (auto fetch = fetches_.extract(outcome.ticket))
      fetch.mapped().deliver(committed_fetched{std::move(outcome.offsets), outcome.what});
  }
  void apply(const member_core::closed& event) {
    for (auto& promise : closers_)
      promise.deliver(member_closed{event.what});
    self_->quit();
  }

  member_internal::pointer self_;
  deadline_timer timer_;
  cluster_access cluster_;
  group_listener listener_;
  std::optional<member_core> core_;
  view_ptr view_;
  std::vector<member_reply> held_joins_;
  promises<offsets_committed> commits_;
  promises<committed_fetched> fetches_;
  std::vector<caf::typed_response_promise<member_closed>> closers_;
};

} // namespace

result<group_member_actor> spawn_group_member(caf::actor_system& system, const cluster_access& cluster,
                                              group_options options, const group_listener& listener) {
  if (auto good = check(options); !good)
    return fail(std::move(good));
  if (!listener)
    return fail(errc::invalid_argument, "listener: must not be null");
  return system.spawn([=](member_internal::stateful_pointer<member_state> self) {
    return self->state.start(cluster, options, listener);
  });
}

} // namespace troupe::client
