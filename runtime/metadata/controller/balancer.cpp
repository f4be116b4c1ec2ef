#include "runtime/metadata/controller/balancer.hpp"

#include "runtime/metadata/configs/option_tables.hpp"
#include "runtime/metadata/node_list.hpp"
#include "runtime/metadata/partition_queries.hpp"
#include <troupe/node_options.hpp>

#include <algorithm>
#include <set>

namespace troupe::metadata {

namespace {

constexpr std::int32_t idle_report_interval_ms = 10'000;
constexpr std::int32_t moving_report_interval_ms = 2'000;
constexpr std::int64_t report_lifetime_ms = 60'000;
/// A drain waits this long for the first reports. After that, only the target checks whether a replica fits.
constexpr std::int64_t report_patience_ms = 5'000;
/// A move waits this long for its target to return, because a restart should not waste what was copied.
constexpr std::int64_t target_patience_ms = 60'000;
constexpr std::int64_t moved_lately_ms = 60ll * 60 * 1000;
/// A broker's absence is recorded this many times until it is replaced. A new controller goes on from the last record.
constexpr std::int64_t absence_records = 10;

/// A broker with a full disk is not away: it is relieved of data instead.
bool is_away(const metadata_image& image, const broker& b) {
  return b.fenced || (!b.full && is_too_sick_to_follow(image, b));
}

bool accepts_replicas(const broker& b) { return !b.fenced && !b.shutting_down && !b.is_sick() && !b.is_closed(); }

bool is_in_sick_directory(const broker& b, const partition& p) {
  return b.directory_sickness && contains(p.sick, b.node);
}

std::string brokers_text(const std::vector<node_id>& nodes) {
  std::string text;
  for (auto node : nodes)
    text += (text.empty() ? "" : ", ") + std::to_string(node.value());
  return (nodes.size() == 1 ? "broker " : "brokers ") + text;
}

template <class F>
void for_each_partition(const metadata_image& image, F&& f) {
  image.for_each_topic([&](const topic& t) {
    for (std::size_t i = 0; i < t.partitions.size(); ++i)
      f(t, partition_id{static_cast<std::int32_t>(i)}, t.partitions[i]);
  });
}

std::string obstacle_of(const metadata_image& image, const partition& p) {
  if (p.leader == no_leader)
    return "the partition has no leader";
  for (auto node : p.adding)
    if (const auto* b = image.find_broker(node); !b || b->fenced || b->is_sick() || is_in_sick_directory(*b, p))
      return brokers_text({node}) + (b && !b->fenced ? " is sick" : " is offline");
  if (auto behind = without(without(p.replicas, p.removing), p.isr);
      without(p.adding, p.isr).empty() && !behind.empty())
    return brokers_text({behind.front()}) + " is not in sync";
  return {};
}

/// A drain is refused if fewer brokers would remain than a partition has replicas.
std::string advice_while_paused(const metadata_image& image) {
  std::size_t remaining = 0, needed = 0;
  image.for_each_broker([&](const broker& b) { remaining += b.drained || is_away(image, b) ? 0U : 1U; });
  for_each_partition(image, [&](const topic&, partition_id, const partition& p) {
    needed = std::max(needed, p.replicas.size() - p.removing.size());
  });
  return remaining < needed ? "start them, or add brokers and then drain those that will not return"
                            : "start them, or drain those that will not return";
}

} // namespace

balancer_options balancer_options::of(const broker_settings& node, const metadata_image& image) {
  auto text = [&](std::string_view name) {
    const auto& option = *find_broker_option(name);
    for (const auto* source : {&image.broker_configs(every_broker), &node.set})
      if (auto found = source->find(name); found != source->end() && validate_value(option.is, found->second))
        return found->second;
    static const config::node_options defaults;
    return read_member(source_of(option).node->member, defaults);
  };
  auto number = [&](std::string_view name) { return to_int64(text(name)).value(); };
  return {to_flag(text("auto.balance")), number("broker.replace.after.ms"), number("balance.bytes.per.second"),
          number("balance.moves.max"), number("balance.disk.percent.max")};
}

bool balancer_options::has(std::string_view name) {
  return name == "auto.balance" || name == "broker.replace.after.ms" || name.starts_with("balance.");
}

/// What one call of advance() sees and decides.
struct balancer::round {
  const metadata_image& image;
  const balancer_options& options;
  std::int64_t now_ms;
  std::set<node_id> holders = {}; ///< of replicas
  std::vector<node_id> away = {}; ///< of the holders that are neither drained nor recorded as lost
  bool is_paused = false;
  bool drains = false;
  std::size_t moving = 0;
  std::size_t copying = 0; ///< automatic moves that count towards the limit
  bool moves_by_hand = false;
  std::string waits_for = {}; ///< why optional moves do not start
  bool knows_disks = true;
  step made = {};
};

balancer::step balancer::advance(const image_ptr& image, const balancer_options& options, std::int64_t now_ms) {
  round now{*image, options, now_ms};
  auto reason_before = reason_;
  image->for_each_broker([&](const broker& b) { now.drains |= b.drained; });
  auto is_needed = options.auto_balance || now.drains;
  for_each_partition(*image, [&](const topic& t, partition_id id, const partition& p) {
    if (is_needed)
      now.holders.insert(p.replicas.begin(), p.replicas.end());
    if (!p.is_reassigned())
      return;
    ++now.moving;
    auto copies = obstacle_of(*image, p).empty() && reports_.lack_of_room({t.id, id}, p).empty();
    now.moves_by_hand |= p.cause == move_cause::manual && copies;
    now.copying += is_automatic(p.cause) && copies ? 1U : 0U;
  });
  reports_.expire(*image, now_ms - report_lifetime_ms);
  count_absences(now);
  watch_directories(now);
  if (now.moving > 0)
    cancel_pointless_moves(now);
  check_stability(now);
  if (!is_needed) {
    state_ = balancer_state::balanced;
    reason_.clear();
    queued_ = queued_bytes_ = 0;
  } else if (image != planned_image_ || now_ms - planned_at_ms_ >= idle_report_interval_ms) {
    plan(now);
    planned_image_ = now.waits_for.empty() && queued_ == 0 ? image : nullptr;
    planned_at_ms_ = now_ms;
  }
  publish_settings(now);
  if (reason_ != reason_before && (state_ == balancer_state::paused || state_ == balancer_state::blocked))
    now.made.news.push_back("balancing is " + std::string{state_name(state_)} + ": " + reason_);
  last_ms_ = now_ms;
  return std::move(now.made);
}

/// Many brokers that vanish together suggest a failed rack or network rather than lost disks. Their time does not run
/// meanwhile, so that those that return last are not replaced.
void balancer::count_absences(round& now) {
  std::size_t holders = 0;
  now.image.for_each_broker([&](const broker& b) {
    if (b.drained || !now.holders.contains(b.node))
      return;
    ++holders;
    if (is_away(now.image, b))
      now.away.push_back(b.node);
  });
  auto limit_ms = now.options.broker_replace_after_ms;
  std::erase_if(now.away, [&](node_id node) { return now.image.find_broker(node)->absent_ms >= limit_ms; });
  now.is_paused = now.options.auto_balance && now.away.size() >= 2 && 4 * now.away.size() >= holders;
  auto before = std::exchange(absent_ms_, {});
  now.image.for_each_broker([&](const broker& b) {
    if (!is_away(now.image, b)) {
      if (b.absent_ms > 0)
        now.made.records.push_back(broker_absence_record{b.node, 0});
      return;
    }
    auto known = before.find(b.node);
    auto absent_ms = known == before.end() ? b.absent_ms : known->second + (now.is_paused ? 0 : now.now_ms - last_ms_);
    absent_ms_[b.node] = absent_ms;
    if (!now.options.auto_balance || !contains(now.away, b.node))
      return;
    if (absent_ms >= limit_ms || absent_ms - b.absent_ms >= limit_ms / absence_records)
      now.made.records.push_back(broker_absence_record{b.node, absent_ms});
    if (absent_ms >= limit_ms)
      now.made.news.push_back(brokers_text({b.node}) + " has been away for " + std::to_string(absent_ms / 1000)
                              + " s: recreating its replicas on other brokers");
  });
}

void balancer::watch_directories(const round& now) {
  auto before = std::exchange(directory_sick_since_ms_, {});
  now.image.for_each_broker([&](const broker& b) {
    if (!b.fenced && b.directory_sickness.cause != sickness_cause::full_disk && directories_step_aside(now.image, b))
      directory_sick_since_ms_[b.node] = before.try_emplace(b.node, now.now_ms).first->second;
  });
}

bool balancer::awaits_reports(const round& now) {
  auto is_missing = now.drains && !now.knows_disks;
  now.image.for_each_broker(
      [&](const broker& b) { is_missing |= b.drained && !b.fenced && !reports_.disks_of(b.node); });
  if (!is_missing || queued_ == 0)
    unreported_since_ms_ = now.now_ms;
  return is_missing && now.now_ms - unreported_since_ms_ < report_patience_ms;
}

/// A broker that was unregistered with its replicas will not return.
bool balancer::is_lost(const round& now, node_id node) const {
  auto absent = absent_ms_.find(node);
  return now.options.auto_balance && !now.is_paused
         && (!now.image.find_broker(node)
             || (absent != absent_ms_.end() && absent->second >= now.options.broker_replace_after_ms));
}

void balancer::check_stability(round& now) {
  std::vector<std::pair<node_id, broker_epoch>> accepting;
  std::vector<node_id> unreported;
  now.image.for_each_broker([&](const broker& b) {
    if (!accepts_replicas(b))
      return;
    accepting.emplace_back(b.node, b.epoch);
    if (!reports_.disks_of(b.node))
      unreported.push_back(b.node);
  });
  if (std::exchange(accepting_, accepting) != accepting || now.moves_by_hand)
    calm_since_ms_ = now.now_ms;
  now.knows_disks = unreported.empty();
  if (!now.options.auto_balance)
    return;
  auto expected = now.away;
  std::erase_if(expected, [&](node_id node) { return is_lost(now, node); });
  if (!expected.empty()) {
    auto left_ms = now.options.broker_replace_after_ms - absent_ms_.at(expected.front());
    now.waits_for = brokers_text({expected.front()}) + " is away; its replicas will be recreated in "
                    + (left_ms > 120'000 ? std::to_string(left_ms / 60'000) + " min"
                                         : std::to_string((left_ms + 999) / 1000) + " s");
  } else if (now.moves_by_hand) {
    now.waits_for = "a manual reassignment is in progress";
  } else if (now.now_ms - calm_since_ms_ < settle_ms_) {
    now.waits_for = "brokers or assignments have just changed";
  } else if (!now.knows_disks && accepting.size() > 1) {
    now.waits_for = "there is no load report from " + brokers_text(unreported) + " yet";
  }
}

