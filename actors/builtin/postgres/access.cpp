#include "actors/builtin/postgres/access.hpp"

#include "actors/builtin/credential_file.hpp"
#include "actors/builtin/http_endpoint.hpp"
#include "actors/builtin/postgres/connection.hpp"
#include "runtime/base/bundle.hpp"
#include "runtime/base/text.hpp"

#include <cstdlib>
#include <filesystem>

namespace troupe::builtin {

namespace {

/// No file can have this path. With an empty one, libpq would look in the home directory.
constexpr auto no_such_file = "/dev/null/none";

/// They could lead a connection to a host that is not in allowed_urls.
void refuse_redirecting_variables() {
  for (const std::string name : {"PGHOSTADDR", "PGSERVICE"})
    if (std::getenv(name.c_str()) != nullptr)
      throw std::runtime_error{name + " is set in this node's environment; unset it, and restart the node"};
}

std::string read_database_password(const node_permissions& node, const std::string& path) {
  auto password = read_credential(node.directories, path);
  if (password.find_first_of(std::string_view{"\r\n\0", 3}) != password.npos)
    throw std::runtime_error{printable(path) + " must have a password on one line"};
  return password;
}

/// libpq reads the file itself. Reading it first shows that it is below file_directories.
std::string database_ca_path(const node_permissions& node, const std::string& path) {
  if (path.empty())
    return system_ca_file();
  read_credential(node.directories, path);
  return std::filesystem::absolute(std::filesystem::path{node.directories.front()} / path);
}

} // namespace

postgres_access::postgres_access(option_reader& read)
    : url(read.required_text("url")), password_file(read.text("password_file")), ca_file(read.text("ca_file")) {
  auto parsed = postgres::parse_address(url);
  if (parsed) {
    address = std::move(*parsed);
    return;
  }
  read.reject("url", "is invalid: " + parsed.error().detail);
  url.clear();
}

std::map<std::string, std::string> postgres_access::connection_keywords(const node_permissions& node) const {
  try {
    if (!node.allows(url))
      throw std::runtime_error{"it is not in this node's allowed_urls"};
    refuse_redirecting_variables();
    const auto verifies = !address.is_loopback() || !ca_file.empty();
    // An empty value keeps libpq from taking the one of its environment variable.
    return {{"host", address.host},
            {"port", std::to_string(address.port)},
            {"user", address.user},
            {"dbname", address.database},
            {"password", password_file.empty() ? "" : read_database_password(node, password_file)},
            {"passfile", no_such_file},
            {"options", ""},
            {"client_encoding", "UTF8"},
            {"target_session_attrs", "any"},
            {"gssencmode", "disable"},
            {"sslmode", verifies ? "verify-full" : "prefer"},
            {"sslrootcert", verifies ? database_ca_path(node, ca_file) : no_such_file},
            {"sslcert", no_such_file},
            {"sslcrl", no_such_file},
            // A host that has vanished is noticed within 30 seconds.
            {"keepalives_idle", "10"},
            {"keepalives_interval", "5"},
            {"keepalives_count", "4"},
            {"tcp_user_timeout", "30000"}};
  } catch (const std::runtime_error& refusal) {
    throw postgres_error{"cannot connect to " + printable(url) + ": " + refusal.what()};
  }
}

} // namespace troupe::builtin
