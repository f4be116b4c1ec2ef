// What the handler of a route works with. Only for this module.
#pragma once

#include "runtime/registry/json.hpp"
#include "runtime/registry/registry.hpp"

namespace troupe::registry {

constexpr std::string_view hidden_reason = "the details need Describe on the topics of all referenced subjects";

struct api_error {
  api_code code;
  std::string message;
};

template <class T>
using outcome = std::expected<T, api_error>;

inline std::unexpected<api_error> refuse(api_code code, std::string message) {
  return std::unexpected<api_error>{api_error{code, std::move(message)}};
}

template <class T>
std::unexpected<api_error> refuse(outcome<T>&& other) {
  return std::unexpected<api_error>{std::move(other).error()};
}

/// A client's text in a message: in quotes, and shortened.
std::string cited(std::string_view text);
/// "version 2 of subject 'orders-value'"
std::string label_of(std::string_view subject, std::int32_t version);
/// Without the qualifier of the default context. Error: invalid_subject for another context.
outcome<std::string> unqualified(std::string_view subject);

/// The part of a listing that `offset` and `limit` select.
class page {
public:
  page(std::int32_t offset, std::int32_t limit) : offset_(offset), limit_(limit) {}

  /// Calls `item` only if it is on the page. False once the page is full.
  bool add(const std::function<json()>& item);
  /// A JSON array. Error: too_large.
  outcome<std::string> finish();

private:
  std::int32_t offset_;
  std::int32_t limit_; ///< negative: none
  std::string text_ = "[";
};

struct route_call {
  const registry_state& state;
  const request& what;
  const request_rules& rules;
  std::string subject{};       ///< from the path; global_scope if that has none
  std::string_view selector{}; ///< the version, id or GUID in the path
  decision made{};

  std::string_view argument(const std::string& name) const;
  bool flag(const std::string& name) const;
  page paging() const;
  /// Error: bad_request.
  outcome<json> body() const;

  /// An empty subject stands for the cluster. Error: forbidden.
  outcome<void> require(acl_operation operation, std::string_view of_subject) const;
  bool may_see(std::string_view of_subject) const;
  /// Also the indirect ones. Otherwise no response may show their types or fields.
  bool may_see_references(const schema_content& content) const;
  /// Error: not_permitted unless the mode of `subject` is READWRITE or IMPORT.
  outcome<void> require_writable() const;

  /// The version that `subject` and `selector` name. Errors: invalid_version, no_subject, no_version.
  outcome<const stored_version*> selected_version(bool with_deleted) const;
  std::unexpected<api_error> no_such_subject() const;

  void write(const record_key& key, std::string_view value);
  void write_tombstones(const record_key& key);
};

/// Each returns the body of a response with status 200.
using route_result = outcome<std::string>;

// reads.cpp
route_result list_subjects(route_call& call);
route_result list_schemas(route_call& call);
route_result list_versions(route_call& call);
/// In the `format` that the request asks for.
route_result formatted_version(const route_call& call, const stored_version& version);
route_result get_version(route_call& call);
route_result get_version_text(route_call& call);
route_result list_referrers(route_call& call);
route_result get_by_id(route_call& call);
route_result get_text_by_id(route_call& call);
route_result get_by_guid(route_call& call);
route_result list_ids_of_guid(route_call& call);
route_result list_subjects_of_id(route_call& call);
route_result list_versions_of_id(route_call& call);
// registration.cpp
route_result register_schema(route_call& call);
route_result look_up_schema(route_call& call);
route_result test_compatibility(route_call& call);
// deletion.cpp
route_result delete_subject(route_call& call);
route_result delete_version(route_call& call);
// settings.cpp
route_result get_config(route_call& call);
route_result set_config(route_call& call);
route_result delete_config(route_call& call);
route_result get_mode(route_call& call);
route_result set_mode(route_call& call);
route_result delete_mode(route_call& call);
// id_check.cpp
route_result check_id(route_call& call);

} // namespace troupe::registry
