#include "actors/builtin/postgres/connection.hpp"

#include "actors/builtin/postgres/libpq.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/postgres/login_error.hpp"

#include <poll.h>

namespace troupe::builtin {

namespace {

constexpr std::chrono::seconds postgres_connect_timeout{10};
/// Short, because poll() does not show the bytes that TLS has already taken from the socket.
constexpr std::chrono::milliseconds postgres_wait_slice{100};
constexpr int postgres_version_min = 15'00'00;

/// Unlike libpq's arrays of keywords, this form keeps an empty value.
std::string connection_string(const std::map<std::string, std::string>& keywords) {
  std::string text;
  for (const auto& [keyword, value] : keywords) {
    text += keyword + "='";
    for (const auto c : value)
      text.append(c == '\'' || c == '\\' ? 1 : 0, '\\').push_back(c);
    text += "' ";
  }
  return text;
}

void refuse_nul_byte(const std::string& text) {
  if (text.find('\0') != text.npos)
    throw postgres_error{"PostgreSQL cannot store a NUL byte in text", "22021"};
}

} // namespace

postgres_rows::postgres_rows(std::shared_ptr<pg_result> result) : result_(std::move(result)) {}

int postgres_rows::size() const { return libpq().ntuples(result_.get()); }

std::optional<std::string_view> postgres_rows::value(int row, int column) const {
  const auto& pq = libpq();
  if (pq.getisnull(result_.get(), row, column) != 0) // also outside the result
    return std::nullopt;
  return std::string_view{pq.getvalue(result_.get(), row, column),
                          static_cast<std::size_t>(pq.getlength(result_.get(), row, column))};
}

std::int64_t postgres_rows::integer(int row, int column) const {
  const auto number = strings::to_number<std::int64_t>(value(row, column).value_or(""));
  if (!number)
    throw postgres_error{"PostgreSQL returned '" + postgres::one_line(text(row, column)) + "' instead of an integer"};
  return *number;
}

std::int64_t postgres_rows::affected() const {
  return strings::to_number<std::int64_t>(libpq().cmdTuples(result_.get())).value_or(0);
}

postgres_connection::postgres_connection(const postgres_access& access, const node_permissions& node,
                                         postgres_session session)
    : access_(access), session_(std::move(session)) {
  auto keywords = access.connection_keywords(node);
  keywords["application_name"] = session_.application_name;
  if (session_.is_replication)
    keywords["replication"] = "database";
  const auto& pq = libpq();
  connection_.reset(pq.connectStart(connection_string(keywords).c_str()), pq.finish);
  pq.setNoticeProcessor(
      open_connection(), [](void*, const char*) {}, nullptr); // the default prints to the standard error
  finish_connecting();
  if (pq.serverVersion(open_connection()) < postgres_version_min)
    close_with("PostgreSQL 15 or later is required");
  pq.setnonblocking(open_connection(), 1);
}

void postgres_connection::finish_connecting() {
  const auto& pq = libpq();
  pq.setErrorVerbosity(open_connection(), PQERRORS_VERBOSE); // only then does the message have the SQLSTATE
  const auto until = std::chrono::steady_clock::now() + postgres_connect_timeout;
  auto step = pq.status(open_connection()) == CONNECTION_BAD ? PGRES_POLLING_FAILED : PGRES_POLLING_WRITING;
  while (step == PGRES_POLLING_READING || step == PGRES_POLLING_WRITING) {
    if (wait_for_socket(step == PGRES_POLLING_READING ? POLLIN : POLLOUT, postgres_wait_slice))
      step = pq.connectPoll(open_connection());
    else if (std::chrono::steady_clock::now() > until)
      throw postgres_error{"cannot connect to " + printable(access_.url) + ": no response within 10 s"};
  }
  if (step != PGRES_POLLING_OK)
    throw postgres_error{
        "cannot connect to " + printable(access_.url) + ": "
        + postgres::explain_login_error(pq.errorMessage(open_connection()), access_.address, session_.is_replication)};
  pq.setErrorVerbosity(open_connection(), PQERRORS_TERSE);
}

postgres_rows postgres_connection::execute(const std::string& sql, const parameters& values) {
  refuse_nul_byte(sql);
  std::vector<const char*> texts;
  for (const auto& value : values) {
    if (value)
      refuse_nul_byte(*value);
    texts.push_back(value ? value->c_str() : nullptr);
  }
  require(libpq().sendQueryParams(open_connection(), sql.c_str(), static_cast<int>(texts.size()), nullptr, texts.data(),
                                  nullptr, nullptr, 0)
          == 1);
  return postgres_rows{last_result()};
}

postgres_rows postgres_connection::execute(const std::string& sql) {
  send(sql);
  return postgres_rows{last_result()};
}

int postgres_connection::announced_process_id() const { return libpq().backendPID(open_connection()); }

void postgres_connection::send(const std::string& sql) {
  refuse_nul_byte(sql);
  require(libpq().sendQuery(open_connection(), sql.c_str()) == 1);
  send_pending(std::chrono::steady_clock::now());
}

std::optional<postgres_rows> postgres_connection::poll_result() {
  require(libpq().consumeInput(open_connection()) == 1);
  if (libpq().isBusy(open_connection()) != 0)
    return std::nullopt;
  return postgres_rows{last_result()};
}

std::optional<std::string_view> postgres_connection::read_copy() {
  const auto& pq = libpq();
  char* data = nullptr;
  auto size = pq.getCopyData(open_connection(), &data, 1);
  // A large message takes several reads.
  for (auto has_more = true; size == 0 && has_more;) {
    require(pq.consumeInput(open_connection()) == 1);
    size = pq.getCopyData(open_connection(), &data, 1);
    has_more = size == 0 && wait_for_socket(POLLIN, {});
  }
  if (size == 0)
    return std::nullopt;
  if (size < 0) {
    last_result(); // throws the server's error, if there is one
    return std::nullopt;
  }
  copy_message_ = {data, pq.freemem};
  return std::string_view{data, static_cast<std::size_t>(size)};
}

void postgres_connection::write_copy(std::string_view message) {
  require(libpq().putCopyData(open_connection(), message.data(), static_cast<int>(message.size())) == 1);
  send_pending(std::chrono::steady_clock::now());
}

pg_conn* postgres_connection::open_connection() const {
  if (!connection_)
    throw postgres_error{"the connection to " + printable(access_.url) + " is closed"};
  return connection_.get();
}

bool postgres_connection::wait_for_socket(short events, std::chrono::milliseconds patience) {
  if (session_.on_wait)
    session_.on_wait();
  pollfd watched{.fd = libpq().socket(open_connection()), .events = events, .revents = 0};
  return ::poll(&watched, 1, static_cast<int>(patience.count())) > 0;
}

void postgres_connection::wait_for_server(short events, time_point began) {
  if (session_.timeout && std::chrono::steady_clock::now() - began > *session_.timeout)
    close_with("no response within " + std::to_string(session_.timeout->count()) + " ms");
  wait_for_socket(events, postgres_wait_slice);
  require(libpq().consumeInput(open_connection()) == 1);
}

void postgres_connection::send_pending(time_point began) {
  for (auto left = libpq().flush(open_connection()); left != 0; left = libpq().flush(open_connection())) {
    require(left > 0);
    wait_for_server(POLLIN | POLLOUT, began);
  }
}

std::shared_ptr<pg_result> postgres_connection::last_result() {
  const auto& pq = libpq();
  const auto began = std::chrono::steady_clock::now();
  std::shared_ptr<pg_result> last;
  try {
    send_pending(began);
    for (is_copying_ = false; !is_copying_;) {
      while (pq.isBusy(open_connection()) != 0)
        wait_for_server(POLLIN, began);
      auto* next = pq.getResult(open_connection());
      if (!next)
        break;
      last.reset(next, pq.clear);
      refuse_fatal_error(next);
      if (pq.resultStatus(next) == PGRES_COPY_IN)
        close_with("the server has ended the stream");
      is_copying_ = pq.resultStatus(next) == PGRES_COPY_OUT || pq.resultStatus(next) == PGRES_COPY_BOTH;
    }
  } catch (...) { // also from on_wait; the rest of the response would be taken for that of the next statement
    connection_.reset();
    throw;
  }
  require(last != nullptr && pq.status(open_connection()) == CONNECTION_OK);
  if (pq.resultStatus(last.get()) == PGRES_FATAL_ERROR)
    throw error_of(last.get());
  return last;
}

void postgres_connection::refuse_fatal_error(const pg_result* result) {
  if (libpq().resultStatus(result) != PGRES_FATAL_ERROR)
    return;
  const auto* severity = libpq().resultErrorField(result, PG_DIAG_SEVERITY_NONLOCALIZED);
  if (!severity || std::string_view{severity} != "ERROR")
    close_with(postgres::one_line(libpq().resultErrorMessage(result)));
}

postgres_error postgres_connection::error_of(const pg_result* result) {
  auto field = [&](int code) -> std::string {
    const auto* text = libpq().resultErrorField(result, code);
    return text ? text : "";
  };
  auto message = postgres::one_line(field(PG_DIAG_MESSAGE_PRIMARY));
  if (const auto detail = field(PG_DIAG_MESSAGE_DETAIL); !detail.empty())
    message += ": " + postgres::one_line(detail);
  return postgres_error{message, field(PG_DIAG_SQLSTATE)};
}

void postgres_connection::require(bool has_succeeded) {
  if (!has_succeeded)
    close_with(postgres::one_line(libpq().errorMessage(open_connection())));
}

void postgres_connection::close_with(const std::string& why) {
  connection_.reset();
  throw postgres_error{"the connection to " + printable(access_.url) + " has failed: " + why};
}

} // namespace troupe::builtin
