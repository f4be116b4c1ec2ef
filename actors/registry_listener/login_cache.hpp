// Remembers verified Authorization headers, because checking a password takes milliseconds and clients send it with
// every request.
#pragma once

#include "actors/http/message.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/security/principal.hpp"

#include <mutex>

namespace troupe::registry {

/// Thread-safe. Any change of users or ACLs empties it.
class login_cache {
public:
  std::optional<security::principal> find(const http::http_request& request, const metadata::image_ptr& image,
                                          timestamp_ms now);
  /// `image` is what it was verified against. `expires` is that of a token, or no_timestamp.
  void add(const http::http_request& request, const metadata::image_ptr& image, security::principal user,
           timestamp_ms expires, timestamp_ms now);

private:
  struct entry {
    security::principal user;
    timestamp_ms expires;
  };

  std::mutex mutex_;
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  std::map<std::string, entry> entries_;
};

} // namespace troupe::registry
