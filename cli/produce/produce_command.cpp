// troupe produce: lines of standard input become records.
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"
#include "cli/common/new_names.hpp"
#include "cli/common/progress.hpp"
#include "cli/consume/record_format.hpp"
#include "cli/produce/input_format.hpp"
#include "cli/produce/line_input.hpp"
#include "cli/produce/record_encoder.hpp"
#include "cli/produce/record_writer.hpp"
#include "cli/schema/registry_access.hpp"
#include "runtime/record/partitioner.hpp"
#include "runtime/schema/framing.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>

#include <cstdio>
#include <cstring>
#include <unistd.h>

namespace troupe::command {

namespace {

/// Failures, and warnings, that are reported one by one.
constexpr std::uint64_t lines_named_max = 20;
/// Partitions that the summary for people lists one by one.
constexpr std::size_t partitions_listed_max = 20;
/// Without a delivery for so long, the cluster is asked whether a broker is sick.
constexpr std::int64_t stalled_after_ms = 3'000;
constexpr std::int64_t sickness_query_timeout_ms = 1'000;

struct produce_arguments {
  connection_arguments connection;
  write_options producing;
  input_format format;
  encoding_arguments encoding;
  std::vector<std::string> files;
  std::optional<std::int32_t> partition;
  std::optional<std::string> key;
  std::vector<std::string> headers;
  bool shows_records = false;
  bool is_json = false;
  bool shows_progress = false;
};

struct partition_total {
  std::uint64_t records = 0;
  std::int64_t first_offset = -1;
  std::int64_t last_offset = -1;
};

bool is_led(const admin_client::partition_info& partition) { return partition.leader >= 0; }
bool has_all_leaders(const topic_info& topic) { return std::ranges::all_of(topic.partitions, is_led); }

/// Whether no record can have a key or a partition, so that any partition will do.
bool is_keyless(const produce_arguments& arguments) {
  return !arguments.partition && !arguments.key && arguments.format.key_separator.empty()
         && arguments.format.kind != input_kind::json_lines;
}

/// Waits for the leaders that the records need.
result<topic_info> await_target(const produce_arguments& arguments, const streams& to, admin_client& admin) {
  const auto& name = arguments.producing.topic;
  if (is_keyless(arguments)) {
    // A new topic gets its leaders within this time, and so does a partition in an ordinary failover.
    admin_client impatient{admin.access(), {.timeout_ms = hint_timeout_ms}};
    auto topic = admin.describe_topic(name);
    if (topic && !has_all_leaders(*topic) && std::ranges::any_of(topic->partitions, is_led)) {
      if (auto complete = impatient.await_topic(name))
        return complete;
      report(to, "warning: topic '" + name + "' has partitions without a leader; the records go to the others");
      return topic;
    }
    if (!topic && (topic.error() == errc::io_error || topic.error() == errc::timed_out)) // retried already
      return topic;
  }
  return await_or_create_topic(to, admin, name, arguments.partition);
}

/// A record's id is its line number, counted across all files.
class produce_run {
public:
  produce_run(const produce_arguments& arguments, const streams& to, session& connected, const topic_info& topic,
              record_encoder encoder)
      : arguments_(arguments), encoder_(std::move(encoder)), to_(to), session_(connected),
        progress_(to.err, arguments.shows_progress),
        writer_(connected.admin().access(), arguments.producing, [this](auto& done, auto) { take_delivery(done); }),
        keyless_(static_cast<std::int32_t>(topic.partitions.size())), has_all_leaders_(has_all_leaders(topic)) {
    for (std::string_view header : arguments.headers) {
      auto equals = header.find('=');
      headers_.push_back({std::string{header.substr(0, equals)}, bytes::copy_of(header.substr(equals + 1))});
    }
  }

  int run();

private:
  result<void> send_file(const std::string& path);
  result<void> poll(std::chrono::microseconds wait);
  void name_sick_brokers();
  void add_line(std::string_view line);
  void warn_of_plain_text(const client::new_record& record);
  partition_id place_keyless(const client::new_record& record);
  void take_delivery(const client::delivery& done);
  std::string place_of(std::uint64_t id) const;
  void name_line(std::uint64_t& count, std::uint64_t id, const std::string& problem);
  void print_summary(std::ostream& out) const;

