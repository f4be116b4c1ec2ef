#include "cli/try/try_command.hpp"

#include "actors/builtin/builtin_actors.hpp"
#include "actors/builtin/file_source.hpp"
#include "actors/builtin/lua/lua_actor.hpp"
#include "cli/common/json.hpp"
#include "cli/config/cluster_file.hpp"
#include "cli/consume/record_format.hpp"
#include "cli/produce/input_format.hpp"
#include "cli/program.hpp"
#include "cli/topology/file_arguments.hpp"
#include "cli/topology/own_types.hpp"
#include "cli/try/local_topology.hpp"
#include "cli/try/sample_file.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <ranges>

#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

namespace troupe::command {

namespace {

/// The clock of a JSON sample whose first record has no timestamp: 2026-01-01T00:00:00Z.
constexpr std::int64_t default_sample_time_ms = 1'767'225'600'000;

struct try_arguments {
  std::string file;
  config::topology_request request;
  std::vector<std::string> samples;
  std::string topic;
  std::vector<std::string> tables; ///< each as TOPIC=FILE
  input_format format;
  std::int64_t limit = 10'000;
  bool is_json = false;
  bool prints_timestamps = false;
};

/// Where the sample enters the topology.
struct sample_target {
  std::vector<std::string> topics;
  const actor_definition* source = nullptr; ///< the file_source whose files the sample replaces
};

struct sample_record {
  client::new_record record;
  std::string place;
  std::string topic{};
  std::string asked_actor{};
};

application types_to_try(const config::topology& file, const std::shared_ptr<builtin::lua::trial_settings>& scripts) {
  application builtin_types;
  add_trial_actors(builtin_types, file.nodes.front(), scripts);
  application chosen;
  for (const auto& [name, type] : builtin_types.types())
    if (!program_types().types().contains(name))
      chosen.add(name, type);
  for (const auto& [name, type] : program_types().types())
    chosen.add(name, type);
  return chosen;
}

result<sample_target> find_sample_target(const std::vector<actor_definition>& actors, const application& types,
                                         const std::string& topic) {
  std::set<std::string> inputs;
  std::set<std::string> written;
  std::vector<sample_target> targets;
  for (const auto& actor : actors) {
    std::ranges::copy_if(actor.outputs, std::inserter(written, written.end()),
                         [&](const auto& output) { return std::ranges::count(actor.inputs, output) == 0; });
    written.insert(actor.dead_letter_topic);
    if (types.types().contains(actor.type))
      inputs.insert(actor.inputs.begin(), actor.inputs.end());
    if (!builtin_traits(actor).value_or(handler_traits{}).reads_files)
      continue;
    inputs.insert(actor.outputs.begin(), actor.outputs.end());
    if (topic.empty() || std::ranges::count(actor.outputs, topic) > 0)
      targets.push_back({actor.outputs, &actor});
  }
  for (const auto& input : inputs)
    if (topic.empty() ? !written.contains(input) : input == topic)
      targets.push_back({{input}});
  if (inputs.empty())
    return fail(errc::invalid_argument, "the topology has no actor to try; the types that can be tried are "
                                            + strings::join(std::views::keys(types.types()), ", ")
                                            + " and file_source");
  auto is_another = [&](const sample_target& one) { return one.topics != targets.front().topics; };
  if (targets.empty() || (topic.empty() && std::ranges::any_of(targets, is_another)))
    return fail(errc::invalid_argument,
                "choose the topic that gets the sample with --topic: " + strings::join(inputs, ", "));
  return targets.front();
}

/// `warned` has the warnings that were printed before.
sample_record parse_sample_record(const input_format& format, const std::string& text, const std::string& place,
                                  std::set<std::string>& warned, const streams& to) {
  std::vector<std::string> warnings;
  auto record = format.parse(text, &warnings);
  if (!record)
    throw std::runtime_error{place + ": " + record.error().detail};
  sample_record parsed{std::move(*record), place};
  if (format.kind != input_kind::json_lines)
    return parsed;
  for (const auto object = json::parse(text); const auto& [written, field] : object.items())
    if (const auto name = strings::lower(written); name == "topic" && field.is_string())
      parsed.topic = field.get<std::string>();
    else if (name == "ask" && (!field.is_string() || (parsed.asked_actor = field.get<std::string>()).empty()))
      throw std::runtime_error{place + ": \"ask\" must be the name of an actor"};
  for (const auto& warning : warnings)
    if (strings::lower(warning).find("\"ask\"") == std::string::npos && warned.insert(warning).second)
      report(to, std::string{place}.append(": ").append(warning));
  return parsed;
}

/// `log_source` is the file_source whose files it replaces, or null.
void read_sample_records(const try_arguments& arguments, const std::string& path, const actor_definition* log_source,
                         std::vector<sample_record>& into, const streams& to) {
  const auto is_log =
      log_source && arguments.format.kind == input_kind::lines && arguments.format.key_separator.empty();
  const auto source = is_log ? builtin::file_source_options::of(log_source->options) : builtin::file_source_options{};
  const auto key = source.key.value_or(path == "-" ? "stdin" : std::filesystem::path{path}.filename().string());
  std::int64_t count = 0;
  std::set<std::string> warned;
  read_sample(path, source.starts_record, [&](const auto& text, const auto& place, const auto& csv_header) {
    if (arguments.format.is_filler(text))
      return true;
    if (++count > arguments.limit) {
      report(to, "stopped before " + place + "; raise --limit to read more records");
      return false;
    }
    into.push_back(parse_sample_record(arguments.format, text, place, warned, to));
    if (is_log && !key.empty())
      into.back().record.key = bytes::copy_of(key);
    if (is_log && !csv_header.empty())
      into.back().record.headers.push_back({std::string{builtin::csv_header_name}, bytes::copy_of(csv_header)});
    return true;
  });
}

void write_table(const try_arguments& arguments, const std::string& table,
                 const std::vector<actor_definition>& definitions, local_topology& actors, const streams& to) {
  const auto topic = table.substr(0, table.find('='));
  if (topic == table
      || std::ranges::none_of(definitions, [&](const auto& one) { return std::ranges::count(one.tables, topic) > 0; }))
    throw std::invalid_argument{"--table takes TOPIC=FILE, with a topic from the `tables` of an actor"};
  if (arguments.format.kind == input_kind::lines && arguments.format.key_separator.empty())
    throw std::invalid_argument{"the rows of --table need keys: add --key-separator or --input-format json"};
  std::vector<sample_record> rows;
  read_sample_records(arguments, table.substr(topic.size() + 1), nullptr, rows, to);
  for (auto& row : rows)
    actors.write(topic, std::move(row.record), row.place);
}

/// A record goes to its own topic if an actor reads that, and otherwise to `target`. Error: that of `target`.
result<void> write_sample(const try_arguments& arguments, const std::vector<sample_record>& sample,
                          const result<sample_target>& target, local_topology& actors, const streams& to) {
  std::set<std::string> redirected;
  for (const auto& [record, place, own_topic, asked_actor] : sample) {
    actors.advance_to(record.timestamp.value(), place);
    if (!asked_actor.empty()) {
      actors.ask(asked_actor, record, place);
    } else if (arguments.topic.empty() && actors.has_reader(own_topic)) {
      actors.write(own_topic, record, place);
    } else if (!target) {
      return fail(errc::invalid_argument, place + " names no topic that an actor reads; " + target.error().detail);
    } else {
      if (arguments.topic.empty() && !own_topic.empty() && redirected.insert(own_topic).second)
        report(to, "no actor reads topic " + printable(own_topic) + ", so its records go to "
                       + strings::join(target->topics, ", "));
      for (const auto& topic : target->topics)
        actors.write(topic, record, place);
    }
  }
  return {};
}

std::string tried_entry_line(json line, const local_topology::entry& entry) {
  set_bytes(line, "key", entry.key);
  set_bytes(line, "value", entry.value);
  return to_line(line);
}

void print_tried_entries(const std::string& kind, const std::string& name,
                         const std::vector<local_topology::entry>& entries, const try_arguments& arguments,
                         std::ostream& out) {
  if (!arguments.is_json)
    out << kind << ' ' << name << " (" << entries.size() << ")\n";
  for (const auto& entry : entries) {
    const auto has_timestamp = arguments.prints_timestamps && entry.timestamp;
    if (arguments.is_json) {
      json line{{kind, name}};
      if (has_timestamp)
        line["timestamp"] = *entry.timestamp;
      out << tried_entry_line(std::move(line), entry);
      continue;
    }
    out << "  ";
    if (has_timestamp)
      out << *entry.timestamp << "  ";
    if (entry.key)
      out << printable(*entry.key) << "  ";
    out << printable(entry.value.value_or("(null)")) << '\n';
  }
}

/// An ask that has failed is among the failures instead.
void print_tried_replies(std::vector<local_topology::asked> asks, bool is_json, std::ostream& out) {
  std::erase_if(asks, [](const auto& one) { return one.has_failed; });
  if (!is_json && !asks.empty())
    out << "replies (" << asks.size() << ")\n";
  for (const auto& one : asks)
    if (is_json)
      out << tried_entry_line({{"reply", one.actor}, {"at", one.origin}}, one.reply);
    else
      out << "  " << printable(one.origin) << ": actor " << one.actor << ": " << printable(one.reply.key.value_or(""))
          << "  " << printable(one.reply.value.value_or("(no reply)")) << '\n';
}

void print_tried_failures(const std::vector<local_topology::failure>& failures, bool is_json, std::ostream& out) {
  if (!is_json)
    out << "failures (" << failures.size() << ")\n";
  for (const auto& one : failures)
    if (is_json)
      out << tried_entry_line({{"actor", one.actor}, {"at", one.origin}, {"error", one.error}}, one.record);
    else
      out << "  " << printable(one.origin) << ": actor " << one.actor << ": " << printable(one.error) << '\n';
}

int print_trial(const config::topology& file, const local_topology& actors, const try_arguments& arguments,
                const streams& to) {
  const auto is_json = arguments.is_json;
  std::set<std::string> printed;
  auto print_topic = [&](const std::string& name) {
    if (actors.topics().contains(name) && printed.insert(name).second)
      print_tried_entries("topic", name, actors.topics().at(name), arguments, to.out);
  };
  for (const auto& topic : file.topics) // in the order of the file
    print_topic(topic.name);
  for (const auto& [name, records] : actors.topics())
    print_topic(name);
  for (const auto& [name, entries] : actors.states())
    print_tried_entries("state", name, entries, arguments, to.out);
  print_tried_replies(actors.asks(), is_json, to.out);
  print_tried_failures(actors.failures(), is_json, to.out);
  for (const auto& one : actors.failures())
    if (one.stops_actor)
      return report(to, "actor " + one.actor + " has no dead_letter_topic, so in a cluster it would not get past "
                            + one.origin);
  return exit_done;
}

local_topology::clock_times clock_times_of(const try_arguments& arguments, const std::vector<sample_record>& sample) {
  const auto real_ms = system_clock{}.wall().value();
  if (arguments.format.kind != input_kind::json_lines) // a time in a log is read relative to its record's
    return {real_ms, real_ms};
  const auto first = sample.empty() ? no_timestamp : sample.front().record.timestamp;
  return {first == no_timestamp ? default_sample_time_ms : first.value(), real_ms};
}

std::string why_skipped(const actor_definition& actor, const application& types) {
  if (types.types().contains(actor.type))
    return "it has no inputs, and the sample takes the place of what it sends";
  if (builtin_traits(actor))
    return "the type " + actor.type + " may use files or the network";
  return "this program lacks the type " + actor.type + "; run `try` with the program that has it";
}

int try_topology(const try_arguments& arguments, const streams& to) try {
  const auto file = load_cluster_file(arguments.file, arguments.request);
  if (!file) {
    report(to, file.error());
    return exit_usage;
  }
  report_warnings(to, *file);
  const auto scripts = std::make_shared<builtin::lua::trial_settings>();
  const auto types = types_to_try(*file, scripts);
  std::vector<actor_definition> definitions;
  for (const auto& actor : file->actors) {
    definitions.push_back(actor.definition);
    if (const auto found = deferred_mistakes(*file, actor);
        !found.empty() && types.types().contains(actor.definition.type)) {
      report(to, found);
      return exit_usage;
    }
  }
  const auto target = find_sample_target(definitions, types, arguments.topic);
  if (!target && (arguments.format.kind != input_kind::json_lines || !arguments.topic.empty()))
    return report_usage(to, target.error());
  const auto* source = target ? target->source : nullptr;
  for (const auto& actor : definitions)
    if (!local_topology::runs(actor, types) && &actor != source)
      report(to, "skipping actor " + actor.name + ", because " + why_skipped(actor, types));
  if (arguments.samples.empty() && ::isatty(STDIN_FILENO) != 0)
    report(to, "reading the sample from the terminal; end it with Ctrl-D");
  // What the actors log must not mix with the records.
  spdlog::set_default_logger(std::make_shared<spdlog::logger>("", std::make_shared<spdlog::sinks::stderr_sink_mt>()));
  spdlog::set_pattern("troupe: %l: %v");
  std::vector<sample_record> sample;
  for (const auto& path : arguments.samples.empty() ? std::vector<std::string>{"-"} : arguments.samples)
    read_sample_records(arguments, path, source, sample, to);
  local_topology actors{definitions, types, clock_times_of(arguments, sample), *scripts};
  for (const auto& table : arguments.tables)
    write_table(arguments, table, definitions, actors, to);
  if (const auto written = write_sample(arguments, sample, target, actors, to); !written)
    return report_usage(to, written.error());
  actors.finish();
  return print_trial(*file, actors, arguments, to);
} catch (const std::exception& thrown) {
  return report(to, thrown.what());
}

} // namespace

void add_try_command(CLI::App& app, invocation& chosen) {
  static const std::map<std::string, input_kind> formats{{"lines", input_kind::lines},
                                                         {"json", input_kind::json_lines}};
  auto* command =
      add_command(app, "try",
                  "Run the actors of a topology file on a sample, in one process without a cluster.\n"
                  "Prints what reaches each topic, each reply and each failure. Built-in actors call no service and\n"
                  "write no file. The types of your own program run as they are, except for their tasks.",
                  "  troupe try logs.toml access.log\n  tail -n 100 app.log | troupe try logs.toml --topic lines\n");
  auto arguments = std::make_shared<try_arguments>();
  arguments->request.for_running_cluster = true;
  command->add_option("FILE", arguments->file, "TOML topology file")->required();
  command->add_option("SAMPLE", arguments->samples, "Text or gzip files; by default standard input");
  add_overlay_option(*command, arguments->request);
  command->add_option("--topic", arguments->topic, "The topic that gets the sample, if the topology has several inputs")
      ->type_name("TOPIC");
  command->add_option("--table", arguments->tables, "Rows of a table, in the format of the sample; may be repeated")
      ->allow_extra_args(false)
      ->type_name("TOPIC=FILE");
  auto* format = add_choice(*command, "--input-format", arguments->format.kind, formats,
                            "lines, or json as `consume --json` prints it [lines]")
                     ->type_name("FORMAT");
  command
      ->add_option("-k,--key-separator", arguments->format.key_separator,
                   "Separator between the key and the value in each line")
      ->transform([](const std::string& text) { return unescape(text); })
      ->type_name("TEXT")
      ->excludes(format);
  command->add_option("--limit", arguments->limit, "At most this many records of each sample (default 10000)")
      ->check(CLI::Range(1, 10'000'000).description(""))
      ->type_name("N");
  command->add_flag("--timestamps", arguments->prints_timestamps, "Also print the timestamp of each record");
  add_json_flag(*command, arguments->is_json, "Print one JSON object per record, state entry, reply and failure");
  command->callback(
      [arguments, &chosen] { chosen = [arguments](const streams& to) { return try_topology(*arguments, to); }; });
}

} // namespace troupe::command
