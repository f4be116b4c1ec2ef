// troupe tier verify
#include "actors/admin_client/poll_timer.hpp"
#include "cli/commands.hpp"
#include "cli/common/json.hpp"
#include "cli/common/moment.hpp"
#include "cli/common/progress.hpp"
#include "cli/common/text_table.hpp"
#include "cli/tier/cleanup.hpp"
#include "cli/tier/partition_check.hpp"
#include "cli/tier/store_arguments.hpp"
#include "runtime/base/io_threads.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/metadata/topic_traits.hpp"

#include <mutex>
#include <ostream>

namespace troupe::command {

namespace {

constexpr std::size_t verify_requests_max = 32;
constexpr std::size_t unreferenced_shown_max = 10;
/// How long after a snapshot a running cluster may take to write the heads of the partitions that are new in it.
constexpr std::int64_t first_head_patience_ms = 5'000;
constexpr std::int64_t first_head_poll_ms = 250;

struct verify_arguments {
  store_arguments store;
  std::vector<std::string> topics;
  bool is_full = false;
  bool is_json = false;
  bool shows_progress = false;
};

bool expects_heads(const metadata::topic& topic) {
  return metadata::is_set(topic.configs, metadata::remote_storage_key) || topic.name == metadata::offsets_topic_name
         || (is_meant_to_be_stored(topic.configs) && !metadata::is_set(topic.configs, "remote.log.copy.disable")
             && metadata::traits_of(topic.name).is_backed_up);
}

struct checked_partition {
  std::string cluster;
  metadata::topic_ptr topic;
  std::size_t number = 0;
  std::string folder;
  std::int64_t head_deadline_ms = 0;
  metadata::writer_token writer{0}; ///< of the snapshot
  partition_check found{};

  bool is_absent() const { return found.state.sequence == 0 && found.damage.empty() && found.own_objects.empty(); }
  /// The cluster's metadata are from before the partition existed or used the store.
  bool is_forgotten() const {
    return (number >= topic->partitions.size() || !expects_heads(*topic)) && found.state.has_records()
           && found.state.history.writer() != writer;
  }
};

struct verification {
  std::vector<stored_cluster> clusters;
  std::vector<checked_partition> partitions{};
  std::vector<std::string> problems{}; ///< of snapshots
  std::vector<std::string> unknown_folders{};
  std::vector<objects::listed_object> unreferenced{};
  std::vector<objects::listed_object> unknown{};                    ///< of those: no cluster removes them by itself
  std::vector<std::string> notes{};                                 ///< of other histories and writers
  std::vector<std::pair<std::string, std::string>> absent_topics{}; ///< cluster and topic

