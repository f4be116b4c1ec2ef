#include <troupe/cluster.hpp>

#include "actors/application/guarded.hpp"
#include "actors/application/registry_discovery.hpp"
#include "actors/application/subscriber.hpp"
#include "actors/worker/any_thread/state_actor.hpp"
#include "actors/worker/placement/placed_actor.hpp"
#include "runtime/base/option_check.hpp"
#include "runtime/metadata/configs/share_config.hpp"
#include "runtime/topology/actor_defaults.hpp"
#include "runtime/worker/failures/diagnostic.hpp"

#include <troupe/remote_cluster.hpp>
#include <troupe/share_types.hpp>

#include <csignal>
#include <iostream>
#include <thread>

namespace troupe {

namespace {

constexpr std::chrono::seconds job_stop_timeout{90};
constexpr std::chrono::milliseconds signal_poll_interval{50};
constexpr std::int64_t workers_stop_timeout_ms = 60'000;
constexpr int actors_end_within_ms = 3'000;

std::atomic<bool> got_stop_signal{false};

remote::remote_options options_for(std::string_view servers) {
  remote::remote_options options;
  options.servers.clear();
  caf::split(options.servers, caf::string_view{servers.data(), servers.size()}, ", ", caf::token_compress_on);
  return options;
}

result<actor_definition> definition_of(const queue_subscription& what) {
  option_check all;
  if (what.group.empty() || what.topics.empty())
    all.add(fail(errc::invalid_argument, "group, topics: a queue needs both"));
  all.add(client::check(client::share_options{what.group, what.topics}));
  if (std::ranges::count(what.topics, what.dead_letter_topic) > 0)
    all.add(fail(errc::invalid_argument, "dead_letter_topic: must not be one of the topics"));
  all.add(in_range("workers", what.workers, 1, metadata::find_actor_option("instances")->most));
  all.add(in_range("max_attempts", what.max_attempts, what.max_attempts == 0 ? 0 : 2, INT16_MAX));
  all.add(in_range("retry_for_ms", what.retry_for_ms, 1, INT64_MAX));
  all.add(in_range("handler_timeout_ms", what.handler_timeout_ms, 1, INT32_MAX));
  return all.outcome().transform([&] {
    actor_definition definition{.name = what.group,
                                .inputs = what.topics,
                                .max_restarts = what.max_restarts,
                                .dead_letter_topic = what.dead_letter_topic,
                                .handler_timeout_ms = what.handler_timeout_ms,
                                .mode = actor_mode::queue,
                                .instances = what.workers};
    if (what.max_attempts > 0)
      definition.max_attempts = what.max_attempts;
    else
      definition.retry_for_ms = what.retry_for_ms;
    return definition;
  });
}

struct remote_connection {
  remote::client_system_config config;
  caf::actor_system system{config};
  std::optional<remote::remote_cluster> gateway;

  /// Leaks the actor system if a handler never returns, because destroying it would wait forever.
  static void destroy(remote_connection* connection) {
    connection->gateway.reset();
    auto& actors = connection->system.registry();
    for (int waited_ms = 0; actors.running() > 0 && waited_ms < actors_end_within_ms; ++waited_ms)
      std::this_thread::sleep_for(std::chrono::milliseconds{1});
    if (actors.running() == 0)
      delete connection;
  }
};

} // namespace

struct detail::job_state {
  struct ending {
    bool has_ended = false;
    result<void> outcome;
  };

  explicit job_state(std::shared_ptr<const cluster_access> target) : access(std::move(target)) {}
  ~job_state() { std::ignore = stop(); }

  /// Keeps the first error.
  std::function<void(const error&)> error_sink() const {
    return [shared = end](const error& why) {
      shared->update([&](ending& now) {
        if (now.outcome)
          now.outcome = std::unexpected{why};
      });
    };
  }

  void watch(result<caf::actor> started) {
    if (!started)
      return end->update([&](ending& now) { now = {true, fail(std::move(started))}; });
    actor = *started;
    actor->attach_functor([shared = end, sink = error_sink(), &system = access->system()](const caf::error& reason) {
      if (reason)
        sink({errc::shutting_down, "the job has terminated: " + system.render(reason)});
      shared->update([](ending& now) { now.has_ended = true; });
    });
  }

  /// The actors get a copy of the access, because the last owner of a connection must not be one of its own actors.
  worker::placed_settings settings_for(const actor_definition& definition, handler_type handler,
                                       std::shared_ptr<registry_link> schemas) const {
    return {.definition = definition,
            .type = std::move(handler),
            .cluster = std::make_shared<cluster_access>(*access),
            .statuses = statuses,
            .has_own_threads = access->own_threads,
            .schemas = std::move(schemas)};
  }

