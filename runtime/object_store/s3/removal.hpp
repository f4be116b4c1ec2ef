// The port's remove: DeleteObjects for up to 1,000 keys at a time, and DeleteObject for what that leaves.
#pragma once

#include "runtime/object_store/s3/client.hpp"

#include <atomic>

namespace troupe::objects {

/// Sets `lacks_bulk_delete` when the server refuses DeleteObjects, and then no longer tries it.
void remove_from_bucket(s3_client& client, std::atomic<bool>& lacks_bulk_delete, std::vector<std::string> keys,
                        completion<void> done);

} // namespace troupe::objects
