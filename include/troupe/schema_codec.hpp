// What the codecs in a schema registry's wire format share: <troupe/avro_codec.hpp>, <troupe/json_schema_codec.hpp> and
// <troupe/protobuf_codec.hpp>.
//
// They use that format for the keys and values of topics. Stores, timers and replies need no registry: they hold a
// struct as plain JSON, and a Protobuf message as its bytes.
//
// Errors: decode_error for a bad record, std::invalid_argument for a value that does not match its schema, and
// schema_unavailable for a problem with the registry. A producer reports the last two in flush().
#pragma once

#include <troupe/handler.hpp>

namespace troupe {

/// Confluent's subject name strategies.
enum class subject_strategy : std::uint8_t {
  topic,        ///< TOPIC-key and TOPIC-value
  record,       ///< the full name of the record or message, or the title of a JSON Schema
  topic_record, ///< TOPIC-NAME
};

/// The schema that records are written with.
enum class writer_schema : std::uint8_t {
  register_own, ///< the codec's, which is registered at its first use (auto.register.schemas)
  look_up_own,  ///< the codec's, which must be registered already
  latest,       ///< the subject's latest version, checked once a minute (use.latest.version)
};

struct schema_reference {
  std::string name; ///< an Avro full name or a $ref
  std::string subject;
  std::int32_t version = 1;
};

/// Declare them in a codec as `static inline const troupe::schema_options options{...};`.
struct schema_options {
  subject_strategy subjects = subject_strategy::topic;
  std::string subject{}; ///< not empty: this subject, whatever the topic
  writer_schema writer = writer_schema::register_own;
  bool normalize = false;
  /// Registered schemas that the codec's schema names. Protobuf's imports are found without this.
  std::vector<schema_reference> references{};
};

namespace detail {

enum class record_format : std::uint8_t { avro, json_schema, protobuf };

/// One for each codec, for the life of the program.
struct record_type {
  record_format format = record_format::avro;
  std::string schema{};             ///< empty for Protobuf, and for a codec without a schema of its own
  const void* descriptor = nullptr; ///< a google::protobuf::Descriptor
  schema_options options{};
};

template <class T>
const record_type& record_type_of(record_format format, const void* descriptor = nullptr) {
  static const record_type type = [&] {
    record_type made{.format = format, .descriptor = descriptor};
    if constexpr (requires { codec<T>::schema; })
      made.schema = codec<T>::schema;
    if constexpr (requires { codec<T>::options; })
      made.options = codec<T>::options;
    return made;
  }();
  return type;
}

std::string record_of_json(const record_type& type, std::string_view json, const record_site& site);
std::string json_of_record(const record_type& type, std::string_view data, const record_site& site);
/// The schema id and the message indexes.
std::string protobuf_prefix(const record_type& type, const record_site& site);
/// A view of what follows them.
std::string_view protobuf_data(const record_type& type, std::string_view data, const record_site& site);

/// `Plain` converts between T and JSON text.
template <class T, class Plain, record_format Format>
struct json_record_codec : Plain {
  static constexpr bool uses_schema_registry = true;

  using Plain::decode;
  using Plain::encode;

  static std::string encode(const T& value, const record_site& site) {
    return record_of_json(record_type_of<T>(Format), Plain::encode(value), site);
  }
  static T decode(std::string_view data, const record_site& site) {
    return Plain::decode(json_of_record(record_type_of<T>(Format), data, site));
  }
};

} // namespace detail

/// Reads a key or value as `troupe consume --decode` prints it: JSON if it names a schema of any format, and otherwise
/// its own bytes.
struct decoded_text {
  std::string text;
};

template <>
struct codec<decoded_text> {
  static constexpr bool uses_schema_registry = true;

  static decoded_text decode(std::string_view data, const detail::record_site& site);
};

} // namespace troupe
