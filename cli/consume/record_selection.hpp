// Decodes consumed records by their schemas, and filters them.
#pragma once

#include "actors/operations/byte_format.hpp"
#include "cli/common/session.hpp"
#include "cli/consume/record_format.hpp"
#include "runtime/schema_client/record_filter.hpp"
#include "runtime/schema_client/record_part.hpp"

#include <troupe/record_batch.hpp>

#include <set>

namespace re2 {
class RE2;
}

namespace troupe::command {

struct selection_arguments {
  bool decodes = false;
  bool is_exact = false;
  std::string registry{};
  std::shared_ptr<const re2::RE2> pattern{};
  std::vector<schema_client::field_condition> conditions{};
  std::string condition_text{}; ///< all conditions as they were typed, between blanks
  operations::byte_format key_format = operations::byte_format::text;
  operations::byte_format value_format = operations::byte_format::text;

  void add_to(CLI::App& consume);
};

class record_selection {
public:
  using warning_sink = std::function<void(const std::string&)>;

  /// Looks for a registry only if records are to be decoded.
  static result<record_selection> open(const selection_arguments& arguments, session& connected, warning_sink warn);

  /// Adds the decoded key and value to `shown`, and tells whether it passes the filters. A record that does not match
  /// its schema stays as it is. Error: the registry is unreachable or refuses the user.
  result<bool> take(const client::received_record& record, shown_record& shown);

  /// Names each field of the conditions that none of the records has had, because it may be misspelt.
  void report_missing_fields() const;

private:
  result<void> decode(const client::received_record& record, schema_client::record_part part, shown_record& shown);
  void hint_at_decoding(const client::received_record& record);

  selection_arguments arguments_;
  std::optional<schema_client::schema_cache> schemas_;
  warning_sink warn_;
  std::set<std::string> warned_;
  std::vector<schema_client::field_path> missing_fields_;
  bool has_tested_ = false;
  bool may_hint_ = false;
};

} // namespace troupe::command
