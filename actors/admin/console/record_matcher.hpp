// The filters of a record search. They see a key or value that has a schema as JSON.
#pragma once

#include "actors/admin/console/api.hpp"
#include "actors/admin/shown_record.hpp"
#include "runtime/schema_client/record_filter.hpp"
#include "runtime/schema_client/record_part.hpp"

#include <troupe/record_batch.hpp>

namespace re2 {
class RE2;
}

namespace troupe::admin {

class record_matcher {
public:
  /// From the arguments filter, regex, field and where. `call` must outlive it.
  static result<record_matcher> open(const api_call& call);

  bool matches(const client::received_record& record);
  /// Adds the JSON of the key and the value, or why there is none.
  void annotate(const client::received_record& record, shown_record& shown);
  /// Why the filters had to look at the raw bytes of a key or value that has a schema; else empty.
  const std::string& blind_spot() const { return blind_spot_; }

private:
  using decoding = std::optional<schema_client::reply<schema_client::decoded_record>>;

  explicit record_matcher(const api_call& call) : call_(&call) {}
  decoding decode(const client::received_record& record, schema_client::record_part part);
  /// A record can name any id, and an external registry does not know the user.
  schema_client::reply<void> authorize(const schema_client::registry_client& registry, std::int32_t id);

  const api_call* call_;
  std::shared_ptr<const re2::RE2> pattern_;
  std::string field_;
  std::vector<schema_client::field_condition> conditions_;
  /// Of this request alone, because what it holds depends on the user's ACLs. Opened for the first schema id.
  std::optional<result<schema_client::schema_cache>> schemas_;
  std::map<std::int32_t, schema_client::reply<void>> verdicts_;
  std::string blind_spot_;
};

} // namespace troupe::admin
