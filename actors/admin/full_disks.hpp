// A request that waits for a full disk only times out, so its error must be told the cause.
#pragma once

#include "actors/admin/http.hpp"
#include "actors/http/site.hpp"

namespace troupe::metadata {
class metadata_image;
}

namespace troupe::admin {

/// "the disk of node 1 is full", or nothing.
std::string full_disks_in(const metadata::metadata_image& image);

/// Adds that to the `error` of a response with status 503 or 504.
http_response naming_full_disks(http_response response, const std::string& full_disks);
http::responder naming_full_disks(http::responder respond, const metadata::metadata_image& image);

} // namespace troupe::admin
