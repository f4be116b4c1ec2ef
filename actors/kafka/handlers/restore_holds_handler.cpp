#include "actors/kafka/handlers/restore_holds_handler.hpp"

#include "actors/kafka/handlers/controller_operation.hpp"
#include "actors/kafka/handlers/topic_lookup.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "runtime/metadata/restore_holds.hpp"

#include <map>
#include <set>

namespace troupe::kafka {

namespace {

wire::restore_topic_response hold_response(const error& what) {
  return {0, controller_error_number(what.code), message_of(what)};
}

/// For a command that is answered with a fencing_reply.
class hold_operation : public controller_operation<wire::restore_topic_response> {
public:
  using controller_operation::ask;

private:
  void fill(const operation_context&, controller_reply& reply) override {
    const auto* verdict = std::get_if<metadata::fencing_reply>(&reply.what);
    response_ = hold_response(reply.code == errc::none && verdict != nullptr ? verdict->what : error{reply.code, {}});
  }

  void refuse_all(errc why) override { response_ = hold_response({why, {}}); }
};

/// The partition manager tells a partition of a hold before it publishes the view that has the hold. So each partition
/// that is asked here already refuses writes, and a log that is empty now stays empty.
class unused_partitions_operation final : public hold_operation {
public:
  void start(const operation_context& context, const wire::restore_topic_request& request) {
    const auto match = find_topic(context.view, request.name);
    const auto* hold = metadata::find_topic_hold(*context.view.image, request.name);
    if (match.topic == nullptr || hold == nullptr) // this broker's metadata may lag
      return finish({errc::not_leader, "no restore holds a topic of that name"});
    report_ = {context.environment.options->self, match.topic->id, hold->token};
    std::vector<partition_actor> leaders;
    for (const auto number :
         std::set<std::int32_t>{request.unused_partitions.begin(), request.unused_partitions.end()}) {
      const auto [actor, code] = find_partition(context.view, match, number);
      if (code != errc::none)
        return finish({code, "partition " + std::to_string(number)});
      const partition_id id{number};
      report_.partitions.emplace_back(id, match.topic->find_partition(id)->leader_epoch);
      leaders.push_back(*actor);
    }
    for (const auto& leader : leaders)
      caf::anon_send(admin_of(leader), partition_size_request{context.part(waiting_++), context.environment.self});
    context.wake_after(std::chrono::milliseconds{std::clamp(request.timeout_ms, 1, timeout_max_ms)});
  }

  bool done() const override { return is_refused_ || controller_operation::done(); }

  void on_reply(const operation_context& context, any_reply reply) override {
    if (!is_refused_)
      reply.pass_to<partition_size_reply, controller_reply, request_deadline>(*this, context);
  }

  using controller_operation::on;
  void on(const operation_context& context, partition_size_reply& reply) {
    if (done())
      return;
    if (reply.log_end > offset{0})
      return finish(
          {errc::policy_violation,
           "partition " + std::to_string(report_.partitions[reply.tag.part].first.value()) + " has had records"});
    if (--waiting_ == 0)
      context.ask_controller(report_);
  }

private:
  void finish(const error& why) {
    response_ = {0, wire::number(wire::to_error_code(why.code)), message_of(why)};
    is_refused_ = true;
  }

  metadata::report_empty_partitions report_;
  std::size_t waiting_ = 0;
  bool is_refused_ = false;
};

} // namespace

operation_ptr handle_restore_holds(const operation_context& context, const wire::restore_topic_request& request) {
  if (context.view.image->level() < metadata::metadata_level::recorded_restores) // the controller may be older
    return answer(hold_response({errc::unsupported_version, "recording a restore requires metadata.version 16: "
                                                                + std::string{metadata::finalize_upgrade_hint}}));
  if (request.validate_only)
    return answer(wire::restore_topic_response{});
  if (request.changes_holds()) {
    auto work = std::make_unique<hold_operation>();
    work->ask(context,
              metadata::alter_restore_holds{request.restore_command, request.held_entries, request.released_entries},
              request.timeout_ms);
    return work;
  }
  auto work = std::make_unique<unused_partitions_operation>();
  work->start(context, request);
  return work;
}

std::vector<wire::describe_tiers_response::restore> describe_restores(const metadata::metadata_image& image) {
  std::map<std::string_view, std::vector<std::string>> by_command;
  image.restore_holds().for_each(
      [&](const std::string& entry, const metadata::restore_hold& hold) { by_command[hold.command].push_back(entry); });
  std::vector<wire::describe_tiers_response::restore> restores;
  for (auto& [command, entries] : by_command)
    restores.push_back({std::string{command}, std::move(entries)});
  return restores;
}

} // namespace troupe::kafka
