// The actor around a fetch_core.
#include "actors/interface/controller_messages.hpp"
#include "actors/interface/mirror_messages.hpp"
#include "actors/mirror/cluster_requests.hpp"
#include "actors/scheduler/deadline_timer.hpp"
#include "runtime/mirror/fault_text.hpp"
#include "runtime/mirror/fetch_core.hpp"

#include <spdlog/spdlog.h>

namespace troupe::mirror {

namespace {

constexpr std::int64_t fetcher_report_interval_ms = 250;
constexpr std::size_t mirror_commits_per_request = 1'024;
constexpr client::request_options source_fetch_options{30'000};
constexpr client::request_options source_lookup_options{5'000};

class link_fetcher final : public caf::event_based_actor {
public:
  link_fetcher(caf::actor_config& config, link_environment environment, std::string link)
      : caf::event_based_actor(config), environment_(std::move(environment)), link_(std::move(link)),
        core_({link_, environment_.self, environment_.defaults, environment_.memory_bytes}) {}

  const char* name() const override { return "link_fetcher"; }

  caf::behavior make_behavior() override {
    source_.emplace(address(), environment_);
    send(environment_.views, view_subscription{caf::actor_cast<view_subscriber>(this)});
    return {
        [this](mirror_reply& m) { carry_out(core_.on_log(m.partition, m.round, m.code, std::move(m.log), now())); },
        [this](const fetch_reply& m) { carry_out(core_.on_read(m.tag.request, m.code, m.batches, now())); },
        [](posted_job& m) { m.run(); },
        [this](const view_update& m) { on_view(m.view); },
        [this](const controller_reply&) {
          awaits_controller_ = false;
          ask_controller();
        },
    };
  }

  void on_exit() override {
    environment_.board->set_partitions(link_, {});
    source_.reset();
    view_.reset();
    environment_ = {};
  }

private:
  instant now() const { return {environment_.clock->monotonic_ns() / ns_per_ms, environment_.clock->wall()}; }

  void on_view(view_ptr view) {
    view_ = std::move(view);
    if (const auto* link = view_->image->find_link(link_))
      source_->set_source(link->settings);
    carry_out(core_.on_image(*view_->image, now()));
    if (!core_.due_ms())
      environment_.board->set_partitions(link_, {});
  }

  void on_timer() {
    carry_out(core_.tick(now()));
    if (auto now_ms = now().ms; now_ms >= report_at_ms_) {
      report_at_ms_ = now_ms + fetcher_report_interval_ms;
      environment_.board->set_partitions(link_, core_.reports(now_ms));
    }
  }

  void carry_out(fetch_effects effects) {
    for (auto& [name, round, epoch, write] : effects.writes)
      if (const auto* partition = view_->find(name.topic, name.partition.value()))
        send(caf::actor_cast<mirror_target>(*partition),
             mirror_request{round, epoch, std::move(write), caf::actor_cast<mirror_client>(this)});
    for (const auto& [name, round, epoch, from] : effects.reads)
      if (const auto* partition = view_->find(name.topic, name.partition.value()))
        send(*partition, fetch_request{.tag = {round},
                                       .from = from,
                                       .current_epoch = epoch,
                                       .max_bytes = limits::mib,
                                       .at_least_one = true,
                                       .reply_to = caf::actor_cast<partition_client>(this),
                                       .is_counted = false});
    for (auto& [node, request] : effects.fetches)
      source_->ask<wire::fetch_response>(
          client::destination::broker(node), std::move(request), source_fetch_options,
          [this, from = node](const auto& response) { carry_out(core_.on_fetch(from, response, now())); });
    for (auto& [node, request] : effects.lookups)
      source_->ask<wire::list_offsets_response>(
          client::destination::broker(node), std::move(request), source_lookup_options,
          [this, from = node](const auto& response) { carry_out(core_.on_lookup(from, response, now())); });
    if (effects.metadata)
      source_->ask<wire::metadata_response>({}, std::move(*effects.metadata), source_lookup_options,
                                            [this](const auto& response) {
                                              if (response)
                                                source_->learn_brokers(*response);
                                              carry_out(core_.on_metadata(response, now()));
                                            });
    for (auto& commit : effects.commits) {
      const topic_partition name{commit.topic, commit.partition};
      log_failure(name, commit.progress.failure);
      commits_.insert_or_assign(name, std::move(commit));
    }
    ask_controller();
    timer_.set(core_.due_ms());
  }

  void log_failure(const topic_partition& name, const metadata::mirror_failure& failure) {
    if (const auto* topic = view_->image->find_topic(name.topic);
        failure && topic && !topic->find_partition(name.partition)->mirror->failure && !commits_.contains(name))
      spdlog::error("link_fetcher: link {}: mirror {}-{} has failed: {}", link_, topic->name, name.partition.value(),
                    explain(failure));
  }

  /// One request at a time, so that a busy link writes fewer and larger entries to the metadata log.
  void ask_controller() {
    if (awaits_controller_ || commits_.empty())
      return;
    metadata::commit_mirrors request{environment_.self};
    while (!commits_.empty() && request.commits.size() < mirror_commits_per_request)
      request.commits.push_back(std::move(commits_.extract(commits_.begin()).mapped()));
    awaits_controller_ = true;
    send(environment_.controller, controller_request{{}, std::move(request), caf::actor_cast<controller_client>(this)});
  }

  link_environment environment_;
  std::string link_;
  fetch_core core_;
  std::optional<cluster_requests> source_;
  view_ptr view_;
  std::map<topic_partition, metadata::mirror_commit> commits_;
  bool awaits_controller_ = false;
  std::int64_t report_at_ms_ = 0;
  deadline_timer timer_{this, [this] { on_timer(); },
                        [clock = environment_.clock] { return clock->monotonic_ns() / ns_per_ms; }};
};

} // namespace

caf::actor spawn_link_fetcher(caf::actor_system& system, link_environment environment, std::string link) {
  return system.spawn<link_fetcher>(std::move(environment), std::move(link));
}

} // namespace troupe::mirror
