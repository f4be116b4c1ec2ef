#include "actors/worker/handler/caf_handler.hpp"

#include "actors/scheduler/actor_callback.hpp"
#include "actors/scheduler/direct_request.hpp"
#include "actors/scheduler/shared_element.hpp"
#include "actors/scheduler/worker_count.hpp"
#include "actors/worker/handler/registry_link.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

/// In the context of a caf::error, after its text.
struct thrown_exception {
  std::exception_ptr what;
  bool ends_actor = false;
  bool is_before_behavior = false; ///< the actor was still initializing, so no record is to blame
};

} // namespace troupe::worker

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::thrown_exception)

namespace troupe {

void pass_exceptions(caf::scheduled_actor* self) {
  self->set_exception_handler([](caf::scheduled_actor* actor, std::exception_ptr& thrown) {
    std::string text = "the handler threw an exception that is not a std::exception";
    try {
      std::rethrow_exception(thrown);
    } catch (const std::exception& known) {
      text = known.what();
    } catch (...) {
      thrown = std::make_exception_ptr(std::runtime_error{text});
    }
    const auto is_before_behavior = !actor->has_behavior();
    if (is_before_behavior) // CAF rejects the waiting requests without this reason
      spdlog::error("a CAF actor has thrown before it returned its behavior: {}", text);
    return caf::make_error(caf::sec::runtime_error, text, worker::thrown_exception{thrown, true, is_before_behavior});
  });
}

caf::error retry_error(const std::string& why, std::chrono::milliseconds delay) {
  return caf::make_error(caf::sec::runtime_error, why,
                         worker::thrown_exception{std::make_exception_ptr(retry_later{why, delay})});
}

caf::actor detail::wake_handler(caf::actor lazy) {
  if (auto* scheduled = dynamic_cast<caf::scheduled_actor*>(caf::actor_cast<caf::abstract_actor*>(lazy))) {
    pass_exceptions(scheduled);
    scheduled->set_default_handler(
        [](caf::scheduled_actor* self, caf::message_view& sent) -> caf::result<caf::message> {
          const auto& content = sent.content();
          if (!content.empty() && content.match_element<context>(content.size() - 1))
            return caf::sec::unexpected_message; // finish_call() reports it, without the content of the record
          return caf::print_and_drop(self, sent);
        });
    caf::anon_send(lazy, caf::sys_atom_v, caf::get_atom_v, "info"); // CAF answers it without the behavior
  }
  return lazy;
}

} // namespace troupe