  const produce_arguments& arguments_;
  record_encoder encoder_;
  streams to_;
  session& session_;
  progress progress_;
  record_writer writer_;
  record::partitioner keyless_;
  bool has_all_leaders_; ///< otherwise the library places the records without a key, and avoids the offline partitions
  std::int64_t keyless_bytes_ = 0;
  std::int64_t keyless_since_ms_ = 0;
  std::vector<client::new_header> headers_;
  std::map<std::uint64_t, std::string> files_; ///< by the id of their first line
  std::set<std::string> warned_;
  std::optional<std::vector<std::string>> unwarned_subjects_; ///< looked up for the first record without a schema id
  std::uint64_t lines_ = 0;
  std::uint64_t bytes_ = 0;
  std::uint64_t delivered_ = 0;
  std::uint64_t failed_ = 0;
  std::uint64_t without_key_ = 0;
  std::int64_t started_ms_ = operations::monotonic_ms();
  std::int64_t waiting_since_ms_ = started_ms_;
  std::map<std::int32_t, std::string> sickness_; ///< that was reported last, by broker
  std::map<partition_id, partition_total> totals_;
};

int produce_run::run() {
  auto read = arguments_.files.empty() ? send_file("-") : result<void>{};
  for (const auto& path : arguments_.files)
    read = read.and_then([&] { return send_file(path); });
  writer_.flush();
  auto written = session_.check_login();
  while (written && writer_.unreported_bytes() > 0)
    written = poll(std::chrono::seconds{1});
  if (!read || !written)
    report(to_, read ? written.error() : read.error());
  print_summary(arguments_.shows_records ? to_.err : to_.out);
  return read && written && failed_ == 0 ? exit_done : exit_failed;
}

result<void> produce_run::send_file(const std::string& path) {
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file{path == "-" ? nullptr : std::fopen(path.c_str(), "re"),
                                                       std::fclose};
  if (!file && path != "-")
    return fail(errc::io_error, "cannot read " + path + ": " + std::strerror(errno));
  line_input input{file ? ::fileno(file.get()) : STDIN_FILENO, arguments_.format.kind == input_kind::whole,
                   !arguments_.format.is_raw};
  const auto first = lines_ + 1;
  files_[first] = file ? path + ", " : "";
  result<void> good;
  while (good && !input.ended()) {
    if (writer_.has_room())
      good = input.fill(writer_.unreported_bytes() > 0 ? 2 : 1000);
    if (keyless_bytes_ > 0 && operations::monotonic_ms() - keyless_since_ms_ >= arguments_.producing.linger_ms) {
      keyless_.next_batch();
      keyless_bytes_ = 0;
    }
    while (auto line = input.next()) {
      auto clean = arguments_.format.clean(*line, ++lines_ == first);
      if (!clean)
        return fail(clean.error().code, files_[first] + clean.error().detail);
      add_line(*clean);
    }
    if (good)
      good = poll(std::chrono::seconds{writer_.has_room() ? 0 : 1});
  }
  return good;
}

result<void> produce_run::poll(std::chrono::microseconds wait) {
  auto polled = writer_.poll(wait);
  if (writer_.unreported_bytes() == 0)
    waiting_since_ms_ = operations::monotonic_ms();
  else if (operations::monotonic_ms() - waiting_since_ms_ >= stalled_after_ms)
    name_sick_brokers();
  to_.out.flush();
  progress_.show([&] {
    return operations::with_commas(lines_) + " records read, "
           + operations::bytes_for_people(static_cast<double>(writer_.unreported_bytes())) + " in flight";
  });
  return polled ? session_.check_login() : polled;
}

void produce_run::name_sick_brokers() {
  admin_client impatient{session_.admin().access(), {.timeout_ms = sickness_query_timeout_ms}};
  for (const auto& broker : impatient.describe_cluster().value_or(admin_client::cluster_info{}).brokers)
    if (std::exchange(sickness_[broker.id], broker.sickness) != broker.sickness && !broker.sickness.empty())
      report(to_, "waiting for acknowledgements; node " + std::to_string(broker.id) + " is sick: " + broker.sickness);
  waiting_since_ms_ = operations::monotonic_ms();
}

void produce_run::add_line(std::string_view line) {
  if (arguments_.format.is_filler(line))
    return;
  bytes_ += line.size();
  std::vector<std::string> warnings;
  auto record = arguments_.format.parse(line, &warnings);
  if (!record)
    return name_line(failed_, lines_, record.error().detail);
  if (arguments_.key && !record->key)
    record->key = bytes::copy_of(*arguments_.key);
  if (auto encoded = encoder_.encode(*record); !encoded)
    return name_line(failed_, lines_, encoded.error().detail);
  for (const auto& warning : warnings)
    if (warned_.size() < lines_named_max && warned_.insert(warning).second)
      report(to_, place_of(lines_) + ": warning: " + warning + " (reported once)");
  if (!record->key && !arguments_.format.key_separator.empty())
    name_line(without_key_, lines_, "warning: no key separator; the key is null");
  if (arguments_.partition)
    record->partition = partition_id{*arguments_.partition};
  record->headers.insert(record->headers.end(), headers_.begin(), headers_.end());
  if (!record->key && record->partition == client::any_partition && has_all_leaders_)
    record->partition = place_keyless(*record);
  warn_of_plain_text(*record);
  writer_.add(lines_, std::move(*record));
}

void produce_run::warn_of_plain_text(const client::new_record& record) {
  if (unwarned_subjects_ && unwarned_subjects_->empty())
    return;
  const auto& topic = arguments_.producing.topic;
  auto look_up = [&] {
    admin_client impatient{session_.admin().access(), {.timeout_ms = hint_timeout_ms}};
    std::vector<std::string> subjects;
    if (auto registry = open_registry(registry_source_of(session_, arguments_.encoding.registry), impatient))
      subjects = registry->client.subjects(topic + '-').value_or(subjects);
    std::erase_if(subjects, [&](const auto& one) { return one != topic + "-key" && one != topic + "-value"; });
    return subjects;
  };
  auto check = [&](const std::optional<bytes>& data, std::string_view header, const char* part, const char* flag) {
    if (!data || schema::unframe(data->view())
        || std::ranges::count(record.headers, header, &client::new_header::key) > 0)
      return;
    if (!unwarned_subjects_)
      unwarned_subjects_ = look_up();
    if (auto subject = topic + '-' + part; std::erase(*unwarned_subjects_, subject) > 0)
      report(to_, place_of(lines_) + ": warning: the topic has a schema, but the " + part
                      + " is sent as plain text, which its consumers may fail to read; add " + flag + ' ' + subject
                      + " (reported once)");
  };
  check(record.key, schema::key_schema_id_header, "key", "--key-schema");
  check(record.value, schema::value_schema_id_header, "value", "--schema");
}

/// One batch for each partition in turn. The library would start at a random one; scripts rely on partition 0.
partition_id produce_run::place_keyless(const client::new_record& record) {
  auto size = static_cast<std::int64_t>(client::credit_cost_bytes(record));
  if (keyless_bytes_ > 0 && keyless_bytes_ + size > arguments_.producing.batch_max_bytes) {
    keyless_.next_batch();
    keyless_bytes_ = 0;
  }
  if (keyless_bytes_ == 0)
    keyless_since_ms_ = operations::monotonic_ms();
  keyless_bytes_ += size;
  return keyless_.choose(std::nullopt);
}

void produce_run::take_delivery(const client::delivery& done) {
  if (!done.is_written()) {
    if (failed_ == 0 && done.what == errc::timed_out) // a full disk holds a write that it has taken, without an error
      name_sick_brokers();
    auto why = failure_text(done);
    for (std::uint32_t i = 0; i < done.count; ++i)
      name_line(failed_, done.first_id + i, why);
    return;
  }
  waiting_since_ms_ = operations::monotonic_ms();
  auto& total = totals_[done.partition];
  total.records += done.count;
  delivered_ += done.count;
  auto base = done.base_offset.value();
  if (base >= 0) {
    total.first_offset = total.first_offset < 0 ? base : std::min(total.first_offset, base);
    total.last_offset = std::max(total.last_offset, base + done.count - 1);
  }
  for (std::uint32_t i = 0; arguments_.shows_records && i < done.count; ++i)
    to_.out << done.first_id + i << ' ' << done.partition.value() << ' ' << (base < 0 ? -1 : base + i) << '\n';
}

std::string produce_run::place_of(std::uint64_t id) const {
  const auto& [first, file] = *std::prev(files_.upper_bound(id));
  return file + "line " + std::to_string(id - first + 1);
}

void produce_run::name_line(std::uint64_t& count, std::uint64_t id, const std::string& problem) {
  if (++count <= lines_named_max)
    report(to_, place_of(id) + ": " + problem);
  else if (count == lines_named_max + 1)
    report(to_, "further such lines are only counted");
}

void produce_run::print_summary(std::ostream& out) const {
  auto seconds = static_cast<double>(operations::monotonic_ms() - started_ms_) / 1000;
  if (arguments_.is_json) {
    auto partitions = json::array();
    for (const auto& [partition, total] : totals_)
      partitions.push_back({{"partition", partition.value()},
                            {"records", total.records},
                            {"first_offset", total.first_offset},
                            {"last_offset", total.last_offset}});
    out << to_line({{"topic", arguments_.producing.topic},
                    {"records", delivered_},
                    {"failed", failed_},
                    {"bytes", bytes_},
                    {"seconds", rounded(seconds)},
                    {"reconnects", session_.reconnects()},
                    {"partitions", partitions}});
    return;
  }
  auto unless_zero = [](std::uint64_t count, const char* what) {
    return count > 0 ? "; " + operations::with_commas(count) + what : "";
  };
  out << operations::with_commas(delivered_) << " records ("
      << operations::bytes_for_people(static_cast<double>(bytes_)) << ") to topic '" << arguments_.producing.topic
      << "' in " << seconds << " s" << unless_zero(session_.reconnects(), " reconnects")
      << unless_zero(without_key_, " without a key") << unless_zero(failed_, " failed") << '\n';
  if (totals_.size() > partitions_listed_max) {
    auto [least, most] = std::ranges::minmax_element(totals_, {}, [](const auto& one) { return one.second.records; });
    out << "  " << operations::with_commas(totals_.size()) << " partitions with "
        << operations::with_commas(least->second.records) << " to " << operations::with_commas(most->second.records)
        << " records each; --json lists them\n";
    return;
  }
  for (const auto& [partition, total] : totals_)
    out << "  partition " << partition.value() << ": " << operations::with_commas(total.records) << " records, offsets "
        << (total.first_offset < 0 ? "unknown"
                                   : std::to_string(total.first_offset) + " to " + std::to_string(total.last_offset))
        << '\n';
}

/// Before anything is sent, so that the corrected command sends no file twice. A pipe can be read only once.
result<void> check_file_formats(const produce_arguments& arguments) {
  for (const auto& path : arguments.files)
    if (std::error_code ignored; std::filesystem::is_regular_file(path, ignored)) {
      std::string start(16, ' ');
      std::ifstream{path}.read(start.data(), std::ssize(start));
      if (auto clean = arguments.format.clean(start, true); !clean)
        return fail(clean.error().code, path + ", " + clean.error().detail);
    }
  return {};
}

int run_produce(const produce_arguments& arguments, const streams& to, session& connected) {
  if (arguments.format.kind != input_kind::lines && !arguments.format.key_separator.empty())
    return report_usage(to, {errc::invalid_argument, "--key-separator applies only to --input-format lines"});
  if (!arguments.encoding.registry.empty() && !arguments.format.has_json_key && !arguments.format.has_json_value)
    return report_usage(to, {errc::invalid_argument, "--registry needs --schema or --key-schema"});
  if (arguments.format.has_json_key && arguments.format.kind != input_kind::json_lines
      && arguments.format.key_separator.empty() && !arguments.key)
    return report_usage(to,
                        {errc::invalid_argument, "--key-schema needs --key-separator, --key or --input-format json"});
  if (const auto& separator = arguments.format.key_separator;
      std::ranges::any_of(separator, [](unsigned char c) { return std::isalnum(c); }))
    report(to, "warning: -k splits each line at '" + separator + "'; to give every record that key, use --key");
  if (auto checked = check_file_formats(arguments); !checked)
    return report(to, checked.error());
  auto encoder = record_encoder::open(arguments.encoding, connected);
  if (!encoder)
    return report(to, encoder.error());
  auto topic = await_target(arguments, to, connected.admin());
  return topic ? produce_run{arguments, to, connected, *topic, *encoder}.run() : report(to, topic.error());
}

void add_input_options(CLI::App& produce, produce_arguments& arguments) {
  static const std::map<std::string, input_kind> kinds{
      {"lines", input_kind::lines}, {"json", input_kind::json_lines}, {"whole", input_kind::whole}};
  auto& format = arguments.format;
  auto is_readable = [](const std::string& path) { return path == "-" ? std::string{} : CLI::ExistingFile(path); };
  produce.add_option("FILE", arguments.files, "Files to read instead of standard input")->check(is_readable);
  auto* kind = add_choice(produce, "--input-format", format.kind, kinds,
                          "lines, json (as `consume --json` prints it), or whole for one record per file [lines]")
                   ->type_name("FORMAT");
  produce
      .add_option("-k,--key-separator", format.key_separator,
                  "Separator between the key and the value in each line, such as : or '\\t'")
      ->transform([](const std::string& text) { return unescape(text); })
      ->type_name("TEXT");
  produce
      .add_option_function<std::string>(
          "--key", [&arguments](const std::string& key) { arguments.key = key; },
          "The key of every record; JSON input may give a record another")
      ->type_name("TEXT")
      ->excludes("--key-separator");
  produce.add_flag("--raw", format.is_raw, "Keep carriage returns and a byte order mark");
  produce
      .add_flag("--keep-partitions", format.keeps_partitions, "Send each JSON record to the partition that it names")
      ->needs(kind)
      ->excludes("--partition");
}

void add_options(CLI::App& produce, produce_arguments& arguments) {
  produce
      .add_option("TOPIC", arguments.producing.topic,
                  "The topic; created if it is missing and auto-creation is enabled")
      ->required();
  produce
      .add_option("-p,--partition", arguments.partition,
                  "Send all records to this partition; by default, partition by key or round-robin")
      ->check(non_negative())
      ->type_name("N");
  add_input_options(produce, arguments);
  arguments.encoding.add_to(produce, arguments.format);
  produce.add_option("-H,--header", arguments.headers, "Add this header to every record; may be repeated")
      ->check([](const std::string& text) {
        return text.find('=') == std::string::npos ? "'" + text + "' has no value: write NAME=VALUE" : std::string{};
      })
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false);
  produce.add_flag("--empty-is-null", arguments.format.empty_is_null,
                   "Send empty values as null (tombstones in a compacted topic)");
  add_choice(produce, "-z,--compression", arguments.producing.compression, compressions_by_name(),
             "none, gzip, snappy, lz4 or zstd [none]")
      ->type_name("CODEC");
  add_choice(produce, "--acks", arguments.producing.acks, acks_by_name(),
             "Required acknowledgements: all, 1 or 0 [all]")
      ->type_name("ACKS");
  produce.add_flag("--no-idempotence", arguments.producing.is_not_idempotent,
                   "Disable idempotence; retries may write duplicates");
  add_size(produce, "--batch-size", arguments.producing.batch_max_bytes, "Maximum batch size before compression");
  add_duration(produce, "--linger", arguments.producing.linger_ms, "How long a batch waits for more records");
  add_duration(produce, "--delivery-timeout", arguments.producing.delivery_timeout_ms,
               "Time limit for delivering a record, including retries");
  produce.add_flag("--show-records", arguments.shows_records,
                   "Print LINE PARTITION OFFSET for each acknowledged record; the summary goes to standard error");
  add_json_flag(produce, arguments.is_json, "Print the summary as one JSON object");
  add_progress_flag(produce, arguments.shows_progress);
}

} // namespace

void add_produce_command(CLI::App& app, invocation& chosen) {
  auto produce = add_client_command(
      app, chosen, "produce",
      "Send each line of standard input as a record. The producer is idempotent: each record is stored\n"
      "once and in order, even after a reconnect. Rejected records are reported on standard error.",
      "  printf 'alice:1\\nbob:2\\n' | troupe produce orders --key-separator : --compression zstd\n", run_produce);
  add_options(*produce.app, *produce.arguments);
}

} // namespace troupe::command
