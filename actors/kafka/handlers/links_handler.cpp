// AlterLink and DescribeLinks.
#include "actors/kafka/handlers/controller_operation.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "runtime/metadata/link_settings.hpp"
#include "runtime/mirror/descriptions.hpp"
#include "runtime/wire/alter_link.hpp"

namespace troupe::kafka {

namespace {

constexpr std::size_t link_list_max_length = 50'000;

wire::alter_link_response link_response(const error& what) {
  auto code = controller_error_number(what.code);
  if (what == errc::not_found)
    code = wire::number(wire::error_code::resource_not_found);
  else if (what == errc::already_exists)
    code = wire::number(wire::error_code::duplicate_resource);
  return {0, code, what.detail.empty() ? message_of(what) : what.detail};
}

/// The command must fit into a message to the controller.
error check_link_request(const operation_context& context, const metadata::alter_link& what) {
  using metadata::link_action;
  if (!context.environment.link_manager || what.action > link_action::restart)
    return {errc::invalid_request, "this broker does not support that action"};
  auto is_long = [](const std::string& name) { return name.size() > limits::topic_name_max_bytes; };
  auto has_many = [](const metadata::mirror_restart& one) {
    return std::max(std::ssize(one.cuts), std::ssize(one.shared_ends)) > limits::partitions_per_topic_max;
  };
  if (std::max(what.topics.size(), what.restarts.size()) > link_list_max_length
      || std::ranges::any_of(what.topics, is_long) || std::ranges::any_of(what.restarts, has_many))
    return {errc::invalid_request, "the request has too many topics or partitions, or a topic name that is too long"};
  auto valid = metadata::validate_link_name(what.name);
  if (valid && what.action <= link_action::alter)
    valid = validate(what.settings);
  return valid ? error{} : valid.error();
}

class alter_link_operation final : public controller_operation<wire::alter_link_response> {
public:
  void start(const operation_context& context, metadata::alter_link what, std::int32_t timeout_ms) {
    caf::anon_send(context.environment.link_manager, context.request_for_controller(std::move(what)));
    context.wake_after(std::chrono::milliseconds{std::clamp(timeout_ms, 1, timeout_max_ms)});
  }

private:
  void fill(const operation_context&, controller_reply& reply) override {
    const auto* made = std::get_if<metadata::link_reply>(&reply.what);
    if (reply.code != errc::none || !made)
      return refuse_all(reply.code == errc::none ? errc::malformed : reply.code);
    response_ = link_response(made->what);
  }

  void refuse_all(errc why) override { response_ = link_response({why, {}}); }
};

} // namespace

result<operation_ptr> handle_alter_link(const operation_context& context, const wire::request_header& header,
                                        const bytes& body) {
  auto request = wire::decode<wire::alter_link_request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  metadata::alter_link what{.action = static_cast<metadata::link_action>(request->action),
                            .name = std::move(request->name),
                            .topics = std::move(request->topics),
                            .now = context.environment.clock->wall(),
                            .deletes_mirrors = request->deletes_mirrors,
                            .validate_only = request->validate_only};
  if (what.action <= metadata::link_action::alter)
    what.settings = mirror::convert_settings<metadata::link_settings>(request->settings);
  for (const auto& one : request->restarts) {
    what.restarts.push_back(
        {one.topic, one.source_topic, one.partitions, std::vector<offset>(one.cuts.begin(), one.cuts.end())});
    if (one.cuts.empty())
      what.restarts.back().shared_ends = std::vector<offset>(one.promoted_offsets.begin(), one.promoted_offsets.end());
  }
  if (auto wrong = check_link_request(context, what); wrong != errc::none)
    return answer(link_response(wrong));
  auto work = std::make_unique<alter_link_operation>();
  work->start(context, std::move(what), request->timeout_ms);
  return work;
}

result<operation_ptr> handle_describe_links(const operation_context& context, const wire::request_header& header,
                                            const bytes& body) {
  auto request = wire::decode<wire::describe_links_request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  const auto& environment = context.environment;
  if (!environment.links)
    return answer(wire::describe_links_response{});
  return answer(mirror::describe_links({*context.view.image, environment.options->defaults, *environment.links,
                                        environment.options->self, environment.clock->monotonic_ns() / ns_per_ms},
                                       *request));
}

} // namespace troupe::kafka
