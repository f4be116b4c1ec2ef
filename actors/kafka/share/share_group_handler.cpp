// ShareGroupHeartbeat and ShareGroupDescribe.
#include "actors/kafka/handlers/heartbeat_replies.hpp"
#include "actors/kafka/share/share_handlers.hpp"
#include "runtime/wire/share_group.hpp"

namespace troupe::kafka {

namespace {

class share_heartbeat_operation final : public group_operation<wire::share_group_heartbeat_response> {
public:
  void start(const operation_context& context, const wire::request_header& header,
             wire::share_group_heartbeat_request& request) {
    if (require_share_groups(context, response_))
      ask(context, std::move(request.group_id),
          coordinator::share_heartbeat{std::move(request.member_id), request.member_epoch,
                                       header.client_id.value_or(""), "/" + context.environment.client_address,
                                       std::move(request.rack_id), std::move(request.subscribed_topic_names)});
  }

private:
  void fill(const operation_context&, std::size_t, errc code, coordinator::group_answer& what) override {
    fill_heartbeat(response_, code, what);
  }
};

class share_describe_operation final : public group_operation<wire::share_group_describe_response> {
public:
  void start(const operation_context& context, const wire::request_header&,
             wire::share_group_describe_request& request) {
    list_described_groups(request, response_);
    for (auto& group : response_.groups)
      if (require_share_groups(context, group))
        ask(context, group.group_id, coordinator::describe_share_group{});
  }

private:
  void fill(const operation_context& context, std::size_t part, errc code, coordinator::group_answer& what) override {
    auto& group = response_.groups[part];
    if (set_group_error(group, code, what))
      return;
    const auto& found = std::get<coordinator::describe_consumer_group_reply>(what);
    group.group_state = coordinator::name(found.state);
    group.group_epoch = group.assignment_epoch = found.epoch;
    group.assignor_name = found.assignor;
    for (const auto& one : found.members)
      group.members.push_back({one.who.member, one.rack, one.epoch, one.client_id, one.client_host, one.topics,
                               with_names(context, one.assignment)});
  }
};

} // namespace

result<operation_ptr> handle_share_group_heartbeat(const operation_context& context, const wire::request_header& header,
                                                   const bytes& body) {
  return ask_groups<share_heartbeat_operation, wire::share_group_heartbeat_request>(context, header, body);
}

result<operation_ptr> handle_share_group_describe(const operation_context& context, const wire::request_header& header,
                                                  const bytes& body) {
  return ask_groups<share_describe_operation, wire::share_group_describe_request>(context, header, body);
}

} // namespace troupe::kafka
