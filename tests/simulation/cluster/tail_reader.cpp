#include "tests/simulation/cluster/tail_reader.hpp"

#include "runtime/wire/error_code.hpp"
#include "tests/simulation/reading.hpp"

#include <algorithm>
#include <utility>

namespace troupe::simulation::cluster {

using wire::error_code;

namespace {

constexpr std::int32_t tail_wait_ms = 500;
constexpr std::int32_t tail_max_bytes = 1'000'000;
constexpr int tail_reader_number = 1'000; ///< no other consumer's

} // namespace

tail_reader::tail_reader(const world_parts& world, std::uint64_t seed) : client(world, "tail reader", seed) {
  for (auto& where : world.known.live_places())
    tails_[where].position = end_of(where);
  finish(); // it has nothing to think about
}

std::int64_t tail_reader::end_of(const place& where) const {
  auto& facts = world_.known.facts(where);
  return std::max(facts.high_watermark, facts.acknowledged_end);
}

bool tail_reader::is_done() const {
  return std::none_of(tails_.begin(), tails_.end(), [this](auto& one) { return is_behind(one.first, one.second); });
}

std::string tail_reader::status() const {
  std::string text;
  for (auto& [where, tail] : tails_)
    if (is_behind(where, tail))
      text += where.to_string() + " is read up to " + std::to_string(tail.position) + " of "
              + std::to_string(end_of(where)) + "; ";
  return text;
}

void tail_reader::on_lost(int node) {
  std::erase_if(questions_, [node](auto& entry) { return entry.first.first == node; });
}

void tail_reader::act() {
  for (int node = 0; node < static_cast<int>(world_.nodes.size()); ++node)
    fetch(node);
}

void tail_reader::fetch(int node) {
  if (unanswered(node) > 0)
    return;
  wire::fetch_request request;
  request.max_wait_ms = tail_wait_ms;
  request.min_bytes = 1;
  std::vector<question> asked;
  for (auto& [where, tail] : tails_) {
    auto to = route_to(where);
    if (to.node < 0)
      routes_are_stale();
    if (to.node != node)
      continue;
    auto& part = add_part(request, where);
    part.current_leader_epoch = to.epoch;
    part.fetch_offset = tail.position;
    part.partition_max_bytes = tail_max_bytes;
    asked.push_back({where, tail.position, to.epoch, shown_by_leader(where, to.epoch)});
  }
  if (asked.empty() || !link_to(node))
    return;
  auto id = link_to(node)->send(request, true, fetch_epochs_since, fetch_by_name_max);
  questions_[{node, id}] = std::move(asked);
}

void tail_reader::on_answer(int node, const answer& from) {
  auto asked = questions_.extract({node, from.correlation_id});
  if (asked.empty())
    return;
  auto said = link_to(node)->open<wire::fetch_response>(from);
  if (!said)
    return;
  for (auto& topic : said->responses)
    for (auto& part : topic.partitions)
      for (auto& one : asked.mapped())
        if (one.where.topic == topic.topic && one.where.partition == part.partition_index)
          take(one, part);
}

void tail_reader::take(const question& asked, const wire::fetch_response::partition_data& part) {
  if (part.error_code != 0) {
    refused(asked, part.error_code);
    return;
  }
  records_read event{asked.where, tail_reader_number, asked.from, 0, 0, true, {}, asked.before};
  event.by_epoch = asked.epoch;
  read_records(part, world_.known, event);
  world_.checks.on(event);
  world_.cluster_checks.on(event);
  auto& tail = tails_[asked.where];
  tail.is_answered = true;
  if (event.next > tail.position) {
    note(asked.where.to_string() + " is read up to " + std::to_string(event.next));
    tail.position = event.next;
  }
  world_.cluster_checks.on(tail_read{asked.where, tail.position, world_.clock.ms()});
}

void tail_reader::refused(const question& asked, std::int16_t code) {
  note(asked.where.to_string() + " at " + std::to_string(asked.from) + ": " + error_name(code));
  routes_are_stale();
  auto what = static_cast<error_code>(code);
  if (what == error_code::offset_out_of_range && world_.drawn.removes_records())
    // The log may begin behind all that anybody was told of: step by step up to there.
    tails_[asked.where].position = std::max(end_of(asked.where), asked.from + 1);
  else if (!wire::is_retriable(what) || what == error_code::offset_out_of_range)
    wrong("read: " + asked.where.to_string() + " at " + std::to_string(asked.from)
          + " is refused: " + error_name(code));
}

} // namespace troupe::simulation::cluster
