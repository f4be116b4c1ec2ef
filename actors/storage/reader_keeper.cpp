#include "actors/storage/reader_keeper.hpp"

#include "actors/supervision/tree.hpp"

namespace troupe {

namespace {

constexpr auto what_clients_are_told = errc::io_error;

} // namespace

void reader_keeper_state::start(make_reader make, supervision_log_ptr supervision) {
  make_ = std::move(make);
  supervisor_.log_to(std::move(supervision));
  supervisor_.add(supervision::tree::reader,
                  {.start = [this] { return employ(); }, .on_failure = [this](const std::string&) { on_failure(); }});
}

caf::actor reader_keeper_state::employ() {
  worker_ = make_(self_);
  for (auto& order : open_)
    hand_out(order);
  return supervision::untyped(worker_);
}

void reader_keeper_state::take(task order) {
  open_.push_back(std::move(order));
  if (worker_)
    hand_out(open_.back());
}

void reader_keeper_state::hand_out(const task& order) {
  std::visit([this](auto& o) { self_->send(worker_, o); }, order);
}

void reader_keeper_state::forget(const partitions_forgotten& message) {
  if (worker_)
    self_->send(worker_, message);
}

void reader_keeper_state::done() {
  if (!open_.empty())
    open_.pop_front();
}

void reader_keeper_state::on_failure() {
  worker_ = nullptr;
  if (!open_.empty()) {
    give_up(open_.front());
    open_.pop_front();
  }
}

void reader_keeper_state::give_up(task& order) {
  if (auto* read = std::get_if<read_order>(&order)) {
    read->reply.code = what_clients_are_told;
    self_->send(read->reply_to, std::move(read->reply));
    return;
  }
  list_offset_reply reply;
  reply.code = what_clients_are_told;
  auto* search = std::get_if<search_order>(&order);
  reply.tag = search ? search->tag : std::get<stamp_order>(order).tag;
  self_->send(search ? search->reply_to : std::get<stamp_order>(order).reply_to, std::move(reply));
}

reader_keeper_actor::behavior_type reader_keeper(reader_keeper_actor::stateful_pointer<reader_keeper_state> self,
                                                 make_reader make, supervision_log_ptr supervision) {
  auto* state = &self->state;
  self->set_down_handler([state](caf::down_msg& down) { state->on_down(down); });
  state->start(std::move(make), std::move(supervision));
  return {
      [state](read_order& m) { state->take(std::move(m)); },
      [state](search_order& m) { state->take(std::move(m)); },
      [state](stamp_order& m) { state->take(std::move(m)); },
      [state](const partitions_forgotten& m) { state->forget(m); },
      [state](order_done) { state->done(); },
  };
}

} // namespace troupe
