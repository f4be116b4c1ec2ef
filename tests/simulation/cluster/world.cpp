#include "tests/simulation/cluster/world.hpp"

#include "tests/simulation/cluster/admin.hpp"
#include "tests/simulation/cluster/auditor.hpp"
#include "tests/simulation/cluster/consumer.hpp"
#include "tests/simulation/cluster/healing/healing_run.hpp"
#include "tests/simulation/cluster/janitor.hpp"
#include "tests/simulation/cluster/producer.hpp"
#include "tests/simulation/cluster/tail_reader.hpp"
#include "tests/simulation/tiering/tiering_workload.hpp"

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

} // namespace

world::world(const plan& drawn, bool verbose, bool messages)
    : stage_(drawn.seed, verbose, messages), site_(stage_.add(drawn)) {
  site_.on_node_failed = [this] { window_.node_failed(stage_.clock.ms()); };
  if (plan_.tiering) {
    tiering_.emplace(site_.parts(), stage_.store);
    site_.on_image = [this](const metadata::image_ptr& image) { tiering_->learn(image); };
    site_.on_wiped = [this](node_id node) { tiering_->wiped(node); };
    stage_.on_time = [this](bool was_idle) { tiering_->tick(was_idle); };
  }
  make_clients();
}

world::~world() { stage_.shut_down(); }

void world::make_clients() {
  site_.clients.push_back(std::make_unique<admin>(site_.parts(), stage_.random.next()));
  if (plan_.deletions)
    site_.clients.push_back(std::make_unique<janitor>(site_.parts(), stage_.random.next()));
  for (int i = 0; i < plan_.producers; ++i)
    site_.clients.push_back(std::make_unique<producer>(site_.parts(), i, stage_.random.next()));
  for (int i = 0; i < plan_.consumers; ++i)
    site_.clients.push_back(std::make_unique<consumer>(site_.parts(), i, stage_.random.next()));
  if (plan_.caching)
    add_caching_clients(site_.clients, site_.parts(), window_, stage_.random);
  if (plan_.tiering)
    site_.clients.push_back(make_tier_operator(site_.parts(), stage_.random.next()));
  if (plan_.queues)
    add_queue_clients(site_.clients, site_.parts(), queue_, false, stage_.random);
  if (!plan_.transactions)
    return;
  for (auto* id : simulated_transactional_ids)
    for (auto is_rival : {false, true})
      site_.clients.push_back(
          make_transactional_producer(site_.parts(), transactions_, id, is_rival, stage_.random.next()));
  site_.clients.push_back(make_committed_reader(site_.parts(), transactions_, std::nullopt, stage_.random.next()));
}

void world::live() {
  auto end_ms = stage_.clock.ms() + plan_.fault_time_ms;
  while (stage_.clock.ms() < end_ms && !report_.failed())
    stage_.turn();
}

void world::live_through_lasting_fault() {
  run_lasting_fault({site_.parts(), site_.faults, site_.network, stage_.blocking, site_.controller, site_.clients,
                     stage_.random, [this] { return stage_.turn(); }});
}

void world::settle(const char* what, std::int64_t limit_ms) {
  auto begin_ms = stage_.clock.ms();
  for (std::uint64_t turns = 1; !report_.failed(); ++turns) {
    stage_.turn();
    if (turns % 64 == 0 && site_.is_at_rest()
        && !(plan_.standalone && stage_.jobs.has_job())) // acks=0 writes may be in flight
      return;
    if (stage_.clock.ms() - begin_ms >= limit_ms)
      report_.fail(outcome::liveness, std::string{what} + " does not come to an end:" + site_.unfinished());
  }
}

void world::write_everywhere() {
  auto one = std::make_unique<producer>(site_.parts(), next_producer_++, stage_.random.next());
  one->write_everywhere();
  site_.clients.push_back(std::move(one));
}

void world::recover() {
  site_.faults.heal();
  if (tiering_)
    tiering_->heal();
  site_.cluster_checks.on(cluster_healed{});
  for (auto& one : site_.clients)
    one->finish();
  if (plan_.queues)
    return settle("the last requests of the workers", settle_max_ms);
  if (plan_.transactions)
    return settle("a commit by every producer", settle_max_ms);
  if (plan_.tests(caching_plan::test::all_replicas))
    return settle("the last writes", settle_max_ms);
  write_everywhere();
  settle("what is under way", settle_max_ms);
  site_.cluster_checks.on(cluster_whole{});
  site_.clients.clear();
  if (plan_.standalone)
    return; // the rest measures latency, and its time advances in jumps
  site_.clients.push_back(std::make_unique<tail_reader>(site_.parts(), stage_.random.next()));
  settle("reading up to the ends", settle_max_ms);
  for (int i = 0; i < writes_when_whole && !report_.failed(); ++i) {
    write_everywhere();
    settle("a write to every partition, and reading it", settle_max_ms);
  }
}

void world::settle_store() {
  auto take_turn = [this] { stage_.turn(); };
  tiering_->await_uploads(settle_max_ms, take_turn);
  if (plan_.producers > 0 && !report_.failed()) {
    write_everywhere();
    settle("a write to every partition", settle_max_ms);
    tiering_->await_uploads(plan_.nodes.front().remote_upload_interval_ms + upload_max_ms, take_turn);
  }
  tiering_->await_cleanup(take_turn);
}

void world::audit() {
  site_.clients.clear();
  if (plan_.queues)
    add_queue_clients(site_.clients, site_.parts(), queue_, true, stage_.random);
  else if (plan_.tests(caching_plan::test::all_replicas))
    site_.clients.push_back(make_window_auditor(site_.parts(), window_, stage_.random.next()));
  else if (!plan_.transactions)
    site_.clients.push_back(std::make_unique<auditor>(site_.parts(), stage_.random.next()));
  for (auto& node : site_.nodes)
    if (plan_.transactions && node->is_broker())
      site_.clients.push_back(
          make_committed_reader(site_.parts(), transactions_, node->number(), stage_.random.next()));
  settle("the audit", settle_max_ms + static_cast<std::int64_t>(records_seen()) * audit_record_ms);
}

void world::audit_after_blackout() {
  if (report_.failed())
    return;
  auto synced_ms = stage_.clock.ms() + (plan_.caching ? plan_.caching->flush_ms + sync_max_ms : 0);
  while (stage_.clock.ms() < synced_ms && !report_.failed())
    stage_.turn();
  site_.faults.blackout();
  audit();
}

// No client writes before the first audit: the offsets of a lost tail are assigned again.
void world::survive_journal_corruption() {
  auto file = site_.faults.corrupt_journal(site_.known);
  auto reported = site_.nodes.front()->disk().content(plan_.nodes.front().data_directory + "/damage").value_or("");
  audit();
  if (reported.find(file) == std::string::npos)
    report_.fail(outcome::correctness, "corruption: the node does not report " + file);
  write_everywhere();
  settle("a write to every partition", settle_max_ms);
  audit_after_blackout();
}

void world::look_at_disks() {
  for (auto& node : site_.nodes)
    site_.look_at_disk(node->number());
  site_.cluster_checks.on(cluster_at_rest{});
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
  return stage_.sum_up(records_seen());
}

std::uint64_t world::records_seen() const {
  std::uint64_t sum = transactions_.record_count() + queue_.checks.record_count() + window_.record_count();
  for (auto& [where, facts] : site_.known.partitions())
    sum += facts.at.size();
  return sum;
}

} // namespace troupe::simulation::cluster
