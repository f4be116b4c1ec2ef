#include "actors/storage/reader_keeper.hpp"

#include "actors/supervision/tree.hpp"

#include <algorithm>

namespace troupe {

namespace {

constexpr auto what_clients_are_told = errc::io_error;
constexpr std::size_t readers_max = 4;
constexpr std::size_t chunks_per_reader_min = 16;

const topic_partition& partition_of(const search_order& order) { return order.search.partition; }
const topic_partition& partition_of(const check_order& order) { return order.check.partition; }
const topic_partition& partition_of(const auto& order) { return order.read.partition; }

} // namespace

std::size_t divide_among_readers(storage::segment_reader_options& options) {
  auto affordable = options.cache_bytes / options.chunk_size_bytes / chunks_per_reader_min;
  auto readers = std::clamp<std::size_t>(std::min(affordable, options.open_segments_max), 1, readers_max);
  options.cache_bytes /= readers;
  options.open_segments_max /= readers;
  return readers;
}

void reader_keeper_state::start(make_reader make, supervision_log_ptr supervision, std::size_t readers) {
  make_ = std::move(make);
  supervisor_.log_to(std::move(supervision));
  slots_.resize(std::max<std::size_t>(readers, 1));
  started_slot(0);
}

reader_keeper_state::slot& reader_keeper_state::started_slot(std::size_t index) {
  auto& place = slots_[index];
  if (!std::exchange(place.is_started, true))
    supervisor_.add(supervision::tree::reader,
                    {.instance = index == 0 ? "" : std::to_string(index),
                     .start = [this, &place] { return employ(place); },
                     .on_failure = [this, &place](const std::string&) { on_failure(place); }});
  return place;
}

caf::actor reader_keeper_state::employ(slot& place) {
  place.worker = make_(self_);
  for (auto& order : place.open)
    hand_out(place, order);
  return supervision::untyped(place.worker);
}

void reader_keeper_state::take(task order) {
  auto name = std::visit([](const auto& o) { return partition_of(o); }, order);
  auto& place =
      started_slot((name.topic.bytes.back() + static_cast<std::size_t>(name.partition.value())) % slots_.size());
  place.open.push_back(std::move(order));
  if (place.worker)
    hand_out(place, place.open.back());
}

void reader_keeper_state::hand_out(const slot& place, const task& order) {
  std::visit([&](auto& o) { self_->send(place.worker, o); }, order);
}

void reader_keeper_state::forget(const partitions_forgotten& message) {
  for (auto& place : slots_)
    if (place.worker)
      self_->send(place.worker, message);
}

void reader_keeper_state::done() {
  for (auto& place : slots_)
    if (!place.open.empty() && (slots_.size() == 1 || place.worker.address() == self_->current_sender()))
      place.open.pop_front();
}

void reader_keeper_state::on_failure(slot& place) {
  place.worker = nullptr;
  if (!place.open.empty()) {
    give_up(place.open.front());
    place.open.pop_front();
  }
}

void reader_keeper_state::give_up(task& order) {
  if (auto* read = std::get_if<read_order>(&order)) {
    read->reply.code = what_clients_are_told;
    self_->send(read->reply_to, std::move(read->reply));
    return;
  }
  if (auto* check = std::get_if<check_order>(&order)) {
    self_->send(check->reply_to, check_done{fail(errc::io_error, "the reader failed")});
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
  return reader_pool(self, std::move(make), std::move(supervision), 1);
}

reader_keeper_actor::behavior_type reader_pool(reader_keeper_actor::stateful_pointer<reader_keeper_state> self,
                                               make_reader make, supervision_log_ptr supervision, std::size_t readers) {
  auto* state = &self->state;
  self->set_down_handler([state](caf::down_msg& down) { state->on_down(down); });
  state->start(std::move(make), std::move(supervision), readers);
  return {
      [state](read_order& m) { state->take(std::move(m)); },
      [state](search_order& m) { state->take(std::move(m)); },
      [state](stamp_order& m) { state->take(std::move(m)); },
      [state](check_order& m) { state->take(std::move(m)); },
      [state](const partitions_forgotten& m) { state->forget(m); },
      [state](order_done) { state->done(); },
  };
}

} // namespace troupe
