#include "runtime/worker/instance/stream_input.hpp"

#include "runtime/worker/time/invariants.hpp"

namespace troupe::worker {

void stream_input::note_position(const batch_cursor& cursor) {
  if (queue_.note_position(cursor))
    news_.has_progress = true;
}

void stream_input::add(client::record_batch records, std::uint64_t id, steady_instant /*now*/) {
  queue_.add(batch_cursor{std::move(records)}, id);
}

const batch_cursor* stream_input::next(restrictions /*limits*/, steady_instant /*now*/) {
  for (; queue_.current() != nullptr; queue_.leave_current()) {
    const auto& one = *queue_.current();
    if (one.is_revoked)
      continue;
    if (!one.cursor.is_at_end())
      break;
    note_position(one.cursor);
    if (one.is_end)
      news_.ends_reached.push_back(one.cursor.input());
  }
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
  CHECK_INSTANCE(queue_.current() != nullptr, "the batch of a step is kept until the step returns");
  if (queue_.current()->is_revoked || step.result.handled == 0)
    return;
  queue_.current()->cursor = *step.cursor;
  note_position(*step.cursor);
}

namespace {

class merged_input final : public stream_input {
public:
  merged_input(std::shared_ptr<intake> lanes, std::string actor)
      : actor_(std::move(actor)), intake_(std::move(lanes)) {}

  /// The batch is released at once, or one input could use up the credit of all.
  void add(client::record_batch records, std::uint64_t id, steady_instant now) override {
    intake_->add(records);
    has_new_input_ = true;
    regulate(now);
    news().effects.emplace_back(effect::release_batch{id});
  }

  void add_end(const client::named_partition& input, offset next) override {
    has_new_input_ = true;
    intake_->add_end(input, next);
  }

  const batch_cursor* next(restrictions limits, steady_instant now) override {
    const auto* cursor = turns_.choose(limits, now);
    regulate(now);
    return cursor;
  }

  void prepare(prepare_query query, const std::function<bool(const batch_cursor&)>& announce) override {
    for (auto& own = turns_.handling(); own.has_prepared_first() || query.is_handler_idle; own.leave_unprepared())
      if (const auto cursor = own.unprepared(query.now, query.records); !cursor || !announce(*cursor))
        return;
  }

  void take_result(const handler_step& step) override {
    turns_.note_result(step);
    if (step.request.what == step_kind::times)
      return;
    if (step.result.handled > 0)
      news().has_progress = true;
    has_new_input_ |= step.request.is_forwarding && step.result.handled > 0;
    follow_intake();
  }

  void regulate(steady_instant now) override {
    for (auto& change : intake_->regulate(now))
      news().effects.emplace_back(std::move(change));
    if (const auto due = intake_->due_at(); due && *due > now)
      news().wake_at = earlier_of(news().wake_at, due);
    for (const auto& input : intake_->take_overdue())
      news().effects.emplace_back(effect::warn{actor_ + ": " + input.to_string()
                                               + " delivers nothing, and max_wait_ms is over or an ask is waiting: "
                                                 "continuing with the other inputs, out of timestamp order"});
  }

  std::optional<steady_instant> between_steps(steady_instant now, std::int64_t interval_ms, bool is_held) override {
    follow_intake();
    return has_new_input_ ? turns_.commit_due(now, interval_ms, is_held) : std::nullopt;
  }

  std::vector<input_slice> take_untimed(restrictions limits, steady_instant now) override {
    if (limits.keeps_turn || !turns_.can_handle(limits) || turns_.handling().first(now) != nullptr)
      return {};
    return intake_->take_untimed();
  }

  step_slices slices_for_step(steady_instant now, const std::function<bool(const input_slice&)>& may_follow) override {
    return turns_.current().for_step(now, may_follow);
  }

  bool is_empty() override { return intake_->is_empty(); }
  bool has_lanes() const override { return true; }
  bool is_forwarding() const override { return turns_.is_forwarding(); }
  void truncate(const client::named_partition& input, offset next) override { intake_->truncate(input, next); }
  void begin_commit() override { has_new_input_ = false; }

private:
  /// Only between steps and commits.
  void follow_intake() {
    for (const auto& one : intake_->partitions()) {
      if (one.has_read() && queue().note_position(one.settings().input, one.position()))
        news().has_progress = true;
      if (one.has_caught_up_once())
        news().ends_reached.push_back(one.settings().input);
    }
  }

  const std::string actor_;
  std::shared_ptr<intake> intake_;
  slice_turns turns_{*intake_};
  bool has_new_input_ = false; ///< since the last commit began
};

} // namespace

std::unique_ptr<stream_input> make_stream_input(std::shared_ptr<intake> lanes, std::string actor) {
  if (lanes)
    return std::make_unique<merged_input>(std::move(lanes), std::move(actor));
  return std::make_unique<stream_input>();
}

} // namespace troupe::worker
