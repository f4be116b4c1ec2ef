// The object store port: a flat map from keys to immutable objects, such as an S3 bucket or a directory.
#pragma once

#include "runtime/base/bytes.hpp"
#include <troupe/error.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace troupe::objects {

struct byte_range {
  std::uint64_t position = 0;
  std::uint64_t size_bytes = 0; ///< not 0
};

struct listed_object {
  std::string key;
  std::uint64_t size_bytes = 0;

  friend auto operator<=>(const listed_object&, const listed_object&) = default;
};

/// May be called on any thread. A null filter matches every key.
using key_filter = std::function<bool(const std::string& key)>;

template <class T>
using completion = std::function<void(result<T>)>;

/// Keys are relative to the store's prefix, and consist of letters, digits and `-_.=/`. A listing or a read sees every
/// write that has completed.
///
/// Thread-safe, and no call blocks. Each completion is called exactly once, in bounded time and on any thread, but
/// never from inside the call. Destroying the store drops the outstanding ones. Transient failures have been retried by
/// the time that an error is reported, and its detail names the object and the cause.
class object_store {
public:
  virtual ~object_store() = default;

  /// Stores the concatenation of `content`, atomically and durably. After an error the object may still appear later.
  virtual void put(std::string key, std::vector<bytes> content, completion<void> done) = 0;
  /// Exactly `range`, or the whole object. errc::not_found; errc::corrupt if the object ends before the range does.
  virtual void get(std::string key, std::optional<byte_range> range, completion<bytes> done) = 0;
  /// All objects below `folder`, at any depth and sorted. `folder` is empty or ends in '/'.
  virtual void list(std::string folder, completion<std::vector<listed_object>> done) = 0;
  /// The names of the folders directly below `folder`, without slashes and sorted. SeaweedFS includes
  /// folders whose objects were removed recently.
  virtual void list_folders(std::string folder, completion<std::vector<std::string>> done) = 0;
  /// Missing objects are no error. After an error, any of the objects may remain.
  virtual void remove(std::vector<std::string> keys, completion<void> done) = 0;
  /// Like a put() of the object `source`, but its bytes do not leave the store. errc::not_found if that is missing.
  /// errc::invalid_request if the store cannot or may not copy; this default reports that from inside the call.
  virtual void copy_object(std::string source, std::string /*key*/, completion<void> done) {
    done(fail(errc::invalid_request, "copy " + source + ": the store does not copy objects"));
  }
  /// The part of list() that `matches`. The S3 and directory stores drop the other keys as they read them.
  virtual void list_matching(std::string folder, key_filter matches, completion<std::vector<listed_object>> done) {
    list(std::move(folder),
         [matches = std::move(matches), done = std::move(done)](result<std::vector<listed_object>> found) {
           if (found && matches)
             std::erase_if(*found, [&](const listed_object& one) { return !matches(one.key); });
           done(std::move(found));
         });
  }
};

} // namespace troupe::objects
