#include "actors/kafka/handlers/placement_handler.hpp"

#include "actors/kafka/handlers/cluster_facts.hpp"
#include "actors/kafka/handlers/controller_operation.hpp"

#include <map>

namespace troupe::kafka {

namespace {

class placement_operation final : public controller_operation<wire::alter_partition_reassignments_response> {
public:
  void start(const operation_context& context, const wire::alter_partition_reassignments_request& request) {
    metadata::alter_placement what;
    what.validate_only = request.validate_only;
    for (auto node : request.drain)
      what.drain.emplace_back(node);
    for (auto node : request.undrain)
      what.undrain.emplace_back(node);
    for (const auto& pin : request.pins)
      (pin.is_pinned ? what.pin : what.unpin).push_back({pin.topic, partition_id{pin.partition}});
    ask(context, std::move(what), request.timeout_ms);
  }

private:
  void fill(const operation_context&, controller_reply& reply) override {
    const auto* done = std::get_if<metadata::alter_placement_reply>(&reply.what);
    if (reply.code != errc::none || !done)
      return refuse_all(reply.code);
    response_.error_code = controller_error_number(done->what.code);
    response_.error_message = done->what == errc::invalid_request ? done->what.detail : message_of(done->what);
    response_.placement_altered = done->what == errc::none;
  }

  void refuse_all(errc why) override {
    response_.error_code = controller_error_number(why);
    response_.error_message = message_of({why, {}});
  }
};

wire::move_report::move wire_move(const metadata::move_progress& move) {
  return {move.topic,
          move.partition.value(),
          std::string{cause_name(move.cause)},
          numbers_of(move.adding),
          numbers_of(move.removing),
          move.size_bytes,
          move.copied_bytes,
          move.time_left_ms,
          move.obstacle};
}

/// All that this broker knows without the controller.
wire::move_report local_move_report(const metadata::metadata_image& image) {
  wire::move_report report;
  report.state = "unknown";
  report.time_left_ms = -1;
  std::map<node_id, std::int32_t> drained;
  image.for_each_broker([&](const metadata::broker& broker) {
    if (broker.drained)
      drained[broker.node] = 0;
  });
  image.for_each_topic([&](const metadata::topic& topic) {
    wire::move_report::pinned_topic pinned{topic.name, {}};
    partition_id id{0};
    for (const auto& partition : topic.partitions) {
      for (auto node : partition.replicas)
        if (auto found = drained.find(node); found != drained.end())
          ++found->second;
      if (partition.pinned)
        pinned.partitions.push_back(id.value());
      if (partition.is_reassigned() && static_cast<std::size_t>(++report.moving) <= metadata::move_status::listed_max)
        report.moves.push_back(wire_move({topic.name, id, partition.cause, partition.adding, partition.removing}));
      ++id;
    }
    if (!pinned.partitions.empty())
      report.pinned.push_back(std::move(pinned));
  });
  for (auto [node, replicas] : drained)
    report.drained.push_back({node.value(), replicas});
  return report;
}

class move_report_operation final : public controller_operation<wire::list_partition_reassignments_response> {
public:
  void start(const operation_context& context, std::int32_t timeout_ms) {
    response_.progress = local_move_report(*context.view.image);
    ask(context, metadata::describe_moves{}, timeout_ms);
  }

private:
  void fill(const operation_context&, controller_reply& reply) override {
    const auto* described = std::get_if<metadata::describe_moves_reply>(&reply.what);
    if (reply.code != errc::none || !described)
      return refuse_all(reply.code);
    const auto& status = described->status;
    auto& report = response_.progress;
    report.state = state_name(status.state);
    report.auto_balance = status.auto_balance;
    report.reason = status.reason;
    report.moves.clear();
    for (const auto& move : status.moves)
      report.moves.push_back(wire_move(move));
    report.moving = status.moving;
    report.queued = status.queued;
    report.bytes_left = status.bytes_left;
    report.time_left_ms = status.time_left_ms;
  }

  void refuse_all(errc) override { response_.progress.reason = "the active controller did not respond"; }
};

} // namespace

operation_ptr alter_placement(const operation_context& context,
                              const wire::alter_partition_reassignments_request& request) {
  if (!request.topics.empty()) {
    wire::alter_partition_reassignments_response refusal;
    refusal.error_code = wire::number(wire::error_code::invalid_request);
    refusal.error_message = "a request cannot both reassign partitions and drain or pin";
    return answer(std::move(refusal));
  }
  auto work = std::make_unique<placement_operation>();
  work->start(context, request);
  return work;
}

operation_ptr report_moves(const operation_context& context, std::int32_t timeout_ms) {
  auto work = std::make_unique<move_report_operation>();
  work->start(context, timeout_ms);
  return work;
}

} // namespace troupe::kafka
