#include "actors/supervision/supervisor.hpp"

#include "actors/scheduler/actor_callback.hpp"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

namespace troupe::supervision {

void run_after(caf::scheduled_actor* self, std::chrono::milliseconds delay, std::function<void()> action) {
  actor_callback callback{self, caf::behavior{[action = std::move(action)](caf::tick_atom) { action(); }}};
  callback.call_after(delay, caf::tick_atom_v);
}

std::string supervisor::child::label() const {
  return std::string{spec->name} + (options.instance.empty() ? "" : " ") + options.instance;
}

restart_policy supervisor::child::failed(std::int64_t now_ms) {
  std::erase_if(failures_ms, [&](auto then_ms) { return now_ms - then_ms >= spec->intensity.period_ms; });
  failures_ms.push_back(now_ms);
  return failures_ms.size() > spec->intensity.restarts_max ? restart_policy::escalate : spec->policy;
}

child_id supervisor::add(const child_spec& spec, child_options options, const caf::actor& running) {
  auto id = ++last_id_;
  auto& added = children_[id] = child{&spec, std::move(options)};
  if (log_ && spec.type != child_type::dynamic)
    log_->started(name_, added.label());
  attach(id, running ? running : spawn(id));
  return id;
}

caf::actor supervisor::spawn(child_id id) {
  auto started = children_.at(id).options.start();
  if (!started)
    on_terminated(id, started.error().detail);
  return started.value_or(caf::actor{});
}

/// Replaces the child's actor; null for none.
void supervisor::attach(child_id id, const caf::actor& actor) {
  auto found = children_.find(id);
  if (found == children_.end())
    return;
  if (auto before = std::exchange(found->second.actor, actor))
    running_.erase(before.address());
  if (actor) {
    running_[actor.address()] = id;
    parent_->monitor(actor);
  }
}

void supervisor::restarted(child_id id, const caf::actor& actor) {
  attach(id, actor);
  if (log_)
    log_->restarted(name_, children_.at(id).label());
}

caf::strong_actor_ptr supervisor::find(std::string_view label) const {
  for (const auto& [id, one] : children_)
    if (one.label() == label)
      return caf::actor_cast<caf::strong_actor_ptr>(one.actor);
  return nullptr;
}

// --- failures ---

bool supervisor::on_down(const caf::down_msg& down) {
  auto found = running_.find(down.source);
  if (found == running_.end())
    return false;
  on_terminated(found->second, parent_->system().render(down.reason));
  return true;
}

void supervisor::kill(child_id id, const std::string& why) {
  auto& actor = children_.at(id).actor;
  parent_->demonitor(actor);
  parent_->send_exit(actor, caf::exit_reason::kill);
  on_terminated(id, why);
}

void supervisor::on_terminated(child_id id, const std::string& why) {
  if (stop_.covers(children_.at(id))) {
    forget(id);
    stop_next_stage();
    return;
  }
  attach(id, {});
  if (auto on_failure = children_.at(id).options.on_failure) // a copy, because it may remove the child
    on_failure(why);
  if (children_.contains(id))
    apply_policy(id, why);
}

void supervisor::apply_policy(child_id id, const std::string& why) {
  auto& one = children_.at(id);
  auto label = one.label();
  auto now_ms = parent_->clock().now().time_since_epoch() / std::chrono::milliseconds{1};
  auto policy = one.failed(now_ms);
  std::int64_t delay_ms = -1;
  if (policy == restart_policy::restart)
    delay_ms = one.options.backoff_ms ? one.options.backoff_ms() : one.backoff.died(now_ms);
  if (log_)
    log_->ended(name_, label, why, delay_ms);
  if (policy == restart_policy::restart) {
    spdlog::error("{}: {} failed ({}): restarting it in {} ms", name_, label, why, delay_ms);
    run_after(parent_, std::chrono::milliseconds{delay_ms}, [this, id] {
      if (auto actor = children_.contains(id) ? spawn(id) : caf::actor{})
        restarted(id, actor);
    });
    return;
  }
  spdlog::error("{}: {} failed ({}){}", name_, label, why, policy == one.spec->policy ? "" : ": too many restarts");
  if (one.spec->type == child_type::dynamic || policy == restart_policy::temporary)
    forget(id);
  else
    children_.erase(id); // the log shows it as waiting until it is added again
  if (policy == restart_policy::temporary)
    return;
  if (escalate_)
    escalate_(policy, label + " ended: " + why);
  else
    parent_->quit(caf::make_error(caf::sec::runtime_error, label + " ended: " + why));
}

// --- stopping ---

void supervisor::ask_to_stop(const child& one) {
  if (one.actor && one.options.stop)
    one.options.stop(one.actor);
  else
    parent_->send_exit(one.actor, caf::exit_reason::user_shutdown);
}

void supervisor::forget(child_id id) {
  attach(id, {});
  auto gone = children_.extract(id);
  if (gone.mapped().is_stopping)
    --stopping_;
  if (log_)
    log_->stopped(name_, gone.mapped().label());
}

void supervisor::remove(child_id id) {
  if (auto found = children_.find(id); found != children_.end() && !found->second.is_stopping) {
    ask_to_stop(found->second);
    forget(id);
  }
}

void supervisor::stop(std::chrono::milliseconds timeout, std::function<void()> done, int last_stage) {
  stop_ = {timeout, std::move(done), last_stage};
  for (auto next = children_.begin(); next != children_.end();)
    if (auto& [id, one] = *next++; !one.actor && stop_.covers(one))
      forget(id);
  stop_next_stage();
}

void supervisor::stop_next_stage() {
  if (stopping_ > 0)
    return;
  auto stage = -1;
  for (auto& [id, one] : children_)
    stage = std::max(stage, one.spec->stage);
  if (stage < stop_.last_stage) {
    std::exchange(stop_, {}).done();
    return;
  }
  for (auto& [id, one] : children_)
    if (one.spec->stage == stage) {
      one.is_stopping = true;
      ++stopping_;
      ask_to_stop(one);
    }
  run_after(parent_, stop_.timeout, [this, stage, last_id = last_id_] {
    for (auto& [id, one] : children_)
      if (id <= last_id && one.spec->stage == stage && one.spec->type != child_type::subtree) {
        spdlog::error("{}: {} did not stop within {} ms: killing it", name_, one.label(), stop_.timeout.count());
        parent_->send_exit(one.actor, caf::exit_reason::kill);
      }
  });
}

void supervisor::abandon() {
  stop_ = {};
  while (!children_.empty()) {
    auto& [id, one] = *children_.begin();
    if (one.actor) {
      parent_->demonitor(one.actor);
      // Anonymous, because a parent that is being destroyed cannot be a sender.
      caf::anon_send(one.actor, caf::exit_msg{parent_->address(), caf::exit_reason::user_shutdown});
    }
    forget(id);
  }
}

} // namespace troupe::supervision
