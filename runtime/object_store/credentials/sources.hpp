// Obtains credentials from the source that object_store_credentials names.
#pragma once

#include "runtime/object_store/credentials/credentials.hpp"
#include "runtime/object_store/http_transfers.hpp"

namespace troupe::objects {

/// The value of an environment variable; empty if it is not set.
using environment = std::function<std::string(const char* name)>;

struct credential_sources {
  std::string choice; ///< object_store_credentials
  std::string file;   ///< object_store_credentials_file
  std::string region;
  environment variable;
  std::function<http_outcome(http_call)> fetch;
};

/// Blocks, and reads every file anew. "auto" uses the first source that is configured, even if that source fails, and
/// never contacts the container or instance endpoint.
result<credentials> obtain_credentials(const credential_sources& sources);

} // namespace troupe::objects
