#include "runtime/metadata/controller/broker_liveness.hpp"

#include "runtime/metadata/node_list.hpp"
#include "runtime/metadata/partition_queries.hpp"
#include "runtime/metadata/topic_name.hpp"

#include <algorithm>

namespace troupe::metadata {

namespace {

/// How long a stopping broker stays in Metadata, so that transactional producers hear NOT_COORDINATOR from it.
/// librdkafka 2.10 and later block in send_offsets_to_transaction if their cached group coordinator vanishes instead.
constexpr std::int64_t coordinator_linger_ms = 1'000;

/// Whether a partition with at least `replicas_min` replicas is below min.insync.replicas without the broker, and could
/// use it.
bool is_needed(const metadata_image& image, const controller_config& config, const broker& known,
               std::size_t replicas_min = 2) {
  auto needed = false;
  image.for_each_topic([&](const topic& t) {
    if (needed)
      return;
    auto rules = config.defaults.rules_of(t, image);
    needed = std::ranges::any_of(t.partitions, [&](const partition& p) {
      if (p.replicas.size() < replicas_min || !contains(known.fenced ? p.replicas : p.isr, known.node))
        return false;
      return p.leader == no_leader || std::ssize(p.isr) - contains(p.isr, known.node) < min_insync_of(rules, p);
    });
  });
  return needed;
}

} // namespace

bool others_serve(const metadata_image& image, const broker& known, bool with_room) {
  auto found = false;
  image.for_each_broker([&](const broker& b) {
    found |= b.node != known.node && !b.fenced && !b.shutting_down && !(with_room && b.full);
  });
  return found;
}

void broker_liveness::restore(const metadata_image& committed) {
  registered_at_.clear();
  shutdowns_.clear();
  committed.for_each_broker([&](const broker& b) {
    registered_at_[b.node] = committed.version();
    if (b.shutting_down)
      shutdowns_[b.node] = {committed.version()};
  });
}

void broker_liveness::replay(const record& committed, metadata_version version) {
  if (auto* registered = std::get_if<register_broker_record>(&committed)) {
    registered_at_[registered->node] = version;
    shutdowns_.erase(registered->node);
  } else if (auto* stops = std::get_if<shut_down_broker_record>(&committed)) {
    shutdowns_[stops->node] = {version};
  } else if (auto* forgotten = std::get_if<unregister_broker_record>(&committed)) {
    registered_at_.erase(forgotten->node);
    shutdowns_.erase(forgotten->node);
    sessions_.forget(forgotten->node);
  }
}

silence_verdict broker_liveness::judge_silence(const metadata_image& image, const controller_config& config,
                                               const broker& known, std::int64_t now_ms) const {
  if (sessions_.is_dead(known.node, known.epoch))
    return silence_verdict::dead;
  if (known.node == config.self && known.incarnation == config.own_incarnation)
    return silence_verdict::own_broker;
  auto may_wait = sessions_.may_wait_for(known, now_ms);
  auto is_connected = known.node != config.self && network_.is_connected(known.node);
  if ((may_wait || is_connected) && !sessions_.hears_others(image, known.node, now_ms))
    return silence_verdict::last_broker;
  if (may_wait && is_connected && is_needed(image, config, known))
    return silence_verdict::needed;
  if (may_wait && network_.has_better_controller(image, known.node))
    return silence_verdict::controller_cut_off;
  return silence_verdict::silent;
}

std::vector<silent_broker> broker_liveness::silent_brokers(const metadata_image& image, const controller_config& config,
                                                           std::int64_t now_ms) const {
  std::vector<silent_broker> all;
  for (const auto* b : sessions_.silent(image, now_ms))
    all.push_back({b->node, b->epoch, judge_silence(image, config, *b, now_ms)});
  return all;
}

bool broker_liveness::is_held_back(const metadata_image& image, const controller_config& config, const broker& known,
                                   std::int64_t now_ms) const {
  if (!others_serve(image, known))
    return false;
  if (sessions_.is_flapping(known.node, now_ms))
    return !is_needed(image, config, known);
  // Its metadata would soon be stale again. This wait is much longer, so unreplicated partitions end it too.
  return sessions_.was_fenced_repeatedly(known.node, now_ms) && known.sickness.cause != sickness_cause::network
         && is_too_sick_to_follow(image, known) && !is_needed(image, config, known, 1);
}

bool broker_liveness::is_caught_up(const metadata_image& committed, const broker& known,
                                   metadata_version version) const {
  auto* registered = committed.find_broker(known.node);
  auto at = registered_at_.find(known.node);
  return registered && registered->epoch == known.epoch && at != registered_at_.end() && version >= at->second;
}

/// So that nobody asks it any more for what it led. Who lives and takes no metadata holds it up no longer than a dead
/// one.
bool broker_liveness::everybody_knows_shutdown(const metadata_image& image, const controller_config& config,
                                               const broker& known, std::int64_t now_ms) {
  auto found = shutdowns_.find(known.node);
  if (found == shutdowns_.end())
    return false;
  auto& of = found->second;
  if (of.waits_until_ms == 0)
    of.waits_until_ms = now_ms + config.session_timeout_ms;
  auto asked_at_ms = of.waits_until_ms - config.session_timeout_ms;
  auto lingers = now_ms < asked_at_ms + coordinator_linger_ms && image.find_topic(offsets_topic_name)
                 && image.find_topic(transaction_topic_name) && others_serve(image, known);
  auto all = !lingers;
  image.for_each_broker([&](const broker& b) {
    auto has = sessions_.version_of(b.node, b.epoch);
    all = all && (b.fenced || (has && *has >= of.since));
  });
  return all || now_ms >= of.waits_until_ms;
}

} // namespace troupe::metadata
