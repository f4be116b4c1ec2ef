#include "actors/registry/evaluator.hpp"

#include "actors/security/audit_log.hpp"

namespace troupe::registry {

decision evaluator::decide(const registry_state& state, const metadata::metadata_image& image, const user_call& call,
                           std::string read_only_reason) const {
  auto is_anonymous = call.user.name == security::principal{}.name;
  if (requires_login && is_anonymous)
    return {error_response(api_code::unauthenticated, "Authentication required")};
  request_rules rules{{}, call.user.is_internal, std::move(read_only_reason), image.cluster_id()};
  if (security->acls())
    rules.allows = [&](acl_operation operation, std::string_view topic, bool is_final) {
      auto resource = topic.empty() ? metadata::acl_resource::cluster : metadata::acl_resource::topic;
      return security->authorize(image.security(), call.user, operation, resource, topic,
                                 is_final ? call.what.title() : std::string{});
    };
  return registry::decide(state, call.what, rules);
}

void evaluator::run(const pending_ptr& pending, std::function<void()> job) const {
  if (is_quick(pending->call->what))
    job();
  else if (!jobs->add(std::move(job)))
    pending->retry(api_code::timed_out, "The schema registry is overloaded");
}

void evaluator::audit_change(const user_call& call) const {
  if (auto* log = security->audit())
    log->record("schema_change", call.user,
                {{"api", call.what.title()
                             + (call.what.query.contains("permanent") ? "?permanent=" + call.what.query.at("permanent")
                                                                      : "")}});
}

} // namespace troupe::registry