  bool is_intact() const {
    return problems.empty()
           && std::ranges::all_of(partitions, [](const auto& one) { return one.found.damage.empty(); });
  }
};

void add_checked_partitions(const stored_cluster& cluster, const stored_topic& stored, metadata::writer_token writer,
                            verification& all) {
  auto has_folder = [](const stored_partition& one) { return !one.folder.empty(); };
  if (!expects_heads(*stored.topic) && std::ranges::none_of(stored.partitions, has_folder))
    return;
  auto age_ms = std::max<std::int64_t>(wall_time().value() - cluster.snapshot_at.value(), 0);
  for (std::size_t i = 0; i < stored.partitions.size(); ++i)
    if (i < stored.topic->partitions.size() || has_folder(stored.partitions[i]))
      all.partitions.push_back(
          {cluster.id, stored.topic, i,
           tier::partition_folder(cluster.id, {stored.topic->id, partition_id{static_cast<std::int32_t>(i)}}),
           monotonic_ms() + first_head_patience_ms - age_ms, writer});
}

result<void> check_once_written(objects::object_store& store, const check_options& options, checked_partition& one) {
  for (const poll_timer timer{nullptr, one.head_deadline_ms - monotonic_ms()};;) {
    auto found = check_partition(store, one.folder, options);
    if (!found)
      return fail(std::move(found));
    one.found = std::move(*found);
    if (!one.is_absent() || !timer.pause(first_head_poll_ms))
      return {};
  }
}

result<void> find_checked_partitions(const backup_reader& reader, const verify_arguments& arguments,
                                     verification& all) {
  std::set<std::string> unknown{arguments.topics.begin(), arguments.topics.end()};
  auto is_wanted = [&](const std::string& name) {
    unknown.erase(name);
    return arguments.topics.empty() || std::ranges::count(arguments.topics, name) > 0;
  };
  for (auto& cluster : all.clusters) {
    auto found = reader.snapshot(cluster.id).and_then([&](cluster_snapshot&& snapshot) {
      return reader.find_partitions(std::move(snapshot), is_wanted);
    });
    if (!found && !is_damage(found.error()))
      return fail(std::move(found));
    if (!found) {
      all.problems.push_back(sentence_of(found.error()));
      continue;
    }
    cluster.snapshot_at = found->snapshot.taken_at;
    std::ranges::move(found->snapshot.unreadable, std::back_inserter(all.problems));
    std::ranges::move(found->unknown_folders, std::back_inserter(all.unknown_folders));
    for (const auto& [name, topic] : found->topics)
      add_checked_partitions(cluster, topic, found->snapshot.image->store_writer(), all);
    auto rivals = reader.rivals(cluster.id);
    if (!rivals)
      return fail(std::move(rivals));
    if (!rivals->empty())
      all.notes.push_back("Several copies of cluster " + cluster.id
                          + " have written here side by side. Only each partition's highest head was checked.");
  }
  if (!unknown.empty() && all.problems.empty())
    return fail(errc::not_found, "no snapshot in the store has a topic '" + *unknown.begin() + "'");
  return {};
}

result<void> check_all_partitions(objects::object_store& store, const verify_arguments& arguments, const streams& to,
                                  std::vector<checked_partition>& partitions) {
  const check_options options{arguments.is_full,
                              verify_requests_max / std::clamp<std::size_t>(partitions.size(), 1, 8)};
  progress shown{to.err, arguments.shows_progress};
  std::mutex mutex;
  std::size_t done = 0;
  result<void> outcome;
  auto threads = arguments.is_full ? verify_requests_max / options.threads : verify_requests_max;
  for_each_parallel(partitions.size(), threads, [&](std::size_t index) {
    if (const std::lock_guard lock{mutex}; !outcome)
      return;
    auto checked = check_once_written(store, options, partitions[index]);
    const std::lock_guard lock{mutex};
    if (!checked)
      outcome = std::move(checked);
    ++done;
    shown.show([&] { return "verified " + with_commas(done) + " of " + counted(partitions.size(), "partition"); });
  });
  return outcome;
}

/// A restored cluster refers to its source's objects, and as their owner it removes the source's heads.
void judge_references(verification& all) {
  std::set<std::string> referenced;
  for (auto& one : all.partitions)
    referenced.merge(one.found.referenced);
  for (auto& one : all.partitions) {
    auto& found = one.found;
    auto is_referenced = [&](const objects::listed_object& object) { return referenced.contains(object.key); };
    if (found.state.sequence == 0 && found.damage.empty() && !found.own_objects.empty()
        && std::ranges::none_of(found.own_objects, is_referenced))
      found.damage.push_back({tier::heads_folder(one.folder), true, no_offset, no_offset,
                              "folder " + one.folder + " has objects but no head"});
    if (auto other = other_history_text(history_ends_of(found.other_heads)); !other.empty())
      all.notes.push_back(partition_label(one.topic->name, one.number) + " has " + other + '.');
    if (one.is_forgotten())
      all.notes.push_back(partition_label(one.topic->name, one.number) + " has records up to offset "
                          + std::to_string(found.state.end.value() - 1)
                          + " that the cluster has forgotten: `troupe restore --topic " + one.topic->name
                          + " --as NAME` reads them.");
    for (const auto& object : found.own_objects) {
      if (!found.damage.empty() || is_referenced(object)) // with damage, the references are incomplete
        continue;
      all.unreferenced.push_back(object);
      if (is_unknown(one.folder, found.state, one.writer, object.key))
        all.unknown.push_back(object);
    }
  }
}

/// A live cluster purges a deleted topic in no particular order.
void forget_deleted_topics(const backup_reader& reader, verification& all) {
  for (const auto& cluster : all.clusters)
    if (auto now = reader.snapshot(cluster.id))
      std::erase_if(all.partitions, [&](const checked_partition& one) {
        return one.cluster == cluster.id && !now->image->find_topic(one.topic->id);
      });
}

/// A topic without any object may have been new, or its owner may have deleted it, so that is no damage.
void judge_absent_partitions(verification& all) {
  std::set<metadata::topic_ptr> stored;
  std::set<metadata::topic_ptr> seen;
  for (const auto& one : all.partitions) {
    if (one.found.state.kind != metadata::tier_kind::none)
      stored.insert(one.topic);
    if (!one.is_absent())
      seen.insert(one.topic);
  }
  for (auto& one : all.partitions)
    if (one.is_absent() && stored.contains(one.topic))
      one.found.damage.push_back({one.folder, true, no_offset, no_offset, missing_folder_text(one.folder)});
    else if (expects_heads(*one.topic) && seen.insert(one.topic).second)
      all.absent_topics.emplace_back(one.cluster, one.topic->name);
  std::erase_if(all.partitions, std::mem_fn(&checked_partition::is_absent));
}

result<verification> verify_store(const opened_store& store, const verify_arguments& arguments, const streams& to) {
  const backup_reader reader{*store.objects};
  auto clusters = reader.clusters();
  if (!clusters)
    return fail(std::move(clusters));
  std::erase_if(*clusters, [&](const auto& one) { return !store.cluster.empty() && one.id != store.cluster; });
  if (clusters->empty())
    return fail(errc::not_found, store.url + " has no snapshot of "
                                     + (store.cluster.empty() ? "any cluster" : "cluster " + store.cluster));
  verification all{std::move(*clusters)};
  return find_checked_partitions(reader, arguments, all)
      .and_then([&] { return check_all_partitions(*store.objects, arguments, to, all.partitions); })
      .map([&] {
        judge_references(all);
        if (!all.is_intact() || std::ranges::any_of(all.partitions, &checked_partition::is_absent))
          forget_deleted_topics(reader, all);
        judge_absent_partitions(all);
        return std::move(all);
      });
}

struct verified_totals {
  std::uint64_t partitions = 0;
  std::uint64_t objects = 0;
  std::int64_t size_bytes = 0;
};

verified_totals verified_in(const verification& all, const std::string& cluster) {
  verified_totals sum;
  for (const auto& one : all.partitions)
    if (one.cluster == cluster)
      sum = {sum.partitions + 1, sum.objects + one.found.data_objects, sum.size_bytes + one.found.state.size_bytes};
  return sum;
}

json verification_json(const verification& all, bool is_full) {
  auto damage = json::array();
  for (const auto& partition : all.partitions)
    for (const auto& one : partition.found.damage)
      damage.push_back({{"cluster", partition.cluster},
                        {"topic", partition.topic->name},
                        {"partition", partition.number},
                        {"key", one.key},
                        {"missing", one.is_missing},
                        {"first_offset", one.base.value()},
                        {"end_offset", one.end.value()},
                        {"message", one.message}});
  auto clusters = json_array(all.clusters, [&](const stored_cluster& one) {
    auto sum = verified_in(all, one.id);
    return json{{"cluster", one.id},
                {"snapshot_at_ms", one.snapshot_at.value()},
                {"partitions", sum.partitions},
                {"data_objects", sum.objects},
                {"bytes", sum.size_bytes}};
  });
  auto object_json = [](const auto& one) { return json{{"key", one.key}, {"bytes", one.size_bytes}}; };
  auto unreferenced = json_array(all.unreferenced, object_json);
  auto absent = json_array(all.absent_topics, [](const auto& one) {
    return json{{"cluster", one.first}, {"topic", one.second}};
  });
  return {{"intact", all.is_intact()},
          {"full", is_full},
          {"clusters", clusters},
          {"damage", damage},
          {"problems", all.problems},
          {"unreferenced", unreferenced},
          {"absent_topics", absent},
          {"unknown_folders", all.unknown_folders},
          {"unknown", json_array(all.unknown, object_json)},
          {"notes", all.notes}};
}

void print_objects(const streams& to, const tier::listing& objects, const char* noun, const char* explanation) {
  if (!objects.empty())
    to.out << counted(objects.size(), noun) << explanation;
  for (std::size_t i = 0; i < std::min(objects.size(), unreferenced_shown_max); ++i)
    to.out << "  " << printable(objects[i].key) << '\n';
  if (objects.size() > unreferenced_shown_max)
    to.out << "  ... (--json lists all)\n";
}

void print_verification(const streams& to, const verification& all, bool is_full) {
  text_table table;
  table.row({"CLUSTER", "SNAPSHOT", "PARTITIONS", "DATA OBJECTS", "SIZE"});
  for (const auto& one : all.clusters) {
    auto sum = verified_in(all, one.id);
    table.row({one.id, utc_text(one.snapshot_at), with_commas(sum.partitions), with_commas(sum.objects),
               bytes_for_people(static_cast<double>(sum.size_bytes))});
  }
  to.out << table.str();
  const std::set<objects::listed_object> unknown{all.unknown.begin(), all.unknown.end()};
  auto passing = all.unreferenced;
  std::erase_if(passing, [&](const auto& one) { return unknown.contains(one); });
  print_objects(to, passing, "unreferenced object", ", which a running cluster commits or removes by itself:\n");
  print_objects(to, all.unknown, "unknown object",
                ", of another history or of an interrupted upload, which only `troupe tier clean` removes:\n");
  for (const auto& note : all.notes)
    to.out << printable(note) << '\n';
  for (const auto& folder : all.unknown_folders)
    to.out << "Folder " << printable(folder)
           << " is of a topic that the snapshot does not know, and was not checked.\n";
  for (const auto& [cluster, topic] : all.absent_topics)
    to.out << "Topic '" << printable(topic) << "' of cluster " << printable(cluster)
           << " has nothing in the store, and would be restored empty: its folder is missing, unless it was too new "
              "to have one.\n";
  for (const auto& problem : all.problems)
    report(to, problem);
  for (const auto& partition : all.partitions)
    for (const auto& one : partition.found.damage)
      report(to, partition_label(partition.topic->name, partition.number)
                     + (one.base == no_offset ? ""
                                              : ", offsets " + std::to_string(one.base.value()) + " to "
                                                    + std::to_string(one.end.value() - 1))
                     + ": " + one.message);
  if (all.is_intact())
    to.out << (all.absent_topics.empty() ? "No damage found" : "No damage found in the other topics")
           << (is_full ? ".\n" : "; --full also reads the records.\n");
}

int run_verify(const verify_arguments& arguments, const streams& to) {
  auto chosen = choose_store(to, arguments.store);
  if (!chosen)
    return exit_usage;
  auto all = open_backup_store(chosen->settings, arguments.store.cluster).and_then([&](const opened_store& store) {
    return verify_store(store, arguments, to);
  });
  if (!all)
    return report(to, sentence_of(all.error()));
  if (arguments.is_json)
    to.out << to_line(verification_json(*all, arguments.is_full));
  else
    print_verification(to, *all, arguments.is_full);
  return all->is_intact() ? exit_done : exit_failed;
}

} // namespace

void add_verify_command(CLI::App& tier, invocation& chosen) {
  auto arguments = std::make_shared<verify_arguments>();
  auto* app = add_command(tier, "verify",
                          "Check that every object that a restore needs is in the store and intact. Needs no cluster\n"
                          "and changes nothing. Fails if an object is missing or damaged.",
                          "  troupe tier verify --from s3://backups/troupe\n"
                          "  troupe tier verify --config cluster.toml --topic orders --full\n");
  arguments->store.add_to(*app);
  app->add_option("--topic", arguments->topics, "Only this topic; may be repeated")->allow_extra_args(false);
  app->add_flag("--full", arguments->is_full, "Also download all records and verify their checksums");
  add_json_flag(*app, arguments->is_json, "Print one JSON object");
  add_progress_flag(*app, arguments->shows_progress);
  app->callback(
      [arguments, &chosen] { chosen = [arguments](const streams& to) { return run_verify(*arguments, to); }; });
}

} // namespace troupe::command
