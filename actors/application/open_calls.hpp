// Lists and cancels an actor's durable calls. Both read its changelog, so they also work if the actor does not run.
#pragma once

#include "runtime/worker/calls/call_rows.hpp"

#include <troupe/admin.hpp>

namespace troupe::application_support {

/// A call must match all members that are set.
struct call_filter {
  std::optional<std::string> id{};
  std::optional<std::string> key{};
  std::optional<std::string> task{};
};

struct listed_call {
  std::int32_t instance = 0;
  std::string key;
  std::string id;
  worker::open_call row;
};

/// As last committed, oldest first.
result<std::vector<listed_call>> list_calls(admin_client& admin, const std::string& actor,
                                            const call_filter& filter = {});
/// Ends those of `calls` that are still open with a call_failed, in one transaction, and returns them. The actor is
/// paused meanwhile.
result<std::vector<listed_call>> cancel_calls(admin_client& admin, const std::string& actor,
                                              std::vector<listed_call> calls);

} // namespace troupe::application_support
