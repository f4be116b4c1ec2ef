// Whether this machine is fit to run a node: its disks, limits, clock and ports.
#pragma once

#include "cli/common/json.hpp"
#include "runtime/net/address.hpp"
#include <troupe/node_options.hpp>

namespace troupe::command {

enum class diagnosis_level { ok, warning, error };

struct diagnosis {
  std::string check;
  diagnosis_level level;
  std::string message;

  std::string level_name() const;
  json as_json() const { return {{"check", check}, {"level", level_name()}, {"message", message}}; }
  bool operator==(const diagnosis&) const = default;
};

/// Empty if one of the host's addresses accepts a connection.
std::string connection_problem(const net::address& peer);

/// The nodes may be running. Writes a small temporary file to each data directory's disk, and leaves nothing behind.
std::vector<diagnosis> diagnose_host(const std::vector<config::node_options>& nodes);

} // namespace troupe::command