/// The planner then finds another target, if the move is still needed.
void balancer::cancel_pointless_moves(round& now) {
  auto is_bad_target = [&](node_id node) {
    const auto* b = now.image.find_broker(node);
    auto absent = absent_ms_.find(node);
    return !b || b->is_closed() || b->full
           || (absent != absent_ms_.end()
               && absent->second >= std::min(target_patience_ms, now.options.broker_replace_after_ms));
  };
  move_replicas cancelled;
  for_each_partition(now.image, [&](const topic& t, partition_id id, const partition& p) {
    if (!p.is_reassigned() || !is_automatic(p.cause) || without(p.isr, p.adding).empty())
      return;
    auto may_stay = [&](node_id node) {
      const auto* b = now.image.find_broker(node);
      return b && !b->drained && !is_away(now.image, *b) && !is_in_sick_directory(*b, p) && contains(p.isr, node);
    };
    auto is_stuck = [&](node_id node) {
      return is_bad_target(node) || is_in_sick_directory(*now.image.find_broker(node), p);
    };
    auto is_required = p.cause == move_cause::drain || p.cause == move_cause::lost_broker;
    if (std::ranges::any_of(p.adding, is_stuck) || !reports_.lack_of_room({t.id, id}, p).empty()
        || (is_required && std::ranges::all_of(p.removing, may_stay)))
      cancelled.what.partitions.push_back({{t.name, id}, std::nullopt});
  });
  if (cancelled.what.partitions.empty())
    return;
  now.made.news.push_back("cancelling " + std::to_string(cancelled.what.partitions.size())
                          + " move(s) whose target is unavailable or lacks disk space, or that are no longer needed");
  now.made.moves.push_back(std::move(cancelled));
}

