// A link_poller that shows its progress, for the subcommands that wait.
#pragma once

#include "actors/operations/link/link_poller.hpp"
#include "cli/common/progress.hpp"
#include "cli/link/link_actions.hpp"

namespace troupe::command {

class link_watch : public operations::link_poller {
public:
  /// The time to give up counts from now.
  link_watch(admin_client& admin, const link_arguments& arguments, std::ostream& err);

private:
  progress shown_;
};

} // namespace troupe::command
