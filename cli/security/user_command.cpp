// troupe user
#include "actors/admin_client/tier_admin.hpp"
#include "actors/node/password_reset.hpp"
#include "actors/operations/security_changes.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/confirmation.hpp"
#include "cli/common/json.hpp"
#include "cli/common/text_table.hpp"
#include "cli/config/cluster_file.hpp"
#include "cli/topology/file_arguments.hpp"
#include "config/cluster/security_entries.hpp"
#include "runtime/base/text.hpp"

#include <ostream>
#include <troupe/security_admin.hpp>

namespace troupe::command {

namespace {

constexpr std::size_t generated_password_length = 32;

struct user_arguments {
  connection_arguments connection;
  bool is_json = false;
  bool is_dry_run = false;
  config::user_entry user;
  bool is_new = false;
  bool generate = false;
  std::string node_file;
  config::topology_request node;
};

int list_scram_users(const user_arguments& arguments, const streams& to, admin_client& client) {
  auto users = security_admin{client}.list_users();
  if (!users)
    return report(to, users.error());
  text_table table;
  table.row({"USER", "MECHANISMS (ITERATIONS)"});
  for (const auto& [name, user] : *users) {
    auto credentials = json::array();
    std::string summary;
    for (const auto& [hash, info] : user.credentials) {
      std::string mechanism{security::name(security::mechanism_of(hash))};
      credentials.push_back({{"mechanism", mechanism}, {"iterations", info.iterations}});
      summary += (summary.empty() ? "" : ", ") + mechanism + " (" + std::to_string(info.iterations) + ")";
    }
    table.row({name, summary});
    if (arguments.is_json)
      to.out << to_line({{"user", name}, {"credentials", credentials}});
  }
  if (!arguments.is_json)
    to.out << (users->empty() ? "no users\n" : table.str());
  return exit_done;
}

result<security::secret> new_password_of(const user_arguments& arguments) {
  const auto& user = arguments.user;
  auto password =
      arguments.generate ? security::secret{security::random_text(generated_password_length)} : password_of(user);
  if (!password && user.password_file.empty() && user.password_env.empty())
    password.error().detail += ", or --generate";
  return password;
}

int report_new_password(const user_arguments& arguments, const streams& to, const security::secret& password,
                        const std::vector<std::string>& dropped) {
  const auto& user = arguments.user;
  json line{{"user", user.name}, {"ok", true}};
  auto text = (arguments.is_new ? "created user '" : "changed the password of user '") + printable(user.name) + "'\n";
  if (arguments.is_dry_run) {
    text = (arguments.is_new ? "would create user '" : "would change the password of user '") + printable(user.name)
           + "'\n";
  } else if (arguments.generate) {
    line["password"] = password.reveal();
    text += "password: " + password.reveal() + '\n';
  }
  for (const auto& mechanism : dropped) {
    line["deleted_mechanisms"].push_back(mechanism);
    if (!arguments.is_json)
      report(to,
             "warning: this deletes the user's " + mechanism + " credential, and disconnects the clients that use it");
  }
  to.out << (arguments.is_json ? to_line(line) : text);
  return exit_done;
}

int write_scram_user(const user_arguments& arguments, const streams& to, admin_client& client) {
  const auto& user = arguments.user;
  const auto password = new_password_of(arguments);
  if (!password)
    return report_usage(to, password.error());
  const auto dropped = operations::expect_user(client, user.name, arguments.is_new).and_then([&](const auto& known) {
    return operations::dropped_mechanisms(user, known);
  });
  if (!dropped)
    return report(to, dropped.error());
  if (auto set = operations::write_user(client, user, *password, arguments.is_dry_run); !set) {
    const auto may_be_set = admin_requests::is_unavailable(set.error()) || set.error() == errc::authentication_failed;
    if (may_be_set && arguments.generate && !arguments.is_dry_run)
      to.out << (arguments.is_json ? to_line({{"user", user.name}, {"ok", false}, {"password", password->reveal()}})
                                   : "the password may have been set to: " + password->reveal() + '\n');
    return report(to, set.error());
  }
  return report_new_password(arguments, to, *password, *dropped);
}

int reset_scram_password(const user_arguments& arguments, const streams& to) {
  auto file = load_selected_node(to, arguments.node_file, arguments.node);
  if (!file)
    return exit_usage;
  const auto password = new_password_of(arguments);
  if (!password)
    return report_usage(to, password.error());
  const auto done = request_password_reset(file->find(file->selected)->data_directory,
                                           {arguments.user.name, *password, arguments.is_dry_run});
  return done ? report_new_password(arguments, to, *password, {}) : report(to, done.error().detail);
}

int delete_scram_user(const user_arguments& arguments, const streams& to, admin_client& client) {
  const auto& name = arguments.user.name;
  if (auto deleted = operations::delete_user(client, name, arguments.is_dry_run); !deleted)
    return report(to, deleted.error());
  json line{{"user", name}, {"ok", true}};
  if (arguments.is_dry_run)
    line["changed"] = false;
  to.out << (arguments.is_json
                 ? to_line(line)
                 : (arguments.is_dry_run ? "would delete user '" : "deleted user '") + printable(name) + "'\n");
  return exit_done;
}

void add_password_options(const client_command<user_arguments>& command) {
  auto& user = command.arguments->user;
  command->add_option("USER", user.name, "User name")->required();
  add_dry_run_flag(*command.app, command.arguments->is_dry_run);
  auto* file =
      command
          ->add_option("--password-file", user.password_file, "Read the password from this file; - is standard input")
          ->transform([](const std::string& path) { return path == "-" ? "/dev/stdin" : path; })
          ->type_name("FILE");
  auto* variable =
      command->add_option("--password-env", user.password_env, "Read the password from this environment variable")
          ->type_name("VARIABLE")
          ->excludes(file);
  command->add_flag("--generate", command.arguments->generate, "Generate a password and print it")
      ->excludes(file, variable);
}

void add_credential_options(const client_command<user_arguments>& command) {
  add_password_options(command);
  auto& user = command.arguments->user;
  auto set_mechanism = [&user](const std::string& name) {
    auto parsed = config::parse_scram_mechanisms({name});
    if (!parsed)
      throw CLI::ValidationError("--mechanism", parsed.error().detail);
    user.mechanisms = *parsed;
  };
  command
      ->add_option_function<std::string>("--mechanism", set_mechanism,
                                         "Only SCRAM-SHA-256 or SCRAM-SHA-512, deleting the other; by default both")
      ->type_name("NAME");
  command->add_option("--iterations", user.iterations, "SCRAM iteration count")
      ->check(CLI::Range(security::scram_iterations_min, security::scram_iterations_max))
      ->type_name("[4096]");
}

void add_reset_password_command(CLI::App& parent, invocation& chosen) {
  auto arguments = std::make_shared<user_arguments>();
  auto* reset = add_command(parent, "reset-password",
                            "Replace a lost password without logging in. Run it on the machine of a running node, as\n"
                            "root or as the node's user. The node records the reset in its log and its audit log.",
                            "  troupe user reset-password admin /etc/troupe/troupe.toml --generate\n");
  add_password_options({reset, arguments});
  add_node_options(*reset, arguments->node_file, arguments->node);
  add_json_flag(*reset, arguments->is_json, "Print one JSON object");
  reset->callback([arguments, &chosen] {
    chosen = [arguments](const streams& to) { return reset_scram_password(*arguments, to); };
  });
}

} // namespace

void add_user_commands(CLI::App& app, invocation& chosen) {
  auto* user = add_command(app, "user", "Manage the users that log in with SCRAM or PLAIN.",
                           "  troupe user create alice --generate\n");
  user->require_subcommand(1);
  add_listing_command(*user, chosen, "list", "List users and their mechanisms.", "  troupe user list\n",
                      list_scram_users);
  auto create = add_listing_command(*user, chosen, "create", "Create a user.",
                                    "  troupe user create alice --password-file alice.password\n", write_scram_user);
  create.arguments->is_new = true;
  add_credential_options(create);
  add_credential_options(
      add_listing_command(*user, chosen, "alter", "Replace a user's password. Open connections stay open.",
                          "  troupe user alter alice --password-env NEW_PASSWORD\n", write_scram_user));
  add_reset_password_command(*user, chosen);
  auto remove = add_listing_command(*user, chosen, "delete",
                                    "Delete a user and close its connections. Its ACLs and quotas remain.",
                                    "  troupe user delete alice\n", delete_scram_user);
  remove->add_flag("--dry-run", remove.arguments->is_dry_run, "Check the user, but delete nothing");
  remove->add_option("USER", remove.arguments->user.name, "User name")->required();
}

} // namespace troupe::command
