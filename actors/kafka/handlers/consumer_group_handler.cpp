// ConsumerGroupHeartbeat and ConsumerGroupDescribe (KIP-848).
#include "actors/kafka/access/permissions.hpp"
#include "actors/kafka/handlers/group_operation.hpp"
#include "actors/kafka/handlers/heartbeat_replies.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "runtime/metadata/configs/group_config.hpp"
#include "runtime/metadata/features.hpp"
#include "runtime/wire/consumer_group_describe.hpp"
#include "runtime/wire/consumer_group_heartbeat.hpp"

namespace troupe::kafka {

namespace {

/// Puts the error into `outcome` if the cluster has not enabled the protocol.
template <class Outcome>
bool require_consumer_protocol(const operation_context& context, Outcome& outcome) {
  if (metadata::level_of(context.view.image->features(), std::string{metadata::group_version_feature}) > 0)
    return true;
  outcome.error_code = wire::number(wire::error_code::unsupported_version);
  outcome.error_message =
      "group.protocol=consumer requires group.version 1: " + std::string{metadata::finalize_upgrade_hint};
  return false;
}

class consumer_heartbeat_operation final : public group_operation<wire::consumer_group_heartbeat_response> {
public:
  void start(const operation_context& context, const wire::request_header& header,
             wire::consumer_group_heartbeat_request& request) {
    if (!require_consumer_protocol(context, response_))
      return;
    if (header.version > 0 && request.member_id.empty()) {
      response_.error_code = wire::number(wire::error_code::invalid_request);
      response_.error_message = "MemberId must not be empty: from version 1 the client generates it";
      return;
    }
    // As for JoinGroup. The instances of an actor use the classic protocol.
    if (request.member_epoch == 0 && context.view.image->actors().contains(request.group_id)) {
      response_.error_code = wire::number(wire::error_code::invalid_request);
      response_.error_message = "an actor of that name keeps its offsets in this group: choose another group";
      return;
    }
    coordinator::consumer_heartbeat what;
    what.who = {std::move(request.member_id), std::move(request.instance_id)};
    what.epoch = request.member_epoch;
    what.client_id = header.client_id.value_or("");
    what.client_host = "/" + context.environment.client_address;
    what.rack = std::move(request.rack_id);
    what.rebalance_timeout_ms = request.rebalance_timeout_ms;
    what.topics = std::move(request.subscribed_topic_names);
    what.regex = std::move(request.subscribed_topic_regex);
    what.may_describe = describable_topics(context);
    what.assignor = std::move(request.server_assignor);
    if (request.topic_partitions) {
      what.owned.emplace();
      for (const auto& topic : *request.topic_partitions)
        for (auto partition : topic.partitions)
          what.owned->push_back({topic.topic_id, partition_id{partition}});
    }
    ask(context, std::move(request.group_id), std::move(what));
  }

private:
  void fill(const operation_context&, std::size_t, errc code, coordinator::group_answer& what) override {
    fill_heartbeat(response_, code, what);
  }
};

class consumer_describe_operation final : public group_operation<wire::consumer_group_describe_response> {
public:
  void start(const operation_context& context, const wire::request_header&,
             wire::consumer_group_describe_request& request) {
    list_described_groups(request, response_);
    for (auto& group : response_.groups)
      if (require_consumer_protocol(context, group))
        ask(context, group.group_id, coordinator::describe_consumer_group{});
  }

private:
  void fill(const operation_context& context, std::size_t part, errc code, coordinator::group_answer& what) override {
    auto& group = response_.groups[part];
    group.error_code = group_error_number(code);
    const auto* found = std::get_if<coordinator::describe_consumer_group_reply>(&what);
    if (code != errc::none || !found) {
      group.error_message = code == errc::group_not_found ? "there is no consumer group with this id" : sentence(code);
      return;
    }
    group.group_state = coordinator::name(found->state);
    group.group_epoch = found->epoch;
    group.assignment_epoch = found->assignment_epoch;
    group.assignor_name = found->assignor;
    for (const auto& member : found->members)
      group.members.push_back({member.who.member, member.who.instance, member.rack, member.epoch, member.client_id,
                               member.client_host, member.topics, member.regex, with_names(context, member.assignment),
                               with_names(context, member.target),
                               static_cast<std::int8_t>(member.is_classic ? 0 : 1)});
  }
};

} // namespace

result<operation_ptr> handle_consumer_group_heartbeat(const operation_context& context,
                                                      const wire::request_header& header, const bytes& body) {
  return ask_groups<consumer_heartbeat_operation, wire::consumer_group_heartbeat_request>(context, header, body);
}

result<operation_ptr> handle_consumer_group_describe(const operation_context& context,
                                                     const wire::request_header& header, const bytes& body) {
  return ask_groups<consumer_describe_operation, wire::consumer_group_describe_request>(context, header, body);
}

} // namespace troupe::kafka
