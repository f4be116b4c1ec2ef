#include "runtime/metadata/controller/network_watch.hpp"

#include "runtime/metadata/partition_queries.hpp"

#include <algorithm>
#include <tuple>

namespace troupe::metadata {

namespace {

constexpr std::int64_t blame_repeat_ms = 1'000;
/// How long a broker's connections must be up before it is healthy again. It doubles with each relapse.
constexpr std::int64_t probation_first_ms = 5'000;
constexpr std::int64_t probation_max_ms = 20'000;
constexpr std::int64_t relapse_within_ms = 60'000;
/// Longer than it takes all nodes to notice that a peer is silent, once the first has.
constexpr std::int64_t hand_over_after_ms = 1'000;
constexpr std::int64_t hand_over_interval_ms = 10'000;

bool has_network_fault(const broker& b) { return b.sickness.cause == sickness_cause::network; }

/// Any other sickness could explain the symptoms.
bool may_be_blamed(const broker& b) {
  return !b.is_sick() || has_network_fault(b) || b.sickness.cause == sickness_cause::clock;
}

/// Its connections do not matter while it is out of the way.
bool steps_aside_anyway(const metadata_image& image, const broker& b) {
  return !has_network_fault(b) && is_too_sick_to_follow(image, b);
}

std::map<node_id, std::int64_t> count_isr_memberships(const metadata_image& image) {
  std::map<node_id, std::int64_t> counts;
  image.for_each_topic([&](const topic& t) {
    for (const auto& p : t.partitions)
      for (auto node : p.isr)
        ++counts[node];
  });
  return counts;
}

} // namespace

void network_watch::set_connected(node_id node, bool connected) {
  if (connected) {
    peers_[self_].insert(node);
  } else if (node != self_) {
    peers_[self_].erase(node);
    peers_.erase(node);
  }
}

void network_watch::take(const report_connections& report) {
  if (reaches(self_, report.node))
    peers_[report.node] = {report.connected.begin(), report.connected.end()};
}

void network_watch::arm() {
  broken_.clear();
  cut_off_.clear();
  blames_.clear();
  hand_over_ms_.reset();
}

bool network_watch::reaches(node_id from, node_id to) const {
  auto found = peers_.find(from);
  return found != peers_.end() && found->second.contains(to);
}

/// A node that has not reported misses nothing.
bool network_watch::misses(node_id from, node_id to) const { return peers_.contains(from) && !reaches(from, to); }

// --- brokers ---

/// A broker that this node does not reach is left to its session timeout.
void network_watch::find_broken(const metadata_image& image, std::int64_t now_ms) {
  auto before = std::exchange(broken_, {});
  auto cut_off_before = std::exchange(cut_off_, {});
  std::vector<node_id> serving;
  image.for_each_broker([&](const broker& b) {
    auto others_reach = [&](const auto& report) { return report.second.contains(b.node); };
    if (b.fenced && !is_connected(b.node) && std::ranges::any_of(peers_, others_reach))
      cut_off_[b.node] = cut_off_before.try_emplace(b.node, now_ms).first->second;
    if (b.fenced || b.shutting_down || !is_connected(b.node))
      return;
    for (auto other : serving)
      if (misses(other, b.node) || misses(b.node, other))
        broken_[{other, b.node}] = before.try_emplace({other, b.node}, now_ms).first->second;
    serving.push_back(b.node);
  });
}

/// Few brokers such that every broken connection ends at one of them. It takes the one with the most broken connections
/// first. On a tie it keeps an earlier choice, then takes the one that fewer partitions depend on, and spares the
/// controller's own.
std::set<node_id> network_watch::culprits(const metadata_image& image) const {
  std::vector<connection> open;
  for (const auto& [ends, since_ms] : broken_)
    if (!steps_aside_anyway(image, *image.find_broker(ends.first))
        && !steps_aside_anyway(image, *image.find_broker(ends.second)))
      open.push_back(ends);
  auto memberships = open.empty() ? std::map<node_id, std::int64_t>{} : count_isr_memberships(image);
  auto rank = [&](const std::pair<const node_id, int>& candidate) {
    const auto& b = *image.find_broker(candidate.first);
    auto takes_blame = may_be_blamed(b);
    return std::tuple{takes_blame,          candidate.second, has_network_fault(b),
                      -memberships[b.node], b.node != self_,  b.node};
  };
  std::set<node_id> chosen;
  while (!open.empty()) {
    std::map<node_id, int> degrees;
    for (auto [one, other] : open) {
      ++degrees[one];
      ++degrees[other];
    }
    auto worst = std::ranges::max_element(degrees, {}, rank)->first;
    chosen.insert(worst);
    std::erase_if(open, [worst](const connection& ends) { return ends.first == worst || ends.second == worst; });
  }
  return chosen;
}

/// A connection counts once both ends have kept sending heartbeats for a session timeout without it. So a broker that
/// has frozen, or has just come back, gets no other broker blamed.
std::optional<sickness> network_watch::confirmed_fault(const broker& of, const broker_watch& sessions,
                                                       std::int64_t now_ms) const {
  if (auto found = cut_off_.find(of.node); found != cut_off_.end()) {
    if (now_ms - found->second < sessions.timeout_ms(of.node, now_ms))
      return std::nullopt;
    return sickness{sickness_cause::network,
                    "no connection with the active controller, node " + std::to_string(self_.value())};
  }
  std::string missed;
  auto confirmed = false;
  for (const auto& [ends, since_ms] : broken_) {
    auto [one, other] = ends;
    if (one != of.node && other != of.node)
      continue;
    auto patience_ms = std::max(sessions.timeout_ms(one, now_ms), sessions.timeout_ms(other, now_ms));
    confirmed |= sessions.was_heard_since(one, since_ms + patience_ms)
                 && sessions.was_heard_since(other, since_ms + patience_ms);
    missed += (missed.empty() ? "" : ", ") + std::to_string((one == of.node ? other : one).value());
  }
  if (!confirmed)
    return std::nullopt;
  auto several = missed.find(',') != std::string::npos;
  return sickness{sickness_cause::network,
                  (several ? "no connection with brokers " : "no connection with broker ") + missed};
}

std::optional<report_sickness> network_watch::on_fault(const broker& of, sickness what, std::int64_t now_ms) {
  auto& state = blames_[of.node];
  if (state.reported_ms && now_ms - *state.reported_ms < blame_repeat_ms)
    return std::nullopt;
  if (auto recovered_ms = std::exchange(state.recovered_ms, std::nullopt))
    state.probation_ms =
        now_ms - *recovered_ms < relapse_within_ms ? std::min(2 * state.probation_ms, probation_max_ms) : 0;
  state.reported_ms = now_ms;
  return report_sickness{of.node, of.epoch, std::move(what)};
}

std::optional<report_sickness> network_watch::on_clear(const broker& of, std::int64_t now_ms) {
  auto& state = blames_[of.node];
  state.probation_ms = std::max(state.probation_ms, probation_first_ms);
  state.clear_since_ms = state.clear_since_ms.value_or(now_ms);
  if (now_ms - *state.clear_since_ms < state.probation_ms)
    return std::nullopt;
  state.clear_since_ms.reset();
  state.recovered_ms = now_ms;
  return report_sickness{of.node, of.epoch, {sickness_cause::network}, true};
}

std::vector<report_sickness> network_watch::review(const metadata_image& image, const broker_watch& sessions,
                                                   std::int64_t now_ms) {
  std::vector<report_sickness> reports;
  find_broken(image, now_ms);
  std::erase_if(blames_, [&](const auto& entry) { return !image.find_broker(entry.first); });
  auto blamed = culprits(image);
  image.for_each_broker([&](const broker& b) {
    std::optional<report_sickness> report;
    if (blamed.contains(b.node) || !is_connected(b.node)) {
      if (auto known = blames_.find(b.node); known != blames_.end())
        known->second.clear_since_ms.reset();
      if (auto fault = confirmed_fault(b, sessions, now_ms); fault && may_be_blamed(b))
        report = on_fault(b, std::move(*fault), now_ms);
    } else if (has_network_fault(b)) {
      report = on_clear(b, now_ms);
    }
    if (report)
      reports.push_back(std::move(*report));
  });
  return reports;
}

bool network_watch::is_undecided(const metadata_image& image, node_id one, node_id other) const {
  auto is_open = [&](node_id node) {
    const auto* b = image.find_broker(node);
    return b && !b->is_sick() && !b->fenced;
  };
  return broken_.contains({std::min(one, other), std::max(one, other)}) && is_open(one) && is_open(other);
}

// --- the active controller ---

/// Where this node misses a single broker among several, that broker is as likely to be at fault, and is fenced,
/// which is the quickest remedy. Once it is marked as sick, another controller can keep its metadata current.
std::optional<node_id> network_watch::better_controller(const metadata_image& image) const {
  auto brokers_of = [&](node_id node) {
    int count = 0;
    image.for_each_broker([&](const broker& b) { count += b.node == node || reaches(node, b.node); });
    return count;
  };
  auto reaches_sick_one = [&](node_id voter) {
    auto found = false;
    image.for_each_broker(
        [&](const broker& b) { found |= has_network_fault(b) && !is_connected(b.node) && reaches(voter, b.node); });
    return found;
  };
  auto own = brokers_of(self_);
  auto best_count = own;
  std::optional<node_id> best;
  for (auto voter : voters_) {
    const auto* as_broker = image.find_broker(voter);
    auto votes = std::ranges::count_if(voters_, [&](node_id other) { return other == voter || reaches(voter, other); });
    auto can_lead = peers_.contains(voter) && 2 * votes > std::ssize(voters_)
                    && !(as_broker && as_broker->is_sick() && !has_network_fault(*as_broker));
    if (auto count = brokers_of(voter);
        can_lead && count > best_count && (count >= own + 2 || count >= 2 * own || reaches_sick_one(voter))) {
      best = voter;
      best_count = count;
    }
  }
  return best;
}

bool network_watch::has_better_controller(const metadata_image& image, node_id broker) const {
  auto voter = better_controller(image);
  return voter && !is_connected(broker) && reaches(*voter, broker);
}

std::optional<node_id> network_watch::successor_due(const metadata_image& image, std::int64_t now_ms) {
  auto voter = better_controller(image);
  hand_over_ms_ = voter ? std::optional{hand_over_ms_.value_or(now_ms + hand_over_after_ms)} : std::nullopt;
  if (!voter || now_ms < *hand_over_ms_ || (handed_over_ms_ && now_ms - *handed_over_ms_ < hand_over_interval_ms))
    return std::nullopt;
  handed_over_ms_ = now_ms;
  return voter;
}

} // namespace troupe::metadata