planned_partition balancer::load_of(const round& now, const topic_partition& name, const partition& state) const {
  planned_partition load{std::max<std::int64_t>(reports_.size_of(name, state), 0)};
  load.moved_lately = moved_at_ms_.contains(name);
  load.unstarted = state.adding;
  std::erase_if(load.unstarted, [&](node_id node) { return reports_.has_started(node, name); });
  for (auto [node, since_ms] : directory_sick_since_ms_)
    if (now.options.auto_balance && !now.is_paused && contains(state.sick, node)
        && now.now_ms - since_ms >= now.options.broker_replace_after_ms)
      load.lost.push_back(node);
  if (state.leader == no_leader || (state.is_reassigned() && is_automatic(state.cause)))
    load.mobility = mobility::fixed;
  else if (state.pinned || state.is_reassigned() || state.isr.size() + 1 < state.replicas.size())
    load.mobility = mobility::if_required;
  else if (state.isr.size() < state.replicas.size())
    load.lagging = without(state.replicas, state.isr).front();
  return load;
}

cluster_load balancer::load_of(const round& now, std::vector<topic_partition>& names) const {
  cluster_load cluster;
  auto nodes = now.holders;
  now.image.for_each_broker([&](const broker& b) {
    if (!b.fenced)
      nodes.insert(b.node);
    if (!cluster.spare && b.drained && !b.cordoned && !b.fenced && !b.is_sick() && !now.holders.contains(b.node))
      cluster.spare = b.node;
  });
  for (auto node : nodes) {
    const auto* b = now.image.find_broker(node);
    auto disks = reports_.disks_of(node).value_or(load_reports::disk_usage{});
    planned_broker load{b && accepts_replicas(*b), {}, disks.capacity_bytes, disks.other_bytes, disks.room_bytes};
    if (b && b->drained)
      load.leaves = move_cause::drain;
    else if (is_lost(now, node))
      load.leaves = move_cause::lost_broker;
    cluster.brokers.push_back({node, b ? b->rack.value_or("") : ""});
    cluster.broker_loads.push_back(load);
  }
  std::size_t topics = 0;
  for_each_partition(now.image, [&](const topic& t, partition_id id, const partition& p) {
    topics += id.value() == 0 ? 1U : 0U;
    names.push_back({t.id, id});
    cluster.partitions.push_back({topics - 1, without(p.replicas, p.removing)});
    cluster.partition_loads.push_back(load_of(now, names.back(), p));
  });
  return cluster;
}

