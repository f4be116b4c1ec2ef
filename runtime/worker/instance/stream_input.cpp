#include "runtime/worker/instance/stream_input.hpp"

namespace troupe::worker {

void stream_input::release_handled() {
  for (const auto id : queue_.release_handled())
    owner_.emit(effect::release_batch{id});
}

void stream_input::note_position(const batch_cursor& cursor) {
  if (queue_.note_position(cursor))
    owner_.has_progress();
}

void stream_input::add(client::record_batch records, std::uint64_t id, std::int64_t /*now_ms*/) {
  queue_.add(batch_cursor{std::move(records)}, id);
}

const batch_cursor* stream_input::next(restrictions /*now*/, std::int64_t /*now_ms*/) {
  for (; queue_.current() != nullptr; queue_.leave_current()) {
    const auto& one = *queue_.current();
    if (one.is_revoked)
      continue;
    if (!one.cursor.is_at_end())
      break;
    note_position(one.cursor);
    if (one.is_end)
      owner_.reached_end(one.cursor.input());
  }
  if (!owner_.may_rewind())
    release_handled();
  return queue_.current() != nullptr ? &queue_.current()->cursor : nullptr;
}

/// A running step has moved past the first cursor, so that one is not announced.
void stream_input::prepare(prepare_query query, const std::function<bool(const batch_cursor&)>& announce) {
  for (; const auto* one = queue_.unprepared(); queue_.leave_unprepared())
    if ((one == queue_.current() && !query.is_handler_idle)
        || (!one->is_revoked && !one->cursor.is_at_end() && !announce(one->cursor)))
      return;
}

void stream_input::take_result(const handler_step& step) {
  if (queue_.current()->is_revoked || step.result.handled == 0)
    return;
  queue_.current()->cursor = *step.cursor;
  note_position(*step.cursor);
}

namespace {

class merged_input final : public stream_input {
public:
  merged_input(std::shared_ptr<intake> lanes, machine owner)
      : stream_input(std::move(owner)), intake_(std::move(lanes)) {}

  /// The batch is released at once, or one input could use up the credit of all.
  void add(client::record_batch records, std::uint64_t id, std::int64_t now_ms) override {
    intake_->add(records);
    has_new_input_ = true;
    regulate(now_ms);
    owner().emit(effect::release_batch{id});
  }

  void add_end(const client::named_partition& input, offset next) override {
    has_new_input_ = true;
    intake_->add_end(input, next);
  }

  const batch_cursor* next(restrictions now, std::int64_t now_ms) override {
    const auto* cursor = turns_.choose(now, now_ms);
    regulate(now_ms);
    return cursor;
  }

  void prepare(prepare_query query, const std::function<bool(const batch_cursor&)>& announce) override {
    for (auto& own = turns_.handling(); own.has_prepared_first() || query.is_handler_idle; own.leave_unprepared())
      if (const auto cursor = own.unprepared(query.now_ms, query.records); !cursor || !announce(*cursor))
        return;
  }

  void take_result(const handler_step& step) override {
    turns_.note_result(step);
    if (step.request.what == step_kind::times)
      return;
    if (step.result.handled > 0)
      owner().has_progress();
    has_new_input_ |= step.request.is_forwarding && step.result.handled > 0;
    follow_intake();
  }

  void regulate(std::int64_t now_ms) override {
    for (auto& change : intake_->regulate(now_ms))
      owner().emit(std::move(change));
    if (const auto due_ms = intake_->due_at_ms(); due_ms && *due_ms > now_ms)
      owner().wake_at(*due_ms);
    for (const auto& input : intake_->take_overdue())
      owner().emit(effect::warn{owner().actor + ": " + input.to_string() + " has delivered nothing for "
                                + std::to_string(merge_patience_ms)
                                + " ms: continuing with the other inputs, out of timestamp order"});
  }

  std::optional<std::int64_t> between_steps(std::int64_t now_ms, std::int64_t interval_ms, bool is_held) override {
    follow_intake();
    return has_new_input_ ? turns_.commit_due_ms(now_ms, interval_ms, is_held) : std::nullopt;
  }

  std::vector<input_slice> take_untimed(restrictions now, std::int64_t now_ms) override {
    if (now.keeps_turn || !turns_.can_handle(now) || turns_.handling().first(now_ms) != nullptr)
      return {};
    return intake_->take_untimed();
  }

  step_slices slices_for_step(std::int64_t now_ms, const std::function<bool(const input_slice&)>& may_follow) override {
    return turns_.current().for_step(now_ms, may_follow);
  }

  bool is_empty() override { return intake_->is_empty(); }
  bool has_lanes() const override { return true; }
  bool is_forwarding() const override { return turns_.is_forwarding(); }
  void truncate(const client::named_partition& input, offset next) override { intake_->truncate(input, next); }
  void confirm_pause(const client::named_partition& input) override { intake_->partition(input).confirm_pause(); }
  void begin_commit() override { has_new_input_ = false; }

private:
  /// Only between steps and commits.
  void follow_intake() {
    for (const auto& one : intake_->partitions()) {
      if (one.has_read() && queue().note_position(one.settings().input, one.position()))
        owner().has_progress();
      if (one.has_caught_up_once())
        owner().reached_end(one.settings().input);
    }
  }

  std::shared_ptr<intake> intake_;
  slice_turns turns_{*intake_};
  bool has_new_input_ = false; ///< since the last commit began
};

} // namespace

std::shared_ptr<stream_input> make_stream_input(std::shared_ptr<intake> lanes, stream_input::machine owner) {
  if (lanes)
    return std::make_shared<merged_input>(std::move(lanes), std::move(owner));
  return std::make_shared<stream_input>(std::move(owner));
}

} // namespace troupe::worker
