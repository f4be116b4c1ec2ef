#include "cli/group/group_session.hpp"

#include "cli/group/group_client.hpp"
#include "cli/group/group_coordinator.hpp"

#include <utility>

namespace troupe::command {

namespace {

constexpr std::int64_t commit_every_ms = 1'000;

} // namespace

group_session::group_session(client_options connecting, const group_membership_options& member, std::int64_t give_up_ms)
    : options_(member), give_up_ms_(give_up_ms), client_(std::move(connecting)), member_(member),
      heard_at_ms_(monotonic_ms()) {}

template <class Response, class Request>
result<Response> group_session::ask(const Request& request) {
  return ask_coordinator<Response>(client_, options_.group, request, [](auto& answer) {
    return group_membership::understands(answer.error_code) ? wire::number(wire::error_code::none) : answer.error_code;
  });
}

result<bool> group_session::go_on(const offsets_by_partition& done) {
  auto was_reading = is_reading();
  auto stepped = owes_commit_ ? result<void>{} : take_step();
  // Also before it joins again: until all have done so, what it has read counts.
  owes_commit_ |= stepped && was_reading && !is_reading();
  if (stepped && (owes_commit_ || (was_reading && monotonic_ms() >= commit_at_ms_)))
    stepped = commit(done);
  owes_commit_ &= !stepped;
  if (stepped) {
    heard_at_ms_ = monotonic_ms();
    return !was_reading && is_reading();
  }
  auto& why = stepped.error();
  auto may_pass = why == errc::busy || why == errc::io_error || why == errc::timed_out;
  if (!may_pass || monotonic_ms() - heard_at_ms_ > give_up_ms_)
    return fail(std::move(stepped));
  return false;
}

result<void> group_session::take_step() {
  if (member_.where() == group_membership::state::outside) {
    auto joined = ask<wire::join_group_response>(member_.join_request());
    if (!joined)
      return fail(std::move(joined));
    member_.take(*joined);
  } else if (member_.where() == group_membership::state::joined) {
    std::map<std::string, std::int32_t> sizes;
    for (auto& name : member_.topics_to_deal())
      if (auto topic = client_.topic_now(name, false))
        sizes[name] = static_cast<std::int32_t>(topic->partitions.size());
    auto synced = ask<wire::sync_group_response>(member_.sync_request(sizes));
    if (!synced)
      return fail(std::move(synced));
    member_.take(*synced, monotonic_ms());
    committed_.clear();
  } else if (member_.heartbeat_due(monotonic_ms())) {
    auto heard = ask<wire::heartbeat_response>(member_.heartbeat_request());
    if (!heard)
      return fail(std::move(heard));
    member_.take(*heard, monotonic_ms());
  }
  return {};
}

result<offsets_by_partition> group_session::committed() {
  auto all = committed_offsets(client_, options_.group);
  if (!all)
    return fail(std::move(all));
  return std::move((*all)[options_.topic]);
}

result<void> group_session::commit(const offsets_by_partition& done) {
  commit_at_ms_ = monotonic_ms() + commit_every_ms;
  if (done == committed_)
    return {};
  auto told = commit_offsets(client_, options_.group, {{options_.topic, done}}, member_.identity());
  if (told)
    committed_ = done;
  return told;
}

result<void> group_session::leave(const offsets_by_partition& done) {
  if (member_.identity().member_id.empty())
    return {};
  auto committed = is_reading() || owes_commit_ ? commit(done) : result<void>{};
  auto left = ask<wire::leave_group_response>(member_.leave_request());
  return committed && !left ? fail(std::move(left)) : std::move(committed);
}

} // namespace troupe::command
