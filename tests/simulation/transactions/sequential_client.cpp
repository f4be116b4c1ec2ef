#include "tests/simulation/transactions/sequential_client.hpp"

#include "runtime/coordinator/shard.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/record/builder.hpp"
#include "runtime/wire/find_coordinator.hpp"
#include "runtime/wire/offset_fetch.hpp"
#include "runtime/wire/produce.hpp"

namespace troupe::simulation::cluster {

void sequential_client::after(std::int64_t delay_ms, std::function<void()> step) {
  next_ = std::move(step);
  next_at_ms_ = world_.clock.ms() + delay_ms;
}

void sequential_client::act() {
  while (!late_.empty() && late_.begin()->first <= world_.clock.ms())
    late_.extract(late_.begin()).mapped()();
  if (next_ && !awaited_ && world_.clock.ms() >= next_at_ms_)
    std::function{next_}(); // a copy, since it may replace itself
}

void sequential_client::on_answer(int node, const answer& from) {
  if (awaited_ != request_name{node, from.correlation_id})
    return;
  awaited_.reset();
  std::function{receive_}(*link_to(node), from);
  if (random_.one_in(2)) // races with the markers of the transaction before
    act();
}

void sequential_client::on_lost(int node) {
  if (awaited_ && awaited_->first == node)
    awaited_.reset();
}

bool sequential_client::is_final(std::string_view request, wire::error_code code) {
  status_ = std::string{request} + ": " + wire::name(code);
  note(status_);
  if (wire::is_retriable(code))
    routes_are_stale();
  return !wire::is_retriable(code);
}

int sequential_client::find_leader(const place& of) {
  if (of.topic.empty())
    return any_node();
  auto known = route_to(of);
  if (auto node = known.epoch < 0 && metadata::is_internal_topic(of.topic) ? any_node() : -1; node >= 0) {
    wire::find_coordinator_request request; // creates the topic
    request.key = name();
    request.coordinator_keys = {name()};
    request.key_type = of.topic == metadata::transaction_topic_name ? 1 : 0;
    link_to(node)->send(request, true, 1);
  }
  return known.node;
}

place sequential_client::coordinator_of(std::string_view topic, const std::string& key) {
  return {std::string{topic}, coordinator::partition_of(key, internal_topic_partitions)};
}

void sequential_client::produce(const place& where, const std::vector<std::pair<std::string, std::string>>& records,
                                std::function<void(std::int64_t)> then) {
  record::batch_builder builder;
  auto sent = world_.clock.wall();
  for (const auto& [key, value] : records)
    CHECK(builder.add(sent, key, value).has_value(), "a small batch can be built");
  call<wire::produce_response>(
      {where, 3, 12}, wire::produce_request{{}, -1, 2'000, {{where.topic, {}, {{where.partition, builder.build()}}}}},
      [](auto& r) { return r.responses.at(0).partition_responses.at(0).error_code; },
      [=, this](wire::error_code code, auto& r) {
        if (code != wire::error_code::none)
          return wrong("unexpected " + status());
        auto base = r.responses[0].partition_responses[0].base_offset;
        for (auto at = base; const auto& [key, value] : records)
          conserve(written(where, at++, key, value, sent));
        then(base);
      });
}

void sequential_client::fetch_offset(const std::string& group, const std::string& topic,
                                     std::function<void(std::int64_t)> then) {
  constexpr wire::api_version stable_since = 7;
  wire::offset_fetch_request request;
  request.group_id = group;
  request.require_stable = true;
  auto& wanted = request.topics.emplace().emplace_back();
  wanted.name = topic;
  wanted.partition_indexes = {0};
  call<wire::offset_fetch_response>(
      {coordinator_of(metadata::offsets_topic_name, group), stable_since, stable_since}, request,
      [](auto& r) { return r.error_code != 0 ? r.error_code : r.topics.at(0).partitions.at(0).error_code; },
      [this, then](wire::error_code code, auto& r) {
        if (code != wire::error_code::none)
          return wrong(status_);
        then(std::max<std::int64_t>(r.topics[0].partitions[0].committed_offset, 0));
      });
}

} // namespace troupe::simulation::cluster
