// The topics that a session was recently allowed to read or write, so that Produce and Fetch cost the same with any
// number of ACLs. Any change of the metadata or of the principal empties it.
#pragma once

#include "runtime/base/limits.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/security/principal.hpp"

#include <set>

namespace troupe::kafka {

class topic_grants {
public:
  /// Calls `authorize()` unless it has returned true for the same arguments.
  template <class Authorize>
  bool allows(metadata::metadata_version version, const security::principal& client, std::string_view topic,
              Authorize authorize) {
    if (version != version_ || client != client_) {
      topics_.clear();
      version_ = version;
      client_ = client;
    }
    if (topics_.contains(topic))
      return true;
    if (!authorize())
      return false;
    if (topics_.size() < topics_max && topic.size() <= limits::topic_name_max_bytes)
      topics_.emplace(topic);
    return true;
  }

private:
  static constexpr std::size_t topics_max = 64;

  metadata::metadata_version version_;
  security::principal client_;
  std::set<std::string, std::less<>> topics_;
};

} // namespace troupe::kafka