std::string balancer::leaderless_obstacle(const round& now) const {
  std::string text;
  for_each_partition(now.image, [&](const topic& t, partition_id id, const partition& p) {
    if (p.leader != no_leader || !text.empty())
      return;
    for (auto node : p.replicas)
      if (const auto* b = now.image.find_broker(node); (b && b->drained) || is_lost(now, node))
        text =
            t.name + "-" + std::to_string(id.value()) + " cannot move off " + brokers_text({node})
            + ": it has no leader; start a broker that has its data, accept a loss with `troupe cluster elect-leaders "
            + t.name + " --unclean`, or delete the topic";
  });
  return text;
}

void balancer::plan(round& now) {
  std::erase_if(moved_at_ms_, [&](const auto& entry) { return now.now_ms - entry.second >= moved_lately_ms; });
  plan_limits limits;
  limits.moves_max = static_cast<std::size_t>(
      std::max<std::int64_t>(now.options.moves_max - static_cast<std::int64_t>(now.copying), 0));
  limits.disk_percent_max = static_cast<std::int32_t>(now.options.disk_percent_max);
  limits.relieves_disks = now.options.auto_balance && !now.is_paused && now.knows_disks && !now.moves_by_hand;
  limits.evens_out = limits.relieves_disks && now.waits_for.empty();
  limits.evens_out_leaders = elects_leaders_;
  limits.is_idle = now.copying == 0;
  if (awaits_reports(now)) {
    limits.moves_max = 0;
    limits.is_idle = false;
  }
  std::vector<topic_partition> names;
  auto planned = plan_moves(load_of(now, names), limits);
  if (planned.obstacle.empty())
    planned.obstacle = leaderless_obstacle(now);
  std::map<move_cause, alter_reassignments> by_cause;
  for (auto& move : planned.moves) {
    const auto& name = names[move.partition];
    const auto* t = now.image.find_topic(name.topic);
    const auto& state = *t->find_partition(name.partition);
    // A move that only gets another target remains its owner's.
    auto cause = state.is_reassigned() ? state.cause : move.cause;
    by_cause[cause].partitions.push_back({{t->name, name.partition}, std::move(move.replicas)});
    if (cause != move_cause::leaders)
      moved_at_ms_[name] = now.now_ms;
  }
  for (auto& [cause, moves] : by_cause) {
    now.made.news.push_back("reassigning " + std::to_string(moves.partitions.size())
                            + " partition(s), cause: " + std::string{cause_name(cause)});
    now.made.moves.push_back({std::move(moves), cause});
  }
  queued_ = planned.queued;
  queued_bytes_ = planned.queued_bytes;
  using enum balancer_state;
  if (now.is_paused) {
    state_ = paused;
    reason_ = brokers_text(now.away) + " are away at the same time; " + advice_while_paused(now.image);
  } else if (!planned.obstacle.empty()) {
    state_ = blocked;
    reason_ = std::move(planned.obstacle);
  } else {
    state_ = !planned.moves.empty() || queued_ > 0 ? moving : now.waits_for.empty() ? balanced : waiting;
    reason_ = state_ == waiting ? now.waits_for : "";
  }
}

