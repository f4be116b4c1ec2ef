// A command's connection to a cluster, through the client library.
#pragma once

#include "actors/operations/moment.hpp"
#include "config/node/listener.hpp"

#include <troupe/admin.hpp>
#include <troupe/client_security.hpp>

namespace CLI {
class App;
}

namespace troupe::command {

using partition_info = admin_client::partition_info;
using topic_info = admin_client::topic_info;

inline std::string to_string(const config::address& address) { return address.to_string(); }

/// The options of every command that talks to a cluster.
struct connection_arguments {
  std::vector<std::string> servers{}; ///< empty: those of `command_config`, or 127.0.0.1:9092
  std::int64_t timeout_ms = 10'000;
  std::int64_t wait_ms = 0;
  std::string command_config{};   ///< the path of a client.properties file
  bool is_profile_chosen = false; ///< by --profile, so the current one does not apply
  bool is_verbose = false;

  void add_to(CLI::App& app);
};

/// A list that is separated by commas or blanks, as HOST:PORT.
result<std::vector<std::string>> parse_servers(std::string list);

class session {
public:
  /// Starts connecting and returns at once. Errors: a malformed address or client.properties file.
  static result<std::unique_ptr<session>> open(const connection_arguments& arguments);
  ~session();

  admin_client& admin();
  /// As HOST:PORT; never empty.
  const std::vector<std::string>& servers() const;
  const security::client_security& credentials() const;
  /// The path of --command-config; may be empty.
  const std::string& properties_file() const { return properties_file_; }
  /// How many connections were lost.
  std::uint64_t reconnects() const;
  /// Error: authentication_failed, once a broker has rejected the credentials. Does not wait.
  result<void> check_login();

private:
  struct parts;
  session(std::unique_ptr<parts> opened, std::string properties_file);

  std::unique_ptr<parts> parts_;
  std::string properties_file_;
};

} // namespace troupe::command
