#include "tests/simulation/cluster/driver.hpp"

#include "actors/interface/native_stream.hpp"
#include "actors/remote/cluster_connection.hpp"
#include "runtime/wire/list_offsets.hpp"
#include "tests/simulation/applications/applications.hpp"
#include "tests/simulation/links/link_clients.hpp"

#include <spdlog/spdlog.h>
#include <troupe/cluster_access.hpp>

namespace troupe::simulation::cluster {

namespace {

constexpr std::int64_t request_max_ms = 3'000;
constexpr std::int64_t admin_request_max_ms = 5'000;
constexpr std::int64_t reading_max_ms = 30'000;
constexpr std::int64_t attempt_interval_ms = 300;
constexpr std::int64_t with_faults_max_ms = 12'000;
/// A connection that had fallen silent times out first.
constexpr std::int64_t without_faults_max_ms = 60'000;

/// Unwinds a command.
struct killed_command : std::exception {};

std::optional<std::int64_t> listed_offset(blocking_client& client, const place& where, std::int64_t timestamp) {
  wire::list_offsets_request request;
  request.topics.push_back({where.topic, {{where.partition, -1, timestamp}}});
  auto listed = client.ask<wire::list_offsets_response>(
      {where}, request, [](auto& r) { return r.topics.at(0).partitions.at(0).error_code; });
  return listed ? std::optional{listed->topics[0].partitions[0].offset} : std::nullopt;
}

/// Stands for the network between an admin client and the brokers.
void connect_to_broker(site& at, open_stream request, random_source& random) {
  std::vector<const member*> candidates;
  for (const auto& node : at.nodes)
    if (node->is_broker() && node->native_listener() && (request.broker < node_id{0} || request.broker == node->id()))
      candidates.push_back(node.get());
  if (candidates.empty())
    return caf::anon_send(request.client, stream_frame::closing("connection refused"));
  const auto& chosen = *candidates[random.below(candidates.size())];
  request.broker = chosen.id();
  caf::anon_send(chosen.native_listener(), std::move(request));
}

std::int64_t stored_start(const census_taker& copies, const site& at, int node, const place& where) {
  census found;
  copies.add_disks(at.drawn.name, {at.nodes.at(static_cast<std::size_t>(node)).get()}, at.image(), found);
  auto log = std::ranges::find(found, where, &holding::where);
  return log == found.end() ? 0 : log->from;
}

} // namespace

void blocking_client::wait() {
  hurry();
  if (!driver_.run_until([this] { return is_done(); }, request_max_ms))
    give_up();
}

driver::driver(run_plan wanted, bool verbose, bool messages)
    : drawn(std::move(wanted)), world(drawn.first.seed, verbose, messages) {
  world.on_image = [this](const site& of, const metadata::metadata_image& image) {
    copies.learn(of.drawn.name, image);
  };
  if (drawn.first.tiering) {
    store_faults_.emplace(*drawn.first.tiering, world);
    world.on_time = [this] { store_faults_->tick(); };
  }
  first_ = &add(drawn.first);
  if (!drawn.first.standalone)
    first_->start_checks();
  if (!drawn.link)
    return;
  note(drawn.link->to_string());
  between_clusters.emplace(*drawn.link, world);
  second_ = &add(drawn.second);
  second_->start_checks();
}

site& driver::add(plan wanted) {
  auto& added = world.add(std::move(wanted));
  if (!added.drawn.standalone) {
    added.add_client<blocking_client>(this);
    added.kept_clients = 1;
  }
  return added;
}

site& driver::replace(site& struck) {
  world.retire(struck);
  auto next = struck.drawn;
  next.seed = world.random.next();
  ++next.incarnation;
  auto& successor = add(std::move(next));
  successor.known.share_records_with(struck.known);
  (&struck == first_ ? first_ : second_) = &successor;
  return successor;
}

std::optional<int> driver::turn() {
  auto process = world.turn();
  if (between_clusters)
    between_clusters->after_turn();
  return process;
}

bool driver::run_until(const std::function<bool()>& is_done, std::int64_t limit_ms) {
  for (auto end_ms = world.clock.ms() + limit_ms; !failed() && world.clock.ms() < end_ms;)
    if (!turn() && is_done())
      return true;
  return false;
}

void driver::run_for(std::int64_t time_ms) {
  run_until([] { return false; }, time_ms);
}

void driver::await(const std::string& what, const std::function<std::string()>& attempt, outcome otherwise) {
  const auto begin_ms = world.clock.ms();
  for (std::string before; !failed(); run_for(attempt_interval_ms)) {
    auto attempted_ms = world.clock.ms();
    auto missing = attempt();
    if (missing.empty())
      return note("done: " + what);
    if (std::exchange(before, missing) != missing)
      spdlog::info("waiting for {}: {}", what, missing); // not in the history, since commands may print real times
    if (!healed_at_ms_ && world.clock.ms() - begin_ms > with_faults_max_ms)
      heal();
    if (on_delay && world.clock.ms() - begin_ms > with_faults_max_ms)
      on_delay();
    if (healed_at_ms_ && attempted_ms - std::max(begin_ms, *healed_at_ms_) > without_faults_max_ms)
      world.report.fail(otherwise, what + ": " + missing);
  }
}

void driver::heal() {
  healed_at_ms_ = healed_at_ms_.value_or(world.clock.ms());
  for (auto* one : world.sites())
    one->faults.heal();
  if (between_clusters)
    between_clusters->set_active(false);
  if (store_faults_)
    store_faults_->heal();
}

void driver::resume_faults() {
  if (!std::exchange(healed_at_ms_, std::nullopt))
    return;
  note("faults resume");
  for (auto* one : world.sites())
    if (!one->drawn.is_clone)
      one->faults.resume();
  if (between_clusters)
    between_clusters->set_active(true);
  if (store_faults_)
    store_faults_->resume();
}

void driver::with_admin(site& at, const std::function<void(admin_client&)>& call) {
  constexpr int no_node = -1;
  auto acceptor = world.system.spawn([this, &at]() -> caf::behavior {
    return {[this, &at](const open_stream& request) { connect_to_broker(at, request, world.random); }};
  });
  {
    auto connection = remote::connect_in_node(world.system, acceptor, security::principal::internal());
    auto access = connection.access();
    access.clock = &world.clock;
    access.own_threads = false;
    access.seed = world.random.next();
    // This goes on after the run has failed, because the client's deadlines need time to pass.
    access.run_until = [this](const std::function<bool()>& is_done, std::chrono::milliseconds limit) {
      world.jobs.adopt(no_node);
      for (auto end_ms = world.clock.ms() + limit.count(); !is_done() && world.clock.ms() < end_ms; turn())
        if (is_command_killed && is_command_killed()) {
          is_command_killed = nullptr;
          throw killed_command{};
        }
      return is_done();
    };
    admin_client admin{access, {.timeout_ms = admin_request_max_ms}};
    call(admin);
  }
  caf::anon_send_exit(acceptor, caf::exit_reason::user_shutdown);
  world.jobs.adopt(no_node);
}

void driver::await_admin(site& at, const std::string& what, const std::function<result<void>(admin_client&)>& call) {
  await(what, [&] {
    result<void> done;
    with_admin(at, [&](admin_client& admin) { done = call(admin); });
    return done ? "" : done.error().message();
  });
}

std::string driver::operate(site& at, const std::string& title, const std::function<result<void>(admin_client&)>& run) {
  note(at.drawn.name + "troupe " + title);
  result<void> done;
  with_admin(at, [&](admin_client& admin) {
    try {
      done = run(admin);
    } catch (const killed_command&) {
      done = fail(errc::shutting_down, "the command was killed");
    }
  });
  note(done ? "exit code 0" : "exit code 1");
  if (done)
    return {};
  spdlog::info("{}", done.error().message());
  return done.error().message();
}

std::optional<log_copy> driver::read_log(site& at, const place& where, std::optional<node_id> replica) {
  auto start = listed_offset(client_at(at), where, list_offset::earliest);
  const auto* state = find_place(at, where);
  auto node = state ? place_of_node(at, replica.value_or(state->leader)) : -1;
  auto give_up = [&](const std::string& why) {
    spdlog::info("cannot read {}: {}", where.to_string(), why);
    return std::nullopt;
  };
  if (!start || node < 0)
    return give_up(start ? "it has no leader" : client_at(at).status());
  const blocking_client::destination to{where, replica_fetch_since, fetch_by_name_max, node, true};
  const auto is_tiered = state->tier->is_tiered();
  auto is_cut_short = false;
  log_copy log;
  auto give_up_at_ms = world.clock.ms() + reading_max_ms;
  for (auto is_committed : {true, false})
    for (auto from = *start;;) {
      auto fetch = fetch_from_replica(where, from, is_committed);
      fetch.min_bytes = 1;
      fetch.max_wait_ms = log.end > from ? 500 : 0; // for a download
      auto response = client_at(at).ask<wire::fetch_response>(to, fetch);
      if (!response || world.clock.ms() > give_up_at_ms)
        return give_up(fmt::format("at offset {} of {}: {}", from, log.end, client_at(at).status()));
      const auto& data = response->responses.at(0).partitions.at(0);
      if (auto own = replica && data.error_code == static_cast<std::int16_t>(wire::error_code::offset_out_of_range)
                         ? stored_start(copies, at, node, where)
                         : 0;
          own > from && !is_tiered) {
        from = own; // a former leader may have deleted more than its successor
        continue;
      }
      if (data.error_code != 0)
        return give_up(
            fmt::format("at offset {}: {}", from, wire::name(static_cast<wire::error_code>(data.error_code))));
      if (data.preferred_read_replica >= 0)
        return give_up("the replica is behind, and refers to its leader");
      from = log.take(data, from, is_committed);
      is_cut_short |= log.stable < log.end && from < log.stable;
      if (from >= log.end || log.stable < log.end)
        break;
    }
  if (is_cut_short && log.stable >= log.end)
    return give_up("a transaction was open when the read began");
  return log;
}

namespace {

std::vector<member*> all_nodes_of(const site& at) {
  std::vector<member*> nodes;
  for (const auto& node : at.nodes)
    nodes.push_back(node.get());
  return nodes;
}

} // namespace

census driver::take_census() {
  census found;
  copies.add_heads(found);
  for (auto* one : world.sites())
    if (!one->drawn.is_clone) {
      copies.add_commits(one->drawn.name, one->image(), found);
      copies.add_disks(one->drawn.name, all_nodes_of(*one), one->image(), found);
    }
  return found;
}

void driver::check_copies(const std::string& when) {
  if (failed() || drawn.first.standalone)
    return;
  census old_logs;
  for (const auto* one : world.sites())
    if (one->drawn.caching && !one->drawn.is_clone)
      copies.add_set_aside(one->drawn.name, all_nodes_of(*one), old_logs, census_taker::aside_entries::of_refills);
  if (world.records.check_copies(take_census(), when, old_logs))
    world.features.saw(feature::compaction);
}

void driver::read_everything(site& at, census& into) {
  std::vector<place> places;
  at.image().for_each_topic([&](const metadata::topic& topic) {
    auto is_skipped = topic.name.starts_with('_') || topic.name.starts_with(actor_name) || is_passing_copy(topic.name);
    for (std::int32_t i = 0; i < std::ssize(topic.partitions) && !is_skipped; ++i)
      places.push_back({topic.name, i});
  });
  auto read_next = [&]() -> std::string {
    for (; !places.empty(); places.pop_back()) {
      const auto& where = places.back();
      // A leader that has just started may give a fetch a low high watermark, but not ListOffsets (KIP-207).
      auto end = listed_offset(client_at(at), where, list_offset::latest);
      auto log = read_log(at, where);
      if (log && (!end || *end < 0 || log->end < *end))
        return at.drawn.name + where.to_string() + " was not read to its end";
      if (!log || log->stable < log->end)
        return at.drawn.name + where.to_string() + (log ? " has an open transaction" : " cannot be read");
      auto records = std::make_shared<object_records>();
      for (const auto& [offset, entry] : log->committed)
        (*records)[offset] = {entry.key, entry.value};
      auto original = original_of(where.topic);
      into.push_back({at.drawn.name,
                      {original, where.partition},
                      original == where.topic ? on_all_replicas : on_a_replica,
                      std::move(records)});
    }
    return {};
  };
  await("reading every record", read_next, outcome::correctness);
}

} // namespace troupe::simulation::cluster