  bool ends_within(std::chrono::milliseconds timeout) const {
    return end->wait(*access, timeout, [](const ending& now) { return now.has_ended; });
  }

  result<void> wait(std::chrono::milliseconds timeout) const {
    if (!ends_within(timeout))
      return fail(errc::timed_out, "the job has not ended within " + std::to_string(timeout.count()) + " ms");
    return end->update([](const ending& now) { return now.outcome; });
  }

  result<void> stop() const {
    worker::ask_to_finish(actor);
    auto outcome = wait(job_stop_timeout);
    caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
    return outcome;
  }

  std::shared_ptr<const cluster_access> access;
  std::shared_ptr<guarded<ending>> end = std::make_shared<guarded<ending>>();
  std::shared_ptr<worker::status_table> statuses = std::make_shared<worker::status_table>();
  caf::actor actor;
};

result<void> job::wait(std::chrono::milliseconds timeout) const { return state_->wait(timeout); }
result<void> job::stop() const { return state_->stop(); }

std::vector<instance_status> job::status() const {
  auto all = state_->statuses->list();
  for (auto& status : all)
    worker::reveal_record_text(status);
  return all;
}

result<void> job::run_until_signal() const {
  got_stop_signal = false;
  auto note = [](int) { got_stop_signal = true; };
  auto* on_interrupt = std::signal(SIGINT, note);
  auto* on_terminate = std::signal(SIGTERM, note);
  while (!got_stop_signal && !state_->ends_within(signal_poll_interval)) {
  }
  std::signal(SIGINT, on_interrupt); // so that a second signal ends the process
  std::signal(SIGTERM, on_terminate);
  return stop();
}

cluster::cluster(std::string_view servers) : cluster(options_for(servers)) {}

cluster::cluster(const remote::remote_options& options) : is_valid_(remote::check(options)) {
  const std::shared_ptr<remote_connection> connection{new remote_connection, remote_connection::destroy};
  access_ = {connection, &connection->gateway.emplace(connection->system, options).access()};
  connect(access_);
  schemas_ = detail::registry_named_by(access_, options.security);
}

cluster::cluster(const cluster_access& access) : access_(std::make_shared<cluster_access>(access)) { connect(access_); }

void cluster::use_schema_registry(schema_registry_options options) {
  const detail::registry_address address{.urls = std::move(options.urls),
                                         .properties_file = std::move(options.properties_file),
                                         .security = std::move(options.security),
                                         .allows_cleartext_login = true};
  schemas_ = std::make_shared<detail::registry_link>([address] { return address; });
}

job cluster::consume(subscription what, handler_type handler) const {
  auto state = std::make_shared<detail::job_state>(access_);
  auto status = state->statuses->add({what.group, 0});
  state->watch(is_valid_.and_then([&] {
    return detail::spawn_subscriber(
        {std::move(what), std::move(handler), *access_, status, state->error_sink(), schemas_});
  }));
  return job{state};
}

job cluster::work(queue_subscription what, handler_type handler) const {
  auto state = std::make_shared<detail::job_state>(access_);
  if (what.from_beginning)
    what.group_configs.emplace(metadata::share_offset_reset_config, "earliest");
  state->watch(is_valid_.and_then([&] { return definition_of(what); }).transform([&](const actor_definition& valid) {
    auto settings = state->settings_for(valid, std::move(handler), schemas_);
    settings.stop_timeout_ms = workers_stop_timeout_ms;
    settings.is_local = true;
    settings.group_configs = std::move(what.group_configs);
    return worker::spawn_placed_actor(std::move(settings), state->error_sink());
  }));
  return job{state};
}

job cluster::run(actor_definition definition, handler_type handler) const {
  auto state = std::make_shared<detail::job_state>(access_);
  definition.type = definition.name;
  const topology::defaults_context context{.traits = handler.traits_for(definition.options)};
  definition = topology::with_defaults(std::move(definition), context);
  auto checked = is_valid_.and_then([&] { return metadata::parse_actor(definition.name, to_configs(definition)); });
  if (checked && checked->moves_warm())
    checked = fail(errc::invalid_config, "store and standbys need an [[actor]], which runs on the cluster's nodes");
  if (checked && checked->wait_for_upstream)
    checked = fail(errc::invalid_config, "wait_for_upstream needs an [[actor]], which runs on the cluster's nodes");
  state->watch(checked.transform([&](const actor_definition& valid) {
    return worker::spawn_placed_actor(state->settings_for(valid, std::move(handler), schemas_), state->error_sink());
  }));
  return job{state};
}

int exit_status(const result<void>& outcome) {
  if (!outcome)
    std::cerr << (outcome.error().detail.empty() ? outcome.error().message() : outcome.error().detail) << '\n';
  return outcome ? 0 : 1;
}

} // namespace troupe
