#include "actors/application/local_caf_handler.hpp"

namespace troupe::testing {

namespace {

/// More messages or turns than this without a delay are taken for an endless loop, in which virtual time cannot pass.
constexpr std::size_t undelayed_messages_max = 1'000'000;

[[noreturn]] void reject_endless_messages() {
  throw std::logic_error{"the CAF actor has sent " + std::to_string(undelayed_messages_max)
                         + " messages without a delay, so virtual time cannot pass: use delayed_send()"};
}

caf::behavior idle_host() {
  return {[](caf::ok_atom) {}}; // an actor without a behavior ends
}

} // namespace

local_caf_handler::local_caf_handler(worker::call_state& state, settings given)
    : state_(state), settings_(std::move(given)), system_(config_.set("scheduler.policy", caf::atom("testing"))),
      scheduler_(dynamic_cast<caf::scheduler::test_coordinator&>(system_.scheduler())),
      host_(system_.spawn(idle_host)) {
  system_.await_actors_before_shutdown(false); // the actor may have spawned others that never end
  run_jobs();
}

local_caf_handler::~local_caf_handler() {
  actor_.reset();
  caf::anon_send_exit(host_, caf::exit_reason::user_shutdown);
  // As it stops, the scheduler runs every job and timer, which would not end if one of them repeats.
  try_to_run_jobs();
  scheduler_.clock().cancel_all();
  if (!try_to_run_jobs())
    scheduler_.jobs.clear();
}

void local_caf_handler::start(context& in) {
  actor_.emplace(worker::caf_handler::host{.self = caf::actor_cast<caf::event_based_actor*>(host_),
                                           .resume = [] {},
                                           .is_source = settings_.is_source},
                 state_, settings_.spawn);
  actor_->start(in);
  finish_call(in);
}

void local_caf_handler::handle(const message& input, context& in) {
  living_actor(in).handle(input, in);
  finish_call(in);
}

void local_caf_handler::flush(context& /*in*/) {
  run_jobs();
  check_alive();
}

void local_caf_handler::expired(const timer& due, context& in) {
  living_actor(in).expired(due, in);
  finish_call(in);
}

void local_caf_handler::closed(const window& done, context& in) {
  living_actor(in).closed(done, in);
  finish_call(in);
}

bool local_caf_handler::take_turn(context& in) {
  if (!settings_.is_source)
    return false;
  run_jobs();
  if (!living_actor(in).take_turn(in))
    return false;
  finish_call(in);
  if (++turns_at_this_time_ > undelayed_messages_max)
    reject_endless_messages();
  return true;
}

std::optional<std::chrono::milliseconds> local_caf_handler::next_delay() const {
  const auto& clock = scheduler_.clock();
  if (!clock.has_pending_timeout())
    return std::nullopt;
  const auto delay = std::chrono::ceil<std::chrono::milliseconds>(clock.schedule().begin()->first - clock.now());
  return std::max(delay, std::chrono::milliseconds{1});
}

void local_caf_handler::advance(std::chrono::milliseconds time) {
  turns_at_this_time_ = 0;
  scheduler_.advance_time(time);
  run_jobs();
}

/// As on a node, an actor that has ended is spawned again.
worker::caf_handler& local_caf_handler::living_actor(context& in) {
  check_alive();
  if (!actor_)
    start(in);
  return *actor_;
}

void local_caf_handler::check_alive() try {
  if (actor_)
    actor_->check_alive();
} catch (...) {
  actor_.reset();
  throw;
}

void local_caf_handler::finish_call(context& in) try {
  const std::chrono::milliseconds timeout{state_.settings.definition.handler_timeout_ms};
  run_jobs();
  for (std::chrono::milliseconds waited{0}; actor_->is_awaited();) {
    const auto delay = next_delay();
    if (!delay || waited + *delay > timeout)
      throw std::runtime_error{"the CAF actor has not responded within handler_timeout_ms, which is "
                               + std::to_string(timeout.count()) + ": deliver its response promise"};
    waited += *delay;
    settings_.on_wait(*delay);
    advance(*delay);
  }
  actor_->finish_call(in);
} catch (...) {
  if (actor_->is_awaited() || actor_->has_ended_idle())
    actor_.reset();
  throw;
}

/// False if they do not end.
bool local_caf_handler::try_to_run_jobs() {
  scheduler_.run(undelayed_messages_max);
  // The scheduler leaves the host with a pointer to a worker that is gone, and this class calls it from outside.
  caf::actor_cast<caf::event_based_actor*>(host_)->context(system_.dummy_execution_unit());
  return !scheduler_.has_job();
}

void local_caf_handler::run_jobs() {
  if (!try_to_run_jobs())
    reject_endless_messages();
}

} // namespace troupe::testing
