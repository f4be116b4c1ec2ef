#include "actors/operations/trace/record_trace.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"
#include "cli/common/offsets.hpp"
#include "runtime/base/strings.hpp"

#include <array>
#include <ostream>

namespace troupe::command {

namespace {

/// A cycle of actors would push its records off the screen.
constexpr std::size_t trace_indented_depth_max = 20;

struct trace_arguments {
  connection_arguments connection;
  bool is_json = false;
  operations::trace_request request;
  bool has_key = false;
  std::optional<std::string> time;
};

json trace_cause_json(const worker::cause_reason& reason) {
  json cause{{"kind", worker::name_of(reason.kind)}};
  if (reason.has_record())
    cause.update({{"topic", reason.record.topic},
                  {"partition", reason.record.partition},
                  {"offset", reason.record.offset},
                  {"timestamp", reason.record.timestamp_ms}});
  else if (reason.kind == worker::cause_kind::window)
    cause.update({{"start", reason.window.start_ms}, {"end", reason.window.end_ms}});
  return cause;
}

json trace_step_json(const operations::trace_step& step) {
  constexpr std::array<std::string_view, 3> roles{"cause", "start", "effect"};
  json line{{"role", roles.at(static_cast<std::size_t>(step.is))}, {"depth", step.depth}};
  if (!step.record) {
    line["note"] = step.note;
    return line;
  }
  const auto& record = *step.record;
  line.update({{"topic", record.position.topic},
               {"partition", record.position.partition},
               {"offset", record.position.offset},
               {"timestamp", record.position.timestamp_ms},
               {"repeat", record.is_repeat}});
  if (record.cause)
    line.update({{"actor", record.cause->actor},
                 {"version", record.cause->version},
                 {"cause", trace_cause_json(record.cause->reason)}});
  set_bytes(line, "key", record.key);
  set_bytes(line, "value", record.value);
  line["value_bytes"] = record.value_bytes;
  return line;
}

result<std::int64_t> read_trace_time(const streams& to, const std::string& text) {
  const auto start = read_start(to, text.starts_with('@') ? text : '@' + text);
  if (!start)
    return fail(errc::invalid_argument, "--at: " + start.error().detail);
  return std::min(start->number, INT64_MAX - 1);
}

int run_trace(const trace_arguments& arguments, const streams& to, admin_client& admin) {
  auto request = arguments.request;
  if (!request.offset && !arguments.has_key)
    return report_usage(to, {errc::invalid_argument, "name the record with --offset or --key"});
  if (arguments.time) {
    const auto time_ms = read_trace_time(to, *arguments.time);
    if (!time_ms)
      return report_usage(to, time_ms.error());
    request.time_ms = *time_ms;
  }
  const auto trace = operations::trace_record(admin, request);
  if (!trace)
    return report(to, trace.error());
  for (const auto& step : trace->steps) {
    if (arguments.is_json)
      to.out << to_line(trace_step_json(step));
    else
      to.out << (step.is == operations::trace_step::role::start ? "> " : "  ")
             << std::string(2 * std::min(step.depth, trace_indented_depth_max), ' ') << step_text(step) << '\n';
  }
  if (!trace->partly_searched.empty())
    report(to, "note: only the likely places of " + strings::join(trace->partly_searched, ", ")
                   + " were searched; a larger --search reads more");
  return exit_done;
}

} // namespace

void add_trace_command(CLI::App& app, invocation& chosen) {
  auto trace = add_listing_command(app, chosen, "trace",
                                   "Show the causes and effects of a record across the actors.\n"
                                   "Each line has a record, with the actor and the version that wrote it.",
                                   "  troupe trace priced --partition 2 --offset 977\n"
                                   "  troupe trace priced --key o-17 --at 2026-01-31T12:00:00Z\n",
                                   run_trace);
  auto& arguments = *trace.arguments;
  auto& request = arguments.request;
  trace->add_option("TOPIC", request.topic, "The topic of the record")->required();
  auto* at_offset =
      trace->add_option("--offset", request.offset, "The record's offset")->type_name("N")->check(non_negative());
  trace->add_option("-p,--partition", request.partition, "Its partition, if the topic has several")
      ->type_name("N")
      ->check(non_negative())
      ->needs(at_offset);
  auto set_key = [&arguments](const std::string& key) {
    arguments.request.key = key;
    arguments.has_key = true;
  };
  auto* with_key = trace->add_option_function<std::string>("--key", set_key, "Start from the last record with this key")
                       ->type_name("KEY")
                       ->excludes(at_offset);
  trace->add_option("--at", arguments.time, "The last one up to this time, such as 2026-01-31T12:00:00Z or @-15m")
      ->type_name("TIME")
      ->needs(with_key);
  trace
      ->add_option("--search", request.span,
                   "The offsets to read at each place where an effect is likely; 1000 by default. The search for a "
                   "key reads 100 times as many")
      ->type_name("N")
      ->check(CLI::Range(std::int64_t{1}, operations::trace_span_max));
}

} // namespace troupe::command
