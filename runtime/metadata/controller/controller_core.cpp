#include "runtime/metadata/controller/controller_core.hpp"

#include "runtime/metadata/controller/balance_control.hpp"
#include "runtime/metadata/controller/broker_control.hpp"
#include "runtime/metadata/controller/cluster_control.hpp"
#include "runtime/metadata/controller/config_control.hpp"
#include "runtime/metadata/controller/link_control.hpp"
#include "runtime/metadata/controller/log_comparison.hpp"
#include "runtime/metadata/controller/partition_control.hpp"
#include "runtime/metadata/controller/restore_control.hpp"
#include "runtime/metadata/controller/security_control.hpp"
#include "runtime/metadata/controller/tier_control.hpp"
#include "runtime/metadata/controller/topic_control.hpp"
#include "runtime/metadata/partition_queries.hpp"

namespace troupe::metadata {

namespace {

/// Has the first subject decide that knows the command.
template <class Command, class Subject, class... Others>
reply dispatch(const Command& what, Subject subject, Others... others) {
  if constexpr (requires { subject.decide(what); })
    return subject.decide(what);
  else
    return dispatch(what, others...);
}

} // namespace

struct controller_core::state {
  controller_config config;
  random_source random{config.seed};
  image_ptr committed = metadata_image::empty();
  image_ptr tentative = committed; ///< with all that was decided since
  std::size_t pending = 0;         ///< decisions with records that have not come back through replay()
  broker_liveness liveness{config};
  feature_control features{config.self};
  metadata::balancer balancer{config.settled_after_ms, config.auto_leader_rebalance_enable};
  log_comparison logs{};

  /// Later decisions see the draft from now on.
  std::vector<record> accept(draft& made) {
    tentative = made.image();
    pending += made.empty() ? 0 : 1;
    return made.take_records();
  }
};

controller_core::controller_core(controller_config options) : state_(new state{std::move(options)}) {}

controller_core::controller_core(const controller_core& other) : state_(std::make_unique<state>(*other.state_)) {}

controller_core& controller_core::operator=(const controller_core& other) {
  if (this != &other)
    *state_ = *other.state_;
  return *this;
}

controller_core::~controller_core() = default;

// --- the contract with the log ---

void controller_core::restore(image_ptr image) {
  state_->committed = std::move(image);
  abandon();
  state_->liveness.restore(*state_->committed);
}

std::vector<record> controller_core::lead(std::int64_t now_ms) {
  state_->balancer = balancer{state_->config.settled_after_ms, state_->config.auto_leader_rebalance_enable, now_ms};
  state_->liveness.sessions().arm(*image(), now_ms);
  state_->logs = {};
  network().arm();
  draft made{state_->tentative, state_->config, state_->random, now_ms};
  made.add(migration_records(*made.image(), state_->config.started_at));
  return state_->accept(made);
}

void controller_core::abandon() {
  state_->tentative = image();
  state_->pending = 0;
}

decision controller_core::decide(const command& what, std::int64_t now_ms) {
  auto& s = *state_;
  draft made{s.tentative, s.config, s.random, now_ms};
  auto decide_one = [&](const auto& concrete) {
    auto answer = dispatch(
        concrete, cluster_control{made, *image(), features()}, broker_control{made, *image(), s.liveness, features()},
        topic_control{made}, partition_control{made, network(), s.logs}, config_control{made}, security_control{made},
        balance_control{made, s.balancer}, tier_control{made}, link_control{made}, restore_control{made});
    if constexpr (requires { concrete.validate_only; })
      if (concrete.validate_only)
        made.discard();
    return answer;
  };
  auto answer = std::visit(decide_one, what);
  security_control{made}.bootstrap_users();
  auto uses_store = s.config.defaults.node().set.contains("object.store") || std::holds_alternative<commit_tiers>(what);
  if (uses_store && !made.empty() && made.image()->store_writer() == writer_token{0})
    tier_control{made}.draw_store_writer();
  return {s.accept(made), std::move(answer), made.take_deletions()};
}

balancing_decision controller_core::balance(std::int64_t now_ms) {
  draft made{state_->tentative, state_->config, state_->random, now_ms};
  auto news = balance_control{made, state_->balancer}.advance();
  return {state_->accept(made), std::move(news)};
}

result<metadata_delta> controller_core::replay(std::span<const record> records, metadata_version version) {
  auto next = apply(image(), records, version);
  if (!next)
    return fail(std::move(next));
  state_->committed = std::move(next->image);
  for (const auto& r : records)
    state_->liveness.replay(r, version);
  if (state_->pending > 0)
    --state_->pending;
  if (state_->pending == 0)
    state_->tentative = image();
  return std::move(next->delta);
}

const image_ptr& controller_core::image() const { return state_->committed; }

// --- what the controller is told ---

feature_control& controller_core::features() { return state_->features; }

network_watch& controller_core::network() { return state_->liveness.network(); }

void controller_core::report_dead(node_id node, std::optional<broker_incarnation> incarnation) {
  const auto* known = state_->tentative->find_broker(node);
  if (known && (!incarnation || known->incarnation == *incarnation))
    state_->liveness.sessions().report_dead(node, known->epoch);
}

void controller_core::report_silent(node_id node, std::int64_t since_ms) {
  state_->liveness.sessions().report_silent(node, since_ms);
}

void controller_core::report_stall(std::int64_t stall_ms, std::int64_t now_ms) {
  state_->liveness.sessions().report_stall(stall_ms, now_ms);
}

// --- what is due ---

std::int64_t controller_core::session_timeout_ms(node_id node, std::int64_t now_ms) const {
  return state_->liveness.sessions().timeout_ms(node, now_ms);
}

std::vector<silent_broker> controller_core::silent_brokers(std::int64_t now_ms) const {
  return state_->liveness.silent_brokers(*state_->tentative, state_->config, now_ms);
}

std::vector<command> controller_core::due(std::int64_t now_ms) const {
  std::vector<command> commands;
  for (const auto& one : silent_brokers(now_ms))
    if (leads_to_fencing(one.verdict))
      commands.emplace_back(fence_broker{one.node, one.epoch});
  return commands;
}

std::optional<std::int64_t> controller_core::next_due_ms() const {
  return state_->liveness.sessions().next_deadline_ms(*state_->tentative);
}

std::vector<report_sickness> controller_core::network_faults_due(std::int64_t now_ms) {
  return network().review(*state_->tentative, state_->liveness.sessions(), now_ms);
}

std::vector<named_partition> controller_core::elections_due(std::int64_t now_ms) const {
  if (!state_->config.auto_leader_rebalance_enable)
    return {};
  return preferred_leaders_due(*image(), [&](node_id node) {
    const auto* known = image()->find_broker(node);
    return known && state_->liveness.sessions().has_settled(*known, state_->config.settled_after_ms, now_ms);
  });
}

alter_reassignments controller_core::growth_due() const {
  return internal_topic_growth_due(*state_->tentative, state_->config.internal_topics);
}

move_status controller_core::moves(std::int64_t now_ms) {
  draft unchanged{state_->tentative, state_->config, state_->random, now_ms};
  return balance_control{unchanged, state_->balancer}.decide(describe_moves{}).status;
}

} // namespace troupe::metadata
