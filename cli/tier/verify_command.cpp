// troupe tier verify
#include "actors/operations/tier/verification.hpp"
#include "cli/commands.hpp"
#include "cli/common/json.hpp"
#include "cli/common/progress.hpp"
#include "cli/common/text_table.hpp"
#include "cli/tier/store_arguments.hpp"
#include "runtime/base/text.hpp"
#include <ostream>

namespace troupe::command {

namespace {

constexpr std::size_t unreferenced_shown_max = 10;

struct verify_arguments : operations::verify_choices {
  store_arguments store;
  bool is_json = false;
  bool shows_progress = false;
};

struct verified_totals {
  std::uint64_t partitions = 0;
  std::uint64_t objects = 0;
  std::int64_t size_bytes = 0;
};

verified_totals verified_in(const operations::verification& all, const std::string& cluster) {
  verified_totals sum;
  for (const auto& one : all.partitions)
    if (one.cluster == cluster)
      sum = {sum.partitions + 1, sum.objects + one.found.data_objects, sum.size_bytes + one.found.state.size_bytes};
  return sum;
}

json verification_json(const operations::verification& all, bool is_full) {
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
  auto clusters = json_array(all.clusters, [&](const operations::stored_cluster& one) {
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
    to.out << operations::counted(objects.size(), noun) << explanation;
  for (std::size_t i = 0; i < std::min(objects.size(), unreferenced_shown_max); ++i)
    to.out << "  " << printable(objects[i].key) << '\n';
  if (objects.size() > unreferenced_shown_max)
    to.out << "  ... (--json lists all)\n";
}

void print_verification(const streams& to, const operations::verification& all, bool is_full) {
  text_table table;
  table.row({"CLUSTER", "SNAPSHOT", "PARTITIONS", "DATA OBJECTS", "SIZE"});
  for (const auto& one : all.clusters) {
    auto sum = verified_in(all, one.id);
    table.row({one.id, operations::utc_text(one.snapshot_at), operations::with_commas(sum.partitions),
               operations::with_commas(sum.objects),
               operations::bytes_for_people(static_cast<double>(sum.size_bytes))});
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
      report(to, operations::partition_label(partition.topic->name, partition.number)
                     + (one.base == no_offset ? ""
                                              : ", offsets " + std::to_string(one.base.value()) + " to "
                                                    + std::to_string(one.end.value() - 1))
                     + ": " + one.message);
  if (all.is_intact())
    to.out << "Only the store was read. `troupe tier repair --dry-run` compares it with a running cluster.\n"
           << (all.absent_topics.empty() ? "No damage found" : "No damage found in the other topics")
           << (is_full ? ".\n" : "; --full also reads the records.\n");
}

int run_verify(const verify_arguments& arguments, const streams& to) {
  auto chosen = choose_store(to, arguments.store);
  if (!chosen)
    return exit_usage;
  auto all = operations::open_backup_store(chosen->settings, arguments.store.cluster)
                 .and_then([&](const operations::opened_store& store) {
                   progress shown{to.err, arguments.shows_progress};
                   return operations::verify_store(store, arguments, shown);
                 });
  if (!all)
    return report(to, operations::sentence_of(all.error()));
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
