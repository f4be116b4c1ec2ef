// ElectLeaders, AlterPartitionReassignments, ListPartitionReassignments and UnregisterBroker: where replicas are, and
// who leads.
#include "actors/kafka/handlers/cluster_facts.hpp"
#include "actors/kafka/handlers/controller_operation.hpp"
#include "actors/kafka/handlers/placement_handler.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "runtime/metadata/partition_queries.hpp"
#include "runtime/wire/elect_leaders.hpp"
#include "runtime/wire/partition_reassignments.hpp"
#include "runtime/wire/unregister_broker.hpp"

namespace troupe::kafka {

namespace {

/// The entry of a topic in a list of answers that come topic by topic.
template <class Topics>
auto& entry_of(Topics& topics, const std::string& name, std::string Topics::value_type::*key) {
  if (topics.empty() || topics.back().*key != name)
    topics.emplace_back().*key = name;
  return topics.back();
}

/// Asks again for the partitions whose replicas have yet to report their logs.
class election_operation final : public controller_operation<wire::elect_leaders_response> {
public:
  void start(const operation_context& context, wire::elect_leaders_request& request) {
    wanted_.kind = static_cast<metadata::election_kind>(request.election_type);
    if (request.topics) {
      wanted_.partitions.emplace();
      for (auto& topic : *request.topics)
        for (auto partition : topic.partitions)
          wanted_.partitions->push_back({topic.topic, partition_id{partition}});
    }
    retry_until_ns_ =
        context.environment.clock->monotonic_ns() + std::min(request.timeout_ms, timeout_max_ms) / 2 * ns_per_ms;
    ask(context, wanted_, request.timeout_ms);
  }

  void on_reply(const operation_context& context, any_reply reply) override {
    reply.pass_to<controller_reply, request_deadline>(*this, context);
  }

  void on(const operation_context& context, controller_reply& reply) {
    const auto* held = std::get_if<metadata::elect_leaders_reply>(&reply.what);
    auto is_busy = [](const auto& item) { return item.what == errc::busy; };
    is_pausing_ = !done() && held && std::ranges::any_of(held->partitions, is_busy)
                  && context.environment.clock->monotonic_ns() + 2 * retry_ms * ns_per_ms < retry_until_ns_;
    if (!is_pausing_)
      return controller_operation::on(context, reply);
    wanted_.partitions.emplace();
    for (const auto& item : held->partitions)
      if (is_busy(item))
        wanted_.partitions->push_back(item.partition);
      else
        add(item.partition, item.what);
    context.wake_after(std::chrono::milliseconds{retry_ms});
  }

  void on(const operation_context& context, request_deadline& deadline) {
    if (!std::exchange(is_pausing_, false))
      return controller_operation::on(context, deadline);
    context.ask_controller(wanted_);
  }

private:
  static constexpr std::int64_t retry_ms = 100;

  void fill(const operation_context&, controller_reply& reply) override {
    auto* held = std::get_if<metadata::elect_leaders_reply>(&reply.what);
    if (reply.code != errc::none || !held) {
      refuse_all(reply.code);
    } else if (held->what.code != errc::none) {
      refuse_all(held->what.code);
    } else {
      for (auto& item : held->partitions)
        add(item.partition, item.what);
    }
  }

  void refuse_all(errc why) override {
    response_.error_code = controller_error_number(why);
    for (auto& partition : wanted_.partitions.value_or(std::vector<metadata::named_partition>{}))
      add(partition, {why, {}});
  }

  void add(const metadata::named_partition& partition, error what) {
    if (what == errc::busy && !what.detail.empty())
      what.code = errc::eligible_leaders_not_available;
    auto& topic =
        entry_of(response_.results, partition.topic, &wire::elect_leaders_response::replica_election_result::topic);
    topic.partitions.push_back({partition.partition.value(), controller_error_number(what.code), message_of(what)});
  }

