// Closes an actor's open windows on request, as after an import.
#pragma once

#include <troupe/admin.hpp>

namespace troupe::application_support {

/// Restarts the actor with the request in its committed offsets. Once everything that has entered is handled, each
/// instance moves its watermark past its windows that end by `until_ms`. Later records for them are late.
/// Without `until_ms`, windows that begin after the clock stay open. A paused actor acts when it is resumed.
result<void> close_windows(admin_client& admin, const std::string& name, std::int64_t until_ms = INT64_MAX);

/// Whether an instance has yet to commit the results of that request.
result<bool> is_closing_windows(admin_client& admin, const std::string& name);

} // namespace troupe::application_support
