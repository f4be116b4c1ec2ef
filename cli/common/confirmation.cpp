#include "cli/common/confirmation.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>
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

result<std::string> stamp_of_actor(admin_client& admin, const std::string& name) {
  return admin_requests::find_incarnation(admin, name).and_then([&](std::int64_t incarnation) {
    return admin_requests::find_version_stamp(admin, name).transform([&](const auto& version) {
      auto stamp = std::to_string(incarnation);
      for (const auto& [key, value] : version)
        stamp += ' ' + value;
      return stamp;
    });
  });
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

plan_subjects::plan_subjects(admin_client& admin, const std::vector<std::string>& topics,
                             const std::vector<std::string>& actors)
    : admin_(&admin) {
  if (::isatty(STDIN_FILENO) != 1)
    return;
  if (!topics.empty())
    for (const auto& topic : admin.list_topics().value_or(std::vector<admin_client::topic_info>{}))
      if (std::ranges::count(topics, topic.name) > 0)
        topic_ids_[topic.name] = topic.id.to_string();
  for (const auto& name : actors)
    if (auto stamp = stamp_of_actor(admin, name))
      actor_stamps_[name] = std::move(*stamp);
}

result<void> plan_subjects::check_unchanged() const {
  auto refuse = [](const std::string& cause) -> result<void> {
    return fail(errc::invalid_request,
                "this change was not made, because " + cause + " while the question was open; run the command again");
  };
  for (const auto& [name, stamp] : actor_stamps_) {
    auto current = stamp_of_actor(*admin_, name);
    if (!current)
      return fail(std::move(current));
    if (*current != stamp)
      return refuse("actor '" + name + "' was changed or replaced");
  }
  if (topic_ids_.empty())
    return {};
  auto topics = admin_->list_topics();
  if (!topics)
    return fail(std::move(topics));
  for (const auto& topic : *topics)
    if (const auto known = topic_ids_.find(topic.name);
        known != topic_ids_.end() && known->second != topic.id.to_string())
      return refuse("topic '" + topic.name + "' was deleted and created again");
  return {};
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
