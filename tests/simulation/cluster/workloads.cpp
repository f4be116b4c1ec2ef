#include "tests/simulation/cluster/workloads.hpp"

#include "runtime/metadata/borrowing_table.hpp"
#include "tests/simulation/applications/applications.hpp"
#include "tests/simulation/cluster/admin.hpp"
#include "tests/simulation/cluster/auditor.hpp"
#include "tests/simulation/cluster/consumer.hpp"
#include "tests/simulation/cluster/janitor.hpp"
#include "tests/simulation/cluster/producer.hpp"
#include "tests/simulation/cluster/tail_reader.hpp"
#include "tests/simulation/disasters/store_commands.hpp"
#include "tests/simulation/tiering/tiering_workload.hpp"
#include "tests/simulation/transactions/workload.hpp"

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

/// An unfinished copy that only another history has keeps its source's folder, until `tier clean` removes the copy.
bool lends_to_another_history(const metadata::metadata_image& image) {
  auto found = false;
  image.borrowings().for_each([&](const topic_partition& name, const metadata::borrowing&) {
    found = found || (image.find_topic(name.topic) == nullptr && image.retired_topics().find(name.topic) == nullptr);
  });
  return found;
}

} // namespace

void ask_for_topics(site& at) {
  for (const auto& wish : at.drawn.topics)
    if (!at.known.find(wish.name) && (wish.name != doomed_topic || at.drawn.incarnation == 0))
      at.known.topics().push_back({wish.name, {}, wish.partitions, topic_state::asked_for, wish.used_by});
  at.add_client<admin>();
}

workloads::workloads(driver& runs, site& at, bool has_restored_actor)
    : driver_(runs), site_(at), has_restored_actor_(has_restored_actor) {
  site_.on_node_failed = [this](bool loses_cache) { window_.node_failed(stage_.clock.ms(), loses_cache); };
  if (plan_.deletions)
    site_.add_client<janitor>();
  for (int i = 0; i < plan_.producers; ++i)
    site_.add_client<producer>(first_producer(plan_) + i);
  for (int i = 0; i < plan_.consumers; ++i)
    site_.add_client<consumer>(i);
  if (plan_.caching)
    add_caching_clients(site_.clients, site_.parts(), window_, stage_.random);
  if (plan_.tiering)
    add(make_tier_operator(site_.parts(), site_.draw_seed()));
  if (plan_.has(feature::queues))
    add_queue_clients(site_.clients, site_.parts(), queue_, false, stage_.random);
  if (plan_.has(feature::registry))
    add(make_schema_writer(site_.parts(), site_.draw_seed()));
  if (plan_.has(feature::actor))
    add(make_actor_feeder(site_.parts(), site_.draw_seed()));
  if (!plan_.has(feature::transactions))
    return;
  for (const auto* id : simulated_transactional_ids)
    for (auto is_rival : {false, true})
      add(make_transactional_producer(site_.parts(), transactions_, plan_.own(id), is_rival, site_.draw_seed()));
  add(make_committed_reader(site_.parts(), transactions_, std::nullopt, site_.draw_seed()));
}

void workloads::take_turn() {
  driver_.turn();
  if (site_.store_checks && site_.store_checks->objects().has_late_head()
      && site_.image().store_ownership().is_detached())
    check_listed_losses(driver_, site_, attach_tiers(driver_, site_, operations::kept_history::disks).plan);
}

void workloads::settle(const char* what, std::int64_t limit_ms) {
  auto begin_ms = stage_.clock.ms();
  for (std::uint64_t turns = 1; !report_.failed(); ++turns) {
    take_turn();
    if (turns % 64 == 0 && site_.is_at_rest()
        && !(plan_.standalone && stage_.jobs.has_job())) // acks=0 writes may be in flight
      return;
    if (stage_.clock.ms() - begin_ms >= limit_ms)
      report_.fail(outcome::liveness, std::string{what} + " does not come to an end:" + site_.unfinished());
  }
}

void workloads::write_everywhere() { site_.add_client<producer>(next_producer_++).write_everywhere(); }

