// Copies one data object to another key of the store.
#pragma once

#include "runtime/tier/catalog.hpp"

namespace troupe::tier {

/// Waits for memory for an object, which is held until the result is dropped.
using memory_port = std::function<void(std::size_t size_bytes, objects::completion<std::shared_ptr<void>>)>;

struct transfer_order {
  part object;
  std::string source;
  std::string copy_key;
  /// For a download and an upload. It differs from `copy_key`, because a copy that has failed may still take effect.
  std::string upload_key;
  bool tries_copy = true;
};

enum class transfer_outcome : std::uint8_t {
  copied,            ///< to copy_key
  uploaded,          ///< to upload_key; an attempt to copy may have left an object
  uploaded_refusing, ///< likewise, because the store does not copy
};

/// Asks the store to copy the object, and checks the footer of the copy. If either fails, for whatever reason, the
/// object is downloaded and uploaded. The references outlive the completions.
void transfer_object(objects::object_store& store, const memory_port& reserve, transfer_order order,
                     objects::completion<transfer_outcome> done);

} // namespace troupe::tier
