// kafka-console-producer and kafka-console-consumer
#include "actors/operations/moment.hpp"
#include "cli/command_line.hpp"
#include "cli/common/interruption.hpp"
#include "cli/common/offsets.hpp"
#include "cli/consume/record_reader.hpp"
#include "cli/kafka_tools/kafka_tools.hpp"
#include "config/text/text.hpp"
#include "runtime/base/strings.hpp"

#include <sstream>

namespace troupe::command {

namespace {

using tool_properties = std::map<std::string, std::string>;

bool is_property_on(const tool_properties& all, const std::string& name) {
  return all.contains(name) && strings::lower(all.at(name)) == "true";
}

std::string console_line(const tool_properties& format, partition_id partition, const client::received_record& record) {
  std::vector<std::string> fields;
  auto add = [&](const char* property, std::string_view field) {
    if (is_property_on(format, property))
      fields.emplace_back(field);
  };
  const auto headers = strings::join(record.headers(), ",", [](const auto& one) {
    return std::string{one.key}.append(":").append(one.value.value_or("null"));
  });
  add("print.timestamp", "CreateTime:" + std::to_string(record.timestamp.value()));
  add("print.partition", "Partition:" + std::to_string(partition.value()));
  add("print.offset", "Offset:" + std::to_string(record.offset.value()));
  add("print.headers", headers.empty() ? "NO_HEADERS" : headers);
  add("print.key", record.key.value_or("null"));
  add("print.value", record.value.value_or("null"));
  return strings::join(fields, format.at("key.separator")) + '\n';
}

read_options console_read_options(const tool_call& call) {
  const auto from = operations::parse_start(call.text("--offset", call.has("--from-beginning") ? "beginning" : "end"));
  const auto isolation = call.text("--isolation-level", "read_uncommitted");
  if (!from || !config::matches_any("read_committed read_uncommitted", isolation))
    throw std::invalid_argument{from ? "--isolation-level is read_committed or read_uncommitted" : from.error().detail};
  if (call.has("--group") && call.has("--partition"))
    throw std::invalid_argument{"--group and --partition cannot be specified together"};
  read_options options;
  options.topics = {call.text("--topic")};
  options.from = *from;
  options.is_read_committed = isolation == "read_committed";
  if (call.has("--group"))
    options.group = call.text("--group");
  if (call.has("--partition"))
    options.partitions.emplace_back(static_cast<std::int32_t>(call.number("--partition", 0)));
  return options;
}

} // namespace

result<void> run_console_producer(const tool_call& call, session& connected, const streams& to) {
  auto properties = call.pairs("--*property", "parse.key key.separator");
  properties.emplace("key.separator", "\t");
  const auto acks = call.text("--request-required-acks", "-1");
  std::vector<std::string> words{
      "produce", call.text("--topic"),        "--server",      strings::join(connected.servers(), ","), "--wait=60s",
      "--acks",  acks == "-1" ? "all" : acks, "--compression", call.text("--compression-codec", "none")};
  if (is_property_on(properties, "parse.key"))
    words.push_back("--key-separator=" + properties.at("key.separator"));
  if (!connected.properties_file().empty())
    words.push_back("--command-config=" + connected.properties_file());
  std::ostringstream summary;
  if (run_command_line(words, {summary, to.err}) != exit_done)
    return fail(errc::io_error, "not all records were written");
  return {};
}

result<void> run_console_consumer(const tool_call& call, session& connected, const streams& to) {
  auto format = call.pairs(
      "--*property", "print.timestamp print.partition print.offset print.headers print.key print.value key.separator");
  format.insert({{"key.separator", "\t"}, {"print.value", "true"}});
  const auto options = console_read_options(call);
  const auto most = call.number("--max-messages", -1);
  const auto idle_ms = call.number("--timeout-ms", -1);
  if (auto topic = connected.admin().await_topic(options.topics.front(), true); !topic)
    return fail(std::move(topic));
  std::int64_t printed = 0;
  auto printed_at_ms = operations::monotonic_ms();
  auto print = [&](const client::record_batch& batch, offset /*end*/) {
    printed_at_ms = operations::monotonic_ms();
    for (const auto& record : batch) {
      if (printed == most || !(to.out << console_line(format, batch.partition(), record)).flush())
        return record.offset;
      ++printed;
    }
    return batch.next_offset();
  };
  const interruption interrupted;
  record_reader reader{connected.admin(), options, print, [&](const std::string& warning) { report(to, warning); }};
  while (reader.has_more() && printed != most && to.out && !interrupted.has_come()
         && (idle_ms < 0 || operations::monotonic_ms() - printed_at_ms < idle_ms))
    reader.poll();
  to.err << "Processed a total of " << printed << " messages\n";
  return reader.close();
}

} // namespace troupe::command