void balancer::publish_settings(round& now) const {
  auto wanted = now.image.move_settings();
  wanted.report_interval_ms = 0;
  if (now.moving > 0 || queued_ > 0 || !now.made.moves.empty())
    wanted.report_interval_ms = moving_report_interval_ms;
  else if ((now.options.auto_balance && now.image.broker_count() > 1) || state_ == balancer_state::blocked)
    wanted.report_interval_ms = idle_report_interval_ms;
  if (wanted.report_interval_ms > 0)
    wanted.bytes_per_second = now.options.bytes_per_second;
  if (wanted != now.image.move_settings())
    now.made.records.push_back(move_settings_record{wanted});
}

move_status balancer::describe(const metadata_image& image, const balancer_options& options, std::int64_t now_ms) {
  move_status status{options.auto_balance, state_, reason_};
  status.queued = queued_;
  status.bytes_left = queued_bytes_;
  std::map<node_id, std::int64_t> throttled; // moves, by target
  for_each_partition(image, [&](const topic&, partition_id, const partition& p) {
    if (is_automatic(p.cause) && !p.adding.empty())
      ++throttled[p.adding.front()];
  });
  auto is_known = true;
  std::int64_t longest_ms = 0;
  double bytes_per_ms = 0;
  for_each_partition(image, [&](const topic& t, partition_id id, const partition& p) {
    if (!p.is_reassigned())
      return;
    auto sharers = is_automatic(p.cause) && !p.adding.empty() ? throttled[p.adding.front()] : 0;
    auto move = reports_.measure(t, id, sharers > 0 ? options.bytes_per_second / sharers : 0, now_ms);
    if (auto obstacle = reports_.lack_of_room({t.id, id}, p); !obstacle.empty())
      move.obstacle = std::move(obstacle);
    if (auto obstacle = obstacle_of(image, p); !obstacle.empty())
      move.obstacle = std::move(obstacle);
    if (!move.obstacle.empty())
      move.time_left_ms = -1;
    is_known &= move.time_left_ms >= 0;
    longest_ms = std::max(longest_ms, move.time_left_ms);
    status.bytes_left += move.size_bytes - move.copied_bytes;
    if (move.time_left_ms > 0)
      bytes_per_ms += static_cast<double>(move.size_bytes - move.copied_bytes) / static_cast<double>(move.time_left_ms);
    if (static_cast<std::size_t>(++status.moving) <= move_status::listed_max)
      status.moves.push_back(std::move(move));
  });
  if (is_known && status.moving + queued_ > 0) {
    auto rate = bytes_per_ms > 0 ? bytes_per_ms : static_cast<double>(options.bytes_per_second) / 1000;
    auto copying_ms = static_cast<std::int64_t>(std::min(static_cast<double>(status.bytes_left) / rate, 1e15));
    status.time_left_ms = std::max({longest_ms, copying_ms, queued_ * 1000 / options.moves_max});
  }
  auto is_notable = state_ == balancer_state::paused || state_ == balancer_state::blocked;
  if (!options.auto_balance && !is_notable)
    status.state = balancer_state::off;
  else if (image.broker_count() == 1 && state_ == balancer_state::waiting)
    status.state = balancer_state::balanced;
  if (status.moving + queued_ > 0 && (status.state == balancer_state::off || !is_notable))
    status.state = balancer_state::moving;
  if (status.state != state_)
    status.reason.clear();
  return status;
}

} // namespace troupe::metadata
