#include "runtime/recovery/quorum_recovery.hpp"

#include "runtime/directories/catalog.hpp"
#include "runtime/metadata/features.hpp"
#include "runtime/metadata/records.hpp"
#include "runtime/raft/membership.hpp"
#include "runtime/raft/recovery.hpp"
#include "runtime/recovery/held_replicas.hpp"
#include "runtime/recovery/markers.hpp"
#include "runtime/storage/data_directory.hpp"
#include "runtime/storage/raft_store/durable_log.hpp"

namespace troupe::recovery {

namespace {

std::string log_directory(const std::string& directory) { return directory + "/metadata"; }

struct locked_directory {
  std::shared_ptr<storage::file_lock> lock;
  cluster_lineage lineage;
  std::optional<cluster_lineage> fenced_by;
};

result<locked_directory> lock_directory(storage::file_system& fs, const std::string& directory, node_id node) {
  auto meta = storage::read_meta(fs, directory);
  if (!meta && meta.error() == errc::not_found)
    return fail(errc::not_found, directory + " holds no data: run this on a node that has kept its disk");
  if (!meta)
    return fail(std::move(meta));
  if (meta->node != node)
    return fail(errc::wrong_format, directory + " belongs to node " + std::to_string(meta->node.value())
                                        + ", not to node " + std::to_string(node.value()));
  auto lock = fs.lock(directory + "/lock");
  if (!lock && lock.error() == errc::in_use)
    return fail(errc::in_use, directory + " is in use: stop node " + std::to_string(node.value()) + " first");
  if (!lock)
    return fail(std::move(lock));
  return read_marker(fs, directory, marker::fenced).transform([&](auto fenced_by) {
    return locked_directory{std::move(*lock), cluster_lineage::parse(meta->cluster_id), std::move(fenced_by)};
  });
}

struct replayed_log {
  metadata::image_ptr image = metadata::metadata_image::empty();
  raft::position last{};
  raft::membership members{};
  std::optional<bad_suffix> rest{};
};

result<void> replay_snapshot(const storage::durable_snapshot& snapshot, replayed_log& into) {
  into.last = {raft::term{snapshot.term}, raft::log_index{snapshot.index}};
  if (!snapshot.members.empty()) {
    auto members = raft::decode_membership(snapshot.members.view());
    if (!members)
      return fail(std::move(members));
    into.members = std::move(*members);
  }
  if (snapshot.payload.empty())
    return {};
  return metadata::decode_snapshot(snapshot.payload.view()).transform([&](auto image) {
    into.image = std::move(image);
  });
}

result<void> replay_entry(const storage::durable_entry& entry, replayed_log& into) {
  if (entry.kind == static_cast<std::uint8_t>(raft::entry_kind::members))
    return raft::decode_membership(entry.payload.view()).transform([&](auto members) {
      into.members = std::move(members);
    });
  if (entry.payload.empty())
    return {};
  return metadata::decode(entry.payload.view())
      .and_then([&](const std::vector<metadata::record>& records) {
        return metadata::apply(into.image, records, metadata::metadata_version{entry.index});
      })
      .transform([&](metadata::applied next) { into.image = std::move(next.image); });
}

/// The snapshot, and the entries up to `end_index` or to the first bad one.
result<replayed_log> replay_log(const storage::durable_log::opened& stored, std::uint64_t end_index = UINT64_MAX) {
  replayed_log log;
  auto done = stored.snapshot ? replay_snapshot(*stored.snapshot, log) : result<void>{};
  for (const auto& entry : stored.entries) {
    if (!done || entry.index > end_index)
      break;
    const raft::position at{raft::term{entry.term}, raft::log_index{entry.index}};
    auto has_records = entry.kind == static_cast<std::uint8_t>(raft::entry_kind::data) && !entry.payload.empty();
    if (!log.rest)
      done = replay_entry(entry, log);
    if (!done && has_records && done.error() != errc::wrong_format) // which a newer release can apply
      log.rest = bad_suffix{std::exchange(done, result<void>{}).error().message()};
    if (!log.rest)
      log.last = at;
    else if (has_records)
      log.rest->entries.push_back({at, entry.payload, raft::entry_kind::data});
  }
  return done.transform([&] { return std::move(log); });
}

result<void> store_lineage(storage::file_system& fs, const std::string& directory, const cluster_lineage& lineage) {
  return storage::read_meta(fs, directory).and_then([&](storage::directory_meta meta) {
    meta.cluster_id = lineage.to_string();
    return storage::write_file_atomically(fs, directory + "/meta", encode_meta(meta));
  });
}

result<void> copy_log(storage::file_system& fs, const recovery_plan& plan) {
  auto names = fs.list(log_directory(plan.directory));
  auto done = names.and_then([&](const auto&) { return fs.make_directories(plan.saved_log()); });
  for (const auto& name : names.value_or(std::vector<std::string>{}))
    done = done.and_then([&] { return storage::read_file(fs, log_directory(plan.directory) + '/' + name, SIZE_MAX); })
               .and_then([&](const std::string& content) {
                 return storage::write_file_atomically(fs, plan.saved_log() + '/' + name, content);
               });
  return done.and_then([&] { return fs.sync_directory(plan.directory); });
}

/// Saving the snapshot is the one atomic step that replaces the old log.
result<void> rewrite_log(storage::file_system& fs, const recovery_plan& plan) {
  auto opened = storage::durable_log::open(fs, {.directory = log_directory(plan.directory)});
  if (!opened)
    return fail(std::move(opened));
  auto state = opened->hard_state;
  if (state.disk == 0)
    state.disk = plan.lineage.time_s | 1;
  auto base = raft::recovered_base({plan.lineage.survivor, raft::disk_id{state.disk}}, raft::term{state.term},
                                   plan.last.index, plan.members);
  auto index = base.at.index.value();
  auto payload = recovered_snapshot(*plan.image, plan.lineage, metadata::metadata_version{index});
  if (!payload)
    return fail(std::move(payload));
  state.term = base.at.term.value();
  state.vote = raft::no_node.value();
  auto& log = *opened->log;
  return log.save(state).and_then([&] {
    return log.save(storage::durable_snapshot{index, state.term, *payload, raft::encode(base.members)});
  });
}

/// Whether the node is still the only voter after its own recovery, so that another one would only fence the nodes that
/// have rejoined.
bool is_freshly_recovered(const cluster_lineage& lineage, node_id node, const replayed_log& log) {
  return lineage.survivor == node && log.members.voters.size() == 1 && log.members.has(node)
         && (!log.members.awaited.empty() || log.last.index.value() == lineage.last_index + raft::recovery_index_gap);
}

void find_lost_metadata(storage::file_system& fs, rejoin_plan& plan, bool is_next_recovery) {
  auto stored = storage::durable_log::read(fs, log_directory(plan.directory));
  if (!stored)
    return;
  auto end_index = plan.lineage.last_index;
  auto own = replay_log(*stored);
  auto common = replay_log(*stored, end_index);
  if (!own || !common)
    return;
  plan.own = own->image;
  if (!is_next_recovery)
    return;
  plan.lost_entries = own->last.index.value() - std::min(own->last.index.value(), end_index);
  if (common->last.index.value() > end_index)
    return;
  if (common->last.index.value() == end_index)
    plan.recovered = common->image;
  plan.lost_topics.emplace();
  own->image->for_each_topic([&](const metadata::topic& topic) {
    if (!common->image->find_topic(topic.id))
      plan.lost_topics->push_back(topic.name);
  });
}

result<recovery_plan> read_recovery_plan(storage::file_system& fs, const std::string& directory, node_id node,
                                         timestamp_ms now) {
  auto locked = lock_directory(fs, directory, node);
  if (!locked)
    return fail(std::move(locked));
  if (locked->fenced_by)
    return fail(errc::wrong_format, directory + ": " + fenced_message(*locked->fenced_by)
                                        + "; if the recovered cluster is lost too, delete " + directory + "/fenced");
  auto stored = storage::durable_log::read(fs, log_directory(directory));
  if (!stored)
    return fail(std::move(stored));
  auto log = replay_log(*stored);
  if (!log)
    return fail(log.error().code, "cannot read the metadata log of " + directory + ": " + log.error().message());
  if (log->image->cluster_id().empty())
    return fail(errc::not_found, directory + " holds no cluster metadata: run this on a node that has kept its disk");
  if (auto mismatch = metadata::feature_mismatch(node, metadata::supported_features(), log->image->features()))
    return fail(errc::wrong_format, directory + ": " + *mismatch);
  auto lineage = cluster_lineage::parse(log->image->lineage());
  auto is_done = !log->rest && is_freshly_recovered(lineage, node, *log);
  if (!is_done)
    lineage = {lineage.cluster_id, std::max(lineage.recoveries, locked->lineage.recoveries) + 1, node,
               log->last.index.value(), static_cast<std::uint64_t>(std::max<std::int64_t>(now.value(), 0) / 1000)};
  return recovery_plan{directory, locked->lock, lineage, log->image, log->last, log->members, is_done, log->rest};
}

} // namespace

result<metadata::image_ptr> read_stored_metadata(storage::file_system& fs, const std::string& directory, node_id node) {
  auto locked = lock_directory(fs, directory, node);
  if (!locked)
    return fail(std::move(locked));
  return storage::durable_log::read(fs, log_directory(directory))
      .and_then([](const storage::durable_log::opened& stored) { return replay_log(stored); })
      .transform([](const replayed_log& log) { return log.image; });
}

result<recovery_plan> plan_recovery(storage::file_system& fs, const std::string& directory, node_id node,
                                    timestamp_ms now) {
  auto plan = read_recovery_plan(fs, directory, node, now);
  if (plan && plan->dropped)
    return fail(errc::corrupt, "entry " + std::to_string(plan->last.index.value() + 1) + " in "
                                   + log_directory(directory) + " cannot be applied: " + plan->dropped->cause
                                   + "; add --drop-bad-entry to recover without it");
  return plan;
}

result<recovery_plan> plan_recovery_from_bad_entry(storage::file_system& fs, const std::string& directory, node_id node,
                                                   timestamp_ms now) {
  auto plan = read_recovery_plan(fs, directory, node, now);
  if (plan && !plan->dropped && !plan->is_done) // it may also lack good entries
    return fail(errc::not_found, log_directory(directory) + " has no bad entry: run this on a node that reports one");
  return plan;
}

result<void> recover(storage::file_system& fs, const recovery_plan& plan) {
  auto done = (plan.dropped ? copy_log(fs, plan) : result<void>{}).and_then([&] {
    return write_marker(fs, plan.directory, marker::recovering, plan.lineage);
  });
  if (done && !plan.is_done)
    done = rewrite_log(fs, plan);
  // A killed earlier run may have renamed the snapshot without syncing.
  return done.and_then([&] { return fs.sync_directory(log_directory(plan.directory)); })
      .and_then([&] { return store_lineage(fs, plan.directory, plan.lineage); })
      .and_then([&] { return remove_marker(fs, plan.directory, marker::recovering); });
}

result<rejoin_plan> plan_rejoin(storage::file_system& fs, const std::string& directory, node_id node) {
  auto locked = lock_directory(fs, directory, node);
  if (!locked)
    return fail(std::move(locked));
  const auto& own = locked->lineage;
  if (!locked->fenced_by && own.recoveries == 0)
    return fail(errc::wrong_format, directory
                                        + " does not know of a recovery: start this node while the recovered "
                                          "one runs, wait until it exits, and run this again");
  rejoin_plan plan{directory, locked->lock, locked->fenced_by.value_or(own)};
  plan.is_done = !locked->fenced_by;
  if (plan.lineage == own) // finished, or interrupted before its last step
    return plan;
  if (!plan.lineage.supersedes(own))
    return fail(errc::corrupt, directory + "/fenced names no recovery of this cluster: delete it and start the node");
  if (plan.lineage.recoveries == own.recoveries)
    return fail(errc::wrong_format, directory
                                        + " is from a second, separate recovery, so its replicas may conflict "
                                          "with the cluster's: start this node with an empty data directory");
  find_lost_metadata(fs, plan, plan.lineage.recoveries == own.recoveries + 1);
  plan.own->for_each_topic([&](const metadata::topic& topic) {
    for (topic_partition name{topic.id, partition_id{0}}; topic.find_partition(name.partition); ++name.partition)
      if (!is_assigned(*plan.own, name, node))
        plan.unassigned.push_back(name);
  });
  return plan;
}

result<void> rejoin(storage::file_system& fs, const rejoin_plan& plan) {
  if (plan.is_done)
    return {};
  auto path = log_directory(plan.directory);
  result<void> noted;
  if (!plan.unassigned.empty())
    noted = storage::write_file_atomically(
        fs, directories::unassigned_path(plan.directory),
        directories::encode_catalog({{.id = {}, .path = plan.directory, .replicas = plan.unassigned}}));
  return noted.and_then([&] { return fs.remove_all(path); })
      .and_then([&] { return fs.sync_directory(plan.directory); })
      .and_then([&] { return storage::durable_log::open(fs, {.directory = path}); })
      .and_then([](storage::durable_log::opened fresh) {
        return fresh.log->save(storage::durable_hard_state{raft::rejoining_state.current.value()});
      })
      .and_then([&] { return store_lineage(fs, plan.directory, plan.lineage); })
      .and_then([&] { return remove_marker(fs, plan.directory, marker::fenced); });
}

} // namespace troupe::recovery
