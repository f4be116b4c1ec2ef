#include "actors/client/consumer_actor.hpp"

#include "actors/client/member_seed.hpp"
#include "actors/remote/partition_calls.hpp"
#include "runtime/base/aligned_delay.hpp"
#include "runtime/base/option_check.hpp"

#include <algorithm>
#include <chrono>
#include <exception>
#include <ranges>

#include <spdlog/spdlog.h>

namespace troupe::client {

namespace {

constexpr std::int64_t review_every_ms = 10'000;
constexpr std::size_t early_wishes_max = 100'000;
constexpr supervision::child_spec handler_spec{.name = "handler", .policy = supervision::restart_policy::restart};

std::chrono::milliseconds next_review_delay(std::int64_t now_ms) {
  return std::chrono::milliseconds{aligned_delay_ms(now_ms, review_every_ms)};
}

} // namespace

void consumer_state::start(const cluster_access& cluster, consumer_options options, handler_factory make_handler) {
  const auto topics = topic_scope::of(options.assignments | std::views::transform(&assignment::topic));
  prepare(cluster, std::move(options), topics);
  supervise(std::move(make_handler));
}

void consumer_state::prepare(const cluster_access& cluster, consumer_options options, const topic_scope& topics) {
  cluster_ = cluster;
  options_ = std::move(options);
  core_.emplace(options_);
  added_.resize(options_.assignments.size());
  self_->send(cluster_.views, view_subscription{self_, topics});
  self_->delayed_send(self_, next_review_delay(now_ms()), consumer_review{});
}

void consumer_state::supervise(handler_factory make_handler) {
  make_handler_ = std::move(make_handler);
  handler_id_ = supervisor_.add(handler_spec, {.start = [this] { return start_handler(); },
                                               .on_failure = [this](const std::string&) { handler_ended(); },
                                               .backoff_ms = [this] { return core_->handler_ended(); }});
}

std::int64_t consumer_state::now_ms() const { return timer_.now_ms(); }

// --- the group ---

void consumer_state::start_in_group(const cluster_access& cluster, const group_consumer_options& options,
                                    handler_factory make_handler, bool handles_notices) {
  prepare(cluster, options.consumer, scope_of(options.group));
  member_ = spawn_group_member(self_->system(), cluster, options.group, self_).value();
  self_->monitor(member_);
  group_.emplace(self_, *core_, options, handles_notices, group_hooks());
  supervise(std::move(make_handler));
}

consumer_group_hooks consumer_state::group_hooks() {
  consumer_group_hooks hooks;
  hooks.add_partition = std::bind_front(&consumer_state::add_assigned, this);
  hooks.commit = [this](offset_map offsets, const std::function<void(const error&)>& done) {
    self_->request(member_, caf::infinite, commit_offsets{std::move(offsets)})
        .then([done](const offsets_committed& outcome) { done(outcome.what); });
  };
  hooks.close = [this](close_member request) {
    self_->request(member_, caf::infinite, std::move(request)).then([this](const member_closed& m) { end(m.what); });
  };
  hooks.kill_handler = [this](const std::string& why) { supervisor_.kill(handler_id_, why); };
  hooks.step = [this] { step(); };
  return hooks;
}

consumer_state::lane_id consumer_state::add_assigned(const named_partition& partition, start_point from) {
  // An assignor may go beyond the subscription.
  self_->send(cluster_.views, view_subscription{self_, topic_scope::only(partition.topic)});
  auto* topic = view_->image->find_topic(partition.topic);
  auto* known = topic ? topic->find_partition(partition.partition) : nullptr;
  if (!known || known->leader_epoch < from.last_epoch) // a commit may have been copied from another cluster
    from.last_epoch = no_leader_epoch;
  auto lane = core_->add(partition.topic, partition.partition, from);
  routes_.resize(core_->lanes());
  routes_[lane] = {};
  follow_leader(lane);
  return lane;
}

void consumer_state::on_down(const caf::down_msg& down) {
  if (supervisor_.on_down(down) && group_)
    step();
  else if (member_ && down.source == member_.address() && down.reason)
    stop(down.reason);
}

// --- the handler ---

result<caf::actor> consumer_state::start_handler() {
  try {
    handler_ = make_handler_(self_->system());
  } catch (const std::exception& thrown) {
    return fail(errc::invalid_argument, std::string{"the factory threw an exception: "} + thrown.what());
  } catch (...) {
    return fail(errc::invalid_argument, "the factory threw an exception");
  }
  if (!handler_)
    return fail(errc::invalid_argument, "the factory returned a null handle");
  complained_ = false;
  if (group_)
    group_->handler_started(handler_);
  else
    core_->handler_started(now_ms());
  step();
  return supervision::untyped(handler_);
}

void consumer_state::handler_ended() {
  handler_ = nullptr;
  if (group_)
    group_->handler_ended();
  else if (!closing_.empty())
    end();
}

void consumer_state::batch_done(const client::batch_done& message) {
  if (!core_->batch_done(message.id, now_ms()) && !std::exchange(complained_, true))
    spdlog::warn("consumer: the handler acknowledged batch {}, which is not outstanding", message.id);
  if (!group_ && !closing_.empty() && core_->unanswered() == 0)
    return end();
  step();
}

// --- what the user wants ---

bool consumer_state::is_assigned(const wish& what) const {
  return std::any_of(options_.assignments.begin(), options_.assignments.end(), [&](auto& one) {
    return one.topic == what.topic
           && (one.partition == what.partition || one.partition == all_partitions || what.partition == all_partitions);
  });
}

/// False: there is no such partition yet.
bool consumer_state::carry_out(const wish& what) {
  auto found = false;
  for (lane_id i = 0; i < core_->lanes(); ++i) {
    auto& reader = core_->reader(i);
    if (reader.topic() != what.topic || (what.partition != all_partitions && reader.partition() != what.partition))
      continue;
    found = true;
    if (auto* paused = std::get_if<bool>(&what.what))
      core_->pause(i, *paused);
    else
      core_->seek(i, std::get<start_point>(what.what));
  }
  return found;
}

// Who has just started a consumer may seek at once: its topics are known a little later.
void consumer_state::carry_out_or_keep(wish what) {
  if (carry_out(what))
    return step();
  if (!is_assigned(what)) {
    spdlog::warn("consumer: partition {} of topic '{}' is not assigned: cannot pause, resume or seek",
                 what.partition.value(), what.topic);
    return;
  }
  std::erase_if(early_, [&](auto& one) {
    return one.topic == what.topic && one.partition == what.partition && one.what.index() == what.what.index();
  });
  if (early_.size() < early_wishes_max)
    early_.push_back(std::move(what));
}

void consumer_state::pause(const std::string& topic, partition_id partition, bool paused) {
  carry_out_or_keep({topic, partition, paused});
}

void consumer_state::seek(const seek_partition& message) {
  carry_out_or_keep({message.topic, message.partition, message.to});
}

partition_position consumer_state::position(const get_position& message) const {
  auto lane = core_->find(message.topic, message.partition);
  if (!lane)
    return {errc::unknown_topic_or_partition};
  auto& reader = core_->reader(*lane);
  return {errc::none, reader.handed(), core_->answered(*lane), reader.high_watermark()};
}

caf::typed_response_promise<consumer_closed> consumer_state::close(const close_consumer& message) {
  auto promise = self_->make_response_promise<consumer_closed>();
  closing_.push_back(promise);
  core_->close();
  if (group_) {
    group_->close(message.timeout_ms);
    step();
    return promise;
  }
  if (closing_.size() == 1)
    self_->delayed_send(self_, std::chrono::milliseconds{std::max<std::int64_t>(message.timeout_ms, 0)},
                        consumer_overdue{});
  if (!handler_ || core_->unanswered() == 0)
    end();
  return promise;
}

void consumer_state::end(const error& what) {
  for (auto& promise : std::exchange(closing_, {}))
    promise.deliver(consumer_closed{core_->unanswered(), what});
  stop({});
}

void consumer_state::stop(const caf::error& reason) {
  supervisor_.abandon();
  self_->quit(reason);
}

// --- the cluster ---

void consumer_state::on_view(const view_update& message) {
  view_ = message.view;
  for (std::size_t i = 0; i < options_.assignments.size(); ++i)
    add_lanes(i);
  std::erase_if(early_, [this](auto& one) { return carry_out(one); });
  for (lane_id i = 0; i < routes_.size(); ++i) {
    follow_leader(i);
    follow_replica(i);
  }
  step();
}

void consumer_state::add_lanes(std::size_t which) {
  auto& wanted = options_.assignments[which];
  auto* topic = view_->image->find_topic(wanted.topic);
  if (!topic)
    return;
  auto count = static_cast<std::int32_t>(topic->partitions.size());
  auto is_all = wanted.partition == all_partitions;
  auto end = is_all ? count : wanted.partition.value() + 1;
  // What is added to the topic later is read whole.
  auto is_later = added_[which] > 0;
  for (auto i = is_all ? added_[which] : wanted.partition.value(); i < end && i < count; ++i) {
    added_[which] = i + 1;
    if (core_->find(wanted.topic, partition_id{i}))
      continue; // assigned twice, or seen before
    core_->add(wanted.topic, partition_id{i}, is_later ? start_point::beginning() : wanted.from);
    routes_.push_back({topic->id});
  }
}

void consumer_state::follow_leader(lane_id which) {
  auto& route = routes_[which];
  auto* topic = view_->image->find_topic(core_->reader(which).topic());
  if (topic && route.topic.is_zero())
    route.topic = topic->id;
  if (topic && std::exchange(route.topic, topic->id) != topic->id)
    core_->topic_changed(which);
  auto* partition = topic ? topic->find_partition(core_->reader(which).partition()) : nullptr;
  auto* leader = partition ? leader_of(which) : nullptr;
  auto now = leader ? (*leader)->id() : caf::actor_id{0};
  auto epoch = partition ? partition->leader_epoch : no_leader_epoch;
  auto is_same = route.leader == now && route.epoch == epoch;
  route.leader = now;
  route.epoch = epoch;
  if (!is_same)
    core_->leader_changed(which, leader != nullptr, epoch);
}

/// One that a leader has named is read as long as it can be reached and is in sync.
void consumer_state::follow_replica(lane_id which) {
  auto& reader = core_->reader(which);
  auto replica = reader.replica();
  if (!replica)
    return;
  auto* partition = view_->image->find_partition({routes_[which].topic, reader.partition()});
  auto is_in_sync =
      partition && std::find(partition->isr.begin(), partition->isr.end(), *replica) != partition->isr.end();
  if (!is_in_sync || !view_->readers.contains(*replica))
    core_->replica_lost(which, now_ms());
}

const partition_actor* consumer_state::leader_of(lane_id which) const {
  return view_->find(routes_[which].topic, core_->reader(which).partition().value());
}

void consumer_state::on_fetched(fetch_reply& reply) {
  auto lane = reply.tag.part;
  core_->take(lane,
              partition_reader::fetch_answer{reply.tag.request,
                                             {reply.code, std::move(reply.message)},
                                             remote::readable_end(reply, reads_committed()),
                                             std::move(reply.batches),
                                             reply.size_bytes,
                                             reply.diverging_epoch,
                                             reply.diverging_end,
                                             reply.nearest,
                                             std::move(reply.aborted)},
              now_ms());
  if (reply.nearest && lane < routes_.size())
    follow_replica(lane);
  step();
}

void consumer_state::on_woken(const fetch_wakeup& wakeup) {
  core_->woken(wakeup.tag.part, wakeup.tag.request);
  step();
}

void consumer_state::on_offset(const list_offset_reply& reply) {
  core_->take(reply.tag.part,
              partition_reader::offset_answer{reply.tag.request, {reply.code, {}}, reply.found, reply.epoch}, now_ms());
  step();
}

/// Why nothing may be coming; empty: nothing stands in the way.
std::string consumer_state::hindrance() const {
  if (view_->image->version().value() == 0)
    return "no node of the cluster has answered";
  for (std::size_t i = 0; i < added_.size(); ++i) {
    auto& wanted = options_.assignments[i];
    if (added_[i] == 0)
      return view_->image->find_topic(wanted.topic)
                 ? "topic '" + wanted.topic + "' has no partition " + std::to_string(wanted.partition.value())
                 : "there is no topic '" + wanted.topic + "'";
  }
  for (lane_id i = 0; i < core_->lanes(); ++i)
    if (auto why = core_->reader(i).hindrance(); !why.empty())
      return "partition " + std::to_string(core_->reader(i).partition().value()) + " of topic '"
             + core_->reader(i).topic() + "' cannot be read: " + std::string{why};
  return {};
}

/// What passes is not worth a word: only what was so the last time, too, and that once.
void consumer_state::review() {
  auto now = hindrance();
  if (now != hindrance_ || now.empty())
    told_hindrance_ = false;
  else if (!std::exchange(told_hindrance_, true))
    spdlog::warn("consumer: {}; still retrying", now);
  hindrance_ = std::move(now);
  self_->delayed_send(self_, next_review_delay(now_ms()), consumer_review{});
}

// --- effects ---

void consumer_state::step() {
  if (group_)
    group_->advance();
  core_->advance(now_ms());
  send_questions();
  hand_out();
  set_alarm();
}

void consumer_state::send_questions() {
  for (auto& order : core_->take_offset_orders())
    if (auto* leader = leader_of(order.lane))
      self_->send(*leader, list_offset_request{{order.number, order.lane},
                                               order.timestamp,
                                               core_->reader(order.lane).current_epoch(),
                                               self_,
                                               reads_committed()});
  auto orders = core_->take_fetch_orders();
  disk_allowance from_disk; // each fetch may return one batch that is far larger than was asked for
  if (orders.size() > 1)
    from_disk = std::make_shared<std::atomic<std::int64_t>>(static_cast<std::int64_t>(options_.buffer_memory_bytes));
  for (auto& order : orders)
    ask_for_records(order, from_disk);
}

void consumer_state::ask_for_records(const consumer_core::fetch_order& order, const disk_allowance& from_disk) {
  auto& reader = core_->reader(order.lane);
  auto& plan = order.plan;
  fetch_request request{{order.number, order.lane}, plan.from, reader.current_epoch(),   plan.max_bytes, true,
                        plan.wake_below_bytes,      self_,     plan.replica.has_value(), plan.last_epoch};
  request.from_disk = from_disk;
  request.read_committed = reads_committed();
  if (plan.says_rack)
    request.client_rack = options_.client_rack;
  auto replica = plan.replica ? view_->readers.find(*plan.replica) : view_->readers.end();
  if (replica != view_->readers.end())
    self_->send(replica->second,
                replica_fetch{reader.topic(), {routes_[order.lane].topic, reader.partition()}, std::move(request)});
  else if (auto* leader = leader_of(order.lane))
    self_->send(*leader, std::move(request));
}

void consumer_state::hand_out() {
  for (auto& item : core_->take_deliveries())
    if (auto* batch = std::get_if<handout>(&item)) {
      if (group_)
        group_->handed(batch->records);
      self_->send(handler_, handed_batch{batch->id, std::move(batch->records), batch->again, self_});
    } else {
      self_->send(handler_, std::move(std::get<partition_notice>(item)));
    }
}

void consumer_state::set_alarm() { timer_.set(core_->due_at_ms()); }

void consumer_state::on_alarm() {
  if (handler_ && core_->handler_is_overdue(now_ms()))
    supervisor_.kill(handler_id_, "no batch was acknowledged within max_poll_interval_ms");
  step();
}

consumer_internal::behavior_type consumer(consumer_internal::stateful_pointer<consumer_state> self,
                                          const cluster_access& cluster, const consumer_options& options,
                                          const handler_factory& make_handler) {
  self->state.start(cluster, options, make_handler);
  return self->state.behavior();
}

consumer_internal::behavior_type consumer_state::behavior() {
  self_->set_down_handler([this](caf::down_msg& down) { on_down(down); });
  self_->set_exit_handler([this](caf::exit_msg& message) { stop(message.reason); });
  return {
      [this](const client::batch_done& m) { batch_done(m); },
      [this](const pause_partition& m) { pause(m.topic, m.partition, true); },
      [this](const resume_partition& m) { pause(m.topic, m.partition, false); },
      [this](const seek_partition& m) { seek(m); },
      [this](const get_position& m) { return position(m); },
      [this](const close_consumer& m) { return close(m); },
      [this](const view_update& m) { on_view(m); },
      [](const append_reply&) {},
      [this](fetch_reply& m) { on_fetched(m); },
      [this](const fetch_wakeup& m) { on_woken(m); },
      [this](const list_offset_reply& m) { on_offset(m); },
      [](const epoch_end_reply&) {},
      [this](consumer_overdue) { end(); },
      [this](consumer_review) { review(); },
      [this](consumer_rest m) {
        core_->rest_until(now_ms() + m.duration_ms);
        step();
      },
      [this](partitions_assigned& m) {
        group_->on_assigned(std::move(m));
        step();
      },
      [this](partitions_revoked& m) {
        group_->on_revoked(std::move(m));
        step();
      },
      [this](const group_failed& m) { group_->on_failed(m); },
      [this](rebalance_done& m) {
        group_->on_done(std::move(m));
        step();
      },
      [this](request_rebalance& m) { self_->send(member_, std::move(m)); },
      [this](commit_offsets& m) { return self_->delegate(member_, std::move(m)); },
      [this](fetch_committed& m) { return self_->delegate(member_, std::move(m)); },
  };
}

result<consumer_actor> spawn_consumer(caf::actor_system& system, const cluster_access& cluster,
                                      consumer_options options, handler_factory make_handler) {
  if (auto good = check(options); !good)
    return fail(std::move(good));
  if (!make_handler)
    return fail(errc::invalid_argument, "make_handler: must not be empty");
  return system.spawn(consumer, cluster, options, make_handler);
}

result<group_consumer_actor> detail::spawn_group_consumer(caf::actor_system& system, const cluster_access& cluster,
                                                          group_consumer_options options, handler_factory make_handler,
                                                          bool handles_notices) {
  option_check all;
  auto reading = options.consumer;
  if (!std::exchange(reading.assignments, {{"from-the-group"}}).empty())
    all.add(fail(errc::invalid_argument, "assignments: must be empty, because the group assigns the partitions"));
  all.add(check(reading));
  all.add(check(options.group));
  all.add(in_range("auto_commit_interval_ms", options.auto_commit_interval_ms, 1, day_ms));
  if (!make_handler)
    all.add(fail(errc::invalid_argument, "make_handler: must not be empty"));
  if (auto good = all.outcome(); !good)
    return fail(std::move(good));
  return system.spawn([=](consumer_internal::stateful_pointer<consumer_state> self) {
    self->state.start_in_group(cluster, options, make_handler, handles_notices);
    return self->state.behavior();
  });
}

} // namespace troupe::client
