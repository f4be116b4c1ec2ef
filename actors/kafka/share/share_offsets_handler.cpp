// DescribeShareGroupOffsets, AlterShareGroupOffsets and DeleteShareGroupOffsets.
#include "actors/kafka/handlers/heartbeat_replies.hpp"
#include "actors/kafka/share/share_handlers.hpp"
#include "actors/kafka/share/share_sessions.hpp"
#include "runtime/share/delivery_window.hpp"
#include "runtime/wire/share_group_offsets.hpp"

#include <limits>
#include <set>

namespace troupe::kafka {

namespace {

/// Asks the coordinators for the states, and then the leaders for the log ends, which give the lag.
class describe_share_offsets_operation final : public group_operation<wire::describe_share_group_offsets_response> {
public:
  void start(const operation_context& context, const wire::request_header& header,
             wire::describe_share_group_offsets_request& request) {
    wants_lag_ = header.version > 0;
    wants_failures_ = request.include_failures;
    std::set<std::string> seen;
    for (auto& query : request.groups) {
      if (!seen.insert(query.group_id).second)
        continue;
      response_.groups.emplace_back().group_id = query.group_id;
      if (wants_failures_ && context.view.image->level() >= metadata::metadata_level::lost_job_counts)
        response_.groups.back().time_ms = context.environment.clock->wall().value();
      if (require_share_groups(context, response_.groups.back()))
        ask(context, query.group_id, coordinator::describe_share_offsets{});
      queries_.push_back(std::move(query));
    }
  }

  void on_reply(const operation_context& context, any_reply reply) override {
    if (!reply.pass_to<list_offset_reply, request_deadline>(*this, context))
      group_operation::on_reply(context, reply);
  }

  void on(const operation_context&, list_offset_reply& reply) {
    auto found = lags_.extract(reply.tag.part);
    if (!found || reply.code != errc::none)
      return;
    auto [entry, finished_count] = found.mapped();
    entry->lag = std::max(reply.found.value() - entry->start_offset, finished_count) - finished_count;
    // A worker may wait for an end that the log no longer reaches, as when the topic has been created again.
    if (entry->spent_below >= reply.found.value())
      entry->spent_below = std::numeric_limits<std::int64_t>::max();
  }
  void on(const operation_context&, request_deadline&) { lags_.clear(); }
  bool done() const override { return group_operation::done() && lags_.empty(); }

private:
  using state_map = std::map<topic_partition, coordinator::share_state>;

  static std::vector<wire::share_offsets_topic_query> all_topics(const operation_context& context,
                                                                 const state_map& states) {
    std::vector<wire::share_offsets_topic_query> topics;
    for (const auto& [one, state] : states)
      if (const auto* topic = context.view.image->find_topic(one.topic)) {
        if (topics.empty() || topics.back().topic_name != topic->name)
          topics.push_back({topic->name, {}});
        topics.back().partitions.push_back(one.partition.value());
      }
    return topics;
  }

  void fill(const operation_context& context, std::size_t part, errc code, coordinator::group_answer& what) override {
    auto& group = response_.groups[part];
    if (code != errc::group_not_found && set_group_error(group, code, what)) // an unknown group has no offsets
      return;
    state_map states;
    if (const auto* found = std::get_if<coordinator::share_states_reply>(&what))
      states.insert(found->states.begin(), found->states.end());
    for (const auto& query : queries_[part].topics.value_or(all_topics(context, states))) {
      const auto* known = context.view.image->find_topic(query.topic_name);
      group.topics.push_back({query.topic_name, known ? known->id : topic_id{}, {}});
      for (auto index : query.partitions)
        group.topics.back().partitions.emplace_back().partition_index = index;
    }
    for (auto& topic : group.topics)
      for (auto& entry : topic.partitions)
        if (auto found = states.find({topic.topic_id, partition_id{entry.partition_index}}); found != states.end())
          fill_partition(context, entry, found->first, found->second);
    if (!lags_.empty())
      context.wake_after(std::chrono::milliseconds{share::stall_max_ms});
  }

