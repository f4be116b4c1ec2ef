// The port's listings, from the pages of ListObjectsV2. Keys that the port does not allow are skipped.
#pragma once

#include "runtime/object_store/s3/client.hpp"

namespace troupe::objects {

void list_bucket_objects(s3_client& client, std::string folder, key_filter matches,
                         completion<std::vector<listed_object>> done);
void list_bucket_folders(s3_client& client, std::string folder, completion<std::vector<std::string>> done);

} // namespace troupe::objects
