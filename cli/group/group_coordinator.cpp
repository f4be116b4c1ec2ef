#include "cli/group/group_coordinator.hpp"

#include "runtime/wire/find_coordinator.hpp"

namespace troupe::command {

tl::unexpected<error> group_failure(const std::string& group, std::int16_t code,
                                    const std::optional<std::string>& said) {
  auto is_gone = code == wire::number(wire::error_code::group_id_not_found);
  auto may_pass = wire::is_retriable(static_cast<wire::error_code>(code));
  return fail(is_gone    ? errc::not_found
              : may_pass ? errc::busy
                         : errc::invalid_request,
              "group '" + group + "': " + (is_gone ? "there is no such group" : describe(code, said)));
}

result<std::int32_t> find_coordinator(kafka_client& client, const std::string& group) {
  // Where it is, by its number: that is how this client knows nodes.
  if (auto known = client.nodes(); !known)
    return fail(std::move(known));
  wire::find_coordinator_request request;
  request.key = group;
  request.coordinator_keys = {group};
  auto answer = client.call_any<wire::find_coordinator_response>(request);
  if (!answer)
    return fail(std::move(answer));
  if (answer->coordinators.empty()) // a node of before version 4
    answer->coordinators.push_back(
        {group, answer->node_id, answer->host, answer->port, answer->error_code, answer->error_message});
  auto& found = answer->coordinators.front();
  if (found.error_code != wire::number(wire::error_code::none))
    return group_failure(group, found.error_code, found.error_message);
  return found.node_id;
}

} // namespace troupe::command
