// The URLs that a node's allowed_urls can name: services, databases and buckets.
#pragma once

#include <troupe/error.hpp>

namespace troupe::config {

/// A form in which an entry allows exactly the URLs that start with it. The error does not quote the URL.
result<std::string> comparable_allowed_url(const std::string& url);

} // namespace troupe::config
