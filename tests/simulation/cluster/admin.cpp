#include "tests/simulation/cluster/admin.hpp"

#include "runtime/wire/alter_configs.hpp"
#include "runtime/wire/alter_replica_log_dirs.hpp"
#include "runtime/wire/elect_leaders.hpp"
#include "runtime/wire/error_code.hpp"
#include "runtime/wire/partition_reassignments.hpp"
#include "runtime/wire/raft_voters.hpp"

#include <algorithm>

namespace troupe::simulation::cluster {

using wire::error_code;

namespace {

constexpr std::int32_t timeout_ms = 5'000;
constexpr std::int64_t slow_node_backoff_ms = 2'000;
constexpr std::uint64_t voter_out_max_ms = 12'000;

} // namespace

admin::admin(const world_parts& world, std::uint64_t seed) : client(world, "admin", seed) {}

topic_facts* admin::unsettled() const {
  for (auto& topic : world_.known.topics())
    if (topic.state == topic_state::asked_for || topic.state == topic_state::leaving)
      return &topic;
  return nullptr;
}

std::string admin::status() const {
  auto* topic = unsettled();
  return (topic ? "the fate of " + topic->name + " is not known" : "")
         + (voter_out_ ? std::string{"voter "} + std::to_string(*voter_out_) + " is not back" : "");
}

void admin::act() {
  if (waits_for_answers())
    return;
  auto node = any_node();
  if (node < 0 || (node == slow_node_ && world_.clock.ms() < slow_until_ms_))
    return;
  auto& by = *link_to(node);
  if (auto* topic = unsettled(); topic && topic->state == topic_state::leaving)
    remove(*topic, by);
  else if (topic)
    create(*topic, by);
  else if (voter_out_ && (finishing_ || world_.drawn.endures || world_.clock.ms() >= voter_back_at_ms_))
    add_the_voter(by);
  else if (finishing_ || world_.drawn.endures)
    return;
  else if (world_.drawn.standalone)
    change_topics(by);
  else if (world_.drawn.membership && random_.one_in(60) && may_remove_a_voter())
    remove_a_voter(by);
  else if (world_.drawn.reassignments && random_.one_in(60))
    reassign(by);
  else if (world_.drawn.elections && random_.one_in(60))
    elect(by);
  else if (world_.drawn.has(feature::directories) && random_.one_in(30))
    move_between_directories(by, node);
}

void admin::create(topic_facts& topic, wire_client& by) {
  note("creates " + topic.name);
  const auto* wish = &world_.drawn.wish_for(topic);
  wire::create_topics_request request;
  auto& wanted = request.topics.emplace_back();
  wanted.name = topic.name;
  wanted.num_partitions = topic.partitions;
  wanted.replication_factor = wish->replicas;
  for (const auto& [key, value] : wish->configs)
    wanted.configs.push_back({key, value});
  request.timeout_ms = timeout_ms;
  by.send(request);
}

void admin::on_created(int node, const wire::create_topics_response& said) {
  auto* topic = unsettled();
  if (said.topics.size() != 1 || !topic || said.topics[0].name != topic->name)
    return;
  auto code = static_cast<error_code>(said.topics[0].error_code);
  note(topic->name + ": " + wire::name(code));
  if (code == error_code::none || code == error_code::topic_already_exists) {
    topic->state = topic_state::live;
    topic->id = said.topics[0].topic_id;
  } else if (code == error_code::request_timed_out) {
    slow_node_ = node;
    slow_until_ms_ = world_.clock.ms() + slow_node_backoff_ms;
  } else if (!wire::is_retriable(code) && (world_.drawn.standalone || code != error_code::invalid_replication_factor)) {
    wrong("topics: " + topic->name + " cannot be made: " + wire::name(code));
  }
}

void admin::change_topics(wire_client& by) {
  auto live = world_.known.live_places();
  auto& topics = world_.known.topics();
  if (world_.drawn.topic_changes && random_.one_in(live.empty() ? 4 : 60))
    topics.push_back({"t" + std::to_string(topics.size() + 1),
                      {},
                      static_cast<std::int32_t>(1 + random_.below(3)),
                      topic_state::asked_for});
  else if (world_.drawn.topic_changes && !live.empty() && random_.one_in(100))
    world_.known.find(live[random_.below(live.size())].topic)->state = topic_state::leaving;
  else if (random_.one_in(10))
    by.send(wire::metadata_request{}, true, 1);
}

void admin::remove(const topic_facts& topic, wire_client& by) {
  note("deletes " + topic.name);
  wire::delete_topics_request request;
  request.topic_names.push_back(topic.name);
  request.topics.push_back({topic.name, {}});
  request.timeout_ms = timeout_ms;
  by.send(request);
}

void admin::on_removed(const wire::delete_topics_response& said) {
  auto* topic = unsettled();
  if (said.responses.size() != 1 || !topic)
    return;
  auto code = static_cast<error_code>(said.responses[0].error_code);
  note(topic->name + ": " + wire::name(code));
  if (code == error_code::none || code == error_code::unknown_topic_or_partition)
    topic->state = topic_state::gone;
  else if (!wire::is_retriable(code))
    wrong("topics: " + topic->name + " cannot be deleted: " + wire::name(code));
}

void admin::on_listed(const wire::metadata_response& said) {
  topics_listed event;
  for (auto& topic : said.topics)
    if (topic.error_code == 0 && topic.name)
      event.topics[*topic.name] = {topic.topic_id, topic.partitions.size()};
  note("lists " + std::to_string(event.topics.size()) + " topics");
  world_.checks.on(event);
}

template <class Request>
void admin::send_and_revoke(wire_client& by, const Request& request, const Request& opposite) {
  by.send(request);
  if (!world_.drawn.abandons || random_.one_in(2))
    return;
  note("revokes that");
  by.send(opposite);
}

void admin::reassign(wire_client& by) {
  auto places = world_.known.live_places(std::nullopt);
  if (places.empty())
    return;
  auto& where = places[random_.below(places.size())];
  const auto* wish = &world_.drawn.wish_for(*world_.known.find(where.topic));
  std::vector<std::int32_t> brokers;
  for (auto& node : world_.nodes)
    if (node->is_broker() && !world_.drawn.spares.contains(node->number()))
      brokers.push_back(node->id().value());
  for (auto i = brokers.size(); i > 1; --i)
    std::swap(brokers[i - 1], brokers[random_.below(i)]);
  brokers.resize(static_cast<std::size_t>(wish->replicas));
  wire::alter_partition_reassignments_request request;
  request.timeout_ms = timeout_ms;
  request.topics.push_back({where.topic, {{where.partition, brokers}}});
  std::string line = "reassigns " + where.to_string() + " to";
  if (random_.one_in(8)) {
    request.topics[0].partitions[0].replicas.reset();
    line = "cancels the reassignment of " + where.to_string() + ", not";
  }
  for (auto node : brokers)
    line += " " + std::to_string(node);
  note(line);
  auto cancellation = request;
  cancellation.topics[0].partitions[0].replicas.reset();
  send_and_revoke(by, request, cancellation);
}

void admin::move_between_directories(wire_client& by, int node) {
  if (random_.one_in(4)) {
    const std::string list = random_.one_in(3) ? second_directory : "";
    auto broker = std::to_string(world_.drawn.nodes.at(static_cast<std::size_t>(node)).node_id);
    note("cordons [" + list + "] on broker " + broker);
    constexpr std::int8_t broker_resource = 4;
    by.send(wire::incremental_alter_configs_request{{{broker_resource, broker, {{"cordoned.log.dirs", 0, list}}}}});
    return;
  }
  auto places = world_.known.live_places(std::nullopt);
  if (places.empty())
    return;
  const auto& where = places[random_.below(places.size())];
  auto path = world_.drawn.nodes.at(static_cast<std::size_t>(node)).data_directory;
  std::string other = second_directory;
  if (random_.one_in(2))
    std::swap(path, other);
  note("moves " + where.to_string() + " to " + path);
  auto move_to = [&](const std::string& to) {
    return wire::alter_replica_log_dirs_request{{{to, {{where.topic, {where.partition}}}}}};
  };
  send_and_revoke(by, move_to(path), move_to(other));
}

void admin::elect(wire_client& by) {
  note("elects preferred leaders");
  wire::elect_leaders_request request;
  request.timeout_ms = timeout_ms;
  by.send(request);
}

// Not while another one is away: a majority must be left.
bool admin::may_remove_a_voter() const {
  return !voter_out_ && std::all_of(world_.nodes.begin(), world_.nodes.end(), [](auto& node) {
    return !node->options().is_controller() || (node->is_ready() && !node->is_paused());
  });
}

void admin::remove_a_voter(wire_client& by) {
  auto& voters = world_.drawn.nodes.front().voters;
  voter_out_ = voters[random_.below(voters.size())].node_id;
  voter_back_at_ms_ = world_.clock.ms() + static_cast<std::int64_t>(random_.below(voter_out_max_ms));
  note("removes voter " + std::to_string(*voter_out_));
  wire::remove_raft_voter_request request;
  request.voter_id = *voter_out_;
  by.send(request);
}

void admin::add_the_voter(wire_client& by) {
  note("adds voter " + std::to_string(*voter_out_));
  wire::add_raft_voter_request request;
  request.voter_id = *voter_out_;
  request.timeout_ms = timeout_ms;
  by.send(request);
}

void admin::on_answer(int node, const answer& from) {
  if (from.key == wire::api_key::create_topics) {
    if (auto said = link_to(node)->open<wire::create_topics_response>(from))
      on_created(node, *said);
  } else if (from.key == wire::api_key::delete_topics) {
    if (auto said = link_to(node)->open<wire::delete_topics_response>(from))
      on_removed(*said);
  } else if (from.key == wire::api_key::metadata) {
    if (auto said = link_to(node)->open<wire::metadata_response>(from))
      on_listed(*said);
  } else if (from.key == wire::api_key::alter_partition_reassignments) {
    if (auto said = link_to(node)->open<wire::alter_partition_reassignments_response>(from))
      note("reassignment: " + error_name(said->error_code));
  } else if (from.key == wire::api_key::remove_raft_voter) {
    if (auto said = link_to(node)->open<wire::remove_raft_voter_response>(from))
      note("removal: " + error_name(said->error_code));
  } else if (from.key == wire::api_key::add_raft_voter) {
    auto said = link_to(node)->open<wire::add_raft_voter_response>(from);
    auto code = said ? static_cast<error_code>(said->error_code) : error_code::none;
    note("addition: " + wire::name(code));
    if (code == error_code::none || code == error_code::duplicate_voter)
      voter_out_.reset();
  } else if (from.key == wire::api_key::alter_replica_log_dirs) {
    if (auto said = link_to(node)->open<wire::alter_replica_log_dirs_response>(from))
      note("move: " + error_name(said->results.at(0).partitions.at(0).error_code));
  } else if (from.key == wire::api_key::incremental_alter_configs) {
    if (auto said = link_to(node)->open<wire::incremental_alter_configs_response>(from))
      note("cordon: " + error_name(said->responses.at(0).error_code));
  } else if (auto said = link_to(node)->open<wire::elect_leaders_response>(from)) {
    note("election: " + error_name(said->error_code));
  }
}

} // namespace troupe::simulation::cluster
