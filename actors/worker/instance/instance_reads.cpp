#include "actors/worker/instance/instance_reads.hpp"

#include "actors/worker/any_thread/actor_request.hpp"
#include "actors/worker/handler/call_state.hpp"
#include "actors/worker/handler/request_calls.hpp"
#include "actors/worker/instance/progress_tracker.hpp"
#include "runtime/wire/heartbeat.hpp"
#include "runtime/wire/offset_fetch.hpp"

namespace troupe::worker {

namespace {

constexpr std::size_t waiting_reads_max = 10'000;
constexpr std::int64_t confirmation_timeout_ms = 1'000;

wire::read_actor_response pending_work_response(std::int32_t instance, const pending_work& work) {
  return {.rows = {{bytes::copy_of(std::to_string(instance)), bytes::copy_of(encode_pending_work(work))}}};
}

} // namespace

void instance_reads::add(std::shared_ptr<pending_read> read) {
  if (waiting_.size() + unconfirmed_.size() >= waiting_reads_max)
    return read->retry("too many reads wait for the instance");
  const auto deadline_ms = timer_.now_ms() + std::clamp(read->request.max_wait_ms, 0, wire::actor_read_wait_max_ms);
  waiting_.push_back({std::move(read), deadline_ms});
  timer_.set(deadline_ms);
}

void instance_reads::expire() {
  std::erase_if(waiting_, [this, now_ms = timer_.now_ms()](waiting_read& one) {
    if (one.deadline_ms > now_ms) {
      timer_.set(one.deadline_ms);
      return false;
    }
    if (one.read->request.kind == wire::actor_read::replies)
      one.read->answer({});
    else
      one.read->retry("the instance is busy with a call or a commit");
    return true;
  });
}

void instance_reads::note_reply(std::string_view id) {
  for (auto& one : waiting_)
    if (std::ranges::binary_search(one.unanswered, id))
      one.unanswered.clear();
}

void instance_reads::serve(call_state& state, progress_tracker& progress) {
  auto& stores = state.stores;
  std::erase_if(waiting_, [&](waiting_read& one) {
    if (!one.unanswered.empty())
      return false;
    auto response = one.read->request.store == pending_work_store && one.read->request.kind == wire::actor_read::scan
                        ? pending_work_response(state.settings.instance, progress.report(state))
                        : read_stores(stores, one.read->request);
    if (stores.backend() && stores.backend()->failure())
      return false;
    if (one.read->request.kind == wire::actor_read::replies && response.rows.empty()) {
      for (const auto& id : one.read->request.keys)
        one.unanswered.push_back(id.view());
      std::ranges::sort(one.unanswered);
      return false;
    }
    if (one.read->request.kind != wire::actor_read::replies) {
      unconfirmed_.emplace_back(one.read, std::move(response));
      return true;
    }
    for (const auto& row : response.rows)
      note_delivered_reply(state, row.key.view());
    one.read->answer(std::move(response));
    return true;
  });
  stores.accept(); // drops what was read from the disk, if that is much
  confirm_ownership();
}

/// The heartbeat shows that the coordinator knows this member. The OffsetFetch shows that the coordinator has not been
/// replaced itself, because it answers that only under its broker's lease.
void instance_reads::confirm_ownership() {
  if (unconfirmed_.empty() || confirmations_missing_ > 0)
    return;
  confirming_.swap(unconfirmed_);
  confirmations_missing_ = 2;
  const auto to = client::destination::group_coordinator(identity_.group_id);
  client::request_options options{.timeout_ms = confirmation_timeout_ms,
                                  .use_cached_coordinator = std::exchange(refusal_, {}).empty(),
                                  .channel = self_->id()};
  auto done = [this](auto response) { on_confirmation(response.transform([](auto& one) { return one.error_code; })); };
  const wire::heartbeat_request heartbeat{identity_.group_id, identity_.generation, identity_.member_id,
                                          identity_.instance_id};
  request_in<wire::heartbeat_response>(self_, cluster_, to, heartbeat, options, done);
  wire::offset_fetch_request fetch;
  fetch.group_id = identity_.group_id;
  fetch.topics.emplace();
  options.max_version = one_group_fetch_version;
  request_in<wire::offset_fetch_response>(self_, cluster_, to, std::move(fetch), options, done);
}

void instance_reads::on_confirmation(const result<std::int16_t>& code) {
  using wire::error_code;
  if (!code)
    refusal_ = code.error().message();
  else if (error_code{*code} != error_code::none && error_code{*code} != error_code::rebalance_in_progress)
    refusal_ = wire::name(error_code{*code});
  if (--confirmations_missing_ > 0)
    return;
  for (auto& [read, response] : std::exchange(confirming_, {}))
    if (refusal_.empty())
      read->answer(std::move(response));
    else
      read->retry("the node cannot confirm that it still owns the instance: " + refusal_);
  confirm_ownership();
}

} // namespace troupe::worker
