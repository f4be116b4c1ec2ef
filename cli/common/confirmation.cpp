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

} // namespace

bool ask_for_yes(const streams& to, const std::string& prompt) {
  if (::isatty(STDIN_FILENO) != 1)
    return false;
  to.err << prompt << std::flush;
  std::string typed;
  return std::getline(std::cin, typed) && typed == "yes";
}

bool ask_for_yes(const streams& to, admin_client& admin, const std::string& prompt) {
  return ::isatty(STDIN_FILENO) == 1 && ask_for_yes(to, "This changes " + cluster_label(admin) + ".\n" + prompt);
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
