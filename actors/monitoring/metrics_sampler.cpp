#include "actors/monitoring/metrics_sampler.hpp"

#include "actors/remote/cluster_connection.hpp"
#include "actors/supervision/supervisor.hpp"
#include "actors/worker/any_thread/actor_request.hpp"
#include "actors/worker/any_thread/state_actor.hpp"
#include "runtime/monitoring/lag_round.hpp"

#include <spdlog/spdlog.h>

namespace troupe::monitoring {

namespace {

constexpr std::int64_t sample_request_timeout_ms = 10'000;

class sampler_state {
public:
  static inline const char* name = "metrics_sampler";

  sampler_state(caf::event_based_actor* self, sampler_settings settings)
      : self_(self), settings_(std::move(settings)) {}

  caf::behavior start() {
    self_->send(settings_.cache, metadata_subscription{caf::actor_cast<metadata_subscriber>(self_)});
    if (settings_.groups)
      publish({.taken_ms = settings_.clock->wall().value()});
    return {[this](const metadata_update& update) { on_metadata(update); }};
  }

private:
  void on_metadata(const metadata_update& update) {
    if (settings_.is_ready())
      settings_.isr->count(settings_.self, *image_, *update.image, *update.delta);
    if (update.delta->everything || update.delta->actors)
      settings_.actors->define(update.image->actors());
    image_ = update.image;
  }

  template <class Response, class Request, class Done>
  void ask(node_id broker, Request request, Done done) {
    client::request_options options{.timeout_ms = sample_request_timeout_ms};
    if (Request::api == wire::api_key::offset_fetch)
      options.max_version = lag_round::offset_fetch_version;
    worker::request_in<Response>(self_, connection_->access(), client::destination::broker(broker), std::move(request),
                                 options, std::move(done));
  }

  void list_groups() {
    if (!settings_.is_ready() || !settings_.has_groups())
      return publish({.taken_ms = settings_.clock->wall().value()});
    auto principal = security::principal::internal();
    principal.is_console = true; // not client traffic
    connection_ = remote::connect_in_node(self_->system(), settings_.native_listener, principal);
    ask<wire::list_groups_response>(settings_.self, wire::list_groups_request{}, [this](const auto& listed) {
      if (!listed || listed->error_code != 0)
        return skip(listed ? "a coordinator is loading" : listed.error().message());
      round_.emplace(*listed);
      fetch_commits();
    });
  }

  void fetch_commits() {
    auto next = [this](const auto& response) {
      if (!response)
        return skip(response.error().message());
      round_->add(*response);
      fetch_commits();
    };
    if (auto commits = round_->next_offset_fetch())
      ask<wire::offset_fetch_response>(settings_.self, std::move(*commits), next);
    else if (auto shares = round_->next_share_query())
      ask<wire::describe_share_group_offsets_response>(settings_.self, std::move(*shares), next);
    else
      fetch_start_offsets();
  }

  void fetch_start_offsets() {
    ask_leaders(
        round_->start_offset_requests(*image_), [this](const auto& starts) { round_->add_starts(starts); },
        [this] { fetch_end_offsets(); });
  }

  void fetch_end_offsets() {
    ask_leaders(
        round_->end_offset_requests(*image_), [this](const auto& ends) { round_->add(ends); },
        [this] { publish(std::move(*round_).finish(settings_.clock->wall())); });
  }

  void ask_leaders(std::map<node_id, wire::list_offsets_request> requests,
                   const std::function<void(const wire::list_offsets_response&)>& take,
                   const std::function<void()>& then) {
    awaited_leaders_ = requests.size();
    if (requests.empty())
      return then();
    for (auto& [leader, request] : requests)
      ask<wire::list_offsets_response>(leader, std::move(request), [this, take, then](const auto& response) {
        if (response)
          take(*response);
        if (--awaited_leaders_ == 0)
          then();
      });
  }

  void publish(metrics::group_samples samples) {
    settings_.groups->publish(std::move(samples), settings_.groups_max);
    end_round();
  }

  /// The previous sample stays, and its timestamp shows its age.
  void skip(const std::string& cause) {
    spdlog::debug("metrics_sampler: cannot sample the groups: {}", cause);
    end_round();
  }

  void end_round() {
    round_.reset();
    connection_.reset();
    supervision::run_after(self_, settings_.interval, [this] { list_groups(); });
  }

  caf::event_based_actor* self_;
  sampler_settings settings_;
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  std::optional<remote::cluster_connection> connection_;
  std::optional<lag_round> round_;
  std::size_t awaited_leaders_ = 0;
};

} // namespace

caf::actor spawn_metrics_sampler(caf::actor_system& system, sampler_settings settings) {
  return worker::spawn_state<sampler_state>(system, std::move(settings));
}

} // namespace troupe::monitoring
