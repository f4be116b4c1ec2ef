// troupe actor reset with --key, --where, --from or --until
#pragma once

#include "cli/common/arguments.hpp"

#include <troupe/admin.hpp>

namespace troupe::command {

struct selection_arguments {
  std::vector<std::string> keys;
  std::vector<std::string> conditions;
  std::optional<std::string> from;
  std::optional<std::string> until;
  bool takes_whole_keys = false;
  bool allows_gaps = false;
  std::vector<std::string> forgotten_stores;
  std::vector<std::string> left_stores;

  /// Each of them excludes the options for a reset of the whole actor.
  void add_to(CLI::App& reset, const std::vector<CLI::Option*>& of_whole_reset);
  /// Whether any of them was given, so that a forgotten --key does not reset the whole actor.
  bool is_given() const { return *this != selection_arguments{}; }
  bool operator==(const selection_arguments&) const = default;
};

struct selective_reset_request {
  std::string name;
  selection_arguments selection;
  bool is_json = false;
  bool is_dry_run = false;
  bool is_confirmed = false;
};

int reset_actor_selection(const selective_reset_request& request, const streams& to, admin_client& admin);

} // namespace troupe::command
