// JoinGroup, SyncGroup, Heartbeat and LeaveGroup: what the members of a group say.
#include "actors/kafka/handlers/group_operation.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "runtime/base/placement_protocol.hpp"
#include "runtime/wire/heartbeat.hpp"
#include "runtime/wire/join_group.hpp"
#include "runtime/wire/leave_group.hpp"
#include "runtime/wire/sync_group.hpp"

#include <spdlog/spdlog.h>

namespace troupe::kafka {

namespace {

/// From these versions on a new member is given an id before it joins (KIP-394), and its leader may be told that there
/// is nothing to assign (KIP-814).
constexpr wire::api_version ids_are_given_since = 4;
constexpr wire::api_version assignment_is_skipped_since = 9;
constexpr wire::api_version members_leave_together_since = 3;

/// A group may wait longer than one member would; but that member's client does not.
constexpr std::int64_t join_grace_ms = 10'000;
/// The longest that a leader may take to assign: as long as a session may last.
constexpr std::int64_t sync_timeout_ms = 30 * 60'000;

/// KIP-800. The client chooses all three texts, so they are shortened and escaped.
void log_member_reason(std::string_view action, std::string_view group, std::string_view member,
                       const std::optional<std::string>& reason) {
  constexpr std::size_t logged_max_bytes = 255;
  if (reason && !reason->empty())
    spdlog::debug("kafka: member {:?} {} group {:?}: {:?}", member.substr(0, logged_max_bytes), action,
                  group.substr(0, logged_max_bytes), std::string_view{*reason}.substr(0, logged_max_bytes));
}

/// While an actor is paused or has no node, its group is empty. A consumer's commits would make it skip records.
bool intrudes_on_actor(const metadata::metadata_image& image, const wire::join_group_request& request) {
  const auto is_instance = !request.protocols.empty() && request.protocols.front().name == placement_protocol;
  return request.member_id.empty() && !is_instance && image.actors().contains(request.group_id);
}

class join_group_operation final : public group_operation<wire::join_group_response> {
public:
  void start(const operation_context& context, const wire::request_header& header, wire::join_group_request& request) {
    response_.member_id = request.member_id;
    log_member_reason("joins", request.group_id, request.member_id, request.reason);
    if (intrudes_on_actor(*context.view.image, request)) {
      response_.error_code = wire::number(wire::error_code::inconsistent_group_protocol);
      return;
    }
    coordinator::join_group what;
    what.who = {std::move(request.member_id), std::move(request.group_instance_id)};
    what.client_id = header.client_id.value_or("");
    what.client_host = "/" + context.environment.client_address;
    what.protocol_type = std::move(request.protocol_type);
    for (auto& protocol : request.protocols)
      what.protocols.push_back({std::move(protocol.name), copy_of(protocol.metadata)});
    what.session_timeout_ms = request.session_timeout_ms;
    what.rebalance_timeout_ms = header.version == 0 ? request.session_timeout_ms : request.rebalance_timeout_ms;
    what.can_rejoin_with_id = header.version >= ids_are_given_since;
    what.can_skip_assignment = header.version >= assignment_is_skipped_since;
    auto patience_ms = std::max<std::int64_t>(what.rebalance_timeout_ms, 0) + join_grace_ms;
    ask(context, std::move(request.group_id), std::move(what), patience_ms);
  }

private:
  void fill(const operation_context&, std::size_t, errc code, coordinator::group_answer& what) override {
    response_.error_code = group_error_number(code);
    auto* joined = std::get_if<coordinator::join_group_reply>(&what);
    if (joined && (code == errc::none || code == errc::member_id_required))
      response_.member_id = std::move(joined->member);
    if (!joined || code != errc::none)
      return;
    response_.generation_id = joined->generation;
    response_.protocol_type = std::move(joined->protocol_type);
    response_.protocol_name = std::move(joined->protocol);
    response_.leader = std::move(joined->leader);
    response_.skip_assignment = joined->skip_assignment;
    for (auto& member : joined->members)
      response_.members.push_back(
          {std::move(member.who.member), std::move(member.who.instance), std::move(member.metadata)});
  }
};

class sync_group_operation final : public group_operation<wire::sync_group_response> {
public:
  void start(const operation_context& context, const wire::request_header&, wire::sync_group_request& request) {
    coordinator::sync_group what;
    what.who = {std::move(request.member_id), std::move(request.group_instance_id)};
    what.generation = request.generation_id;
    what.protocol_type = std::move(request.protocol_type);
    what.protocol = std::move(request.protocol_name);
    for (auto& part : request.assignments)
      what.assignments.push_back({std::move(part.member_id), copy_of(part.assignment)});
    ask(context, std::move(request.group_id), std::move(what), sync_timeout_ms);
  }

private:
  void fill(const operation_context&, std::size_t, errc code, coordinator::group_answer& what) override {
    // Who has lost the rebalance wants all to join again. Clients do not expect to hear of the loading here.
    response_.error_code = group_error_number(code == errc::coordinator_loading ? errc::rebalance_in_progress : code);
    auto* assigned = std::get_if<coordinator::sync_group_reply>(&what);
    if (!assigned || code != errc::none)
      return;
    response_.protocol_type = std::move(assigned->protocol_type);
    response_.protocol_name = std::move(assigned->protocol);
    response_.assignment = std::move(assigned->assignment);
  }
};

class heartbeat_operation final : public group_operation<wire::heartbeat_response> {
public:
  void start(const operation_context& context, const wire::request_header&, wire::heartbeat_request& request) {
    ask(context, std::move(request.group_id),
        coordinator::heartbeat{{std::move(request.member_id), std::move(request.group_instance_id)},
                               request.generation_id,
                               std::min<std::int32_t>(request.max_wait_ms, coordinator_timeout_ms / 2)});
  }

private:
  void fill(const operation_context&, std::size_t, errc code, coordinator::group_answer&) override {
    // Nor here, and nobody is thrown out before it is loaded.
    response_.error_code = group_error_number(code == errc::coordinator_loading ? errc::none : code);
  }
};

class leave_group_operation final : public group_operation<wire::leave_group_response> {
public:
  void start(const operation_context& context, const wire::request_header& header, wire::leave_group_request& request) {
    is_alone_ = header.version < members_leave_together_since;
    if (is_alone_)
      request.members.push_back({std::move(request.member_id), {}, {}});
    coordinator::leave_group what;
    for (auto& member : request.members) {
      log_member_reason("leaves", request.group_id, member.member_id, member.reason);
      what.members.push_back({member.member_id, member.group_instance_id});
      response_.members.push_back({std::move(member.member_id), std::move(member.group_instance_id), 0});
    }
    ask(context, std::move(request.group_id), std::move(what));
  }

private:
  void fill(const operation_context&, std::size_t, errc code, coordinator::group_answer& what) override {
    response_.error_code = group_error_number(code);
    auto* left = std::get_if<coordinator::leave_group_reply>(&what);
    if (code != errc::none || !left) {
      response_.members.clear();
      return;
    }
    for (std::size_t i = 0; i < std::min(left->members.size(), response_.members.size()); ++i)
      response_.members[i].error_code = group_error_number(left->members[i]);
    if (is_alone_)
      response_.error_code = response_.members.front().error_code;
  }

  bool is_alone_ = false; ///< one member, whose error is that of the answer
};

} // namespace

result<operation_ptr> handle_join_group(const operation_context& context, const wire::request_header& header,
                                        const bytes& body) {
  return ask_groups<join_group_operation, wire::join_group_request>(context, header, body);
}

result<operation_ptr> handle_sync_group(const operation_context& context, const wire::request_header& header,
                                        const bytes& body) {
  return ask_groups<sync_group_operation, wire::sync_group_request>(context, header, body);
}

result<operation_ptr> handle_heartbeat(const operation_context& context, const wire::request_header& header,
                                       const bytes& body) {
  return ask_groups<heartbeat_operation, wire::heartbeat_request>(context, header, body);
}

result<operation_ptr> handle_leave_group(const operation_context& context, const wire::request_header& header,
                                         const bytes& body) {
  return ask_groups<leave_group_operation, wire::leave_group_request>(context, header, body);
}

} // namespace troupe::kafka
