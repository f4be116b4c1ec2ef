#include "actors/remote/fetch_watches.hpp"

#include "runtime/client/fetch_session.hpp"

#include <algorithm>
#include <utility>

namespace troupe::remote {

fetch_watches::entries::iterator fetch_watches::drop(entries::iterator which) {
  if (which->second.kept)
    kept_bytes_ -= which->second.kept->size_bytes;
  leave_round(*which);
  idle_.erase(which->first);
  return watches_.erase(which);
}

void fetch_watches::leave_round(entries::value_type& reader) {
  if (auto round = rounds_.find(std::exchange(reader.second.round, 0)); round != rounds_.end()) {
    round->second.changed.insert(reader.first.partition);
    --round->second.readers;
  }
}

template <class F>
void fetch_watches::for_each_reader(round_number round, const topic_partition& partition, F&& f) {
  for (auto i = watches_.lower_bound({partition}); i != watches_.end() && i->first.partition == partition; ++i)
    if (i->second.round == round)
      f(*i);
}

void fetch_watches::watch(const watcher& who, const partition_ref& partition, const fetch_request& request,
                          offset from) {
  if (auto earlier = watches_.find(who); earlier != watches_.end())
    drop(earlier);
  // What the reader has read last says nothing of what lies before `from` if that is further on.
  auto last_epoch = from <= request.from ? request.last_epoch : no_leader_epoch;
  read_point point{from, request.current_epoch, last_epoch, request.read_committed};
  auto rack = request.any_replica ? request.client_rack : std::string{};
  watches_[who] = {partition, point, request.tag, request.reply_to, 0, {}, std::move(rack)};
  idle_[who] = ++arrivals_;
}

std::optional<fetch_reply> fetch_watches::take(const watcher& who, const fetch_request& request) {
  auto found = watches_.find(who);
  if (found == watches_.end())
    return std::nullopt;
  std::optional<fetch_reply> answer;
  auto& mine = found->second;
  if (mine.kept
      && mine.point == read_point{request.from, request.current_epoch, request.last_epoch, request.read_committed}
      && mine.kept->size_bytes <= request.max_bytes) {
    answer = *mine.kept;
    answer->tag = request.tag;
  }
  drop(found);
  return answer;
}

void fetch_watches::forget(caf::actor_id client) {
  for (auto i = watches_.begin(); i != watches_.end();)
    i = i->first.client == client ? drop(i) : std::next(i);
}

bool fetch_watches::has_idle() const {
  return !idle_.empty()
         || std::ranges::any_of(rounds_, [](auto& one) { return one.second.has_ended && one.second.readers > 0; });
}

void fetch_watches::dissolve_ended_rounds() {
  for (auto& [number, round] : rounds_)
    if (round.has_ended)
      for (auto& [partition, awaited] : round.asked)
        for_each_reader(number, partition, [this](auto& reader) {
          reader.second.round = 0;
          idle_[reader.first] = ++arrivals_;
        });
  std::erase_if(rounds_, [](auto& one) { return one.second.has_ended; });
}

std::vector<awaited_partition> fetch_watches::begin(round_number round) {
  dissolve_ended_rounds();
  if (idle_.empty())
    return {};
  auto& oldest = watches_.at(std::ranges::min_element(idle_, {}, [](auto& one) { return one.second; })->first);
  rounds_.try_emplace(round, round_state{oldest.client_rack, oldest.point.read_committed});
  return fill(round).wanted;
}

std::optional<fetch_watches::round_changes> fetch_watches::resume(round_number round, bool yields) {
  auto& state = rounds_.at(round);
  auto changes = fill(round);
  if (state.readers == 0 || state.has_ambiguous_name || (yields && !idle_.empty()))
    return std::nullopt;
  state.has_ended = false;
  return changes;
}

fetch_watches::round_changes fetch_watches::fill(round_number round) {
  auto& state = rounds_.at(round);
  std::erase_if(idle_, [&](auto& one) {
    auto& reader = watches_.at(one.first);
    if (reader.client_rack != state.client_rack || reader.point.read_committed != state.read_committed)
      return false;
    reader.round = round;
    ++state.readers;
    state.changed.insert(one.first.partition);
    auto& ids = state.ids[reader.partition->topic];
    ids.insert(reader.partition->id);
    state.has_ambiguous_name |= ids.size() > 1;
    return true;
  });
  round_changes changes;
  changes.request.rack_id = state.client_rack;
  changes.request.isolation_level = state.read_committed;
  for (auto& partition : std::exchange(state.changed, {})) {
    // Of several readers' offsets the lowest is good for all of them.
    const entry* lowest = nullptr;
    for_each_reader(round, partition, [&](auto& reader) {
      if (!lowest || reader.second.point.from < lowest->point.from)
        lowest = &reader.second;
    });
    if (lowest) {
      changes.wanted.push_back(state.asked[partition] = {lowest->partition, lowest->point, state.client_rack});
    } else {
      auto name = state.asked.extract(partition).mapped().partition;
      client::add_partition(changes.request.forgotten_topics_data, name->topic, name->id, name->partition);
    }
  }
  return changes;
}

void fetch_watches::give(entries::value_type& reader, const fetch_reply& reply, std::vector<wakeup>& woken) {
  auto& [who, to] = reader;
  auto has_news = reply.code != errc::none || reply.diverging_end != no_offset;
  if (!has_news && readable_end(reply, to.point.read_committed) <= to.point.from)
    return; // another reader's offset was lower
  auto asked = rounds_.at(to.round).asked.at(who.partition).point;
  leave_round(reader);
  woken.push_back({to.reply_to, to.tag});
  if (reply.code == errc::none && asked == to.point && kept_bytes_ + reply.size_bytes <= options_.kept_max_bytes) {
    kept_bytes_ += reply.size_bytes;
    to.kept = reply;
  }
}

std::vector<fetch_watches::wakeup> fetch_watches::end(round_number round, result<wire::fetch_response>& answer) {
  std::vector<wakeup> woken;
  auto state = rounds_.find(round);
  if (state == rounds_.end())
    return woken;
  state->second.has_ended = true;
  if (answer)
    for (auto& topic : answer->responses)
      for (auto& id : topic.topic.empty() ? std::set{topic.topic_id} : state->second.ids[topic.topic])
        for (auto partition : topic.partitions)
          if (auto reply = to_fetch_reply(partition);
              reply.code != errc::none || reply.size_bytes > 0 || reply.diverging_end != no_offset)
            for_each_reader(round, {id, partition_id{partition.partition_index}},
                            [&](auto& reader) { give(reader, reply, woken); });
  return woken;
}

} // namespace troupe::remote
