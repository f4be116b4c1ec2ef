#include "actors/registry/router.hpp"

#include "actors/interface/peer_call.hpp"
#include "runtime/base/cursor.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/topic_name.hpp"

namespace troupe::registry {

/// INTERNAL: from this node's own shard.
struct local_reply {
  std::uint64_t id = 0;
  call_reply reply;
};

/// INTERNAL: a call was decided on an empty registry.
struct decided_without_topic {
  pending_ptr pending;
  response answer;
};

} // namespace troupe::registry

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::registry::local_reply)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::registry::decided_without_topic)

namespace troupe::registry {

namespace {

constexpr std::chrono::milliseconds call_timeout{10'000};
constexpr std::chrono::milliseconds retry_delay{25};

/// A client that gives up sooner says so, to get the cause of a failure instead of its own timeout.
std::chrono::milliseconds retry_time_of(const request& what) {
  auto given = what.query.find("retry_ms");
  auto time_ms = given == what.query.end() ? std::nullopt : strings::to_number<std::int32_t>(given->second);
  return std::min(call_timeout, std::chrono::milliseconds{time_ms.value_or(INT32_MAX)});
}

peer_send message_to(node_id node, bool is_reply, std::uint64_t id, const std::vector<char>& body) {
  std::vector<char> head;
  write_cursor out{head};
  out.number<std::uint8_t>(is_reply);
  out.number(id);
  return {node,
          peer_service::registry,
          bytes::copy_of({head.data(), head.size()}),
          {bytes::copy_of({body.data(), body.size()})}};
}

class router_state {
public:
  static inline const char* name = "registry_router";

  explicit router_state(caf::event_based_actor* self) : self_(self) {}

  caf::behavior start(router_settings settings) {
    settings_ = std::move(settings);
    calls_.emplace(self_, settings_.self, call_timeout);
    if (settings_.gate)
      self_->send(settings_.gate, peer_subscription{peer_service::registry, caf::actor_cast<peer_client>(self_)});
    self_->send(settings_.cache, metadata_subscription{caf::actor_cast<metadata_subscriber>(self_)});
    return {
        [this](call_message& m) {
          attempt({m.pending, self_->clock().now() + retry_time_of(m.pending->call->what)});
        },
        [this](local_reply& m) { calls_->complete(settings_.self, m.id, std::move(m.reply)); },
        [this](const peer_received& m) { on_received(m); },
        [this](const peer_status& m) { calls_->on(m); },
        [this](const metadata_update& m) {
          image_ = m.image;
          if (auto before = std::exchange(target_, choose_target()); before != target_)
            calls_->fail_obsolete();
        },
        [this](decided_without_topic& m) {
          unconfirmed_.push_back(std::move(m));
          confirm_absence();
        },
        [this](const controller_reply& m) { on_absence(m); },
    };
  }

private:
  // --- the calls of this node ---

  struct outgoing {
    pending_ptr pending;
    caf::actor_clock::time_point deadline;

    /// A second DELETE would fail, or remove another `latest` version. Every other request is idempotent.
    bool is_repeatable() const { return pending->call->what.method != "DELETE"; }
  };

  node_id choose_target() const {
    if (const auto* topic = image_->find_topic(metadata::schemas_topic_name))
      return topic->partitions.front().leader;
    auto chosen = metadata::no_leader;
    image_->for_each_broker([&](const metadata::broker& one) {
      if (!one.fenced && (chosen == metadata::no_leader || one.node == settings_.self))
        chosen = one.node;
    });
    return chosen;
  }

  void attempt(const outgoing& call) {
    auto to = target_;
    if (to == metadata::no_leader)
      return finish(call, call_reply::failure(call_fate::not_attempted, api_code::no_leader, "_schemas has no leader"));
    auto done = [this, call, to](result<call_reply> reply) {
      finish(call, reply ? std::move(*reply) : unreachable(call_fate::unknown, to, reply.error()));
    };
    auto is_obsolete = [this, to, is_repeatable = call.is_repeatable()] { return is_repeatable && target_ != to; };
    auto id = calls_->open({to, done, is_obsolete});
    if (!id)
      return finish(call, unreachable(call_fate::not_attempted, to, id.error()));
    if (to != settings_.self)
      return self_->send(settings_.gate, message_to(to, false, *id, encode_call(*call.pending->call)));
    serve(std::make_shared<pending_call>(call.pending->call, [router = self_->address(), id = *id](call_reply reply) {
      caf::anon_send(caf::actor_cast<caf::actor>(router), local_reply{id, std::move(reply)});
    }));
  }

  call_reply unreachable(call_fate fate, node_id node, const error& why) const {
    auto is_late = why == errc::timed_out;
    auto text = "Broker " + std::to_string(node.value()) + " serves the schema registry, but " + why.detail;
    if (const auto* broker = image_->find_broker(node); broker && broker->is_sick())
      text += "; it is sick: " + metadata::sickness_text({broker->sickness.cause, {}}); // the detail has paths
    else if (is_late)
      text += node == settings_.self ? "; check its disk and the other replicas of _schemas"
                                     : "; check its log, and that it has schema_registry_listener";
    else
      text += "; another broker can take over only while the controller quorum has a leader";
    return call_reply::failure(fate, is_late ? api_code::timed_out : api_code::forwarding_failed, text);
  }

  void finish(outgoing call, call_reply reply) {
    if (reply.fate == call_fate::unknown && !call.is_repeatable())
      return call.pending->reply(call_reply::failure(
          reply.fate, api_code::forwarding_failed,
          "The leader of _schemas failed or timed out; check whether the delete took effect before you repeat it"));
    if (reply.fate == call_fate::answered || self_->clock().now() + retry_delay >= call.deadline)
      return call.pending->reply(std::move(reply));
    retries_.push_back(std::move(call));
    retry_timer_.set(retry_timer_.now_ms() + retry_delay.count());
  }

  // --- the calls that this node serves ---

  void on_received(const peer_received& message) {
    read_cursor in{message.head.view()};
    auto is_reply = in.number<std::uint8_t>() != 0;
    auto id = in.number<std::uint64_t>();
    if (!in.ok())
      return;
    if (is_reply) {
      if (auto reply = decode_reply(message.body.view()))
        calls_->complete(message.from, id, std::move(*reply));
    } else if (auto call = decode_call(message.body.view())) {
      auto respond = [gate = settings_.gate, to = message.from, id](const call_reply& reply) {
        caf::anon_send(gate, message_to(to, true, id, encode_reply(reply)));
      };
      serve(std::make_shared<pending_call>(std::make_shared<const user_call>(std::move(*call)), respond));
    }
  }

  void serve(const pending_ptr& pending) {
    if (target_ != settings_.self)
      return pending->retry(api_code::no_leader, "The leader of _schemas is changing");
    if (image_->find_topic(metadata::schemas_topic_name)) {
      if (call_message message{pending}; settings_.directory->send({}, message) != errc::none)
        pending->retry(api_code::no_leader, "The schema registry is starting");
      return;
    }
    settings_.rules.run(pending, [pending, settings = settings_, image = image_, router = self_->address()] {
      auto made = settings.rules.decide({}, *image, *pending->call);
      if (made.records.empty())
        return caf::anon_send(caf::actor_cast<caf::actor>(router),
                              decided_without_topic{pending, std::move(made.answer)});
      settings.directory->coordinator_of({}); // creates the topic
      pending->retry(api_code::store_error, "_schemas is not created yet; the brokers' logs say why");
    });
  }

  /// This node's metadata may be older than a registration that another node has acknowledged.
  void confirm_absence() {
    if (!confirming_.empty() || unconfirmed_.empty())
      return;
    confirming_.swap(unconfirmed_);
    const metadata::new_topic topic{
        std::string{metadata::schemas_topic_name}, 1, 1, {}, {{"cleanup.policy", "compact"}}};
    self_->send(
        settings_.controller,
        controller_request{{}, metadata::create_topics{{topic}, true}, caf::actor_cast<controller_client>(self_)});
  }

  void on_absence(const controller_reply& reply) {
    const auto* checked = reply.code == errc::none ? std::get_if<metadata::create_topics_reply>(&reply.what) : nullptr;
    for (auto& [pending, answer] : std::exchange(confirming_, {}))
      if (checked && checked->topics.at(0).what != errc::topic_already_exists)
        pending->reply({call_fate::answered, std::move(answer)});
      else
        pending->retry(api_code::no_leader, "The controller has not confirmed whether _schemas exists");
    confirm_absence();
  }

  caf::event_based_actor* self_;
  router_settings settings_;
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  node_id target_ = metadata::no_leader;
  std::optional<peer_calls<call_reply>> calls_;
  std::vector<outgoing> retries_;
  deadline_timer retry_timer_{self_, [this] {
                                for (const auto& call : std::exchange(retries_, {}))
                                  attempt(call);
                              }};
  std::vector<decided_without_topic> unconfirmed_;
  std::vector<decided_without_topic> confirming_; ///< the controller has been asked
};

} // namespace

caf::actor spawn_registry_router(caf::actor_system& system, router_settings settings) {
  return system.spawn([settings = std::move(settings)](caf::stateful_actor<router_state>* self) {
    return self->state.start(settings);
  });
}

} // namespace troupe::registry
