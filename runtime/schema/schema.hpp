// A parsed schema of any format. JSON goes in and out as text, so that users of this header need no JSON library.
//
// An error's `detail` is a whole message that names the place. Its code is errc::malformed for a bad schema,
// errc::invalid_record for a record that does not match, and errc::too_large for input beyond limits.hpp.
#pragma once

#include "runtime/schema/format.hpp"
#include <troupe/error.hpp>

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::schema {

class parsed_schema;
using schema_ptr = std::shared_ptr<const parsed_schema>;

/// A schema's direct references by `reference::name`. Each keeps its own references alive.
using resolved_references = std::map<std::string, schema_ptr, std::less<>>;

/// One reason why a reader cannot read what a writer wrote.
struct incompatibility {
  std::string kind;    // a constant such as READER_FIELD_MISSING_DEFAULT_VALUE
  std::string path;    // the field, such as Order.customer.email; empty for the schema as a whole
  std::string message; // what is wrong there, in terms of the reader and the writer

  /// "path: message (kind)".
  std::string describe() const;
  friend bool operator==(const incompatibility&, const incompatibility&) = default;
};

/// How Avro records are written as JSON. Decimals are text in every style.
enum class json_style : std::uint8_t {
  /// For people: dates and times as text. A union has no wrapper, unless it has several records or maps.
  plain,
  /// For JSON-convertible structs: as `plain`, but dates and times stay numbers.
  numeric,
  /// Loses nothing: every union is wrapped as in Avro's JSON encoding, and dates and times stay numbers.
  exact,
};

struct decode_options {
  /// The schema that shapes the result, of the writer's format. Null means the writer's own.
  const parsed_schema* reader = nullptr;
  json_style style = json_style::plain;
};

/// Immutable, and safe to share between threads.
class parsed_schema {
public:
  virtual ~parsed_schema() = default;

  virtual format type() const noexcept = 0;

  /// Fails for mistakes that `parse` tolerates because other registries have stored them, such as an Avro default of
  /// the wrong type. A schema must pass this before it is registered as a new version.
  virtual result<void> check_strictly() const { return {}; }

  /// The text to store and to return. Parsing it again gives the same text.
  virtual const std::string& text() const noexcept = 0;

  /// The response to `format=serialized`: a base64 FileDescriptorProto for Protobuf, and otherwise the text.
  virtual std::string serialized() const { return text(); }

  /// The response to `format=resolved`: for Avro, the text with the types of its references inlined.
  virtual std::string resolved() const { return text(); }

  /// Equal for schemas of one format that differ only in spelling. It does not cover the references.
  virtual std::string identity() const { return text(); }

  /// The text to store for `normalize=true`, and the key of a normalized lookup. Normalizing it again changes nothing.
  virtual std::string normalized() const = 0;

  /// The name for the record name strategies: Avro's full name, JSON Schema's title, or the full name of the Protobuf
  /// message that `payload` indexes, by default the first. Empty if there is none.
  virtual std::string record_name(std::string_view payload = {}) const = 0;

  /// A payload written with this schema as compact JSON. The payload is what follows the schema id (framing.hpp), so
  /// Protobuf's starts with the message indexes.
  virtual result<std::string> decode(std::string_view payload, const decode_options& options = {}) const = 0;

  /// The payload for a JSON document of any style. `message_name` selects a Protobuf message, by default the first.
  virtual result<std::string> encode(std::string_view json, std::string_view message_name = {}) const = 0;

private:
  friend std::vector<incompatibility> can_read(const parsed_schema& reader, const parsed_schema& writer);

  /// `writer` has this schema's format.
  virtual std::vector<incompatibility> reading_problems(const parsed_schema& writer) const = 0;
};

/// Parses a schema. A leading byte order mark is ignored. Nothing is ever fetched: what the text refers to must be in
/// `references`, which must have the same format.
result<schema_ptr> parse(format type, std::string_view text, const resolved_references& references = {});

/// Why `reader` cannot read everything that `writer` can write. Empty if it can.
std::vector<incompatibility> can_read(const parsed_schema& reader, const parsed_schema& writer);

} // namespace troupe::schema
