#include "actors/worker/placement/standbys.hpp"

#include "actors/supervision/tree.hpp"
#include "actors/worker/any_thread/state_actor.hpp"
#include "runtime/base/text.hpp"

namespace troupe::worker {

namespace {

struct standby_settings {
  std::shared_ptr<const placed_settings> actor;
  std::int32_t instance = 0;
  std::shared_ptr<restorer> copy;
  status_entry status;
  caf::actor parent;
};

class actor_standby {
public:
  static constexpr const char* name = "actor_standby";

  actor_standby(caf::event_based_actor* self, standby_settings settings)
      : self_(self), settings_(std::move(settings)) {}

  caf::behavior start() {
    auto reader = settings_.copy->open().and_then(
        [this](const client::assignment& from) { return spawn_reader(self_, *settings_.actor->cluster, {from}); });
    if (check(reader.transform([](const auto&) {})))
      link_to_reader(self_, *reader);
    return {
        [this](const client::handed_batch& batch) {
          if (check(settings_.copy->on_batch(batch.records)))
            self_->send(batch.from, client::batch_done{batch.id});
        },
        [this](const client::partition_notice& notice) {
          if (check(settings_.copy->on_notice(notice))
              && notice.what == client::partition_notice::kind::end_of_partition && !std::exchange(is_warm_, true)) {
            self_->send(settings_.parent, standby_warm{settings_.instance});
          }
        },
    };
  }

private:
  bool check(const result<void>& outcome) {
    if (!outcome) {
      settings_.status->update([&](instance_status& status) { status.last_error = printable(outcome.error().detail); });
      self_->quit(caf::make_error(caf::sec::runtime_error, outcome.error().detail));
    }
    return outcome.has_value();
  }

  caf::event_based_actor* self_;
  standby_settings settings_;
  bool is_warm_ = false;
};

} // namespace

void standbys::keep(const std::set<std::int32_t>& instances, topic_id changelog) {
  for (auto next = copies_.begin(); next != copies_.end();)
    if (const auto& [instance, one] = *next++; !instances.contains(instance) || one.changelog != changelog)
      take(instance);
  for (auto instance : instances)
    if (!copies_.contains(instance))
      add(instance, changelog);
}

void standbys::add(std::int32_t instance, topic_id changelog) {
  const auto& name = actor_->definition.name;
  auto& one =
      copies_[instance] = {changelog, actor_->standby_statuses->add({name, instance, instance_state::restoring})};
  auto spawn = [this, instance, &one]() -> result<caf::actor> {
    one.copy = std::make_shared<restorer>(actor_, instance, one.changelog);
    one.running = spawn_state_to_block<actor_standby>(
        self_->system(), actor_->blocks_on_disk(instance),
        standby_settings{actor_, instance, one.copy, one.status, caf::actor{self_}});
    return one.running;
  };
  auto on_failure = [this, &one](const std::string&) {
    one.running = nullptr;
    one.copy = nullptr;
    one.status->set_state(instance_state::restoring);
    on_change_();
  };
  one.id = children_.add(supervision::tree::actor_standby, {name + "-" + std::to_string(instance), spawn, on_failure});
}

std::shared_ptr<restorer> standbys::take(std::int32_t instance) {
  auto found = copies_.extract(instance);
  if (!found)
    return nullptr;
  children_.remove(found.mapped().id);
  return found.mapped().copy;
}

void standbys::on(const standby_warm& notice) {
  auto found = copies_.find(notice.instance);
  if (found == copies_.end() || self_->current_sender() != found->second.running)
    return;
  found->second.status->update([](instance_status& status) {
    status.state = instance_state::running;
    status.last_error.clear();
  });
  on_change_();
}

standby_list standbys::list() const {
  standby_list all;
  for (const auto& [instance, one] : copies_)
    (one.status->get().state == instance_state::running ? all.warm : all.cold).insert(instance);
  return all;
}

} // namespace troupe::worker
