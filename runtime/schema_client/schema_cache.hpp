// Parsed schemas from a registry, and records in its wire format as JSON.
//
//     schema_cache schemas{registry};
//     auto record = schemas.decode(value, header_named(schema::value_schema_id_header));
//     auto bytes = schemas.version("orders-value").and_then([&](auto found) { return found->encode(json); });
#pragma once

#include "runtime/schema_client/registry_client.hpp"

namespace troupe::schema_client {

class lookup_cache;

/// Puts `context` in front of the detail of an error that will not pass by itself.
template <class T>
reply<T> in_context(reply<T> outcome, const std::string& context) {
  if (!outcome && !outcome.error().is_transient())
    outcome.error().detail.insert(0, context + ": ");
  return outcome;
}

struct known_schema {
  std::int32_t id = 0; ///< 0 if it was found by a GUID and the registry did not name its id
  schema::schema_ptr parsed;

  /// A whole key or value: the id, and the payload for this JSON document.
  reply<std::string> encode(std::string_view json, std::string_view message_name = {}) const;
};

using known_schema_ptr = std::shared_ptr<const known_schema>;

/// A key or value and the schema that it was written with.
struct written_record {
  known_schema_ptr writer;
  std::string_view data;        ///< a view of the key or value, after any id
  std::string_view header_rest; ///< a view of what follows the id in a header

  /// What parsed_schema::decode() takes.
  std::string payload() const { return std::string{header_rest}.append(data); }
};

struct decoded_record {
  known_schema_ptr writer;
  std::string json;
};

struct cache_options {
  /// How long the schema of a subject's version, or of its latest one, is reused. While the registry is unreachable, it
  /// is reused for longer. An id never changes its schema.
  std::int64_t subject_ms = 60'000;
  /// How long a failed lookup is not repeated. If the registry was unreachable, no other lookup is tried either.
  std::int64_t failure_ms = 1'000;
  /// When the entries exceed this many bytes of schema text, the least recently used ones are dropped.
  std::size_t max_bytes = std::size_t{32} << 20;
};

/// Thread-safe. Copies share their entries. A call blocks only if its answer is not cached.
class schema_cache {
public:
  explicit schema_cache(registry_client registry, cache_options options = {});

  const registry_client& registry() const noexcept { return registry_; }

  reply<known_schema_ptr> by_id(std::int32_t id) const;
  /// `guid` is in the 8-4-4-4-12 form.
  reply<known_schema_ptr> by_guid(std::string_view guid) const;
  /// A numbered version is found also if it is soft-deleted.
  reply<known_schema_ptr> version(std::string_view subject, std::int32_t number = latest_version) const;
  /// Parses a schema that need not be registered, with its references from the registry.
  reply<schema::schema_ptr> parse(const schema_source& source) const;

  /// `id_header` is the record's __key_schema_id or __value_schema_id.
  reply<written_record> open(std::string_view data, std::optional<std::string_view> id_header = {}) const;
  reply<decoded_record> decode(std::string_view data, std::optional<std::string_view> id_header = {},
                               const schema::decode_options& options = {}) const;

private:
  class resolution;

  registry_client registry_;
  std::shared_ptr<lookup_cache> entries_;
};

} // namespace troupe::schema_client
