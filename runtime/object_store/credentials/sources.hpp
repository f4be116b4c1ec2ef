// Obtains credentials from the source that object_store_credentials names.
#pragma once

#include "runtime/base/clock.hpp"
#include "runtime/object_store/credentials/credentials.hpp"
#include "runtime/object_store/http_transfers.hpp"

namespace troupe::objects {

struct credential_sources {
  std::string choice; ///< object_store_credentials
  std::string file;   ///< object_store_credentials_file
  std::string region; ///< the bucket's
  environment variable;
  std::function<http_outcome(http_call)> fetch;
  std::function<result<std::string>(const std::string& command)> run{};
  const clock_port* clock = nullptr;
  std::int64_t timeout_ms = 0; ///< for each request to STS
};

struct token_service {
  std::string url;
  std::string region;
};

/// STS is asked in the region where the node runs, and in the bucket's only if that is unknown.
result<token_service> locate_token_service(const aws_config& aws, const std::string& bucket_region);
std::string instance_endpoint(const aws_config& aws);

/// Blocks, and reads every file anew. "auto" uses the first source that is configured, even if that source fails, and
/// contacts the container or instance endpoint only for a profile that names it.
result<credentials> obtain_credentials(const credential_sources& sources);

} // namespace troupe::objects
