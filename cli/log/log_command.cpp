// troupe log dump|verify|set-aside: reads the data directory of a node that does not run.
#include "actors/operations/moment.hpp"
#include "cli/commands.hpp"
#include "cli/common/confirmation.hpp"
#include "cli/common/json.hpp"
#include "cli/common/progress.hpp"
#include "cli/consume/record_format.hpp"
#include "cli/log/committed_batches.hpp"
#include "config/node/data_directories.hpp"
#include "config/text/quantity.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/directories/catalog.hpp"
#include "runtime/record/compression.hpp"
#include "runtime/storage/directories/set_aside.hpp"
#include "runtime/storage/directory_check.hpp"

#include <filesystem>
#include <ostream>

namespace troupe::command {

namespace {

struct log_arguments {
  std::string directory;
  std::string partition; // "TOPIC_ID-N"
  bool with_records = false;
  bool with_uncommitted = false;
  bool only_journal = false;
  bool is_dry_run = false;
  bool is_json = false;
  bool shows_progress = false;
  bool frees = false;
  bool is_confirmed = false;
};

/// One directory, or a list as in log.dirs. Points out a list that is shorter than the node's.
std::vector<std::string> chosen_directories(const log_arguments& arguments, const streams& to) {
  config::node_options node;
  if (std::error_code unused; std::filesystem::exists(arguments.directory, unused))
    node.data_directory = arguments.directory;
  else
    config::set_data_directories(node, arguments.directory);
  auto chosen = config::data_directories_of(node);
  auto known = storage::read_file(storage::posix_file_system(), directories::catalog_path(chosen.front()), limits::gib)
                   .and_then(directories::decode_catalog)
                   .value_or(directories::catalog{});
  auto all = strings::join(known, ",", [](const auto& entry) { return entry.path; });
  if (known.size() > chosen.size())
    to.err << "This node has more data directories; to read all of them, give " << printable(all) << '\n';
  return chosen;
}

/// With several directories, a file's name begins with its own.
template <class Located>
Located located_in(const std::string& directory, const log_arguments& arguments, Located what) {
  if (directory != arguments.directory)
    what.file = directory + "/" + what.file;
  return what;
}

void print_finding(const log_arguments& arguments, const streams& to, const storage::finding& found) {
  if (!arguments.is_json) {
    to.out << found.file << " at " << found.position << ": " << found.sentence << '\n';
    return;
  }
  to.out << to_line({{"finding", found.sentence}, {"file", found.file}, {"position", found.position}});
}

result<storage::directory_totals> verify_directories(const log_arguments& arguments, const streams& to) {
  progress shown{to.err, arguments.shows_progress};
  storage::directory_totals all;
  for (const auto& directory : chosen_directories(arguments, to)) {
    auto totals = storage::verify_directory(
        storage::posix_file_system(), directory,
        [&](const storage::finding& found) { print_finding(arguments, to, located_in(directory, arguments, found)); },
        [&](std::uint64_t read) {
          shown.show(
              [&] { return operations::bytes_for_people(static_cast<double>(all.segment_bytes + read)) + " checked"; });
        });
    if (!totals)
      return fail(totals.error().code, "cannot check " + directory + ": " + totals.error().message());
    using sums = storage::directory_totals;
    for (auto sum : {&sums::findings, &sums::partitions, &sums::segments, &sums::segment_bytes, &sums::batches,
                     &sums::journal_groups, &sums::journal_entries})
      all.*sum += *totals.*sum;
  }
  return all;
}

int verify_log(const log_arguments& arguments, const streams& to) {
  auto totals = verify_directories(arguments, to);
  if (!totals)
    return report(to, totals.error().detail);
  if (arguments.is_json) {
    to.out << to_line({{"ok", totals->findings == 0},
                       {"findings", totals->findings},
                       {"partitions", totals->partitions},
                       {"segments", totals->segments},
                       {"segment_bytes", totals->segment_bytes},
                       {"batches", totals->batches},
                       {"journal_groups", totals->journal_groups},
                       {"journal_entries", totals->journal_entries}});
  } else {
    to.out << (totals->findings == 0 ? "No corruption found"
                                     : "Corruption found in " + operations::with_commas(totals->findings) + " places")
           << "; checked: " << operations::with_commas(totals->partitions) << " partitions, "
           << operations::with_commas(totals->segments) << " segments ("
           << operations::bytes_for_people(static_cast<double>(totals->segment_bytes)) << ", "
           << operations::with_commas(totals->batches) << " batches), "
           << operations::with_commas(totals->journal_groups) << " journal groups ("
           << operations::with_commas(totals->journal_entries) << " entries)\n";
  }
  return totals->findings == 0 ? exit_done : exit_failed;
}

std::string to_json(const storage::stored_batch& stored, const std::string& topic) {
  auto& batch = stored.batch;
  return dump({{"topic_id", topic},
               {"partition", stored.partition.partition.value()},
               {"file", stored.file},
               {"position", stored.position},
               {"first_offset", batch.base_offset().value()},
               {"last_offset", batch.last_offset().value()},
               {"records", batch.record_count()},
               {"size", batch.size()},
               {"leader_epoch", batch.partition_leader_epoch().value()},
               {"max_timestamp", batch.max_timestamp().value()},
               {"compression", record::name(batch.compression())},
               {"producer_id", batch.producer_id().value()},
               {"producer_epoch", batch.producer_epoch().value()},
               {"base_sequence", batch.base_sequence()},
               {"checksum_ok", stored.checksum_ok}});
}

std::string to_text(const storage::stored_batch& stored, const std::string& topic) {
  auto& batch = stored.batch;
  auto text = topic + "-" + std::to_string(stored.partition.partition.value()) + "  offsets "
              + std::to_string(batch.base_offset().value()) + " to " + std::to_string(batch.last_offset().value())
              + "  " + std::to_string(batch.record_count()) + " records  " + std::to_string(batch.size()) + " B  "
              + std::string{record::name(batch.compression())} + "  epoch "
              + std::to_string(batch.partition_leader_epoch().value());
  if (batch.has_producer_id())
    text += "  producer " + std::to_string(batch.producer_id().value()) + "/"
            + std::to_string(batch.producer_epoch().value()) + " sequence " + std::to_string(batch.base_sequence());
  text += "  " + stored.file + " at " + std::to_string(stored.position);
  return stored.checksum_ok ? text : text + "  CORRUPT: checksum mismatch";
}

/// False if the records cannot be read.
bool print_records(const log_arguments& arguments, const streams& to, const storage::stored_batch& stored,
                   const std::string& topic, const record_format& format) {
  record::decompression_budget budget;
  auto records = record::batch_records::open(stored.batch, budget);
  if (!records)
    return false;
  std::string text;
  for (auto r = records->next(); r; r = records->next()) {
    shown_record shown{
        topic,       stored.partition.partition, records->offset_of(*r), records->timestamp_of(*r), r->key, r->value,
        r->headers()};
    text.clear();
    if (arguments.is_json)
      append_json(shown, text);
    else
      format.append(shown, text);
    to.out << text;
  }
  return records->ok();
}

result<std::optional<topic_partition>> chosen_partition(const std::string& text) {
  if (text.empty())
    return std::nullopt;
  auto dash = text.rfind('-');
  auto id = dash == std::string::npos ? std::nullopt : topic_id::parse(text.substr(0, dash));
  auto number = dash == std::string::npos ? std::nullopt : config::parse_integer(text.substr(dash + 1));
  if (!id || !number || *number < 0 || *number > INT32_MAX)
    return fail(errc::invalid_argument,
                "'" + text + "' is not a valid partition: use TOPIC_ID-N as in the listing, for example "
                    + topic_partition{{}, partition_id{0}}.to_string());
  return topic_partition{*id, partition_id{static_cast<std::int32_t>(*number)}};
}

using log_outcomes = std::map<topic_partition, committed_batches>;

/// Nothing unless only the committed records of a set-aside folder are to be printed. The dump reports any damage.
std::optional<log_outcomes> set_aside_outcomes(const log_arguments& arguments, const streams& to,
                                               const std::string& folder, const std::optional<topic_partition>& only) {
  auto& fs = storage::posix_file_system();
  auto reason = storage::aside_reason(fs, folder);
  if (reason && !arguments.is_json)
    to.err << printable(*reason) << '\n';
  auto is_set_aside = reason || fs.exists(folder + "/../../set-aside").value_or(false); // even if unfinished
  if (!is_set_aside || !arguments.with_records || arguments.with_uncommitted)
    return std::nullopt;
  log_outcomes all;
  auto add = [&all](const storage::stored_batch& one) {
    if (one.checksum_ok)
      all[one.partition].add(storage::facts_of(one.batch));
  };
  static_cast<void>(storage::dump_segments(fs, folder, only, add, [](const storage::finding&) {}));
  return all;
}

/// Explains a dump of segments that may lack what the reader is looking for.
void name_other_places(const streams& to, const std::string& directory) {
  std::error_code unused;
  if (std::filesystem::equivalent(directory, directory + "/../set-aside", unused))
    to.err << "The records are in the folders below this one; `troupe log set-aside` lists them.\n";
  else if (std::filesystem::exists(directory + "/journal", unused))
    to.err << "The newest records may be only in the journal, which --journal prints.\n";
}

int dump_log(const log_arguments& arguments, const streams& to) {
  auto only = chosen_partition(arguments.partition);
  auto format = record_format::parse("    %o  %T  %k = %s\\n");
  if (!only || !format)
    return report_usage(to, only ? format.error() : only.error());
  std::uint64_t damaged = 0;
  std::string directory;
  std::optional<log_outcomes> outcomes;
  std::uint64_t aborted = 0;
  std::uint64_t undecided = 0;
  auto sink = [&](const storage::stored_batch& found) {
    if (outcomes && found.checksum_ok)
      if (auto commits = (*outcomes)[found.partition].outcome_of(storage::facts_of(found.batch)); commits != true) {
        (commits ? aborted : undecided) +=
            found.batch.is_control() ? 0 : static_cast<std::uint64_t>(found.batch.record_count());
        return;
      }
    auto stored = located_in(directory, arguments, found);
    auto topic = stored.partition.topic.to_string();
    if (!arguments.with_records || !arguments.is_json)
      to.out << (arguments.is_json ? to_json(stored, topic) : to_text(stored, topic)) << '\n';
    damaged += stored.checksum_ok ? 0 : 1;
    // Damaged records are shown as damaged, not as if they were good.
    if (arguments.with_records && stored.checksum_ok && !print_records(arguments, to, stored, topic, *format))
      ++damaged;
  };
  auto on_finding = [&](const storage::finding& found) {
    ++damaged;
    print_finding(arguments, to, located_in(directory, arguments, found));
  };
  auto& fs = storage::posix_file_system();
  for (const auto& next : chosen_directories(arguments, to)) {
    directory = next;
    outcomes = set_aside_outcomes(arguments, to, directory, *only);
    auto dumped = arguments.only_journal ? storage::dump_journal(fs, directory, *only, sink, on_finding)
                                         : storage::dump_segments(fs, directory, *only, sink, on_finding);
    if (!dumped)
      return report(to, "cannot read " + directory + ": " + dumped.error().message());
    if (!arguments.only_journal && !arguments.is_json)
      name_other_places(to, directory);
  }
  if (undecided > 0 || (aborted > 0 && !arguments.is_json))
    to.err << "Left out " << operations::counted(aborted, "aborted record") << " and "
           << operations::counted(undecided, "record") << " of unfinished transactions; --uncommitted prints them.\n";
  return damaged == 0 ? int{exit_done} : report(to, "corrupt locations: " + operations::with_commas(damaged));
}

int show_set_aside(const log_arguments& arguments, const streams& to) {
  auto& fs = storage::posix_file_system();
  std::vector<storage::aside_entry> all;
  for (const auto& directory : chosen_directories(arguments, to)) {
    auto entries =
        storage::read_meta(fs, directory).and_then([&](const auto&) { return storage::list_aside(fs, directory); });
    if (!entries)
      return report(to, "cannot read the data directory " + directory + ": " + entries.error().message());
    std::ranges::move(*entries, std::back_inserter(all));
  }
  for (const auto& [path, time, reason, size_bytes, refill] : all) {
    auto until = time + storage::aside_retention_ms;
    to.out << (arguments.is_json ? to_line(
                   {{"path", path}, {"size_bytes", size_bytes}, {"kept_until_ms", until.value()}, {"reason", reason}})
                                 : printable(path) + "  "
                                       + operations::bytes_for_people(static_cast<double>(size_bytes)) + "  until "
                                       + (refill ? "its replica is in sync" : operations::utc_text(until)) + "\n  "
                                       + printable(reason) + '\n');
  }
  auto& text = arguments.is_json ? to.err : to.out;
  if (all.empty() || !arguments.frees) {
    text << (all.empty() ? "Nothing is set aside.\n"
                         : "`troupe log dump FOLDER --records` reads one, and --free deletes all.\n");
    return exit_done;
  }
  if (arguments.is_dry_run) {
    text << "Would delete " << operations::counted(all.size(), "folder") << ".\n";
    return exit_done;
  }
  to.out << std::flush;
  if (!arguments.is_confirmed && !ask_for_yes(to, "These may be the last copies. Type yes to delete them: "))
    return report(to, "nothing was changed; to go ahead without a terminal, add --yes");
  for (const auto& one : all)
    if (auto removed = fs.remove_all(one.path); !removed)
      return report(to, removed.error().message());
  text << "Deleted " << operations::counted(all.size(), "folder") << ".\n";
  return exit_done;
}

using log_action = int (*)(const log_arguments&, const streams&);

CLI::App* add_log_command(CLI::App& parent, invocation& chosen, const std::shared_ptr<log_arguments>& arguments,
                          const std::string& name, const std::string& description, const std::string& example,
                          log_action action) {
  auto* app = add_command(parent, name, description, example);
  app->add_option("DIR", arguments->directory, "The data directory of a stopped node, or several with commas")
      ->required();
  add_json_flag(*app, arguments->is_json, "Print one JSON object per line");
  app->callback([arguments, action, &chosen] {
    chosen = [arguments, action](const streams& to) { return action(*arguments, to); };
  });
  return app;
}

} // namespace

void add_log_commands(CLI::App& app, invocation& chosen) {
  auto* log = add_command(app, "log", "Inspect a stopped node's data directory, or any node's set-aside records.",
                          "  troupe log verify ./troupe-data\n");
  log->require_subcommand(1);
  auto arguments = std::make_shared<log_arguments>();
  auto* verify =
      add_log_command(*log, chosen, arguments, "verify",
                      "Verify every checksum in a data directory, and report corruption by file and position.",
                      "  troupe log verify ./troupe-data --json\n", verify_log);
  add_progress_flag(*verify, arguments->shows_progress);

  arguments = std::make_shared<log_arguments>();
  auto* dump = add_log_command(*log, chosen, arguments, "dump", "List the record batches in a data directory.",
                               "  troupe log dump ./troupe-data --records\n", dump_log);
  dump->get_option("DIR")->description(
      "A stopped node's data directories, with commas, or any node's set-aside folder");
  dump->add_option("--topic-partition", arguments->partition, "Only this partition")->type_name("TOPIC_ID-N");
  dump->add_flag("--records", arguments->with_records, "Also print the records; with --json, print only the records");
  dump->add_flag("--uncommitted", arguments->with_uncommitted,
                 "In a set-aside folder, also print aborted and unfinished transactions, and markers");
  dump->add_flag("--journal", arguments->only_journal, "Dump the journal instead of the segments");

  arguments = std::make_shared<log_arguments>();
  auto* aside = add_log_command(*log, chosen, arguments, "set-aside",
                                "List the records that a node has removed without a request, and keeps for a day.\n"
                                "The node may be running.",
                                "  troupe log set-aside ./troupe-data\n", show_set_aside);
  aside->get_option("DIR")->description("A node's data directory, or several with commas");
  aside->add_flag("--free", arguments->frees, "Delete them now");
  add_dry_run_flag(*aside, arguments->is_dry_run);
  aside->add_flag("-y,--yes", arguments->is_confirmed, "Do not ask for confirmation");
}

} // namespace troupe::command
