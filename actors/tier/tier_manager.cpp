#include "actors/tier/tier_manager.hpp"

#include "actors/interface/controller_messages.hpp"
#include "actors/scheduler/deadline_timer.hpp"
#include "actors/tier/actor_store.hpp"
#include "runtime/tier/cluster_keeper.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

constexpr std::size_t commits_per_request = 2'048;
/// The lease and the reports of the partitions change without a message.
constexpr std::int64_t tier_poll_ms = 1'000;

class tier_manager final : public caf::event_based_actor {
public:
  tier_manager(caf::actor_config& config, tier_manager_settings settings)
      : caf::event_based_actor(config), settings_(std::move(settings)) {}

  const char* name() const override { return "tier_manager"; }

  caf::behavior make_behavior() override {
    auto& resources = *settings_.resources;
    problem_ = resources.board->current_problems().cluster; // the board outlives this actor
    store_.emplace(*resources.store, address(), [this] { advance(); });
    ports_.emplace(tier::tier_ports{*store_, *settings_.clock, resources.options, *resources.board});
    keeper_.emplace(*ports_, settings_.self, [this](const topic_id& topic) { purged_.push_back(topic); });
    send(settings_.cache, metadata_subscription{caf::actor_cast<metadata_subscriber>(this)});
    return {
        [this](metadata::tier_commit& m) {
          const topic_partition name{m.topic, m.partition};
          commits_.insert_or_assign(name, std::move(m));
          ask_controller();
        },
        [this](const metadata::commit_local_starts::item& m) {
          local_starts_.insert_or_assign({m.topic, m.partition}, m);
          ask_controller();
        },
        [this](metadata::commit_borrowings::item& m) {
          const topic_partition name{m.topic, m.partition};
          borrowings_.insert_or_assign(name, std::move(m));
          ask_controller();
        },
        [this](const metadata_update& m) { on_metadata(m); },
        [this](const controller_reply&) {
          --unanswered_;
          ask_controller();
        },
        [](const posted_job& m) { m.run(); },
    };
  }

  void on_exit() override {
    keeper_.reset();
    store_.reset();
    settings_ = {};
  }

private:
  void on_metadata(const metadata_update& update) {
    const auto* self = update.image->find_broker(settings_.self);
    if (!self || update.image->version() < settings_.plays_from)
      return;
    epoch_ = self->epoch;
    auto is_detached = update.image->store_ownership().is_detached();
    settings_.resources->board->is_detached.set(is_detached ? 1 : 0);
    may_detach_ = !is_detached;
    keeper_->update(update.image, *update.delta);
    advance();
  }

  void advance() {
    auto is_current = !settings_.lease || settings_.lease->holds(settings_.clock->monotonic_ns());
    keeper_->advance(is_current);
    settings_.resources->is_store_shared = keeper_->is_store_shared();
    settings_.resources->may_upload = keeper_->may_upload();
    settings_.resources->may_remove_until_ms = keeper_->may_remove_until_ms();
    if (auto problem = keeper_->problem(); problem != problem_) {
      if (problem.empty())
        spdlog::info("tier_manager: the object store works again");
      else if (problem_.empty() && !problem.empty())
        spdlog::error("tier_manager: {}", problem);
      problem_ = problem;
      settings_.resources->board->set_problem(&tier::tier_board::problems::cluster, std::move(problem));
    }
    timer_.set(std::min(keeper_->due_ms(), timer_.now_ms() + tier_poll_ms));
    ask_controller();
  }

  /// Each request becomes an entry of the metadata log, so a busy cluster gets fewer and larger ones.
  void ask_controller() {
    if (!epoch_ || unanswered_ > 0)
      return;
    if (auto report = store_report())
      ask(std::move(*report));
    metadata::commit_local_starts starts{settings_.self, *epoch_};
    for (; !local_starts_.empty() && starts.starts.size() < commits_per_request;
         local_starts_.erase(local_starts_.begin()))
      starts.starts.push_back(local_starts_.begin()->second);
    if (!starts.starts.empty())
      ask(std::move(starts));
    ask_to_record_borrowings();
    if (commits_.empty() && purged_.empty())
      return;
    metadata::commit_tiers request{settings_.self, *epoch_, {}, std::exchange(purged_, {})};
    for (auto next = commits_.upper_bound(last_sent_);
         !commits_.empty() && request.commits.size() < commits_per_request; next = commits_.erase(next)) {
      if (next == commits_.end())
        next = commits_.begin();
      last_sent_ = next->first;
      request.commits.push_back(std::move(next->second));
    }
    ask(std::move(request));
  }

  void ask_to_record_borrowings() {
    if (auto surveyed = keeper_->take_borrowings()) {
      surveyed->node = settings_.self;
      surveyed->epoch = *epoch_;
      ask(std::move(*surveyed));
    }
    metadata::commit_borrowings request{settings_.self, *epoch_};
    while (!borrowings_.empty() && request.items.size() < commits_per_request)
      request.items.push_back(std::move(borrowings_.extract(borrowings_.begin()).mapped()));
    if (!request.items.empty())
      ask(std::move(request));
  }

  std::optional<metadata::report_store> store_report() {
    auto report = keeper_->take_report();
    for (const auto& [name, at] : settings_.resources->board->take_undecided())
      if (may_detach_ && (report ? *report : report.emplace()).heads.size() < commits_per_request)
        report->heads.push_back({name.topic, name.partition, at.first, at.second});
    return report;
  }

  void ask(metadata::command request) {
    ++unanswered_;
    send(settings_.controller, controller_request{{}, std::move(request), caf::actor_cast<controller_client>(this)});
  }

  tier_manager_settings settings_;
  std::optional<actor_store> store_;
  std::optional<tier::tier_ports> ports_;
  std::optional<tier::cluster_keeper> keeper_;
  std::optional<metadata::broker_epoch> epoch_;
  std::map<topic_partition, metadata::tier_commit> commits_;
  std::map<topic_partition, metadata::commit_local_starts::item> local_starts_;
  std::map<topic_partition, metadata::commit_borrowings::item> borrowings_;
  topic_partition last_sent_;
  std::vector<topic_id> purged_;
  int unanswered_ = 0;
  bool may_detach_ = false;
  std::string problem_;
  deadline_timer timer_{this, [this] { advance(); },
                        [clock = settings_.clock] { return clock->monotonic_ns() / ns_per_ms; }};
};

} // namespace

caf::actor spawn_tier_manager(caf::actor_system& system, tier_manager_settings settings) {
  return system.spawn<tier_manager>(std::move(settings));
}

} // namespace troupe
