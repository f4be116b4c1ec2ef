#include "tests/simulation/cluster/world.hpp"

#include "tests/simulation/cluster/admin.hpp"
#include "tests/simulation/cluster/auditor.hpp"
#include "tests/simulation/cluster/consumer.hpp"
#include "tests/simulation/cluster/healing/healing_run.hpp"
#include "tests/simulation/cluster/janitor.hpp"
#include "tests/simulation/cluster/peer_words.hpp"
#include "tests/simulation/cluster/producer.hpp"
#include "tests/simulation/cluster/tail_reader.hpp"
#include "tests/simulation/tiering/tiering_workload.hpp"

#include <algorithm>

namespace troupe::simulation::cluster {

namespace {

constexpr std::int64_t settle_max_ms = 120'000;
/// The first write meets a consumer that has just come, the others one that was woken before.
constexpr int writes_when_whole = 3;
/// The audit reads in small pieces, one after the other.
constexpr std::int64_t audit_record_ms = 5;
/// For a slow disk to finish what write caching has given it.
constexpr std::int64_t sync_max_ms = 3'000;
/// For an upload and its commit, which take a tenth of the interval only if that is not tiny.
constexpr std::int64_t upload_max_ms = 1'000;
/// It takes about as long as everything else in a second.
constexpr std::int64_t look_interval_ms = 30'000;
/// As on machines that have been up for a while: no moment is 0, which some take for "none".
constexpr auto up_for = std::chrono::hours{1};
/// Who asked an actor that is gone ends at its own deadline; until then the actor system does not.
constexpr auto last_deadline = std::chrono::minutes{1};

caf::actor_system_config& for_testing(caf::actor_system_config& config) {
  config.set("scheduler.policy", caf::atom("testing"));
  return config;
}

simulated::simulated_network::settings network_of(const plan& drawn) {
  simulated::simulated_network::settings settings;
  if (drawn.slow_links) {
    settings.delay_min = std::chrono::microseconds{200};
    settings.delay_max = std::chrono::microseconds{40'000};
  }
  return settings;
}

} // namespace

world::world(const plan& drawn, bool verbose, bool messages)
    : plan_(drawn), report_(verbose), system_(for_testing(config_)), jobs_(system_), clock_(jobs_.scheduler().clock()),
      network_(system_, drawn.seed ^ 0x4e7, network_of(drawn)), random_(drawn.seed ^ 0x5eed), messages_(messages),
      checks_(known_, report_),
      cluster_checks_(drawn.standalone ? judge{} : judge{report_, disks_, checkers_omitted_in(drawn)}),
      faults_(plan_, nodes_, network_, clock_, checks_, report_, drawn.seed ^ 0xfa17) {
  report_.note(plan_.to_string());
  jobs_.scheduler().advance_time(up_for);
  disks_.expect_rot(plan_.rot);
  disks_.expect_compaction(plan_.compaction || plan_.transactions || plan_.queues);
  known_.is_compacted = plan_.compaction;
  disks_.on_cut([this](node_id node, const place& where, std::int64_t at) {
    cluster_checks_.on(log_cut{node, where, at});
  });
  make_nodes();
  if (plan_.tiering)
    tiering_.emplace(parts(), store_);
  network_.on_send([this](node_id from, const peer_send& what, bool is_lost) { overhear(from, what, is_lost); });
  make_clients();
}

void world::make_nodes() {
  for (int i = 0; i < static_cast<int>(plan_.nodes.size()); ++i)
    nodes_.push_back(std::make_unique<member>(
        member_parts{system_, jobs_, blocking_, network_, store_, clock_, plan_, report_}, i, watch(i)));
}

observations world::watch(int node) {
  node_id id{plan_.nodes[static_cast<std::size_t>(node)].node_id};
  observations watched;
  watched.metadata = [this, node, id](int observer, const metadata::image_ptr& image) {
    if (faults_.learn(image)) {
      if (messages_)
        report_.note(describe(*image));
      told_.learn(*image);
      disks_.learn(*image);
      if (tiering_)
        tiering_->learn(image);
    }
    cluster_checks_.on(metadata_seen{node, observer, image, id, clock_.ms()});
  };
  watched.leader = [this, node](int observer, const quorum_leader& leader) {
    if (leader.leader != raft::no_node && leader.term > quorum_leader_.term)
      quorum_leader_ = leader;
    cluster_checks_.on(quorum_leader_seen{node, observer, leader});
  };
  watched.journal_written = [this, id](std::string_view group) {
    if (!plan_.standalone)
      disks_.wrote(id, group);
  };
  watched.wiped = [this, id] {
    disks_.wiped(id);
    if (tiering_)
      tiering_->wiped(id);
    cluster_checks_.on(node_wiped{id});
  };
  watched.failed = [this, node, id] {
    faults_.failed(node);
    if (plan_.tests(caching_plan::test::minority)) // its log may end below the high watermark that it knew
      cluster_checks_.on(node_wiped{id});
    window_.node_failed(clock_.ms());
  };
  return watched;
}

void world::overhear(node_id from, const peer_send& what, bool is_lost) {
  if (messages_)
    report_.note(describe(from, what) + (is_lost ? " LOST" : ""));
  auto known = high_watermark_in(what);
  auto where = known ? disks_.place_of(known->partition) : std::nullopt;
  if (where)
    cluster_checks_.on(
        high_watermark_known{from, *where, known->high_watermark, known->from_leader, known->epoch, clock_.ms()});
}

world::~world() {
  network_.on_send({}); // what the last actors say nobody is there to hear
  clients_.clear();
  for (auto& node : nodes_)
    node->crash(false);
  while (jobs_.run_one(random_)) {
  }
  jobs_.scheduler().advance_time(last_deadline);
  while (jobs_.run_one(random_)) {
  }
}

world_parts world::parts() { return {nodes_, clock_, known_, told_, checks_, cluster_checks_, disks_, report_, plan_}; }

void world::make_clients() {
  clients_.push_back(std::make_unique<admin>(parts(), random_.next()));
  if (plan_.deletions)
    clients_.push_back(std::make_unique<janitor>(parts(), random_.next()));
  for (int i = 0; i < plan_.producers; ++i)
    clients_.push_back(std::make_unique<producer>(parts(), i, random_.next()));
  for (int i = 0; i < plan_.consumers; ++i)
    clients_.push_back(std::make_unique<consumer>(parts(), i, random_.next()));
  if (plan_.caching)
    add_caching_clients(clients_, parts(), window_, random_);
  if (plan_.tiering)
    clients_.push_back(make_tier_operator(parts(), random_.next()));
  if (plan_.queues)
    add_queue_clients(clients_, parts(), queue_, false, random_);
  if (!plan_.transactions)
    return;
  for (auto* id : simulated_transactional_ids)
    for (auto is_rival : {false, true})
      clients_.push_back(make_transactional_producer(parts(), transactions_, id, is_rival, random_.next()));
  clients_.push_back(make_committed_reader(parts(), transactions_, std::nullopt, random_.next()));
}

std::optional<int> world::turn() {
  // A standalone node's clients never pause, so they interleave with its actors at every step, as do its faults.
  if (plan_.standalone && !faults_.is_healed() && random_.one_in(250))
    faults_.strike();
  if (!random_.one_in(plan_.standalone ? 3 : 24))
    if (auto node = blocking_.run_one(random_)) {
      if (*node >= 0) {
        nodes_[static_cast<std::size_t>(*node)]->settle();
        faults_.look_after(*node);
      }
      return node;
    }
  if ((plan_.standalone && random_.one_in(10)) || !let_a_client_act())
    let_time_pass();
  return std::nullopt;
}

bool world::let_a_client_act() {
  auto first = random_.below(clients_.size());
  for (std::size_t i = 0; i < clients_.size(); ++i) {
    auto& one = *clients_[(first + i) % clients_.size()];
    if (!one.wants_turn())
      continue;
    if (plan_.lost_connections && !faults_.is_healed() && random_.one_in(500))
      one.lose_a_connection();
    else
      one.step();
    return true;
  }
  return false;
}

void world::let_time_pass() {
  auto& scheduler = jobs_.scheduler();
  auto now = clock_.ms();
  auto was_idle = !jobs_.has_job();
  using std::chrono::microseconds;
  if (plan_.standalone) {
    if (plan_.slow_nodes || !jobs_.has_job())
      scheduler.advance_time(microseconds{1 + random_.below(random_.one_in(16) ? 2'000'000 : 12'000)});
  } else if (jobs_.has_job()) {
    if (plan_.slow_nodes)
      scheduler.advance_time(microseconds{1 + random_.below(400)});
  } else {
    auto until_ms = std::min({faults_.next_ms(), blocking_.next_ms(), store_.next_ms()});
    for (auto& one : clients_)
      until_ms = std::min(until_ms, one->next_ms());
    caf::actor_clock::duration_type wait = std::chrono::milliseconds{std::max<std::int64_t>(until_ms - now, 1)};
    auto& alarms = scheduler.clock().schedule();
    if (!alarms.empty())
      wait = std::min(wait, alarms.begin()->first - scheduler.clock().now());
    scheduler.advance_time(std::max<caf::actor_clock::duration_type>(wait, microseconds{1}));
  }
  report_.now(clock_.ms());
  if (tiering_)
    tiering_->tick(was_idle);
  store_.run_due();
  if (clock_.ms() >= faults_.next_ms())
    faults_.tick();
  if (!plan_.standalone && clock_.ms() >= look_at_ms_) {
    look_at_ms_ = clock_.ms() + look_interval_ms;
    look_at_disk(static_cast<int>(random_.below(nodes_.size())));
  }
}

void world::live() {
  auto end_ms = clock_.ms() + plan_.fault_time_ms;
  while (clock_.ms() < end_ms && !report_.failed())
    turn();
}

void world::live_through_lasting_fault() {
  run_lasting_fault(
      {parts(), faults_, network_, blocking_, quorum_leader_, clients_, random_, [this] { return turn(); }});
}

bool world::all_done() const {
  return std::all_of(clients_.begin(), clients_.end(), [](auto& one) { return one->is_done(); }) && faults_.is_whole();
}

void world::settle(const char* what, std::int64_t limit_ms) {
  auto begin_ms = clock_.ms();
  for (std::uint64_t turns = 1; !report_.failed(); ++turns) {
    turn();
    if (turns % 64 == 0 && all_done() && !(plan_.standalone && jobs_.has_job())) // acks=0 writes may be in flight
      return;
    if (clock_.ms() - begin_ms < limit_ms)
      continue;
    std::string who;
    for (auto& one : clients_)
      if (!one->is_done())
        who += " [" + one->name() + ": " + one->status() + "]";
    report_.fail(outcome::liveness, std::string{what} + " does not come to an end:" + who + faults_.what_is_missing());
  }
}

void world::write_everywhere() {
  auto one = std::make_unique<producer>(parts(), next_producer_++, random_.next());
  one->write_everywhere();
  clients_.push_back(std::move(one));
}

void world::recover() {
  faults_.heal();
  if (tiering_)
    tiering_->heal();
  cluster_checks_.on(cluster_healed{});
  for (auto& one : clients_)
    one->finish();
  if (plan_.queues)
    return settle("the last requests of the workers", settle_max_ms);
  if (plan_.transactions)
    return settle("a commit by every producer", settle_max_ms);
  if (plan_.tests(caching_plan::test::all_replicas))
    return settle("the last writes", settle_max_ms);
  write_everywhere();
  settle("what is under way", settle_max_ms);
  cluster_checks_.on(cluster_whole{});
  clients_.clear();
  if (plan_.standalone)
    return; // the rest measures latency, and its time advances in jumps
  clients_.push_back(std::make_unique<tail_reader>(parts(), random_.next()));
  settle("reading up to the ends", settle_max_ms);
  for (int i = 0; i < writes_when_whole && !report_.failed(); ++i) {
    write_everywhere();
    settle("a write to every partition, and reading it", settle_max_ms);
  }
}

void world::settle_store() {
  auto take_turn = [this] { turn(); };
  tiering_->await_uploads(settle_max_ms, take_turn);
  if (plan_.producers > 0 && !report_.failed()) {
    write_everywhere();
    settle("a write to every partition", settle_max_ms);
    tiering_->await_uploads(plan_.nodes.front().remote_upload_interval_ms + upload_max_ms, take_turn);
  }
  tiering_->await_cleanup(take_turn);
}

void world::audit() {
  clients_.clear();
  if (plan_.queues)
    add_queue_clients(clients_, parts(), queue_, true, random_);
  else if (plan_.tests(caching_plan::test::all_replicas))
    clients_.push_back(make_window_auditor(parts(), window_, random_.next()));
  else if (!plan_.transactions)
    clients_.push_back(std::make_unique<auditor>(parts(), random_.next()));
  for (auto& node : nodes_)
    if (plan_.transactions && node->is_broker())
      clients_.push_back(make_committed_reader(parts(), transactions_, node->number(), random_.next()));
  settle("the audit", settle_max_ms + static_cast<std::int64_t>(records_seen()) * audit_record_ms);
}

void world::audit_after_blackout() {
  if (report_.failed())
    return;
  auto synced_ms = clock_.ms() + (plan_.caching ? plan_.caching->flush_ms + sync_max_ms : 0);
  while (clock_.ms() < synced_ms && !report_.failed())
    turn();
  faults_.blackout();
  audit();
}

// No client writes before the first audit: the offsets of a lost tail are assigned again.
void world::survive_journal_corruption() {
  auto file = faults_.corrupt_journal(known_);
  auto reported = nodes_.front()->disk().content(plan_.nodes.front().data_directory + "/damage").value_or("");
  audit();
  if (reported.find(file) == std::string::npos)
    report_.fail(outcome::correctness, "corruption: the node does not report " + file);
  write_everywhere();
  settle("a write to every partition", settle_max_ms);
  audit_after_blackout();
}

void world::look_at_disk(int node) {
  auto gone = disks_.look_again(nodes_[static_cast<std::size_t>(node)]->id());
  if (!gone.empty() && !plan_.reassignments) // which take away what was there
    report_.fail(outcome::correctness, "disks: " + gone);
}

void world::look_at_disks() {
  for (auto& node : nodes_)
    look_at_disk(node->number());
  cluster_checks_.on(cluster_at_rest{});
}

run_result world::run() {
  if (plan_.lasting_fault.empty())
    live();
  else
    live_through_lasting_fault();
  if (!report_.failed())
    recover();
  if (tiering_ && !report_.failed())
    settle_store();
  if (!report_.failed())
    audit();
  audit_after_blackout();
  if (plan_.journal_rot && !report_.failed())
    survive_journal_corruption();
  if (!plan_.standalone && !report_.failed())
    look_at_disks();
  if (tiering_ && !report_.failed())
    tiering_->check_records(transactions_);
  return sum_up();
}

run_result world::sum_up() {
  run_result result;
  result.what = report_.result();
  result.why = report_.why();
  for (auto& node : nodes_) {
    report_.mix(node->disk().trace());
    result.lives += node->lives();
  }
  report_.mix(jobs_.jobs_run());
  result.trace = report_.hash();
  result.jobs = jobs_.jobs_run();
  result.messages = network_.delivered();
  result.virtual_ms = clock_.ms() - std::chrono::milliseconds{up_for}.count();
  result.records = records_seen();
  return result;
}

std::uint64_t world::records_seen() const {
  std::uint64_t sum = transactions_.record_count() + queue_.checks.record_count() + window_.record_count();
  for (auto& [where, facts] : known_.partitions())
    sum += facts.at.size();
  return sum;
}

} // namespace troupe::simulation::cluster
