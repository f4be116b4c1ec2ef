// Subcommands that ask a node something: the options that all of them have, and how they begin.
#pragma once

#include "cli/common/arguments.hpp"

namespace troupe::command {

template <class Arguments>
using client_action = int (*)(const Arguments&, const streams&, admin_client&);

/// A subcommand under construction. Arguments has a `connection`.
template <class Arguments>
struct client_command {
  CLI::App* app;
  std::shared_ptr<Arguments> arguments;

  CLI::App* operator->() const { return app; }
};

/// The action takes an admin_client or, if it needs more, the session.
template <class Arguments, class Client>
client_command<Arguments> add_client_command(CLI::App& parent, invocation& chosen, const std::string& name,
                                             const std::string& description, const std::string& example,
                                             int (*action)(const Arguments&, const streams&, Client&)) {
  auto arguments = std::make_shared<Arguments>();
  auto* app = add_command(parent, name, description, example);
  arguments->connection.add_to(*app);
  app->callback([arguments, action, &chosen] {
    chosen = [arguments, action](const streams& to) {
      auto body = [&](Client& client) { return action(*arguments, to, client); };
      if constexpr (std::is_same_v<Client, session>)
        return with_session(to, arguments->connection, body);
      else
        return with_client(to, arguments->connection, body);
    };
  });
  return {app, arguments};
}

/// One that prints a line for each thing that it lists or changes.
template <class Arguments>
client_command<Arguments> add_listing_command(CLI::App& parent, invocation& chosen, const std::string& name,
                                              const std::string& description, const std::string& example,
                                              client_action<Arguments> action) {
  auto added = add_client_command(parent, chosen, name, description, example, action);
  add_json_flag(*added.app, added.arguments->is_json, "Print one JSON object per line");
  return added;
}

} // namespace troupe::command
