// troupe consume: prints the records of a topic.
#include "cli/commands.hpp"
#include "cli/common/interruption.hpp"
#include "cli/common/offsets.hpp"
#include "cli/common/progress.hpp"
#include "cli/consume/consumer.hpp"
#include "cli/consume/record_format.hpp"
#include "cli/group/group_session.hpp"

#include <algorithm>
#include <ostream>

namespace troupe::command {

namespace {

struct consume_arguments {
  connection_arguments connection;
  consumer_options consuming;
  std::string from = "end";
  std::vector<std::int32_t> partitions;
  std::optional<std::string> group;
  std::optional<std::uint64_t> count;
  bool until_end = false;
  std::string format = "%s\\n";
  bool is_json = false;
  bool shows_progress = false;
};

constexpr std::int64_t wait_for_partitions_ms = 100;
/// A group hears of its member in between, however slow its output is.
constexpr std::int64_t print_at_once_ms = 1'000;

class consume_run {
public:
  consume_run(const consume_arguments& arguments, record_format format, const streams& to, kafka_client& client)
      : arguments_(arguments), format_(std::move(format)), to_(to), client_(client),
        consumer_(client, arguments.consuming), progress_(to.err, arguments.shows_progress) {}

  int run(const start_point& start);

private:
  result<void> read(const start_point& start);
  result<void> read_in_group(const start_point& start);
  result<void> open(const start_point& start);
  result<offsets_by_partition> find_start(const topic_info& topic, const start_point& start);
  result<void> pump();
  result<void> print_fetched();
  result<void> print_batch(const fetched_batches& fetched, const record::batch_view& batch);
  void stop_at_ends();
  bool has_more() const { return consumer_.has_partitions() || !fetched_.empty(); }
  bool is_enough() const { return arguments_.count && printed_ >= *arguments_.count; }

