// Turns the JSON of a schema into nodes, and leaves their references open.
#pragma once

#include "runtime/schema/json_schema/node.hpp"

namespace troupe::schema::json_schema {

inline constexpr std::size_t max_uri_bytes = 2048;

/// Methods return false or null after a mistake, which is then in `failure`.
class node_reader {
public:
  struct open_reference {
    node* from;
    const json::value* keyword; // $ref, $dynamicRef or $recursiveRef
  };

  explicit node_reader(document& parsed) : parsed_(parsed) {}

  bool read_root();

  /// The node at a place that a reference points to. It may lie under an unknown keyword or in another document.
  const node* read_target(const json::value& source, const resource& scope);

  /// A subschema of `parent`.
  const node* read(const json::value& source, const node& parent) { return read_node(source, *parent.scope); }
  const pattern* read_pattern(std::string_view source, const json::value& place);

  /// References into the values of an `enum` can make the same text count many times.
  bool count_listed(std::size_t size_bytes, const json::value& place);

  bool mistake(const json::value& place, const std::string& message, errc code = errc::malformed);

  std::vector<open_reference> open_references;
  error failure;

private:
  const node* read_node(const json::value& source, const resource& scope);
  bool identify(node& made);

  document& parsed_;
  bool is_identifying_ = true; // an $id or anchor under an unknown keyword identifies nothing
  std::size_t pattern_bytes_ = 0;
  std::size_t listed_bytes_ = 0;
};

/// Reads the members of `made.source` that are keywords of its draft.
bool read_keywords(node_reader& reader, node& made);

} // namespace troupe::schema::json_schema
