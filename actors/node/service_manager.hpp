// Tells the service manager that started this process how far it is: the protocol of sd_notify(3), without its library.
#pragma once

#include <string>
#include <string_view>

namespace troupe {

/// Sends "READY=1", "STOPPING=1" or the like to the socket that NOTIFY_SOCKET names; nothing happens where nobody
/// waits for it. Neither blocks nor fails.
void notify_service_manager(std::string_view state) noexcept;

/// Whether standard error leads to systemd's journal, which takes a line's priority from a prefix such as "<3>".
bool logs_to_journal();

/// What to append to an error that systemd's sandbox may have caused; otherwise empty.
std::string sandbox_hint(std::string_view problem);

} // namespace troupe
