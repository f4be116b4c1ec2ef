// Runs a profile's credential_process.
#pragma once

#include <troupe/error.hpp>

#include <atomic>

namespace troupe::objects {

/// The standard output of a shell command. Its process group is killed after `timeout_ms`, or once `is_cancelled`.
/// No error quotes the command or its output.
result<std::string> run_credential_process(std::string command, std::int64_t timeout_ms,
                                           const std::atomic<bool>& is_cancelled);

} // namespace troupe::objects
