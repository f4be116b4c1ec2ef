#include "actors/application/entity_handle.hpp"

#include "actors/worker/any_thread/state_actor.hpp"

namespace troupe::detail {

/// A response promise belongs to its actor, so the caller's answer goes through the mailbox.
struct entity_answer {
  std::uint64_t id = 0;
  result<std::string> value;
};

} // namespace troupe::detail

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::detail::entity_answer)

namespace troupe::detail {

namespace {

class entity_handle {
public:
  static constexpr const char* name = "entity_handle";

  entity_handle(caf::event_based_actor* self, entity_settings settings) : self_(self), settings_(std::move(settings)) {}

  caf::behavior start() {
    self_->monitor(settings_.caller);
    self_->set_down_handler([this](const caf::down_msg&) { self_->quit(); });
    return {
        [this](std::string& value) {
          self_->send(settings_.caller, actor_message{settings_.actor, settings_.key, std::move(value), true,
                                                      settings_.timeout_ms, promise(), settings_.headers});
        },
        [this](caf::get_atom) {
          auto done = [answer = promise()](const result<wire::read_actor_response>& response) {
            answer(response.transform(
                [](auto& found) { return std::string{found.rows.empty() ? "" : found.rows[0].value.view()}; }));
          };
          self_->send(settings_.caller,
                      actor_query{{settings_.actor, wire::actor_read::get, -1, {}, {bytes::copy_of(settings_.key)}},
                                  settings_.timeout_ms,
                                  std::move(done)});
        },
        [this](entity_answer& answer) {
          auto waiting = promises_.extract(answer.id);
          if (answer.value)
            waiting.mapped().deliver(std::move(*answer.value));
          else
            waiting.mapped().deliver(caf::make_error(caf::sec::runtime_error, answer.value.error().detail));
        },
    };
  }

private:
  std::function<void(result<std::string>)> promise() {
    promises_.emplace(++last_id_, self_->make_response_promise());
    return [to = caf::actor{self_}, id = last_id_](result<std::string> value) {
      caf::anon_send(to, entity_answer{id, std::move(value)});
    };
  }

  caf::event_based_actor* self_;
  entity_settings settings_;
  std::map<std::uint64_t, caf::response_promise> promises_;
  std::uint64_t last_id_ = 0;
};

} // namespace

caf::actor spawn_entity_handle(caf::actor_system& system, entity_settings settings) {
  return worker::spawn_state<entity_handle>(system, std::move(settings));
}

} // namespace troupe::detail
