#include "cli/link/link_plan.hpp"

#include "cli/link/link_watch.hpp"
#include "config/text/quantity.hpp"
#include "runtime/metadata/link_settings.hpp"
#include "runtime/mirror/descriptions.hpp"
#include "runtime/topology/discards.hpp"
#include "runtime/topology/node_plan.hpp"

#include <iostream>

namespace troupe::command {

namespace {

std::vector<std::pair<std::string, std::string>> link_settings_text(const wire::link_settings_fields& settings) {
  auto list = [](const auto& patterns) { return patterns.empty() ? "none" : CLI::detail::join(patterns, ", "); };
  return {
      {"source", settings.source},
      {"source_config", settings.source_config.empty() ? "none" : settings.source_config},
      {"topics", list(settings.topics)},
      {"exclude_topics", list(settings.excluded_topics)},
      {"groups", list(settings.groups)},
      {"exclude_groups", list(settings.excluded_groups)},
      {"acls", list(settings.acl_principals)},
      {"rate_limit", settings.bytes_per_second == 0 ? "none" : std::to_string(settings.bytes_per_second)},
      {"replication_factor", settings.replication_factor < 0 ? "default" : std::to_string(settings.replication_factor)},
      {"keep_deleted", settings.keeps_deleted ? "true" : "false"},
      {"sync_interval", config::format_duration(settings.sync_interval_ms)}};
}

step link_step(admin_client& admin, const std::string& name, const wire::link_settings_fields& wanted,
               const wire::link_settings_fields* existing) {
  topology::change what{existing ? topology::change_action::update : topology::change_action::create, "link", name};
  auto before = link_settings_text(existing ? *existing : wire::link_settings_fields{.groups = {".*"}});
  auto after = link_settings_text(wanted);
  for (std::size_t i = 0; i < after.size(); ++i)
    if (const auto& [key, value] = after[i]; value != before[i].second)
      what.details.push_back(existing ? topology::transition(key, before[i].second, value) : key + ": " + value);
  if (existing)
    for (auto& loss : topology::discards_of(topology::link_transition{existing->keeps_deleted, wanted.keeps_deleted}))
      what.discard(std::move(loss));
  auto action = existing ? metadata::link_action::alter : metadata::link_action::create;
  return {std::move(what), [&admin, action, name, wanted] {
            return admin_requests::alter_link(admin, action, {.name = name, .settings = wanted});
          }};
}

/// Never with its mirrors: that takes `troupe link delete --delete-mirrors`.
step link_removal(admin_client& admin, const mirror::link_status& status) {
  topology::change what{topology::change_action::remove, "link", status.link.name};
  if (auto mirrors = std::ranges::count_if(status.topics, &mirror::topic_status::is_mirror); mirrors > 0)
    what.details.push_back("fails while it has " + operations::counted(mirrors, "mirror")
                           + ": promote or delete them first");
  return {std::move(what), [&admin, name = status.link.name] {
            return admin_requests::alter_link(admin, metadata::link_action::remove, {.name = name});
          }};
}

/// Whether the link mirrors the topic. Waits until it has seen the source's topics and created their mirrors.
result<bool> is_left_to_link(admin_client& admin, const std::string& link, const std::string& topic) {
  const link_arguments arguments{.name = link, .give_up_ms = admin.options().timeout_ms};
  link_watch watch{admin, arguments, std::cerr};
  auto is_listed = false;
  auto is_known = [&](const mirror::link_status& now) {
    auto found = std::ranges::find(now.topics, topic, &mirror::topic_status::name);
    is_listed = found != now.topics.end();
    return is_listed ? found->state != mirror::topic_state::waiting
                     : now.link.is_promoted || (now.has_complete_round() && !now.link.is_paused);
  };
  if (auto seen = watch.await(is_known); !seen)
    return fail(errc::invalid_request,
                "link " + link
                    + " selects the topic, and has not seen whether the source has it: " + seen.error().detail);
  return is_listed;
}

} // namespace

result<void> plan_links(const planning& plan, topology::cluster_state& actual, std::vector<step>& steps) {
  auto& admin = plan.admin;
  const auto& file = plan.file;
  auto all = admin_requests::describe_links(admin);
  if (!all) {
    auto is_harmless =
        all.error() == errc::unsupported_version || (all.error() == errc::permission_denied && !plan.prune);
    return is_harmless && file.links.empty() ? result<void>{} : fail(std::move(all));
  }
  for (const auto& mirror : all->topics)
    if (auto found = actual.topics.find(mirror.name); found != actual.topics.end()) {
      found->second.has_link = true;
      found->second.is_mirror = mirror.state != static_cast<std::int8_t>(metadata::mirror_state::promoted);
    }
  std::vector<step> own;
  for (const auto& [name, settings] : file.links) {
    auto wanted = mirror::convert_settings<wire::link_settings_fields>(settings);
    auto existing = std::ranges::find(all->links, name, &wire::described_link::name);
    if (existing == all->links.end() || existing->settings != wanted)
      own.push_back(link_step(admin, name, wanted, existing == all->links.end() ? nullptr : &existing->settings));
  }
  const auto dropped = plan.ownership.dropped("link");
  std::set<std::string> existing;
  for (const auto& link : all->links) {
    existing.insert(link.name);
    if (dropped.contains(link.name))
      own.push_back(link_removal(admin, mirror::status_of(*all, link)));
  }
  plan.ownership.release_missing("link", existing);
  steps.insert(steps.end(), own.begin(), own.end());
  return {};
}

void defer_topics_to_links(admin_client& admin, const config::topology& file, std::vector<step>& steps) {
  for (const auto& [name, settings] : file.links) {
    const metadata::name_filter selected{settings.topics, settings.excluded_topics};
    for (auto& [what, run, check] : steps) {
      if (what.kind != "topic" || what.action != topology::change_action::create || !selected.matches(what.name))
        continue;
      what.details.push_back("unless link " + name + " finds it at the source");
      run = [&admin, link = name, topic = what.name, create = run] {
        return is_left_to_link(admin, link, topic).and_then([&](bool is_mirrored) {
          return is_mirrored ? result<void>{} : create();
        });
      };
    }
  }
}

} // namespace troupe::command
