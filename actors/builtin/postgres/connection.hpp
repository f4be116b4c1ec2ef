// A connection to PostgreSQL, for a handler that may block. It starts no thread.
#pragma once

#include "actors/builtin/postgres/access.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>

struct pg_conn;
struct pg_result;

namespace troupe::builtin {

/// Any failure to reach or use the database. what() is one printable line without a password, and ends with the remedy
/// if one is known.
class postgres_error : public std::runtime_error {
public:
  explicit postgres_error(const std::string& message, std::string sqlstate = {})
      : std::runtime_error(message), sqlstate_(std::move(sqlstate)) {}

  /// Five characters. Empty if the server did not refuse a statement: no connection, a lost one or a timeout.
  const std::string& sqlstate() const noexcept { return sqlstate_; }

private:
  std::string sqlstate_;
};

/// The result of a statement, in PostgreSQL's text format.
class postgres_rows {
public:
  explicit postgres_rows(std::shared_ptr<pg_result> result);

  int size() const;
  bool empty() const { return size() == 0; }
  /// Nothing for NULL. Valid as long as this object.
  std::optional<std::string_view> value(int row, int column) const;
  /// Empty for NULL.
  std::string text(int row, int column) const { return std::string{value(row, column).value_or("")}; }
  bool is_true(int row, int column) const { return value(row, column) == "t"; }
  /// Throws postgres_error unless the value is an integer.
  std::int64_t integer(int row, int column) const;
  /// The rows that an INSERT, UPDATE or DELETE has changed.
  std::int64_t affected() const;

private:
  std::shared_ptr<pg_result> result_;
};

struct postgres_session {
  /// Shown in pg_stat_activity.
  std::string application_name;
  /// Called at least once a second during each wait. Pass a function that calls context::renew().
  std::function<void()> on_wait;
  /// For each statement. After it, the connection is closed. Nothing: only TCP's keepalives end a wait.
  std::optional<std::chrono::milliseconds> timeout = std::chrono::seconds{30};
  /// A connection for logical replication, which takes no parameters in its statements.
  bool is_replication = false;
};

/// All members throw postgres_error. The text is UTF-8. Nothing else is set in the session, so poolers work.
class postgres_connection {
public:
  /// Nothing is NULL.
  using parameters = std::vector<std::optional<std::string>>;

  /// Connects within 10 seconds. Refuses a server before PostgreSQL 15.
  postgres_connection(const postgres_access& access, const node_permissions& node, postgres_session session);

  /// One statement, with the values of $1, $2 and so on. A value with a NUL byte is refused with SQLSTATE 22021.
  postgres_rows execute(const std::string& sql, const parameters& values);
  /// One or more statements in a single round trip. Returns the result of the last. The first error ends them.
  postgres_rows execute(const std::string& sql);

  /// False once the connection is lost or has timed out. After any other error it can still be used.
  bool is_open() const noexcept { return connection_ != nullptr; }
  /// The process id that the server announced at login. A pooler invents one.
  int announced_process_id() const;

  /// Starts one statement that may take long. poll_result() then returns nothing until its result has arrived.
  void send(const std::string& sql);
  std::optional<postgres_rows> poll_result();

  /// From the result of COPY TO STDOUT or START_REPLICATION, until read_copy() has met the end.
  bool is_copying() const noexcept { return is_copying_; }
  /// The next message of the copy, valid until the next call. Nothing if none has arrived, or at the end.
  std::optional<std::string_view> read_copy();
  void write_copy(std::string_view message);

private:
  using time_point = std::chrono::steady_clock::time_point;

  void finish_connecting();
  pg_conn* open_connection() const;
  /// Whether one of poll()'s events has happened.
  bool wait_for_socket(short events, std::chrono::milliseconds patience);
  /// Waits a moment and reads what has arrived, for a statement that started at `began`.
  void wait_for_server(short events, time_point began);
  void send_pending(time_point began);
  std::shared_ptr<pg_result> last_result();
  /// For an error that ends the session, not only the statement.
  void refuse_fatal_error(const pg_result* result);
  static postgres_error error_of(const pg_result* result);
  /// Takes the outcome of a call of libpq that fails only with its connection.
  void require(bool has_succeeded);
  [[noreturn]] void close_with(const std::string& why);

  postgres_access access_;
  postgres_session session_;
  std::shared_ptr<pg_conn> connection_;
  bool is_copying_ = false;
  std::unique_ptr<char, void (*)(void*)> copy_message_{nullptr, nullptr};
};

} // namespace troupe::builtin
