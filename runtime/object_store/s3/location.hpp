// Where the requests for a bucket go.
#pragma once

#include "runtime/object_store/credentials/sources.hpp"
#include "runtime/object_store/open_store.hpp"
#include "runtime/object_store/store_url.hpp"

namespace troupe::objects {

struct bucket_location {
  bucket_url url;
  std::string region;
  std::string scheme;
  std::string host;              ///< with the port, and with the bucket in virtual-hosted style
  std::string bucket_path;       ///< "/BUCKET" in path style, else empty
  std::string endpoint_origin{}; ///< the setting of AWS that names the server, if one does

  /// Not encoded. An empty key stands for the bucket.
  std::string path_of(const std::string& key) const;
  /// "s3://BUCKET/PREFIX/KEY"
  std::string name_of(const std::string& key) const { return "s3://" + url.bucket + '/' + url.prefix + key; }
};

/// The settings must be valid, and take precedence over `aws`. Fails for a malformed region or endpoint in that.
result<bucket_location> locate_bucket(const store_settings& settings, bucket_url url, const aws_config& aws);

} // namespace troupe::objects
