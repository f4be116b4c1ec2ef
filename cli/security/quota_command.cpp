// troupe quota
#include "actors/admin_client/client_traffic.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"
#include "cli/common/text_table.hpp"
#include "config/cluster/security_entries.hpp"

#include <ostream>
#include <troupe/security_admin.hpp>

namespace troupe::command {

namespace {

struct quota_arguments {
  connection_arguments connection;
  bool is_json = false;
  security::quota_entity entity;
  std::vector<std::string> quotas; ///< KEY=VALUE, or the keys to delete
  bool deletes = false;
  bool is_dry_run = false;
  std::int64_t interval_ms = 5'000;
};

int print_quotas(const quota_arguments& arguments, const streams& to,
                 const std::vector<security::quota_record>& quotas) {
  text_table table;
  table.row({"ENTITY", "QUOTA", "VALUE"});
  for (const auto& quota : quotas) {
    std::string key{security::quota_name(quota.type)};
    table.row({security::to_text(quota.entity), key,
               quota.value ? (arguments.is_dry_run ? "would be " : "") + config::format_quota(quota.type, *quota.value)
               : arguments.is_dry_run ? "would be deleted"
                                      : "deleted"});
    auto entity = json::object();
    for (const auto& part : security::entity_parts)
      if (const auto& name = quota.entity.*part.name)
        entity[std::string{part.type}] = name->empty() ? json{} : json(*name);
    if (arguments.is_json)
      to.out << to_line({{"entity", entity}, {"quota", key}, {"value", quota.value ? json(*quota.value) : json{}}});
  }
  if (!arguments.is_json)
    to.out << (quotas.empty() ? "no quotas\n" : table.str());
  return exit_done;
}

int list_client_quotas(const quota_arguments& arguments, const streams& to, admin_client& client) {
  auto filter =
      arguments.entity == security::quota_entity{} ? arguments.entity : config::parse_quota_entity(arguments.entity);
  if (!filter)
    return report_usage(to, filter.error());
  auto all = security_admin{client}.list_quotas();
  if (!all)
    return report(to, all.error());
  std::vector<security::quota_record> selected;
  for (const auto& entry : *all) {
    auto matches = [&](const auto& part) {
      return !(*filter.*part.name) || *filter.*part.name == entry.first.*part.name;
    };
    if (std::all_of(security::entity_parts.begin(), security::entity_parts.end(), matches))
      for (const auto& [type, value] : entry.second)
        selected.push_back({entry.first, type, value});
  }
  return print_quotas(arguments, to, selected);
}

/// Users with certificates or tokens are not stored, so an unknown name is no error.
bool is_unknown_quota_user(admin_client& client, const std::string& name) {
  const auto users = security_admin{client}.list_users();
  if (!users || users->contains(name))
    return false;
  const auto clients = admin_requests::measure_client_traffic(client, 0);
  return clients && std::ranges::count(*clients, name, &wire::client_counters::user) == 0;
}

int alter_client_quotas(const quota_arguments& arguments, const streams& to, admin_client& client) {
  auto entity = config::parse_quota_entity(arguments.entity);
  if (!entity)
    return report_usage(to, entity.error());
  std::vector<security::quota_record> changes;
  for (std::string_view text : arguments.quotas) {
    auto key = text.substr(0, text.find('='));
    auto change = arguments.deletes
                      ? config::parse_quota(*entity, text, std::nullopt)
                      : config::parse_quota(*entity, key, text.substr(std::min(key.size() + 1, text.size())));
    if (!change)
      return report_usage(to, change.error());
    changes.push_back(std::move(*change));
  }
  security_admin cluster{client};
  if (changes.empty()) {
    auto all = cluster.list_quotas();
    if (!all)
      return report(to, all.error());
    if (!all->contains(*entity))
      return report(to, security::to_text(*entity) + " has no quotas");
    for (const auto& [type, value] : all->at(*entity))
      changes.push_back({*entity, type});
  }
  auto altered = cluster.alter_quotas(changes, arguments.is_dry_run);
  if (const auto user = entity->user.value_or("");
      altered && !arguments.deletes && !user.empty() && is_unknown_quota_user(client, user))
    to.err << "warning: no stored or connected user has this name; compare it with `troupe quota traffic`\n";
  return altered ? print_quotas(arguments, to, changes) : report(to, altered.error());
}

int show_client_traffic(const quota_arguments& arguments, const streams& to, admin_client& client) {
  if (arguments.interval_ms < 1'000)
    return report_usage(to, {errc::invalid_request, "--interval must be at least 1s"});
  auto traffic = admin_requests::measure_client_traffic(client, arguments.interval_ms);
  if (!traffic)
    return report(to, traffic.error());
  auto size = [](std::int64_t count) { return operations::bytes_for_people(static_cast<double>(count)); };
  text_table table;
  table.row({"USER", "CLIENT ID", "CONNECTIONS", "REQUESTS/S", "IN/S", "OUT/S"});
  for (const auto& one : *traffic)
    if (arguments.is_json)
      to.out << to_line(admin_requests::client_traffic_json<json>(one));
    else
      table.row({one.user, one.client_id, std::to_string(one.connections), std::to_string(one.requests),
                 size(one.received_bytes), size(one.sent_bytes)});
  to.out << (arguments.is_json ? "" : table.str());
  return exit_done;
}

client_command<quota_arguments> with_entity_options(client_command<quota_arguments> command) {
  for (const auto& part : security::entity_parts) {
    std::string type{part.type};
    auto set = [&name = command.arguments->entity.*part.name](const std::string& value) { name = value; };
    command->add_option_function<std::string>("--" + type, set, "The entity's " + type + ", or '<default>'")
        ->type_name("NAME");
  }
  return command;
}

} // namespace

void add_quota_commands(CLI::App& app, invocation& chosen) {
  auto* quota = add_command(app, "quota", "Find busy clients, and list, set and delete their quotas.",
                            "  troupe quota set --user alice producer_byte_rate=10MiB\n");
  quota->require_subcommand(1);
  with_entity_options(add_listing_command(*quota, chosen, "list", "List client quotas.",
                                          "  troupe quota list --user alice\n", list_client_quotas));
  auto set = with_entity_options(add_listing_command(*quota, chosen, "set", "Set quotas, per second and per broker.",
                                                     "  troupe quota set --user '<default>' consumer_byte_rate=50MiB\n",
                                                     alter_client_quotas));
  add_dry_run_flag(*set.app, set.arguments->is_dry_run);
  set->add_option("QUOTA", set.arguments->quotas,
                  "KEY=VALUE: producer_byte_rate, consumer_byte_rate, request_percentage, controller_mutation_rate; "
                  "for --ip, connection_creation_rate")
      ->required();
  auto remove = with_entity_options(add_listing_command(*quota, chosen, "delete", "Delete quotas of an entity.",
                                                        "  troupe quota delete --user alice producer_byte_rate\n",
                                                        alter_client_quotas));
  remove.arguments->deletes = true;
  remove->add_flag("--dry-run", remove.arguments->is_dry_run, "Show the quotas, but delete nothing");
  remove->add_option("KEY", remove.arguments->quotas, "The quotas to delete; by default all");
  auto traffic = add_listing_command(*quota, chosen, "traffic", "Measure the traffic by user and client id.",
                                     "  troupe quota traffic --interval 30s\n", show_client_traffic);
  add_duration(*traffic.app, "--interval", traffic.arguments->interval_ms, "How long to measure");
}

} // namespace troupe::command
