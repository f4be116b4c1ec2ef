// A node's options for the object store.
#pragma once

#include "runtime/object_store/open_store.hpp"
#include <troupe/node_options.hpp>

#include <optional>

namespace troupe::config {

objects::store_settings store_settings_of(const node_options& options);
/// Whether allowed_urls lets actors write to a bucket, for which they use the options object_store_*.
bool allows_buckets(const node_options& options);

/// Nothing unless object_store is a valid file:// URL.
std::optional<std::string> store_directory_of(const node_options& options);

} // namespace troupe::config
