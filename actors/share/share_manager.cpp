#include "actors/share/share_manager.hpp"

#include "actors/share/acquisition_actor.hpp"
#include "actors/supervision/supervisor.hpp"
#include "actors/supervision/tree.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/text.hpp"

namespace troupe {

namespace {

constexpr std::size_t share_partitions_max = 100'000;
/// For the batches that all share-partitions keep decompressed.
constexpr std::int64_t kept_batches_max_bytes = 32 << 20;
constexpr std::chrono::seconds dead_letter_scan_interval{5};

class share_manager_state {
public:
  static inline const char* name = "share_manager";

  explicit share_manager_state(caf::event_based_actor* self) : self_(self) {}

  caf::behavior start(share_manager_settings settings) {
    settings_ = std::make_shared<share_manager_settings>(std::move(settings));
    settings_->metrics->partitions.set(0);
    router_.emplace(self_, *settings_);
    supervisor_.log_to(settings_->supervision);
    self_->set_down_handler([this](const caf::down_msg& down) { supervisor_.on_down(down); });
    caf::anon_send(settings_->partitions, view_subscription{caf::actor_cast<view_subscriber>(self_)});
    scan_dead_letters();
    return router_->behavior([this](share_request& m) { route(m); }, [this](share_stop_waiting& m) { route(m); },
                             [this](const acquisition_idle& m) { on(m); }, [this](const view_update& m) { on(m); });
  }

private:
  struct child {
    caf::actor actor;
    supervision::child_id id = 0;
    partition_actor log;
    leader_epoch epoch;
    std::uint64_t requests = 0;
  };
  using child_map = std::map<share_partition_name, child>;

  const partition_actor* log_of(const topic_partition& one) const {
    return view_->find(one.topic, one.partition.value());
  }

  void scan_dead_letters() {
    router_->resume_dead_letters();
    supervision::run_after(self_, dead_letter_scan_interval, [this] { scan_dead_letters(); });
  }

  void route(share_request& request) {
    auto found = children_.find(request.of);
    if (found == children_.end()) {
      if ((!request.reply && !request.what.resumes) || !log_of(request.of.partition))
        return; // its promise replies not_leader
      if (children_.size() >= share_partitions_max) {
        if (request.reply)
          request.reply->keep({errc::policy_violation, {errc::invalid_record_state, {}}});
        return;
      }
      found = spawn(request.of);
    }
    ++found->second.requests;
    self_->send(found->second.actor, std::move(request));
  }

  void route(share_stop_waiting& message) {
    if (auto found = children_.find(message.of); found != children_.end())
      self_->send(found->second.actor, std::move(message));
  }

  child_map::iterator spawn(const share_partition_name& of) {
    const auto& image = view_->image;
    auto label = image->find_topic(of.partition.topic)->name + "-" + std::to_string(of.partition.partition.value())
                 + " for " + printable(of.group.substr(0, limits::topic_name_max_bytes));
    child one{{}, 0, *log_of(of.partition), image->find_partition(of.partition)->leader_epoch};
    one.actor =
        spawn_acquisition(self_->system(), {of, label, one.log, one.epoch, image, self_, settings_, allowance_});
    supervision::child_options options{label};
    options.on_failure = [this, of](const std::string&) { forget(children_.find(of)); };
    one.id = supervisor_.add(supervision::tree::share_partition, std::move(options), one.actor);
    settings_->metrics->partitions.set(std::ssize(children_) + 1);
    return children_.emplace(of, std::move(one)).first;
  }

  void forget(child_map::iterator which) {
    children_.erase(which);
    settings_->metrics->partitions.set(std::ssize(children_));
  }

  void stop(child_map::iterator which) {
    supervisor_.remove(which->second.id);
    forget(which);
  }

  void on(const acquisition_idle& message) {
    auto found = children_.find(message.of);
    if (found != children_.end() && found->second.actor.id() == self_->current_sender()->id()
        && found->second.requests == message.requests)
      stop(found);
  }

  void on(const view_update& update) {
    auto before = std::exchange(view_, update.view);
    router_->set_view(view_);
    if (view_->versions.is_same_as(before->versions))
      return;
    for (auto next = children_.begin(); next != children_.end();) {
      auto at = next++;
      const auto& [of, one] = *at;
      const auto* log = log_of(of.partition);
      if (log && *log == one.log && view_->image->find_partition(of.partition)->leader_epoch == one.epoch)
        self_->send(one.actor, update);
      else
        stop(at);
    }
  }

  caf::event_based_actor* self_;
  std::shared_ptr<const share_manager_settings> settings_;
  share::thinner_allowance allowance_ = std::make_shared<std::atomic<std::int64_t>>(kept_batches_max_bytes);
  view_ptr view_ = std::make_shared<broker_view>();
  std::optional<share_router> router_;
  child_map children_;
  supervision::supervisor supervisor_{self_, name};
};

caf::behavior share_manager(caf::stateful_actor<share_manager_state>* self, share_manager_settings settings) {
  return self->state.start(std::move(settings));
}

} // namespace

caf::actor spawn_share_manager(caf::actor_system& system, share_manager_settings settings) {
  return system.spawn(share_manager, std::move(settings));
}

} // namespace troupe
