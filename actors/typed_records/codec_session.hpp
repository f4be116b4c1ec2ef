// The schemas and ids of a program's codecs in one registry.
#pragma once

#include "actors/typed_records/linked_registry.hpp"

#include <troupe/schema_codec.hpp>

#include <map>
#include <shared_mutex>

namespace troupe::typed_records {

using schema_client::reply;

/// How one codec writes the keys or the values of one topic.
struct record_writer {
  std::string subject;
  schema_client::known_schema_ptr schema; ///< for a Protobuf class's own schema, only the id
  std::string protobuf_prefix{};
  bool follows_latest = false;
};

using record_writer_ptr = std::shared_ptr<const record_writer>;

/// Thread-safe. No lock is held during a request.
class codec_session {
public:
  explicit codec_session(const detail::registry_link& link) : schemas_(schemas_of(link)) {}

  const schema_client::schema_cache& schemas() const noexcept { return schemas_; }

  /// The schema that an Avro or JSON Schema codec declares, or null.
  reply<schema::schema_ptr> own_schema(const detail::record_type& type);
  reply<record_writer_ptr> writer(const detail::record_type& type, std::string_view topic, bool is_key);

private:
  using writers_by_topic = std::map<std::string, record_writer_ptr, std::less<>>;

  struct known_type {
    schema::schema_ptr own;
    writers_by_topic key_writers;
    writers_by_topic value_writers;
  };

  reply<std::string> subject_of(const detail::record_type& type, std::string_view topic, bool is_key);
  reply<record_writer_ptr> own_writer(const detail::record_type& type, const std::string& subject);
  reply<record_writer_ptr> latest_writer(const detail::record_type& type, const std::string& subject,
                                         const record_writer_ptr& earlier) const;

  const schema_client::schema_cache schemas_;
  std::shared_mutex mutex_;
  std::map<const detail::record_type*, known_type> types_;
};

schema::format format_of(const detail::record_type& type);

} // namespace troupe::typed_records
