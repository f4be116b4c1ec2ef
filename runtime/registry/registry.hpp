// The schema registry's core: a request and a state give a response and the records that it depends on.
//
//     auto made = decide(state, request, rules);
//     append(made.records);  once they are committed:  apply_records(state, made.records);  respond(made.answer);
//
// decide() parses and compares schemas, so it may take long. It changes nothing and may run on any thread.
#pragma once

#include "runtime/coordinator/shard.hpp"
#include "runtime/metadata/security_types.hpp"
#include "runtime/registry/request.hpp"
#include "runtime/registry/state.hpp"

#include <span>

namespace troupe::registry {

using metadata::acl_operation;

struct request_rules {
  /// Whether the client may do that to a topic, or to the cluster if `topic` is empty. A denial `is_final` unless it
  /// only filters a listing. Null allows everything.
  std::function<bool(acl_operation operation, std::string_view topic, bool is_final)> allows{};
  bool is_internal = false; ///< the client is a broker
  /// If not empty: why a request that would write records is refused.
  std::string read_only_reason{};
  std::string cluster_id{};
};

struct decision {
  response answer;
  std::vector<coordinator::encoded_record> records{}; ///< to be appended atomically
  /// The same client gets the same response until the ACLs or registry_state::removals() change.
  bool is_cacheable = false;
};

decision decide(const registry_state& state, const request& what, const request_rules& rules = {});

/// Whether decide() neither parses a schema nor goes through a list, so that it needs no thread of its own.
bool is_quick(const request& what);

/// Whether a success without records stays right when more schemas are registered, so that an old state may give it.
bool is_stable_lookup(const request& what);

/// The record that keeps the next `count` ids unused, because lost registrations may have had them.
coordinator::encoded_record skip_ids(const registry_state& state, std::int32_t count);

void apply_records(registry_state& state, std::span<const coordinator::encoded_record> records);

/// The topic whose ACLs apply: T for T-key and T-value, and otherwise the subject's name.
std::string_view topic_of_subject(std::string_view subject);

} // namespace troupe::registry