namespace troupe::worker {

namespace {

constexpr std::size_t waiting_turns_max = 100'000;

template <class Type>
bool reply_if_it_is(const caf::message& response, context& in) {
  if (!response.match_elements<Type>())
    return false;
  in.reply(response.get_as<Type>(0));
  return true;
}

template <class... Types>
bool reply_with_any(const caf::message& response, context& in) {
  return (reply_if_it_is<Types>(response, in) || ...);
}

void reply_with_response(const caf::message& response, context& in) {
  if (response.empty() || response.match_elements<caf::unit_t>() || response.match_elements<caf::atom_value>())
    return; // it only ends the call
  if (!reply_with_any<std::string, std::int16_t, std::int32_t, std::int64_t, std::uint16_t, std::uint32_t,
                      std::uint64_t, float, double, bool>(response, in))
    throw std::invalid_argument{"the CAF actor has responded to an ask with a value that is neither text nor a number: "
                                "respond with troupe::encoded(value)"};
}

std::string missing_handler_error(const metadata::actor_definition& actor, std::string_view first_parameter) {
  const auto type = actor.type.empty() ? "" : " '" + actor.type + "'";
  return "the CAF actor" + type + " has no handler for (" + std::string{first_parameter}
         + ", troupe::context&): add one with exactly these two parameters to its behavior";
}

bool holds_exception(const caf::error& failure) {
  return failure && failure.context().match_elements<std::string, thrown_exception>();
}

std::string failure_text(const caf::actor_system& system, const caf::error& failure) {
  if (!failure)
    return "the handler actor exited";
  if (holds_exception(failure)
      || (failure == caf::sec::runtime_error && failure.context().match_elements<std::string>()))
    return failure.context().get_as<std::string>(0);
  if (failure == caf::sec::unexpected_response)
    return "a request of the CAF actor got a response of other types than its continuation takes";
  if (failure == caf::sec::unexpected_message)
    return "the CAF actor has sent a request to an actor that has no handler for it";
  if (failure == caf::sec::request_receiver_down)
    return "the CAF actor, or an actor that it has asked, had already ended";
  return system.render(failure);
}

/// Two of CAF's codes have a meaning of their own in finish_call(): a response, and a missing handler. This keeps an
/// error from a request of the actor itself from being taken for either.
caf::error as_plain_failure(const caf::actor_system& system, const caf::error& failure) {
  return holds_exception(failure) ? failure : caf::make_error(caf::sec::runtime_error, failure_text(system, failure));
}

} // namespace

caf_handler::caf_handler(host owner, call_state& state, std::function<caf::actor(caf::actor_system&)> spawn)
    : host_(std::move(owner)), state_(state), spawn_(std::move(spawn)) {
  host_.self->set_down_handler([this](const caf::down_msg& down) { on_down(down); });
}

caf_handler::~caf_handler() {
  if (turn_)
    turn_->fail(caf::sec::request_receiver_down);
  host_.self->set_down_handler([](const caf::down_msg&) {});
  host_.self->set_default_handler(caf::drop);
  caf::anon_send_exit(actor_, caf::exit_reason::user_shutdown);
  state_.progress.has_turn = false;
}

void caf_handler::spawn() {
  actor_ = spawn_(host_.self->system());
  if (!actor_)
    throw std::logic_error{"the handler's factory returned a null actor"};
  host_.self->monitor(actor_);
  actor_->attach_functor([kept = contexts_] {});
  if (host_.on_crash)
    guard_.emplace(actor_, [this](const crash_report& report) {
      if (state_.progress.is_between_turns)
        return;
      replace_stuck_worker(host_.self->system());
      host_.on_crash(report);
    });
}

void caf_handler::start(context& in) {
  spawn();
  is_starting_ = host_.is_source;
  if (!is_starting_)
    return;
  accept_turns();
  ask(caf::make_message(started{caf::actor{host_.self}}), in);
}

void caf_handler::accept_turns() {
  host_.self->set_default_handler([this](caf::scheduled_actor* self, caf::message_view& sent) {
    if (turns_.size() == waiting_turns_max)
      idle_error_ = std::to_string(waiting_turns_max) + " turns are waiting: use request() and await each response";
    else
      turns_.push_back({sent.move_content_to_message(), self->current_message_id().is_request()
                                                            ? self->make_response_promise()
                                                            : caf::response_promise{}});
    if (!state_.progress.has_turn.exchange(true))
      host_.self->send(host_.owner, turn_wanted{});
    return caf::result<caf::message>{caf::delegated<caf::message>{}};
  });
}

bool caf_handler::take_turn(context& in) {
  if (turns_.empty())
    return false;
  expected_ = "the message that it has sent to `turns`";
  ask(turns_.front().content, in);
  turn_done_ = std::move(turns_.front().done);
  turns_.pop_front();
  state_.progress.has_turn = !turns_.empty();
  return true;
}

void caf_handler::handle(const message& input, context& in) {
  expected_ = "const troupe::message&";
  ask(caf::make_message(input), in);
}

void caf_handler::expired(const timer& due, context& in) {
  expected_ = "const troupe::timer&";
  ask(caf::make_message(due), in);
}

void caf_handler::closed(const window& done, context& in) {
  expected_ = "const troupe::window&";
  ask(caf::make_message(done), in);
}

void caf_handler::ask(const caf::message& arguments, context& in) {
  if (!actor_) // it has ended during its last call
    spawn();
  is_awaited_ = true;
  refusals_before_ = schema_refusals();
  pending_ = std::make_shared<bool>();
  auto respond = [this, pending = std::weak_ptr{pending_}](const caf::error& outcome) {
    if (!pending.expired())
      on_response(outcome);
  };
  const actor_callback resume{host_.self, caf::behavior{[respond] { respond({}); }, respond}};
  auto on_end = [resume, &progress = state_.progress, &system = host_.self->system()](caf::message response) {
    progress.is_between_turns = true;
    if (response.match_elements<caf::error>() && response.get_as<caf::error>(0) == caf::sec::unexpected_response)
      response = caf::make_message(as_plain_failure(system, response.get_as<caf::error>(0)));
    resume.call(std::move(response));
  };
  turn_ = std::make_shared<caf_turn>(std::move(on_end), is_starting_);
  auto& own = (*contexts_)[is_starting_ ? 0 : 1 + calls_++ % (contexts_->size() - 1)] = context{in, turn_};
  turn_->set_argument(own);
  state_.progress.is_between_turns = false;
  request_directly(host_.self, actor_, with_shared_element(arguments, std::shared_ptr<context>{contexts_, &own}),
                   [open = turn_](caf::message response) { open->respond(std::move(response)); });
}

void caf_handler::on_response(caf::error outcome) {
  pending_ = nullptr;
  is_awaited_ = false;
  outcome_ = std::move(outcome);
  const auto resume = host_.resume; // which may destroy this handler
  resume();
}

void caf_handler::on_down(const caf::down_msg& down) {
  if (down.source != actor_)
    return;
  if (is_awaited_) {
    const auto why = as_plain_failure(host_.self->system(), down.reason);
    actor_ = nullptr;
    turn_->fail(why);
    return on_response(why);
  }
  idle_error_ = failure_text(host_.self->system(), down.reason);
  // There may be no further record to reveal it.
  if (state_.settings.has_stores && (state_.settings.definition.inputs.empty() || state_.progress.has_late_use)) {
    state_.progress.has_turn = true;
    host_.self->send(host_.owner, turn_wanted{});
  }
}

/// The current record is not to blame.
void caf_handler::check_late_use() const {
  if (state_.progress.has_late_use.exchange(false))
    throw_instance_fault<std::logic_error>(state_.stores, std::string{late_use_error});
}

void caf_handler::check_alive() const {
  check_late_use();
  if (idle_error_)
    throw std::runtime_error{*idle_error_};
}

/// A response that is not empty arrives as the context of unexpected_response.
void caf_handler::finish_call(context& in) {
  check_late_use();
  const auto outcome = std::exchange(outcome_, {});
  const auto expected = std::exchange(expected_, {});
  if (std::exchange(is_starting_, false) && outcome == caf::sec::unexpected_message)
    return;
  if (outcome == caf::sec::unexpected_message)
    troupe::detail::reject_use(in, missing_handler_error(state_.settings.definition, expected));
  if (outcome && outcome != caf::sec::unexpected_response)
    throw_failure(outcome);
  if (outcome && troupe::detail::awaits_reply(in))
    reply_with_response(outcome.context(), in);
  if (turn_done_.pending())
    turn_done_.deliver(caf::unit);
}

void caf_handler::throw_failure(const caf::error& outcome) {
  const auto* thrown = holds_exception(outcome) ? &outcome.context().get_as<thrown_exception>(1) : nullptr;
  if (thrown != nullptr && !thrown->is_before_behavior) {
    if (thrown->ends_actor)
      caf::anon_send_exit(std::exchange(actor_, {}), caf::exit_reason::user_shutdown);
    std::rethrow_exception(thrown->what);
  }
  // A record that no actor has seen must not become a dead letter.
  const auto is_unseen = thrown != nullptr || outcome == caf::sec::request_receiver_down;
  const auto text = is_unseen && idle_error_ ? *idle_error_ : failure_text(host_.self->system(), outcome);
  if (is_unseen || schema_refusals() != refusals_before_)
    state_.stores.note_fault({text});
  throw std::runtime_error{text};
}

std::uint64_t caf_handler::schema_refusals() const {
  const auto& link = state_.settings.schemas.link;
  return link ? link->refusals.load() : 0;
}

} // namespace troupe::worker
