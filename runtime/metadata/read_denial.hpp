// What the error of a refused fetch tells the user.
#pragma once

#include <string>
#include <string_view>

namespace troupe::metadata {

/// A refused fetch carries no message, and the user may not be allowed to see the topic's configs. So only the name
/// suggests that it holds copies; see copied_records.hpp.
inline std::string read_denial_text(std::string_view topic) {
  std::string needed = "needs Read on the topic";
  if (topic.contains("-failed") || topic.ends_with("-replay") || topic.ends_with("-changelog")
      || topic.ends_with("-repartition"))
    needed += ". If it has a queue's failed jobs, or an actor's records and no ACL of its own, that also needs Read on "
              "each topic in its config copied.from";
  return needed;
}

} // namespace troupe::metadata
