#include "cli/common/confirmation.hpp"

#include "runtime/base/text.hpp"

#include <array>
#include <fstream>
#include <iostream>
#include <sstream>

#include <openssl/evp.h>
#include <unistd.h>

namespace troupe::command {

namespace {

std::string command_line_of(pid_t process) {
  std::ostringstream text;
  text << std::ifstream{"/proc/" + std::to_string(process) + "/cmdline"}.rdbuf();
  return text.str();
}

/// Empty without a terminal.
std::string typed_response(const streams& to, const std::string& prompt) {
  std::string typed;
  if (::isatty(STDIN_FILENO) == 1) {
    to.err << prompt << std::flush;
    std::getline(std::cin, typed);
  }
  return typed;
}

} // namespace

bool ask_for_yes(const streams& to, const std::string& prompt) { return typed_response(to, prompt) == "yes"; }

bool ask_for_yes(const streams& to, admin_client& admin, const std::string& prompt) {
  return ::isatty(STDIN_FILENO) == 1 && ask_for_yes(to, "This changes " + cluster_label(admin) + ".\n" + prompt);
}

bool confirm_plan(const streams& to, admin_client* cluster, plan_lines shown,
                  const std::function<plan_lines()>& describe, const std::string& prompt) {
  if (!(cluster != nullptr ? ask_for_yes(to, *cluster, prompt) : ask_for_yes(to, prompt)))
    return false;
  for (auto current = describe(); current != shown; current = describe()) {
    to.err << "The plan has changed since it was shown." << (current.empty() ? " It has no warning now.\n" : " Now:\n");
    for (const auto& line : current)
      to.err << "warning: " << printable(line) << '\n';
    // Without `force`, a topic that is being written to could never be deleted.
    const auto typed = typed_response(to, "Type yes to continue, or force to continue even if it changes again: ");
    if (typed != "yes")
      return typed == "force";
    shown = std::move(current);
  }
  return true;
}

std::string cluster_label(admin_client& admin) {
  auto cluster = admin.describe_cluster();
  if (!cluster || cluster->brokers.empty())
    return "a cluster that does not tell its id";
  const auto& first = cluster->brokers.front();
  return printable("cluster " + cluster->id + " at " + first.host + ':' + std::to_string(first.port));
}

/// What was typed leads the foreground process group: this process, or a launcher such as `uv run` with its arguments.
bool is_typed_on_terminal() {
  const auto leader = ::tcgetpgrp(STDIN_FILENO);
  if (::isatty(STDOUT_FILENO) != 1 || ::isatty(STDERR_FILENO) != 1 || leader != ::getpgrp())
    return false;
  const auto own = command_line_of(::getpid());
  return leader == ::getpid()
         || (!own.empty() && command_line_of(leader).ends_with(own.substr(own.rfind('/', own.find('\0')) + 1)));
}

result<security::secret> password_of(const config::user_entry& user) {
  if (!user.password_file.empty() || !user.password_env.empty())
    return user.read_password();
  constexpr int length_max = 1'024;
  std::array<char, length_max + 1> typed{};
  const auto prompt = "Password for " + printable(user.name) + ": ";
  if (::isatty(STDIN_FILENO) != 1 || EVP_read_pw_string_min(typed.data(), 1, length_max, prompt.c_str(), 1) != 0)
    return fail(errc::invalid_argument,
                "no password: type it twice on a terminal, or give --password-file or --password-env");
  return security::secret{typed.data()};
}

} // namespace troupe::command
