// ReadActor: checks the request and its permission, and hands it to this node's worker.
#include "actors/kafka/access/permissions.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "runtime/metadata/actor_definition.hpp"
#include "runtime/record/partitioner.hpp"
#include "runtime/security/acl.hpp"
#include "runtime/worker/asks/requests.hpp"
#include "runtime/worker/asks/state_read.hpp"
#include "runtime/worker/placement/report.hpp"

#include <mutex>

namespace troupe::kafka {

namespace {

/// Beyond the wait that the request allows, for the way to the instance and the confirmation of its owner.
constexpr std::chrono::milliseconds actor_read_margin{1'500};

class actor_read_operation final : public operation {
public:
  actor_read_operation(const operation_context& context, const wire::read_actor_request& request,
                       const worker::worker_board::reader& reader, std::int32_t instances)
      : instances_(instances), deadline_ns_(context.environment.clock->monotonic_ns()
                                            + (request.max_wait_ms + actor_read_margin.count()) * ns_per_ms) {
    reader(request, [slot = slot_, session = context.environment.self, tag = context.tag](auto response) {
      const std::lock_guard lock{slot->mutex};
      slot->response = std::move(response);
      caf::anon_send(session, request_deadline{tag});
    });
  }

  void on_reply(const operation_context& context, any_reply) override {
    is_isolated_ = context.view.isolated != nullptr;
    const std::lock_guard lock{slot_->mutex};
    if (!response_)
      response_ = std::move(slot_->response);
  }
  void on_tick(const operation_context&, std::int64_t now_ns) override {
    if (!response_ && now_ns >= deadline_ns_)
      response_ = worker::refuse_read(wire::error_code::not_leader_or_follower, "the instance's node does not respond");
  }
  bool done() const override { return response_.has_value(); }
  std::string close_reason() const override {
    return std::string{is_isolated_ && response_->error_code != 0 ? isolated_close_reason : ""};
  }
  void write(const wire::request_header& request, std::vector<char>& out) override {
    response_->instances = instances_;
    write_response(request, *response_, out);
  }

private:
  struct shared_response {
    std::mutex mutex;
    std::optional<wire::read_actor_response> response;
  };

  std::int32_t instances_;
  std::int64_t deadline_ns_;
  bool is_isolated_ = false;
  std::shared_ptr<shared_response> slot_ = std::make_shared<shared_response>();
  std::optional<wire::read_actor_response> response_;
};

/// The permission that the client lacks; empty: none. The text does not tell whether the actor exists.
std::string missing_actor_permission(const operation_context& context, const wire::read_actor_request& request,
                                     const std::string& input, bool exists) {
  if (!permissions::are_enforced(context))
    return {};
  const permissions client{context, wire::api_key::read_actor};
  const auto changelog = metadata::changelog_topic(request.actor.substr(0, 255));
  const bool is_locating = request.kind == wire::actor_read::locate;
  const bool is_asking = is_locating || request.kind == wire::actor_read::replies;
  if ((is_locating && client.has(acl_operation::read, acl_resource::topic, changelog))
      || (request.store == worker::pending_work_store && request.kind == wire::actor_read::scan
          && client.has(acl_operation::describe, acl_resource::topic, changelog))
      || (!exists
          && client.has(acl_operation::describe_configs, acl_resource::cluster, security::cluster_resource_name))
      || (is_asking && !input.empty() ? client.check(acl_operation::write, acl_resource::topic, input)
                                      : client.check(acl_operation::read, acl_resource::topic, changelog)))
    return {};
  return is_locating ? worker::permissions_to_reach(changelog)
         : is_asking ? "Write on its first input"
                     : "Read on topic '" + changelog + "'";
}

std::int32_t actor_partitions(const metadata::metadata_image& image, const std::string& topic) {
  const auto* found = image.find_topic(topic);
  return found ? static_cast<std::int32_t>(found->partitions.size()) : 0;
}

std::int32_t actor_instances(const metadata::metadata_image& image, const metadata::actor_definition& actor) {
  std::int32_t count = 1;
  if (actor.placement != metadata::actor_placement::singleton)
    for (const auto& topic : actor.inputs)
      count = std::max(count, actor_partitions(image, topic));
  return count;
}

/// Without an authorizer, a program's in-process clients share their keys with the other clients that do not log in.
std::string idempotency_caller(const operation_context& context) {
  constexpr std::string_view default_native_principal = "User:native";
  const auto& principal = context.environment.principal;
  if (principal.is_internal || (principal.name == default_native_principal && !permissions::are_enforced(context)))
    return {};
  return std::string{worker::caller_name(principal.name)};
}

operation_ptr start_actor_read(const operation_context& context, wire::read_actor_request& request) {
  using wire::error_code;
  auto refuse = [](error_code code, std::string why) { return answer(worker::refuse_read(code, std::move(why))); };
  const auto& image = *context.view.image;
  const auto* configs = image.actors().find(request.actor);
  const auto exists = configs != nullptr;
  auto actor = exists ? metadata::parse_actor(request.actor, *configs) : fail(errc::not_found, "");
  const auto input = !actor || actor->inputs.empty() ? "" : actor->inputs.front();
  if (auto missing = missing_actor_permission(context, request, input, exists); !missing.empty())
    return refuse(error_code::topic_authorization_failed, "permission denied: it needs " + missing);
  if (!exists)
    return refuse(error_code::resource_not_found, "it does not exist");
  if (!actor)
    return refuse(error_code::invalid_request, actor.error().message());
  const auto instances = actor_instances(image, *actor);
  if (auto problem = worker::check_read(request, instances); !problem.empty())
    return refuse(error_code::invalid_request, problem);
  if (request.kind == wire::actor_read::locate)
    return answer(wire::read_actor_response{
        .input_topic = input, .instances = actor->is_queue() ? 0 : instances, .caller = idempotency_caller(context)});
  if (actor->is_queue())
    return refuse(error_code::invalid_request, "a queue has no stores and keeps no replies");
  if (request.instance < 0) {
    const auto homes = actor_partitions(image, metadata::repartition_topic(actor->name));
    const auto partitions = std::clamp(homes > 0 ? homes : actor_partitions(image, input), 1, instances);
    request.instance = record::partition_of_key(request.keys.front().view(), partitions).value();
  }
  request.max_wait_ms = std::clamp(request.max_wait_ms, 0, wire::actor_read_wait_max_ms);
  auto reader = context.environment.workers ? context.environment.workers->current_reader() : nullptr;
  if (!reader)
    return refuse(error_code::not_leader_or_follower, "the broker's worker is not running");
  return std::make_unique<actor_read_operation>(context, request, reader, instances);
}

} // namespace

result<operation_ptr> handle_read_actor(const operation_context& context, const wire::request_header& header,
                                        const bytes& body) {
  auto request = wire::decode<wire::read_actor_request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  return start_actor_read(context, *request);
}

} // namespace troupe::kafka
