// Group requests from their arrival to their reply.
#pragma once

#include "actors/coordinator/shard_driver.hpp"
#include "actors/interface/group_messages.hpp"
#include "runtime/coordinator/group_shard.hpp"

namespace troupe {

/// A request that is always answered: with not_coordinator if it is dropped, as in the mailbox of a killed actor.
class group_call {
public:
  explicit group_call(group_request what) : request(std::move(what)) {}
  ~group_call() { refuse(errc::not_coordinator); }
  group_call(const group_call&) = delete;
  group_call& operator=(const group_call&) = delete;

  void refuse(errc why) { caf::anon_send(std::exchange(request.reply_to, nullptr), group_reply{request.tag, why, {}}); }

  group_request request; ///< reply_to is null once it is answered
};

using group_call_ptr = std::shared_ptr<group_call>;

/// The calls that one core has yet to answer.
class group_calls {
public:
  coordinator::shard_output ask(coordinator::group_shard& core, group_call_ptr call, const shard_context& shard) {
    auto& request = call->request;
    if (std::holds_alternative<coordinator::fetch_offsets>(request.what) && !shard.holds_lease()) {
      call->refuse(errc::coordinator_not_available); // another coordinator may have taken a later commit
      return {};
    }
    waiting_.emplace(++last_, std::move(call));
    return core.ask(last_, request.group, request.what, moment_of(*shard.clock));
  }

  template <class Self>
  void reply(Self* self, std::vector<coordinator::given_answer>& answers) {
    for (auto& answer : answers)
      if (auto found = waiting_.extract(answer.to)) {
        auto& request = found.mapped()->request;
        self->send(std::exchange(request.reply_to, nullptr),
                   group_reply{request.tag, answer.code, std::move(answer.what)});
      }
  }

private:
  std::map<coordinator::ticket, group_call_ptr> waiting_;
  coordinator::ticket last_ = 0;
};

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::group_call_ptr)
