// troupe consume: prints the records of a topic.
#include "actors/operations/byte_format.hpp"
#include "actors/operations/moment.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/interruption.hpp"
#include "cli/common/new_names.hpp"
#include "cli/common/progress.hpp"
#include "cli/consume/job_pool.hpp"
#include "cli/consume/queue_reader.hpp"
#include "cli/consume/record_format.hpp"
#include "cli/consume/record_reader.hpp"
#include "cli/consume/record_selection.hpp"

#include <algorithm>
#include <iostream>
#include <re2/re2.h>
#include <sysexits.h>
#include <unistd.h>

namespace troupe::command {

namespace {

constexpr int parallel_jobs_max = 256;
/// The transactions of a running actor end sooner.
constexpr std::int64_t brief_transaction_ms = 500;

struct consume_arguments {
  connection_arguments connection;
  read_options consuming;
  bool is_regex = false;
  std::optional<std::string> from;
  std::optional<std::string> until;
  bool until_end = false;
  std::uint64_t count = UINT64_MAX;
  std::optional<std::string> format;
  bool is_json = false;
  bool shows_progress = false;
  bool is_queue = false;
  std::vector<std::string> job_command;
  job_options jobs;
  bool has_retry_time = false;
  client::acknowledge_type verdict = client::acknowledge_type::accept;
  selection_arguments selecting;
};

result<read_options> to_read_options(const consume_arguments& arguments, const streams& to) {
  auto options = arguments.consuming;
  auto from = read_start(to, arguments.from.value_or("end"));
  auto until = from ? read_start(to, arguments.until.value_or("end")) : from;
  if (!until)
    return fail(std::move(until));
  options.from = *from;
  if (arguments.is_queue && !options.group)
    options.group = "console-share-consumer"; // as in Kafka's tool
  if (arguments.until)
    options.until.push_back(*until);
  if (arguments.until_end)
    options.until.push_back({admin_requests::start_point::kind::end});
  if (arguments.is_regex)
    for (const auto& pattern : std::exchange(options.topics, {})) {
      if (RE2 compiled{pattern, RE2::Quiet}; !compiled.ok())
        return fail(errc::invalid_argument, "'" + pattern + "' is not a valid regular expression: " + compiled.error());
      options.pattern += (options.pattern.empty() ? "(" : "|(") + pattern + ")";
    }
  return options;
}

result<void> add_matching_topics(admin_client& client, read_options& options) {
  auto topics = client.list_topics();
  if (!topics)
    return fail(std::move(topics));
  RE2 compiled{options.pattern, RE2::Quiet};
  for (const auto& topic : *topics)
    if (!topic.is_internal && RE2::FullMatch(topic.name, compiled))
      options.topics.push_back(topic.name);
  if (options.topics.empty() && !options.group)
    return fail(errc::not_found, "no topic's whole name matches " + options.pattern);
  return {};
}

struct record_printer {
  const consume_arguments& arguments;
  const record_format& format;
  record_selection& selection;
  std::ostream& out;
  job_pool* jobs; ///< if set, it gets each record's text instead of `out`
  std::uint64_t printed = 0;
  std::uint64_t size_bytes = 0;
  std::string text{};
  result<void> status{};

  bool wants_more() const { return out && status && printed < arguments.count; }

  std::string summary() const {
    return operations::with_commas(printed) + " records, "
           + operations::bytes_for_people(static_cast<double>(size_bytes));
  }

  /// `shown` owns the text.
  bool convert(operations::byte_format as, const shown_record& record, std::optional<std::string_view>& part,
               decoded_part& decoded, std::string& shown) {
    if (as == operations::byte_format::text || !part)
      return true;
    auto converted = operations::format_bytes(as, *part);
    if (!converted) {
      status = fail(errc::wrong_format, "offset " + std::to_string(record.offset.value()) + " of "
                                            + std::string{record.topic} + '-' + std::to_string(record.partition.value())
                                            + ": " + operations::counted(part->size(), "byte")
                                            + " are not an integer of that size; try hex");
      return false;
    }
    decoded = {arguments.is_json ? "" : *converted};
    if (arguments.is_json)
      part = shown = std::move(*converted);
    return true;
  }

