// An Avro schema as a graph of types. A recursive record points back to itself.
#pragma once

#include "runtime/schema/json/value.hpp"

#include <memory>

namespace troupe::schema::avro {

enum class kind : std::uint8_t {
  null,
  boolean,
  int32,
  int64,
  float32,
  float64,
  bytes,
  string,
  record,
  enumeration,
  fixed,
  array,
  map,
  choice, // a union
};

enum class logical_type : std::uint8_t {
  none,
  decimal,
  big_decimal,
  uuid, // on a fixed; on a string it changes nothing
  duration,
  date,
  time,
  timestamp,
  local_timestamp,
};

struct node;

struct field {
  std::string name;
  const node* type = nullptr;
  std::optional<std::string> doc;
  std::optional<json::value> default_value;
  std::string order; // empty for ascending
  std::vector<std::string> aliases;
  std::vector<json::value> properties;
};

struct node {
  kind type = kind::null;
  logical_type logical = logical_type::none;
  bool is_error = false;            // a record of type "error"
  bool has_several_objects = false; // a union with more than one record or map
  std::size_t scale = 0;            // digits after the point, of a decimal or of a time's seconds
  std::size_t precision = 0;
  std::size_t size = 0; // of a fixed

  std::string full_name;
  std::optional<std::string> doc;
  std::vector<std::string> aliases; // full names
  std::vector<json::value> properties;

  std::vector<field> fields;
  std::vector<std::string> symbols;
  std::optional<std::string> default_symbol;
  std::vector<const node*> branches;
  const node* element = nullptr; // of an array or a map
  name_index index;              // of the fields, symbols or branches

  bool is_named() const noexcept { return type >= kind::record && type <= kind::fixed; }
  std::string_view simple_name() const noexcept;
  std::string_view name_space() const noexcept;

  /// The name of this type in a union: the full name, or else a keyword such as "int" or "array".
  std::string_view label() const noexcept;

  std::optional<std::size_t> find_field(std::string_view name) const { return index.find(fields, &field::name, name); }
  std::optional<std::size_t> find_symbol(std::string_view name) const;
  std::optional<std::size_t> find_branch(std::string_view name) const;
};

/// One schema text.
struct document {
  const node* root = nullptr;
  std::vector<const node*> named; // in the order of their definitions
  std::vector<std::unique_ptr<node>> nodes;
  std::vector<std::pair<std::string, std::shared_ptr<const document>>> references;
  bool is_reordered = false; // the text uses a type before it defines it
};

std::string_view keyword(kind type) noexcept;

/// The shared node of a primitive type without properties, or null.
const node* find_primitive(std::string_view name);

/// For messages: "int", "record shop.Order" or "[null, string]".
std::string describe(const node& type);

/// How paths into this type begin.
std::string_view root_name(const node& type) noexcept;

} // namespace troupe::schema::avro
