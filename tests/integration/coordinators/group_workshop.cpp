#include "tests/integration/coordinators/group_workshop.hpp"

#include "actors/controller/metadata_cache.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <cstdlib>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

group_client::behavior_type listener(group_client::pointer self, group_workshop* into) {
  return {[self, into](group_reply& m) {
    into->answered_by = self->current_sender();
    into->replies.push_back(std::move(m));
  }};
}

} // namespace

group_workshop::group_workshop(int nodes, std::uint64_t seed) : replica_workshop(nodes, seed) {
  spdlog::set_level(std::getenv("LOUD") ? spdlog::level::debug : spdlog::level::off);
  topic_name = "__consumer_offsets";
  client_ = system().spawn(listener, this);
  for (int id = 1; id <= nodes; ++id)
    host_groups(id);
  run();
}

group_workshop::~group_workshop() {
  for (auto& [id, host] : hosts_)
    if (is_up(id))
      crash(id);
  caf::anon_send_exit(client_, caf::exit_reason::kill);
  run();
}

void group_workshop::host_groups(int id) {
  auto beside = neighbours_of(id);
  auto cache = system().spawn(metadata_cache);
  coordinator_host_settings settings;
  settings.controller = beside.controller;
  settings.partitions = beside.partitions;
  settings.cache = cache;
  settings.topic_partitions = 3;
  settings.seed = static_cast<std::uint64_t>(id);
  settings.clock = beside.clock;
  settings.lease = beside.lease;
  settings.metrics = metrics;
  settings.supervision = std::make_shared<supervision_log>(*beside.clock);
  hosts_[id] = system().spawn(coordinator_host, std::move(settings));
  lend(id, caf::actor_cast<caf::strong_actor_ptr>(hosts_[id]));
  lend(id, caf::actor_cast<caf::strong_actor_ptr>(cache));
}

void group_workshop::make_groups() {
  std::vector<int> replicas;
  for (auto& [id, host] : hosts_)
    replicas.push_back(id);
  make_topic(std::move(replicas), {{"cleanup.policy", "compact"}});
  CHECK(pass_until([this] { return serves(leader()); }), "the coordinator serves");
}

void group_workshop::restart(int id) {
  start(id);
  host_groups(id);
  run();
}

std::uint64_t group_workshop::ask(int id, coordinator::group_command what, const std::string& group) {
  auto number = next_++;
  if (is_up(id))
    caf::anon_send(hosts_.at(id), group_request{{number, 0}, group, std::move(what), client_});
  run();
  return number;
}

const group_reply* group_workshop::answer(std::uint64_t number) const {
  auto found = std::find_if(replies.begin(), replies.end(), [&](auto& one) { return one.tag.request == number; });
  return found == replies.end() ? nullptr : &*found;
}

std::string group_workshop::code(std::uint64_t number) const {
  auto* found = answer(number);
  return found ? std::string{name(found->code)} : "waits";
}

std::string group_workshop::ask_code(int id, coordinator::group_command what) {
  auto number = ask(id, std::move(what));
  for (int ms = 0; ms < 2'000 && !answer(number); ++ms)
    pass(std::chrono::milliseconds{1});
  return code(number);
}

coordinator::commit_offsets group_workshop::commit_of(std::int64_t at, const std::string& topic) {
  coordinator::commit_offsets what;
  what.offsets.push_back({{topic, 0}, offset{at}, no_leader_epoch, "", {}});
  return what;
}

std::int64_t group_workshop::committed(const std::string& topic) {
  for (int tries = 0; tries < 600; ++tries) {
    const coordinator::fetch_offsets question{{{{topic, 0}}}};
    auto number = leader() < 0 ? 0 : ask(leader(), question);
    auto* found = answer(number);
    if (found && found->code == errc::none)
      return std::get<coordinator::fetch_offsets_reply>(found->what).offsets.at(0).at.value();
    pass(std::chrono::milliseconds{50});
  }
  return -2;
}

void group_workshop::kill_coordinator(int id) {
  CHECK(serves(id), "it has answered"); // nobody but its host knows it
  caf::anon_send_exit(caf::actor_cast<caf::actor>(answered_by), caf::exit_reason::kill);
  run();
}

} // namespace troupe