  /// False: the record has not been handled, and `status` says why.
  bool print(const client::record_batch& batch, const client::received_record& record) {
    shown_record shown{batch.topic(), batch.partition(), record.offset,   record.timestamp,
                       record.key,    record.value,      record.headers()};
    text.clear();
    auto is_selected = selection.take(record, shown);
    if (!is_selected)
      status = std::unexpected{is_selected.error()};
    if (!is_selected.value_or(false))
      return is_selected.has_value();
    std::array<std::string, 2> converted;
    if (!convert(arguments.selecting.key_format, shown, shown.key, shown.decoded_key, converted[0])
        || !convert(arguments.selecting.value_format, shown, shown.value, shown.decoded_value, converted[1]))
      return false;
    if (arguments.is_json)
      append_json(shown, text);
    else
      format.append(shown, text);
    if (!jobs)
      out << text;
    ++printed;
    return true;
  }

  std::size_t operator()(const std::vector<client::acquired_record>& records) {
    std::size_t count = 0;
    for (; count < records.size() && wants_more() && print(records[count].batch, *records[count].record); ++count) {
      size_bytes += text.size();
      if (jobs)
        jobs->add(records[count], text);
    }
    return out.flush() ? count : 0;
  }

  offset operator()(const client::record_batch& batch, offset end) {
    auto next = batch.next_offset();
    for (const auto& record : batch) {
      if (record.offset >= end || !wants_more() || !print(batch, record)) {
        next = record.offset;
        break;
      }
    }
    size_bytes += batch.size_bytes();
    return out.flush() ? next : batch.first_offset();
  }
};

int report_output(const streams& to, const record_printer& printer) {
  if (!printer.status)
    return report(to, printer.status.error().detail);
  return to.out ? exit_done : report(to, "cannot write to standard output");
}

int report_queue(const streams& to, const record_printer& printer, const result<queue_end>& end) {
  if (!end)
    return report(to, end.error());
  if (const auto code = report_output(to, printer); code != exit_done || *end == queue_end::normal)
    return code;
  report(to, "no job was finished, and jobs are left in the queue; run the command again once their cause is fixed");
  return EX_TEMPFAIL;
}

/// A declared group has configs before it has its first member.
bool is_configured_group(const admin_client& client, const std::string& group) {
  admin_client impatient{client.access(), {.timeout_ms = hint_timeout_ms, .bootstrap_wait_ms = 0}};
  const auto configs = impatient.describe_configs({admin_client::resource_type::group, group});
  const auto is_own = [](const auto& one) { return one.source == admin_client::config_source::group; };
  return configs && std::ranges::any_of(*configs, is_own);
}

void report_start(const streams& to, const admin_client& client, const consume_arguments& arguments,
                  const read_options& options) {
  if (arguments.is_queue && arguments.consuming.group && is_configured_group(client, *arguments.consuming.group))
    return;
  if (const auto& group = arguments.consuming.group)
    report_new_group(to, client, *group, "it has no offsets to resume from");
  else if (arguments.is_queue)
    report(to, "no --group: joining the share group '" + *options.group + "', which resumes where it was");
}

/// The first offset of the oldest open transaction in each partition that has one, as far as that can be read.
std::set<std::pair<client::named_partition, offset>> open_transactions(admin_client& admin,
                                                                       const read_options& options) {
  std::set<std::pair<client::named_partition, offset>> found;
  for (const auto& name : options.topics) {
    const auto topic = select_partitions(admin, name, options.partitions);
    if (!topic)
      continue;
    const auto ends = admin.list_offsets(*topic, admin_client::latest);
    const auto stable_ends = ends ? admin.list_offsets(*topic, admin_client::latest, true) : ends;
    for (const auto& [partition, stable_end] : stable_ends.value_or(admin_client::partition_offsets{}))
      if (ends->contains(partition) && stable_end < ends->at(partition))
        found.insert({{name, partition}, stable_end});
  }
  return found;
}

/// --until-end stops at an open transaction, although committed records may follow it.
void report_open_transactions(const streams& to, const admin_client& client, const read_options& options) {
  admin_client impatient{client.access(), {.timeout_ms = hint_timeout_ms, .bootstrap_wait_ms = 0}};
  const auto open = open_transactions(impatient, options);
  if (open.empty())
    return;
  operations::sleep_ms(brief_transaction_ms);
  for (const auto& one : open_transactions(impatient, options))
    if (open.contains(one))
      report(to, "an open transaction holds back the records of " + one.first.to_string() + " from offset "
                     + std::to_string(one.second.value()) + " on; see `troupe transaction list --topic "
                     + one.first.topic + "`");
}

int run_consume(const consume_arguments& arguments, const streams& to, session& connected) {
  auto& client = connected.admin();
  auto options = to_read_options(arguments, to);
  auto format = record_format::parse(arguments.format.value_or(arguments.job_command.empty() ? "%s\\n" : "%s"));
  if (!options || !format)
    return report_usage(to, options ? format.error() : options.error());
  if (auto matched = arguments.is_regex ? add_matching_topics(client, *options) : result<void>{}; !matched)
    return report(to, matched.error());
  auto warn = [&](const std::string& warning) { report(to, warning); };
  std::unique_ptr<job_pool> jobs;
  auto job_settings = arguments.jobs;
  job_settings.must_end = arguments.until_end && !arguments.has_retry_time;
  if (!arguments.job_command.empty())
    jobs = std::make_unique<job_pool>(arguments.job_command, job_settings);
  else if (&to.out == &std::cout && ::isatty(STDOUT_FILENO) == 1)
    format->escape_controls();
  if (jobs && !jobs->status())
    return report(to, jobs->status().error());
  auto selection = record_selection::open(arguments.selecting, connected, warn);
  if (!selection)
    return report(to, selection.error());
  report_start(to, client, arguments, *options);
  std::optional<interruption> interrupted; // a member commits and leaves before it exits
  if (options->group)
    interrupted.emplace();
  if (arguments.is_queue) // a member that dies of a closed pipe would stay in its group
    ::signal(SIGPIPE, SIG_IGN);
  record_printer printer{arguments, *format, *selection, to.out, jobs.get()};
  progress shown{to.err, arguments.shows_progress};
  auto report_held_records = [&] {
    const auto is_cut_short = !printer.wants_more() || (interrupted && interrupted->has_come());
    if (arguments.until_end && options->is_read_committed && !is_cut_short)
      report_open_transactions(to, client, *options);
  };
  if (arguments.is_queue) {
    auto wanted = [&] {
      shown.show([&] { return printer.summary(); });
      if (jobs && interrupted->has_come())
        jobs->schedule().enter(job_schedule::phase::stopping);
      return printer.wants_more() && !interrupted->has_come() ? arguments.count - printer.printed : 0;
    };
    const auto end = read_queue(client, {*options, arguments.from.has_value(), arguments.verdict, wanted,
                                         std::ref(printer), warn, jobs.get(), job_settings.parallel > 1});
    if (end)
      report_held_records();
    return report_queue(to, printer, end);
  }
  record_reader reader{client, *options, std::ref(printer), warn};
  result<void> login;
  while (login && reader.has_more() && printer.wants_more() && !(interrupted && interrupted->has_come())) {
    reader.poll();
    login = connected.check_login();
    shown.show([&] { return printer.summary(); });
  }
  if (auto closed = login ? reader.close() : login; !closed)
    return report(to, closed.error());
  selection->report_missing_fields();
  report_held_records();
  if (printer.printed == 0 && !options->until.empty() && !options->group
      && options->from.where == admin_requests::start_point::kind::end)
    report(to,
           "nothing to print: reading began at the end of each partition; use --from beginning for existing records");
  return report_output(to, printer);
}

void add_range_options(CLI::App& consume, consume_arguments& arguments) {
  static const std::map<std::string, bool> isolation_levels{{"read_committed", true}, {"read_uncommitted", false}};
  auto* from = consume
                   .add_option("-o,--from,--offset", arguments.from,
                               "beginning, end, an offset, -N for the last N of each partition (written --from=-N), or "
                               "a time: @-15m, @MILLISECONDS, @2026-01-31T12:00:00Z [end; with --exec, beginning]")
                   ->type_name("WHERE");
  consume
      .add_flag_callback(
          "--from-beginning", [&arguments] { arguments.from = "beginning"; }, "The same as --from beginning")
      ->excludes(from);
  consume.add_option("--until", arguments.until, "Stop before this position in each partition; written like --from")
      ->type_name("WHERE");
  consume.add_flag("-e,--until-end", arguments.until_end, "Stop at the current end offset of each partition");
  consume.add_option("-c,-n,--count,--max-messages,--num", arguments.count, "Stop after this many records")
      ->check(non_negative())
      ->type_name("N");
  auto respell = [](std::string word) {
    std::ranges::replace(word, '-', '_');
    word = CLI::detail::to_lower(word);
    return isolation_levels.contains("read_" + word) ? "read_" + word : word;
  };
  add_choice(consume, "--isolation,--isolation-level", arguments.consuming.is_read_committed, isolation_levels,
             "read_committed skips aborted transactions and stops before open ones [read_committed]")
      ->transform(respell)
      ->type_name("LEVEL");
}

void add_queue_options(CLI::App& consume, consume_arguments& arguments) {
  using type = client::acknowledge_type;
  static const std::map<std::string, type> verdicts{
      {"accept", type::accept}, {"release", type::release}, {"reject", type::reject}};
  auto* queue =
      consume.add_flag("--queue", arguments.is_queue,
                       "Make --group a share group, in which each record goes to one member [console-share-consumer]");
  for (const auto* other : {"--partition", "--until", "--isolation", "--filter", "--where"})
    queue->excludes(other);
  add_choice(consume, "--acknowledge", arguments.verdict, verdicts, "What to do with each printed record [accept]")
      ->needs(queue)
      ->type_name("TYPE");
  // with_conventions() turns each word after "--" into --exec=:WORD, because the parser would take it for a topic.
  auto add_word = [&arguments](const std::string& word) {
    if (!word.starts_with(':'))
      throw CLI::ValidationError("write the command at the end, as in `--exec -- ./job.sh`");
    arguments.job_command.push_back(word.substr(1));
  };
  auto* exec = consume.add_flag("--exec")
                   ->description("Run the command after -- for each record, with the value or --format as its input. "
                                 "Exit status 0 accepts the record, 65 rejects it, and any other retries it. "
                                 "With --until-end, troupe exits with 75 if it finishes no job and leaves some")
                   ->take_all()
                   ->each(add_word)
                   ->needs(queue)
                   ->excludes("--acknowledge");
  consume.add_option("--parallel", arguments.jobs.parallel, "Run up to this many commands at a time [1]")
      ->check(CLI::Range(1, parallel_jobs_max).description(""))
      ->needs(exec)
      ->type_name("N");
  auto set_rate = [&arguments](double rate) {
    if (!(rate >= 1e-5 && rate <= 1e6))
      throw CLI::ValidationError("--rate", "must be a number from 0.00001 to 1000000");
    arguments.jobs.rate_per_s = rate;
  };
  consume
      .add_option_function<double>("--rate", set_rate, "Start at most this many commands per second, such as 20 or 0.5")
      ->needs(exec)
      ->type_name("N");
  add_duration(consume, "--job-timeout", arguments.jobs.timeout_ms,
               "Stop a command after this time, as a failure; 0 is no limit")
      ->needs(exec);
  add_duration(consume, "--retry-for", arguments.jobs.retry_for_ms,
               "Retry a job until its pauses add up to this, unless the group sets max_attempts; with 0, up to the "
               "delivery limit")
      ->each([&arguments](const std::string&) { arguments.has_retry_time = true; })
      ->needs(exec);
}

} // namespace

void add_consume_command(CLI::App& app, invocation& chosen) {
  auto consume =
      add_client_command(app, chosen, "consume",
                         "Print the records of topics, starting at their end or at --from. Runs until it has printed\n"
                         "--count records, reaches the end (--until-end) or is interrupted.",
                         "  troupe consume orders --from beginning --until-end --format '%p %o %k=%s\\n'\n"
                         "  troupe consume jobs --queue --group workers --parallel 4 --exec -- ./job.sh\n",
                         run_consume);
  const auto& arguments = consume.arguments;
  consume->add_option("TOPIC", arguments->consuming.topics, "Names of topics")->required();
  consume->add_flag("-r,--regex", arguments->is_regex, "Each TOPIC is a regular expression that matches whole names");
  auto* group = consume
                    ->add_option("-g,--group", arguments->consuming.group,
                                 "Join this consumer group and resume from its committed offsets; --from applies only "
                                 "to partitions without one")
                    ->type_name("NAME");
  add_partition_filter(*consume.app, arguments->consuming.partitions)->excludes(group);
  add_range_options(*consume.app, *arguments);
  arguments->selecting.add_to(*consume.app);
  add_queue_options(*consume.app, *arguments);
  consume
      ->add_option("-f,--format", arguments->format,
                   "%t topic, %p partition, %o offset, %T timestamp, %k key, %K its size, %s value, %S its "
                   "size, %h headers, "
                   "%% a percent sign; \\n \\t \\r \\0 \\\\ \\xHH ['%s\\n']")
      ->type_name("TEXT");
  for (auto [noun, format] :
       {std::pair{"key", &arguments->selecting.key_format}, {"value", &arguments->selecting.value_format}})
    add_choice(*consume.app, "--" + std::string{noun} + "-format", *format, operations::byte_formats_by_name(),
               "Print it as text, hex, base64, int16, int32 or int64 [text]")
        ->type_name("FORMAT");
  add_json_flag(*consume.app, arguments->is_json, "Print each record as one JSON object per line");
  add_duration(*consume.app, "--give-up", arguments->consuming.give_up_ms,
               "Fail if no broker responds within this time");
  add_progress_flag(*consume.app, arguments->shows_progress);
}

} // namespace troupe::command
