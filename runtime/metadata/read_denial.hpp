// What the error of a refused fetch tells the user.
#pragma once

#include <string>
#include <string_view>

namespace troupe::metadata {

/// A refused fetch carries no message, and the user may not be allowed to see the topic's configs. So only the name
/// suggests that it is a GROUP-failed; see configs/failed_jobs_topic.hpp.
inline std::string read_denial_text(std::string_view topic) {
  std::string needed = "needs Read on the topic";
  if (topic.find("-failed") != std::string_view::npos)
    needed += ", and for a queue's failed jobs also on each topic in its config failed.jobs.sources";
  if (topic.ends_with("-failed") || topic.ends_with("-replay"))
    needed += ". An actor's topic without an ACL needs Read on the actor's inputs";
  return needed;
}

} // namespace troupe::metadata