  metadata::elect_leaders wanted_;
  std::int64_t retry_until_ns_ = 0;
  bool is_pausing_ = false;
};

class reassignment_operation final : public controller_operation<wire::alter_partition_reassignments_response> {
public:
  void start(const operation_context& context, wire::alter_partition_reassignments_request& request) {
    metadata::alter_reassignments what;
    what.may_change_factor = request.allow_replication_factor_change;
    response_.allow_replication_factor_change = request.allow_replication_factor_change;
    for (auto& topic : request.topics)
      for (auto& partition : topic.partitions) {
        auto& item = what.partitions.emplace_back();
        item.partition = {topic.name, partition_id{partition.partition_index}};
        if (!partition.replicas)
          continue;
        item.replicas.emplace();
        for (auto node : *partition.replicas)
          item.replicas->emplace_back(node);
      }
    if (request.is_computed)
      ask(context, metadata::move_replicas{std::move(what)}, request.timeout_ms);
    else
      ask(context, std::move(what), request.timeout_ms);
  }

private:
  void fill(const operation_context&, controller_reply& reply) override {
    auto* begun = std::get_if<metadata::alter_reassignments_reply>(&reply.what);
    if (reply.code != errc::none || !begun) {
      refuse_all(reply.code);
      return;
    }
    using topic_response = wire::alter_partition_reassignments_response::reassignable_topic_response;
    for (auto& [partition, what] : begun->partitions) {
      auto& topic = entry_of(response_.responses, partition.topic, &topic_response::name);
      topic.partitions.push_back({partition.partition.value(), controller_error_number(what.code), message_of(what)});
    }
  }

  void refuse_all(errc why) override {
    response_.error_code = controller_error_number(why);
    response_.error_message = message_of({why, {}});
  }
};

class unregistration_operation final : public controller_operation<wire::unregister_broker_response> {
public:
  void start(const operation_context& context, wire::unregister_broker_request& request) {
    ask(context, metadata::unregister_broker{node_id{request.broker_id}}, timeout_max_ms / 2);
  }

private:
  void fill(const operation_context&, controller_reply& reply) override {
    auto* gone = std::get_if<metadata::unregister_broker_reply>(&reply.what);
    if (reply.code != errc::none || !gone) {
      refuse_all(reply.code);
      return;
    }
    response_.error_code = controller_error_number(gone->what.code);
    response_.error_message = message_of(gone->what);
  }

  void refuse_all(errc why) override {
    response_.error_code = controller_error_number(why);
    response_.error_message = message_of({why, {}});
  }
};

} // namespace

result<operation_ptr> handle_elect_leaders(const operation_context& context, const wire::request_header& header,
                                           const bytes& body) {
  return begin<election_operation, wire::elect_leaders_request>(context, header, body);
}

result<operation_ptr> handle_alter_partition_reassignments(const operation_context& context,
                                                           const wire::request_header& header, const bytes& body) {
  auto request = wire::decode<wire::alter_partition_reassignments_request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  if (request->alters_placement())
    return alter_placement(context, *request);
  auto work = std::make_unique<reassignment_operation>();
  work->start(context, *request);
  return work;
}

result<operation_ptr> handle_list_partition_reassignments(const operation_context& context,
                                                          const wire::request_header& header, const bytes& body) {
  auto request = wire::decode<wire::list_partition_reassignments_request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  if (request->include_progress)
    return report_moves(context, request->timeout_ms);
  std::optional<std::vector<metadata::named_partition>> wanted;
  if (request->topics) {
    wanted.emplace();
    for (auto& topic : *request->topics)
      for (auto partition : topic.partition_indexes)
        wanted->push_back({topic.name, partition_id{partition}});
  }
  wire::list_partition_reassignments_response response;
  using ongoing_topic = wire::list_partition_reassignments_response::ongoing_topic_reassignment;
  for (auto& one : metadata::ongoing_reassignments(*context.view.image, wanted)) {
    auto& topic = entry_of(response.topics, one.partition.topic, &ongoing_topic::name);
    topic.partitions.push_back(
        {one.partition.partition.value(), numbers_of(one.replicas), numbers_of(one.adding), numbers_of(one.removing)});
  }
  return answer(std::move(response));
}

result<operation_ptr> handle_unregister_broker(const operation_context& context, const wire::request_header& header,
                                               const bytes& body) {
  return begin<unregistration_operation, wire::unregister_broker_request>(context, header, body);
}

} // namespace troupe::kafka
