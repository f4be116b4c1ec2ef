// FindCoordinator, DescribeGroups, ListGroups and DeleteGroups: where groups are, which there are and how they do.
#include "actors/kafka/handlers/cluster_facts.hpp"
#include "actors/kafka/handlers/group_operation.hpp"
#include "actors/kafka/handlers/transaction_operation.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/coordinator/shard.hpp"
#include "runtime/metadata/configs/config_option.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/wire/delete_groups.hpp"
#include "runtime/wire/describe_groups.hpp"
#include "runtime/wire/find_coordinator.hpp"
#include "runtime/wire/list_groups.hpp"

#include <set>

namespace troupe::kafka {

namespace {

/// From this version on a group that is not there is an error.
constexpr wire::api_version unknown_group_is_error_since = 6;

/// Whether a filter lets it pass; an empty one does with everything.
bool passes(const std::vector<std::string>& filter, std::string_view word) {
  return filter.empty() || std::any_of(filter.begin(), filter.end(), [&](auto& wanted) {
           return strings::equal_ignoring_case(strings::trim(wanted), word);
         });
}

class find_coordinator_operation final : public group_operation<wire::find_coordinator_response> {
public:
  void start(const operation_context& context, const wire::request_header& header,
             wire::find_coordinator_request& request) {
    is_alone_ = header.version < several_since;
    if (is_alone_)
      request.coordinator_keys = {std::move(request.key)};
    auto is_share_key = request.key_type == share_groups && header.version >= share_groups_since;
    for (auto& key : request.coordinator_keys) {
      response_.coordinators.push_back({key, -1, "", -1, 0, {}});
      if (request.key_type == groups)
        ask(context, key, coordinator::find_coordinator{});
      else if (is_share_key) // "group:topic id:partition"; the group's coordinator has the state
        ask(context, key.substr(0, key.rfind(':', key.rfind(':') - 1)), coordinator::find_coordinator{});
      else if (request.key_type == transactions)
        find_transaction_coordinator(context, response_.coordinators.back());
      else
        refuse(response_.coordinators.back(), errc::invalid_request);
    }
    is_isolated_ = context.view.isolated != nullptr;
    if (done())
      tell_alone();
  }

  std::string close_reason() const override {
    auto has_failed = std::ranges::any_of(response_.coordinators, [](const auto& one) { return one.node_id < 0; });
    return std::string{is_isolated_ && has_failed ? isolated_close_reason : ""};
  }

private:
  static constexpr wire::api_version several_since = 4;
  static constexpr wire::api_version share_groups_since = 6;
  static constexpr std::int8_t groups = 0;
  static constexpr std::int8_t transactions = 1;
  static constexpr std::int8_t share_groups = 2;

  static void refuse(wire::find_coordinator_response::coordinator& answer, errc code) {
    answer.error_code = group_error_number(code);
    answer.error_message = sentence(code);
  }

  void fill(const operation_context& context, std::size_t part, errc code, coordinator::group_answer& what) override {
    auto* found = std::get_if<coordinator::find_coordinator_reply>(&what);
    locate(context, response_.coordinators[part], code, found ? found->node : metadata::no_leader);
    if (done())
      tell_alone();
  }

  static void find_transaction_coordinator(const operation_context& context,
                                           wire::find_coordinator_response::coordinator& answer) {
    if (context.doubts_coordinator(metadata::transaction_topic_name, answer.key)) {
      refuse(answer, errc::coordinator_not_available);
    } else if (auto* log = context.view.image->find_topic(metadata::transaction_topic_name)) {
      auto index = coordinator::partition_of(answer.key, static_cast<std::int32_t>(log->partitions.size()));
      locate(context, answer, errc::none, log->find_partition(partition_id{index})->leader);
    } else {
      caf::anon_send(context.environment.transactions,
                     transaction_request{{}, {}, coordinator::create_transaction_topic{}, {}});
      refuse(answer, errc::coordinator_not_available);
    }
  }

  static void locate(const operation_context& context, wire::find_coordinator_response::coordinator& answer, errc code,
                     node_id node) {
    if (code == errc::none)
      for_each_live_broker(context, [&](const metadata::broker& broker, const metadata::endpoint& at) {
        if (broker.node == node)
          answer = {answer.key, broker.node.value(), at.host, at.port, 0, {}};
      });
    if (answer.node_id < 0)
      refuse(answer, code == errc::none || code == errc::not_coordinator ? errc::coordinator_not_available : code);
  }