void workloads::recover() {
  driver_.heal();
  site_.cluster_checks.on(cluster_healed{});
  if (plan_.tiering && !plan_.tiering->is_always_on()) // retention on another replica may have been ahead
    close_tier_gaps(driver_, site_);
  for (auto& one : site_.clients)
    one->finish();
  write_everywhere();
  settle("what is under way", settle_max_ms);
  site_.cluster_checks.on(cluster_whole{});
  site_.dismiss_clients();
  if (plan_.standalone)
    return; // the rest measures latency, and its time advances in jumps
  site_.add_client<tail_reader>();
  settle("reading up to the ends", settle_max_ms);
  for (int i = 0; i < writes_when_whole && !report_.failed(); ++i) {
    write_everywhere();
    settle("a write to every partition, and reading it", settle_max_ms);
  }
}

void workloads::settle_store() {
  const auto turn = [this] { take_turn(); };
  site_.store_checks->await_uploads(settle_max_ms, turn);
  if (!report_.failed()) {
    write_everywhere();
    settle("a write to every partition", settle_max_ms);
    site_.store_checks->await_uploads(plan_.nodes.front().remote_upload_interval_ms + upload_max_ms, turn);
  }
  std::function<void()> clean;
  if (driver_.draw(2) == 0 || site_.has_had_clone || lends_to_another_history(site_.image()))
    clean = [this] { driver_.await("`tier clean`", [this] { return clean_tiers(driver_, site_); }); };
  site_.store_checks->await_cleanup(turn, clean);
}

void workloads::audit() {
  site_.dismiss_clients();
  site_.add_client<auditor>();
  if (plan_.has(feature::queues))
    add_queue_clients(site_.clients, site_.parts(), queue_, true, stage_.random);
  if (plan_.tests(caching_plan::test::all_replicas))
    add(make_window_auditor(site_.parts(), window_, site_.draw_seed()));
  for (const auto* node : site_.present_nodes())
    if (plan_.has(feature::transactions) && node->is_broker())
      add(make_committed_reader(site_.parts(), transactions_, node->number(), site_.draw_seed()));
  settle("the audit", settle_max_ms + static_cast<std::int64_t>(records_seen()) * audit_record_ms);
  if (plan_.has(feature::registry))
    audit_schemas(driver_, site_);
  if (plan_.has(feature::actor))
    audit_actor(driver_, site_, has_restored_actor_);
}

void workloads::audit_after_blackout() {
  if (report_.failed())
    return;
  auto synced_ms = stage_.clock.ms() + (plan_.caching ? plan_.caching->flush_ms + sync_max_ms : 0);
  while (stage_.clock.ms() < synced_ms && !report_.failed())
    driver_.turn();
  site_.faults.blackout();
  audit();
}

// No client writes before the first audit: the offsets of a lost tail are assigned again.
void workloads::survive_journal_corruption() {
  auto file = site_.faults.corrupt_journal(site_.known);
  auto reported = site_.nodes.front()->disk().content(plan_.nodes.front().data_directory + "/damage").value_or("");
  audit();
  if (reported.find(file) == std::string::npos)
    report_.fail(outcome::correctness, "corruption: the node does not report " + file);
  write_everywhere();
  settle("a write to every partition", settle_max_ms);
  audit_after_blackout();
}

void workloads::look_at_disks() {
  for (auto& node : site_.nodes)
    site_.look_at_disk(node->number());
  site_.cluster_checks.on(cluster_at_rest{});
  if (plan_.reassignments && !plan_.rot && plan_.lasting_faults.empty()) // corrupt batches count as present
    driver_.await("the deletion of former replicas", [this] { return site_.first_stray_log(); });
}

void workloads::finish() {
  if (!report_.failed())
    recover();
  if (plan_.has(feature::actor)) // its outputs are still to be uploaded
    audit_actor(driver_, site_, has_restored_actor_);
  if (plan_.tiering && !report_.failed())
    settle_store();
  if (!report_.failed())
    audit();
  audit_after_blackout();
  if (plan_.journal_rot && !report_.failed())
    survive_journal_corruption();
  if (!plan_.standalone && !report_.failed())
    look_at_disks();
  if (plan_.tiering && !report_.failed())
    site_.store_checks->check_records(transactions_);
  site_.store_checks.reset();
  site_.dismiss_clients();
}

std::uint64_t workloads::records_seen() const {
  std::uint64_t sum = transactions_.record_count() + queue_.checks.record_count() + window_.record_count();
  for (auto& [where, facts] : site_.known.partitions())
    sum += facts.at.size();
  return sum;
}

} // namespace troupe::simulation::cluster