  void fill_partition(const operation_context& context, wire::share_partition_offset& entry,
                      const topic_partition& partition, const coordinator::share_state& state) {
    entry.start_offset = state.start.value();
    entry.leader_epoch = state.epoch.value();
    if (wants_failures_) {
      const auto totals = share::failures_of(state);
      entry.failed = totals.failed;
      entry.discarded = totals.discarded;
      entry.discarded_at_ms = totals.discarded_at.value();
      entry.waiting = totals.waiting;
      entry.waiting_since_ms = totals.waiting_since.value();
      entry.lost = totals.lost;
      entry.lost_at_ms = totals.lost_at.value();
      const auto spent = share::spent_records_of(state).value_or(share::spent_records{});
      entry.spent_below = spent.below.value();
      entry.spent_failed_at_ms = spent.failed_at.value();
    }
    if (!wants_lag_ || state.start == no_offset)
      return;
    lags_[++last_lookup_] = {&entry, state.finished};
    caf::anon_send(context.environment.shares->manager(),
                   log_end_request{context.part(last_lookup_), partition, context.environment.self});
  }

  std::vector<wire::share_offsets_query> queries_;
  std::map<std::size_t, std::pair<wire::share_partition_offset*, std::int64_t>> lags_;
  std::size_t last_lookup_ = 0;
  bool wants_lag_ = false;
  bool wants_failures_ = false;
};

class alter_share_offsets_operation final : public group_operation<wire::alter_share_group_offsets_response> {
public:
  void start(const operation_context& context, const wire::request_header&,
             wire::alter_share_group_offsets_request& request) {
    if (!require_share_groups(context, response_))
      return;
    coordinator::alter_share_offsets command;
    for (const auto& topic : request.topics) {
      const auto* known = context.view.image->find_topic(topic.topic_name);
      response_.responses.push_back({topic.topic_name, known ? known->id : topic_id{}, {}});
      for (auto [index, start] : topic.partitions) {
        auto& entry = response_.responses.back().partitions.emplace_back();
        entry.partition_index = index;
        if (!known || !known->find_partition(partition_id{index}))
          set_failure(entry, {errc::unknown_topic_or_partition, {}});
        else if (offset{start} < no_offset)
          set_failure(entry, {errc::invalid_request, "StartOffset must be at least -1"});
        else
          command.starts.emplace_back(topic_partition{known->id, partition_id{index}}, offset{start});
      }
    }
    ask(context, std::move(request.group_id), std::move(command));
  }

private:
  void fill(const operation_context&, std::size_t, errc code, coordinator::group_answer& what) override {
    if (set_group_error(response_, code, what))
      response_.responses.clear();
  }
};

class delete_share_offsets_operation final : public group_operation<wire::delete_share_group_offsets_response> {
public:
  void start(const operation_context& context, const wire::request_header&,
             wire::delete_share_group_offsets_request& request) {
    if (!require_share_groups(context, response_))
      return;
    coordinator::delete_share_offsets command;
    for (const auto& [name] : request.topics) {
      const auto* known = context.view.image->find_topic(name);
      response_.responses.push_back({name, command.topics.emplace_back(known ? known->id : topic_id{}), 0, {}});
    }
    ask(context, std::move(request.group_id), std::move(command));
  }

private:
  void fill(const operation_context&, std::size_t, errc code, coordinator::group_answer& what) override {
    if (set_group_error(response_, code, what))
      return response_.responses.clear();
    const auto& deleted = std::get<coordinator::share_states_reply>(what).states;
    for (auto& topic : response_.responses)
      if (!std::ranges::binary_search(deleted, topic.topic_id, {}, [](const auto& one) { return one.first.topic; }))
        set_failure(topic, {errc::unknown_topic_or_partition, "the group has no offsets for it"});
  }
};

} // namespace

result<operation_ptr> handle_describe_share_group_offsets(const operation_context& context,
                                                          const wire::request_header& header, const bytes& body) {
  return ask_groups<describe_share_offsets_operation, wire::describe_share_group_offsets_request>(context, header,
                                                                                                  body);
}

result<operation_ptr> handle_alter_share_group_offsets(const operation_context& context,
                                                       const wire::request_header& header, const bytes& body) {
  return ask_groups<alter_share_offsets_operation, wire::alter_share_group_offsets_request>(context, header, body);
}

result<operation_ptr> handle_delete_share_group_offsets(const operation_context& context,
                                                        const wire::request_header& header, const bytes& body) {
  return ask_groups<delete_share_offsets_operation, wire::delete_share_group_offsets_request>(context, header, body);
}

} // namespace troupe::kafka
