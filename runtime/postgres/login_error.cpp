#include "runtime/postgres/login_error.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/postgres/sql_text.hpp"

namespace troupe::postgres {

namespace {

/// The server's messages can quote a whole row.
constexpr std::size_t message_max_bytes = 1'000;

std::string login_remedy(std::string_view message, const address& to, bool is_replication) {
  const auto has = [&](std::string_view part) { return message.find(part) != message.npos; };
  const auto role = quoted_name(to.user);
  if (has("no password supplied"))
    return "set the option password_file";
  if (has(" 28P01: ") || has("SASL authentication failed") || has("password authentication failed"))
    return "correct the password_file, or run: ALTER ROLE " + role + " PASSWORD '...'";
  if (has("pg_hba.conf"))
    return "add a line to pg_hba.conf: hostssl " + quoted_name(to.database) + ' ' + role + " ADDRESS scram-sha-256";
  if (has(" 28000: ") && has("does not exist"))
    return "run: CREATE ROLE " + role + (is_replication ? " LOGIN REPLICATION" : " LOGIN") + " PASSWORD '...'";
  if (has(" 28000: "))
    return "run: ALTER ROLE " + role + " LOGIN";
  if (has(" 3D000: "))
    return "correct the URL, or run: CREATE DATABASE " + quoted_name(to.database);
  if (has(" 42501: ") && has("CONNECT"))
    return "run: GRANT CONNECT ON DATABASE " + quoted_name(to.database) + " TO " + role;
  if (has(" 42501: ") && is_replication)
    return "run: ALTER ROLE " + role + " REPLICATION";
  if (has("max_wal_senders"))
    return "raise max_wal_senders with ALTER SYSTEM, and restart PostgreSQL";
  if (has("certificate verify failed") || has("root certificate file"))
    return "set the option ca_file to the authority that has signed the server's certificate";
  if (has("does not support SSL"))
    return "turn on ssl in PostgreSQL; only a server on loopback may do without TLS";
  return {};
}

} // namespace

std::string one_line(std::string_view message) {
  std::vector<std::string_view> lines;
  for (auto line : strings::split(message.substr(0, message_max_bytes), '\n')) {
    line = strings::trim(line);
    const auto is_source_location = line.starts_with("LOCATION: ");
    const auto is_repeated = !lines.empty() && lines.back() == line; // libpq tries with and without TLS
    if (!line.empty() && !is_source_location && !is_repeated)
      lines.push_back(line);
  }
  return printable(strings::join(lines, " ")) + (message.size() > message_max_bytes ? "..." : "");
}

std::string explain_login_error(std::string_view message, const address& to, bool is_replication) {
  const auto remedy = login_remedy(message, to, is_replication);
  return one_line(message) + (remedy.empty() ? "" : "; ") + printable(remedy);
}

} // namespace troupe::postgres
