#include "actors/worker/placement/type_resolver.hpp"

#include "actors/supervision/supervisor.hpp"
#include "actors/worker/any_thread/actor_request.hpp"
#include "actors/worker/any_thread/reported_traits.hpp"
#include "runtime/metadata/commands.hpp"
#include "runtime/metadata/own_type.hpp"
#include "runtime/wire/alter_configs.hpp"

namespace troupe::worker {

namespace {

constexpr std::chrono::seconds own_type_retry{2};

} // namespace

std::map<std::string, std::vector<std::string>> traits_to_report(const worker_settings& settings) {
  std::map<std::string, std::vector<std::string>> traits;
  for (const auto& [name, type] : settings.types.types())
    if (std::ranges::count(settings.own_types, name) > 0 && !type.traits_depend_on_options())
      traits[name] = trait_names(type.traits());
  return traits;
}

type_resolver::type_resolver(caf::event_based_actor* self, const worker_settings& settings,
                             std::function<void()> on_change)
    : self_(self), settings_(settings), on_change_(std::move(on_change)) {
  programs_[settings.node.value()] = {.name = settings.name, .own_types = settings.own_types};
}

void type_resolver::on_peer_status(const peer_status& status) {
  if (!status.connected)
    programs_.erase(status.node.value());
}

void type_resolver::on_report(const node_report& report) {
  if (auto& known = programs_[report.node]; known.own_types != report.own_types || known.traits != report.traits) {
    known = {.name = report.name, .own_types = report.own_types, .traits = report.traits};
    on_change_();
  }
}

bool type_resolver::resolves_here(const metadata::actor_definition& actor) {
  const auto is_candidate = settings_.types.types().contains(actor.type) && may_run_on(actor, settings_.name);
  if (!settings_.builtin_types.contains(actor.type))
    return is_candidate;
  if (!has_own_type(actor)
      && std::ranges::any_of(programs_, [&](const auto& one) { return is_own_type_of(actor, one.second); }))
    record_own_type(actor.name);
  if (has_own_type(actor) || recording_.contains(actor.name))
    return is_candidate && is_own_type_of(actor, programs_.at(settings_.node.value()));
  return is_candidate;
}

std::string type_resolver::mismatch(const metadata::actor_definition& actor) const {
  const auto is_builtin = settings_.check_builtin && std::ranges::count(settings_.own_types, actor.type) == 0;
  return is_builtin ? settings_.check_builtin(actor) : "";
}

std::optional<handler_traits> type_resolver::traits_of(const metadata::actor_definition& actor) const {
  if (const auto builtin = settings_.builtin_traits ? settings_.builtin_traits(actor) : std::nullopt)
    return builtin;
  const auto& types = settings_.types.types();
  const auto is_another_programs = has_own_type(actor) && std::ranges::count(settings_.own_types, actor.type) == 0;
  if (const auto type = types.find(actor.type); type != types.end() && !is_another_programs)
    return type->second.traits_for(actor.options);
  for (const auto& [node, program] : programs_)
    if (const auto reported = reported_traits(actor, program))
      return reported;
  return std::nullopt;
}

/// If the request fails, the definition still lacks the option when it is resolved again.
void type_resolver::record_own_type(const std::string& actor) {
  if (!recording_.insert(actor).second)
    return;
  if (!cluster_)
    cluster_ = settings_.connect(std::nullopt);
  const auto key = std::string{metadata::actor_option_prefix} + metadata::own_type_option;
  wire::incremental_alter_configs_request request{
      {{static_cast<std::int8_t>(metadata::resource_kind::actor), actor, {{key, 0, "true"}}}}};
  auto check_later = [this, actor](const auto& /*response*/) {
    supervision::run_after(self_, own_type_retry, [this, actor] {
      recording_.erase(actor);
      on_change_();
    });
  };
  request_in<wire::incremental_alter_configs_response>(self_, *cluster_, client::destination::any_broker(),
                                                       std::move(request), {}, check_later);
}

} // namespace troupe::worker
