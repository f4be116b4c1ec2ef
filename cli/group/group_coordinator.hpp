// Each consumer group has a node that coordinates it: this finds it, and finds it again while there is time if it has
// moved or is not ready.
#pragma once

#include "cli/common/kafka_client.hpp"

#include <functional>
#include <optional>
#include <string>

namespace troupe::command {

constexpr std::int64_t ask_coordinator_again_after_ms = 100;

/// What a group's error code means: not_found if there is no such group, busy if it may pass.
tl::unexpected<error> group_failure(const std::string& group, std::int16_t code,
                                    const std::optional<std::string>& said = {});

result<std::int32_t> find_coordinator(kafka_client& client, const std::string& group);

/// Asks the group's coordinator. `code_of` finds the error in an answer; the passing ones are tried again.
template <class Response, class Request>
result<Response> ask_coordinator(kafka_client& client, const std::string& group, const Request& request,
                                 const std::function<std::int16_t(const Response&)>& code_of,
                                 std::int32_t* coordinator = nullptr) {
  constexpr auto no_error = wire::number(wire::error_code::none);
  auto deadline = monotonic_ms() + client.options().timeout_ms;
  while (true) {
    auto node = find_coordinator(client, group);
    result<Response> answer = node ? client.call_node<Response>(*node, request) : fail(std::move(node));
    auto code = answer ? code_of(*answer) : no_error;
    if (answer && code == no_error) {
      if (coordinator)
        *coordinator = *node;
      return answer;
    }
    if (answer)
      answer = group_failure(group, code);
    auto may_pass = answer.error() == errc::busy || answer.error() == errc::io_error;
    if (!may_pass || monotonic_ms() >= deadline)
      return answer;
    sleep_ms(ask_coordinator_again_after_ms);
  }
}

} // namespace troupe::command
