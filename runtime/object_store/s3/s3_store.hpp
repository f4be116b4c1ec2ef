// The store behind s3://BUCKET/PREFIX.
#pragma once

#include "runtime/base/clock.hpp"
#include "runtime/object_store/s3/location.hpp"

namespace troupe::objects {

/// The settings must be valid, and the clock must outlive the store.
result<std::shared_ptr<object_store>> open_s3_store(const store_settings& settings, bucket_url url,
                                                    environment variable, const clock_port& clock);

} // namespace troupe::objects
