// Opens the object store that a URL names, and checks that it can be used.
#pragma once

#include "runtime/object_store/object_store.hpp"

#include <memory>

namespace troupe::objects {

/// The node options object_store and object_store_*, which docs/options.md describes.
struct store_settings {
  std::string url; ///< s3://BUCKET/PREFIX or file:///DIRECTORY
  std::string endpoint{};
  std::string region{};
  std::string addressing = "auto"; ///< or "path" or "virtual"
  std::string ca_file{};
  std::string credentials = "auto"; ///< or "file", "environment", "web_identity", "profile", "container" or "instance"
  std::string credentials_file{};
  std::int64_t timeout_ms = 30'000;  ///< without progress, for one request and its retries
  bool was_used = false;             ///< by this node, so a directory must exist
  std::string encryption = "bucket"; ///< or "sse_s3", "sse_kms" or "dsse_kms"
  std::string kms_key{};
};

/// errc::invalid_argument with a message that names the option. Uses neither the network nor the disk.
result<void> validate(const store_settings& settings);

/// Reads object_store_credentials_file, if the settings use it.
result<void> check_credentials_file(const store_settings& settings);

/// Starts the store's threads, and sends no request yet. Errors as validate(), or for an invalid setting of AWS.
result<std::shared_ptr<object_store>> open_store(const store_settings& settings);

/// Writes, lists, reads and removes a probe object. Blocks for a few seconds at most.
result<void> check_store(object_store& store);

/// Whether an error of the store lasts until the configuration, the credentials or the clock are corrected.
bool is_misconfigured(const error& why);

} // namespace troupe::objects
