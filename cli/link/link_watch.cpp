#include "cli/link/link_watch.hpp"

#include "runtime/base/text.hpp"

namespace troupe::command {

link_watch::link_watch(admin_client& admin, const link_arguments& arguments, std::ostream& err)
    : operations::link_poller(admin, arguments.link(), arguments.give_up_ms,
                              [this](const std::string& awaited) { shown_.show([&] { return printable(awaited); }); }),
      shown_(err, arguments.shows_progress) {}

} // namespace troupe::command
