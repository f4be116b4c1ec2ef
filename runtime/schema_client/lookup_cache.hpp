// Remembers the results of lookups in a registry, including failures.
#pragma once

#include "runtime/schema_client/schema_cache.hpp"

#include <list>
#include <map>
#include <mutex>

namespace troupe::schema_client {

/// Thread-safe. No lock is held during a lookup, so a slow one delays no cached one.
class lookup_cache {
public:
  using lookup = std::function<reply<known_schema_ptr>()>;
  enum class lifetime : bool { forever, of_subject };

  lookup_cache(cache_options options, std::function<std::int64_t()> now_ms)
      : options_(options), now_ms_(std::move(now_ms)) {}

  /// The remembered result for `key`, or else that of `find`, which may use this cache too.
  reply<known_schema_ptr> get(const std::string& key, lifetime kept, const lookup& find);

private:
  struct entry {
    std::string key;
    reply<known_schema_ptr> value;
    std::int64_t expires_at_ms = 0;

    std::size_t size_bytes() const;
  };

  std::optional<reply<known_schema_ptr>> remembered(const std::string& key);
  reply<known_schema_ptr> remember(const std::string& key, lifetime kept, reply<known_schema_ptr> found);
  void drop(std::list<entry>::iterator one);

  const cache_options options_;
  const std::function<std::int64_t()> now_ms_;
  std::mutex mutex_;
  std::list<entry> entries_; ///< the most recently used first
  std::map<std::string_view, std::list<entry>::iterator> by_key_;
  std::size_t size_bytes_ = 0;
  std::optional<registry_error> outage_;
  std::int64_t outage_until_ms_ = 0;
};

} // namespace troupe::schema_client
