// troupe acl
#include "actors/operations/acl_checks.hpp"
#include "actors/operations/security_changes.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"
#include "cli/common/text_table.hpp"
#include "config/cluster/security_entries.hpp"
#include "runtime/base/text.hpp"

#include <ostream>
#include <set>
#include <troupe/security_admin.hpp>

namespace troupe::command {

namespace {

struct acl_arguments {
  connection_arguments connection;
  bool is_json = false;
  config::acl_grant grant;
  bool removes_all = false;
  bool is_dry_run = false;
};

/// As a table, or with `verb` as one line each.
int print_acls(const acl_arguments& arguments, const streams& to, const operations::acl_list& acls,
               std::string_view verb = {}) {
  text_table table;
  table.row({"PRINCIPAL", "PERMISSION", "OPERATION", "RESOURCE", "NAME", "PATTERN", "HOST"});
  for (const auto& acl : acls) {
    json line{{"principal", acl.principal},
              {"permission", security::acl_name(acl.permission)},
              {"operation", security::acl_name(acl.operation)},
              {"resource", security::acl_name(acl.resource)},
              {"name", acl.name},
              {"pattern", security::acl_name(acl.pattern)},
              {"host", acl.host}};
    std::vector<std::string> cells;
    for (const auto& value : line)
      cells.push_back(value.get<std::string>());
    table.row(std::move(cells));
    if (arguments.is_json)
      to.out << to_line(line);
    else if (!verb.empty())
      to.out << verb << ": " << printable(security::to_text(acl)) << '\n';
  }
  if (!arguments.is_json && verb.empty())
    to.out << (acls.empty() ? "no ACLs\n" : table.str());
  return exit_done;
}

/// The ACLs of the given principals on the given resources; none given means all.
result<operations::acl_list> select_acls(admin_client& client, const config::acl_grant& grant,
                                         security::acl_pattern pattern) {
  std::vector<security::acl_filter> filters;
  for (const auto& [resource, name] : grant.resources())
    filters.push_back({resource, name, pattern});
  if (filters.empty())
    filters.emplace_back();
  std::set<std::string> principals;
  for (const auto& name : grant.principals)
    principals.insert({name, security::with_principal_type(name)});
  std::set<security::acl_binding> selected;
  for (const auto& filter : filters) {
    auto found = security_admin{client}.list_acls(filter);
    if (!found)
      return found;
    for (const auto& acl : *found)
      if (principals.empty() || principals.contains(acl.principal))
        selected.insert(acl);
  }
  return operations::acl_list(selected.begin(), selected.end());
}

int list_acl_bindings(const acl_arguments& arguments, const streams& to, admin_client& client) {
  auto acls = select_acls(client, arguments.grant, security::acl_pattern::match);
  return acls ? print_acls(arguments, to, *acls) : report(to, acls.error());
}

int add_acl_bindings(const acl_arguments& arguments, const streams& to, admin_client& client) {
  auto acls = arguments.grant.expand().and_then(operations::check_new_acls);
  if (!acls)
    return report_usage(to, acls.error());
  for (const auto& warning : operations::acl_warnings(*acls))
    report(to, "warning: " + warning);
  auto created = operations::add_acls_by_hand(client, *acls, arguments.is_dry_run);
  return created ? print_acls(arguments, to, *acls, arguments.is_dry_run ? "would add" : "added")
                 : report(to, created.error());
}

int remove_acl_bindings(const acl_arguments& arguments, const streams& to, admin_client& client) {
  const auto& grant = arguments.grant;
  auto named = grant.expand();
  if (!named && !arguments.removes_all)
    return report_usage(to, named.error());
  if (grant.principals.empty() && grant.resources().empty())
    return report_usage(to, {errc::invalid_argument, "--all needs a principal or a resource"});
  auto acls = select_acls(client, grant, security::acl_pattern::any);
  if (!acls)
    return report(to, acls.error());
  if (!arguments.removes_all)
    std::erase_if(*acls, [&](const auto& acl) { return !std::binary_search(named->begin(), named->end(), acl); });
  if (acls->empty())
    return report(to, "no ACL matches: see `troupe acl list`");
  auto deleted = operations::remove_acls(client, *acls, arguments.is_dry_run);
  return deleted ? print_acls(arguments, to, *deleted, arguments.is_dry_run ? "would remove" : "removed")
                 : report(to, deleted.error());
}

CLI::Option* add_acl_names(CLI::App& app, const std::string& flag, std::vector<std::string>& names,
                           const std::string& what) {
  return app.add_option(flag, names, what + "; may be repeated")->type_name("NAME")->allow_extra_args(false);
}

void add_acl_selection(const client_command<acl_arguments>& command) {
  auto& grant = command.arguments->grant;
  add_acl_names(*command.app, "--principal,--user", grant.principals, "User:alice or alice; * is everyone");
  add_acl_names(*command.app, "-t,--topic", grant.topics, "Topic, or * for all");
  add_acl_names(*command.app, "--group", grant.groups, "Group, or * for all");
  add_acl_names(*command.app, "--transactional-id", grant.transactional_ids, "Transactional id, or * for all");
  command->add_flag("--cluster", grant.cluster, "The cluster resource");
}

void add_acl_definition(const client_command<acl_arguments>& command) {
  auto& grant = command.arguments->grant;
  add_acl_selection(command);
  add_acl_names(*command.app, "--operation", grant.operations,
                "read, write, create, delete, alter, describe, describe-configs, alter-configs, cluster-action, "
                "idempotent-write or all")
      ->delimiter(',');
  command->add_flag("--producer", grant.producer,
                    "Write, describe and create on topics; write and describe on transactional ids");
  command->add_flag("--consumer", grant.consumer, "Read and describe on topics; read on groups");
  command->add_flag("--prefixed", grant.prefixed, "The resource names are prefixes");
  command->add_flag("--deny", grant.deny, "Deny instead of allow");
  add_acl_names(*command.app, "--host", grant.hosts, "Only from this IP address or CIDR range")->type_name("IP");
  command->add_flag("--dry-run", command.arguments->is_dry_run, "Show the ACLs without changing anything");
}

} // namespace

void add_acl_commands(CLI::App& app, invocation& chosen) {
  auto* acl = add_command(app, "acl", "List, add and remove ACLs.",
                          "  troupe acl add --user alice --producer --topic orders\n");
  acl->require_subcommand(1);
  add_acl_selection(add_listing_command(
      *acl, chosen, "list", "List ACLs. For a resource, this includes the prefixed and wildcard ACLs that apply to it.",
      "  troupe acl list --topic orders\n", list_acl_bindings));
  add_acl_definition(
      add_listing_command(*acl, chosen, "add", "Add an ACL for each combination of principal, resource and operation.",
                          "  troupe acl add --user bob --consumer --topic orders --group billing\n", add_acl_bindings));
  auto remove = add_listing_command(
      *acl, chosen, "remove", "Remove the ACLs that `acl add` creates with the same options.",
      "  troupe acl remove --user bob --operation read --topic orders\n  troupe acl remove --user bob --all\n",
      remove_acl_bindings);
  add_acl_definition(remove);
  remove
      ->add_flag("--all", remove.arguments->removes_all,
                 "Remove every ACL with the given principals and resource names")
      ->excludes("--operation", "--producer", "--consumer", "--prefixed", "--deny", "--host");
}

} // namespace troupe::command