  /// Where the version's answer has room for one coordinator.
  void tell_alone() {
    if (!is_alone_)
      return;
    auto& only = response_.coordinators.front();
    response_.error_code = only.error_code;
    response_.error_message = only.error_message;
    response_.node_id = only.node_id;
    response_.host = only.host;
    response_.port = only.port;
  }

  bool is_isolated_ = false;
  bool is_alone_ = false;
};

class describe_groups_operation final : public group_operation<wire::describe_groups_response> {
public:
  void start(const operation_context& context, const wire::request_header& header,
             wire::describe_groups_request& request) {
    version_ = header.version;
    // Once each, however often the client names it: an answer is much longer than a name.
    std::set<std::string_view> told;
    for (auto& group : request.groups) {
      if (!told.insert(group).second)
        continue;
      auto& answer = response_.groups.emplace_back();
      answer.group_id = group;
      if (request.include_authorized_operations)
        answer.authorized_operations = all_group_operations;
      ask(context, group, coordinator::describe_group{});
    }
  }

private:
  void fill(const operation_context&, std::size_t part, errc code, coordinator::group_answer& what) override {
    auto& answer = response_.groups[part];
    auto* found = std::get_if<coordinator::describe_group_reply>(&what);
    if (code != errc::none || !found) {
      if (code == errc::group_not_found)
        answer.group_state = coordinator::name(coordinator::group_state::dead);
      if (code == errc::group_not_found && version_ < unknown_group_is_error_since)
        return;
      answer.error_code = group_error_number(code);
      answer.error_message = sentence(code);
      return;
    }
    answer.group_state = coordinator::name(found->state);
    answer.protocol_type = std::move(found->protocol_type);
    answer.protocol_data = std::move(found->protocol);
    for (auto& member : found->members)
      answer.members.push_back({std::move(member.who.member), std::move(member.who.instance),
                                std::move(member.client_id), std::move(member.client_host), std::move(member.metadata),
                                std::move(member.assignment)});
  }

  wire::api_version version_ = 0;
};

class list_groups_operation final : public group_operation<wire::list_groups_response> {
public:
  void start(const operation_context& context, const wire::request_header&, wire::list_groups_request& request) {
    types_ = std::move(request.types_filter);
    states_ = std::move(request.states_filter);
    ask(context, {}, coordinator::list_groups{});
  }

private:
  void fill(const operation_context&, std::size_t, errc code, coordinator::group_answer& what) override {
    response_.error_code = group_error_number(code);
    if (auto* found = std::get_if<coordinator::list_groups_reply>(&what))
      for (auto& group : found->groups)
        if (auto state = coordinator::name(group.state), type = coordinator::name(group.type);
            passes(states_, state) && passes(types_, type))
          response_.groups.push_back(
              {std::move(group.id), std::move(group.protocol_type), std::string{state}, std::string{type}});
  }

  std::vector<std::string> states_;
  std::vector<std::string> types_;
};

class delete_groups_operation final : public group_operation<wire::delete_groups_response> {
public:
  void start(const operation_context& context, const wire::request_header&, wire::delete_groups_request& request) {
    std::set<std::string> seen;
    for (auto& group : request.groups_names) {
      if (!seen.insert(group).second)
        continue;
      response_.results.push_back({group, 0});
      ask(context, std::move(group), coordinator::delete_group{});
    }
  }

private:
  void fill(const operation_context&, std::size_t part, errc code, coordinator::group_answer&) override {
    response_.results[part].error_code = group_error_number(code);
    if (code != errc::none)
      response_.results[part].error_message = sentence(code);
  }
};

} // namespace

result<operation_ptr> handle_find_coordinator(const operation_context& context, const wire::request_header& header,
                                              const bytes& body) {
  return ask_groups<find_coordinator_operation, wire::find_coordinator_request>(context, header, body);
}

result<operation_ptr> handle_describe_groups(const operation_context& context, const wire::request_header& header,
                                             const bytes& body) {
  return ask_groups<describe_groups_operation, wire::describe_groups_request>(context, header, body);
}

result<operation_ptr> handle_list_groups(const operation_context& context, const wire::request_header& header,
                                         const bytes& body) {
  return ask_groups<list_groups_operation, wire::list_groups_request>(context, header, body);
}

result<operation_ptr> handle_delete_groups(const operation_context& context, const wire::request_header& header,
                                           const bytes& body) {
  return ask_groups<delete_groups_operation, wire::delete_groups_request>(context, header, body);
}

} // namespace troupe::kafka