  const consume_arguments& arguments_;
  record_format format_;
  streams to_;
  kafka_client& client_;
  consumer consumer_;
  progress progress_;
  std::map<partition_id, offset> ends_;  // of the partitions that are not read to their end; only until_end
  std::vector<fetched_batches> fetched_; // not printed yet, from the last one on
  std::optional<group_session> group_;
  offsets_by_partition done_;    // behind the last record whose output has been taken
  offsets_by_partition written_; // the same, as long as it has not
  std::uint64_t printed_ = 0;
  std::uint64_t bytes_ = 0;
  std::string text_;
};

int consume_run::run(const start_point& start) {
  auto done = arguments_.group ? read_in_group(start) : read(start);
  if (!done)
    return report(to_, done.error());
  return to_.out ? exit_done : exit_failed;
}

result<void> consume_run::read(const start_point& start) {
  auto done = open(start);
  while (done && to_.out && has_more() && !is_enough())
    done = pump();
  return done;
}

// Other members may have all partitions: they may go away.
result<void> consume_run::read_in_group(const start_point& start) {
  interruption interrupted;
  group_.emplace(client_.options(), group_membership_options{*arguments_.group, arguments_.consuming.topic},
                 arguments_.consuming.give_up_ms);
  result<void> done;
  auto is_at_end = false;
  while (done && to_.out && !is_enough() && !is_at_end && !interrupted.has_come()) {
    auto is_dealt = group_->go_on(done_);
    if (!is_dealt)
      done = fail(std::move(is_dealt));
    else if (*is_dealt) {
      done_.clear(); // it may not be this member's any more
      done = open(start);
    } else if (group_->is_reading() && has_more())
      done = pump();
    else if (group_->is_reading())
      sleep_ms(wait_for_partitions_ms);
    is_at_end = arguments_.until_end && group_->is_reading() && !has_more();
  }
  auto left = group_->leave(done_);
  return done ? left : done;
}

result<void> consume_run::open(const start_point& start) {
  auto topic = client_.topic(arguments_.consuming.topic, false);
  if (!topic)
    return fail(std::move(topic));
  auto count = topic->partitions.size();
  for (auto wanted : arguments_.partitions)
    if (static_cast<std::size_t>(wanted) >= count)
      return fail(errc::unknown_topic_or_partition, "topic '" + topic->name + "' has no partition "
                                                        + std::to_string(wanted) + ": its partitions are 0 to "
                                                        + std::to_string(count - 1));
  if (!arguments_.partitions.empty())
    std::erase_if(topic->partitions, [&](auto& p) {
      return std::find(arguments_.partitions.begin(), arguments_.partitions.end(), p.partition.value())
             == arguments_.partitions.end();
    });
  if (group_)
    std::erase_if(topic->partitions, [&](auto& p) {
      auto& mine = group_->partitions();
      return std::find(mine.begin(), mine.end(), p.partition) == mine.end();
    });
  auto from = find_start(*topic, start);
  if (!from)
    return fail(std::move(from));
  consumer_.open(*topic, *from);
  fetched_.clear();
  if (!arguments_.until_end)
    return {};
  auto ends = list_offsets(client_, *topic, latest_offset);
  if (!ends)
    return fail(std::move(ends));
  for (auto& [partition, first] : *from)
    if (first > ends->at(partition))
      return fail(errc::offset_out_of_range, "offset " + std::to_string(first.value()) + " of partition "
                                                 + std::to_string(partition.value()) + " is beyond the end offset "
                                                 + std::to_string(ends->at(partition).value()));
  ends_ = std::move(*ends);
  stop_at_ends();
  return {};
}

/// A group goes on where it was. Where it begins is committed, too: what comes while its members are away is not
/// missed.
result<offsets_by_partition> consume_run::find_start(const topic_info& topic, const start_point& start) {
  auto from = resolve_start(client_, topic, start);
  if (!from || !group_)
    return from;
  written_.clear();
  auto committed = group_->committed();
  if (!committed)
    return committed;
  for (auto& [partition, first] : *from)
    if (auto known = committed->find(partition); known != committed->end())
      first = known->second;
  auto ends = list_offsets(client_, topic, latest_offset);
  if (!ends)
    return ends;
  for (auto& [partition, first] : *from)
    if (first <= ends->at(partition)) // else it is a mistake, which the others need not repeat
      done_[partition] = first;
  return from;
}

result<void> consume_run::pump() {
  if (fetched_.empty()) {
    auto fetched = consumer_.step(1000);
    for (auto& warning : consumer_.take_warnings())
      report(to_, warning);
    if (!fetched)
      return fail(std::move(fetched));
    fetched_ = std::move(*fetched);
    std::reverse(fetched_.begin(), fetched_.end());
  }
  auto printed = print_fetched();
  to_.out.flush();
  if (to_.out)
    for (auto& [partition, next] : std::exchange(written_, {}))
      done_[partition] = next;
  if (!printed)
    return printed;
  if (fetched_.empty())
    stop_at_ends();
  progress_.show([&] { return with_commas(printed_) + " records, " + bytes_for_people(static_cast<double>(bytes_)); });
  return {};
}

result<void> consume_run::print_fetched() {
  for (auto until_ms = monotonic_ms() + print_at_once_ms; !fetched_.empty() && !is_enough();) {
    auto& part = fetched_.back();
    record::batch_cursor batches{part.data.view()};
    auto batch = batches.next();
    if (!batch) {
      fetched_.pop_back();
      continue;
    }
    if (!batch->is_control() && batch->last_offset() >= part.first)
      if (auto printed = print_batch(part, *batch); !printed)
        return printed;
    bytes_ += batches.position();
    part.data = part.data.slice(batches.position(), part.data.size() - batches.position());
    if (monotonic_ms() >= until_ms)
      return {};
  }
  return {};
}

result<void> consume_run::print_batch(const fetched_batches& fetched, const record::batch_view& batch) {
  record::decompression_budget budget;
  auto records = record::batch_records::open(batch, budget);
  if (!records)
    return fail(records.error().code,
                "cannot decompress the batch at offset " + std::to_string(batch.base_offset().value())
                    + " of partition " + std::to_string(fetched.partition.value()) + ": " + records.error().message());
  auto end = ends_.find(fetched.partition);
  for (auto record = records->next(); record && !is_enough(); record = records->next()) {
    auto offset = records->offset_of(*record);
    if (offset < fetched.first || (end != ends_.end() && offset >= end->second))
      continue;
    shown_record shown{arguments_.consuming.topic,
                       fetched.partition,
                       offset,
                       records->timestamp_of(*record),
                       record->key,
                       record->value,
                       record->headers()};
    text_.clear();
    if (arguments_.is_json)
      append_json(shown, text_);
    else
      format_.append(shown, text_);
    to_.out.write(text_.data(), static_cast<std::streamsize>(text_.size()));
    written_[fetched.partition] = offset + 1;
    ++printed_;
  }
  if (!records->ok())
    return fail(errc::corrupt, "the batch at offset " + std::to_string(batch.base_offset().value()) + " of partition "
                                   + std::to_string(fetched.partition.value()) + " is corrupt");
  return {};
}

void consume_run::stop_at_ends() {
  std::erase_if(ends_, [this](auto& entry) {
    if (consumer_.position(entry.first) < entry.second)
      return false;
    consumer_.stop(entry.first);
    return true;
  });
}

int run_consume(const consume_arguments& arguments, const streams& to) {
  auto start = parse_start(arguments.from);
  auto format = record_format::parse(arguments.format);
  if (!start || !format) {
    report(to, start ? format.error() : start.error());
    return exit_usage;
  }
  return with_client(to, arguments.connection, [&](kafka_client& client) {
    return consume_run{arguments, std::move(*format), to, client}.run(*start);
  });
}

} // namespace

void add_consume_command(CLI::App& app, invocation& chosen) {
  auto arguments = std::make_shared<consume_arguments>();
  auto* consume =
      add_command(app, "consume",
                  "Print the records of a topic, starting at its end or at --from. Runs until it has printed\n"
                  "--count records, reaches the end (--until-end) or is interrupted.",
                  "  troupe consume orders --from beginning --until-end --format '%p %o %k=%s\\n'\n");
  arguments->connection.add_to(*consume);
  consume->add_option("TOPIC", arguments->consuming.topic, "The topic")->required();
  auto* group = consume
                    ->add_option("-g,--group", arguments->group,
                                 "Join this consumer group and resume from its committed offsets; --from applies only "
                                 "to partitions without one")
                    ->type_name("NAME");
  consume
      ->add_option("-o,--from", arguments->from,
                   "beginning, end, an offset, -N for the last N of each partition (written --from=-N), "
                   "@MILLISECONDS or "
                   "@2026-01-31T12:00:00Z for a time [end]")
      ->type_name("WHERE");
  consume->add_option("-p,--partition", arguments->partitions, "Only this partition; may be repeated")
      ->check(CLI::NonNegativeNumber)
      ->allow_extra_args(false)
      ->excludes(group)
      ->type_name("N");
  consume->add_option("-c,--count", arguments->count, "Stop after this many records")
      ->check(CLI::NonNegativeNumber)
      ->type_name("N");
  consume->add_flag("-e,--until-end", arguments->until_end, "Stop at the current end offset of each partition");
  consume
      ->add_option("-f,--format", arguments->format,
                   "%t topic, %p partition, %o offset, %T timestamp, %k key, %K its size, %s value, %S its "
                   "size, %h headers, "
                   "%% a percent sign; \\n \\t \\r \\0 \\\\ \\xHH ['%s\\n']")
      ->type_name("TEXT");
  add_json_flag(*consume, arguments->is_json, "Print each record as one JSON object per line");
  add_duration(*consume, "--give-up", arguments->consuming.give_up_ms, "Fail if no broker responds within this time");
  add_progress_flag(*consume, arguments->shows_progress);
  consume->callback(
      [arguments, &chosen] { chosen = [arguments](const streams& to) { return run_consume(*arguments, to); }; });
}

} // namespace troupe::command
