// troupe bench produce|consume|latency
#include "cli/bench/bench_load.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"
#include "cli/common/progress.hpp"
#include "cli/profile/profiles.hpp"
#include "runtime/base/strings.hpp"

#include <algorithm>
#include <cstdio>
#include <future>
#include <memory>
#include <ostream>

namespace troupe::command {

namespace {

struct bench_arguments {
  connection_arguments connection;
  bench_options load;
  bool is_json = false;
  bool shows_progress = false;
};

/// Makes the topic with so many partitions unless it is there; then it stays as it is.
result<topic_info> ready_topic(admin_client& client, const bench_arguments& arguments) {
  auto& name = arguments.load.producing.topic;
  if (arguments.load.record_size_bytes > static_cast<std::int64_t>(limits::large_batch_max_bytes))
    return fail(errc::too_large, "--size is larger than the limit of 100 MiB for a record");
  auto created = client.create_topics({{.name = name, .partitions = arguments.load.partitions}});
  return created ? client.await_topic(name, true) : fail(std::move(created));
}

std::string milliseconds(std::int64_t ns) {
  char text[40];
  std::snprintf(text, sizeof text, "%.3f", static_cast<double>(ns) / 1e6);
  return text;
}

constexpr std::pair<const char*, double> percentiles[] = {{"p50", 0.5}, {"p95", 0.95}, {"p99", 0.99}, {"p99.9", 0.999}};

std::string latency_text(const latency_histogram& latency) {
  std::string text;
  for (auto& [name, share] : percentiles)
    text += std::string{name} + ' ' + milliseconds(latency.at_ns(share)) + "  ";
  return text + "max " + milliseconds(latency.max_ns()) + " ms";
}

json latency_json(const latency_histogram& latency) {
  json line;
  for (auto& [name, share] : percentiles)
    line[name] = std::stod(milliseconds(latency.at_ns(share)));
  line["max"] = std::stod(milliseconds(latency.max_ns()));
  return line;
}

double per_second(std::uint64_t amount, std::int64_t duration_ns) {
  return static_cast<double>(amount) * 1e9 / static_cast<double>(std::max<std::int64_t>(duration_ns, 1));
}

json with_throughput(json line, const bench_result& result) {
  line.update({{"records", result.records},
               {"failed", result.failed},
               {"seconds", rounded(static_cast<double>(result.duration_ns) / 1e9)},
               {"records_per_second", rounded(per_second(result.records, result.duration_ns))},
               {"mb_per_second", rounded(per_second(result.bytes, result.duration_ns) / 1e6)}});
  return line;
}

std::string throughput_text(const bench_result& result) {
  char seconds[40];
  std::snprintf(seconds, sizeof seconds, "%.2f s", static_cast<double>(result.duration_ns) / 1e9);
  auto text = operations::with_commas(result.records) + " records in " + seconds + ": "
              + operations::with_commas(static_cast<std::uint64_t>(per_second(result.records, result.duration_ns)))
              + " records/s, " + operations::bytes_for_people(per_second(result.bytes, result.duration_ns)) + "/s";
  return result.failed == 0 ? text : text + "; " + operations::with_commas(result.failed) + " failed";
}

/// Each producer in a thread of its own, with connections of its own.
bench_result run_producers(const bench_arguments& arguments, const streams& to, std::int64_t start_ns,
                           std::atomic<std::uint64_t>& acknowledged) {
  auto produce = [&] {
    auto own = with_current_profile(arguments.connection).and_then(session::open);
    if (own)
      return measure_writing((*own)->admin(), arguments.load, start_ns, acknowledged);
    bench_result failed;
    failed.problem = operations::sentence_of(own.error());
    return failed;
  };
  std::vector<std::future<bench_result>> producers;
  for (std::int32_t i = 0; i < arguments.load.producers; ++i)
    producers.push_back(std::async(std::launch::async, produce));
  progress shown{to.err, arguments.shows_progress};
  bench_result total;
  for (auto& producer : producers) {
    while (producer.wait_for(std::chrono::milliseconds{200}) != std::future_status::ready)
      shown.show([&] { return operations::with_commas(acknowledged) + " records acknowledged"; });
    total.add(producer.get());
  }
  return total;
}

int finish(const streams& to, const bench_result& result) {
  to.out.flush();
  return result.problem.empty() && result.failed == 0 ? int{exit_done} : report(to, result.problem);
}

int bench_produce(const bench_arguments& arguments, const streams& to, admin_client& client) {
  auto topic = ready_topic(client, arguments);
  if (!topic)
    return report(to, topic.error());
  std::atomic<std::uint64_t> acknowledged = 0;
  auto result = run_producers(arguments, to, operations::monotonic_ns(), acknowledged);
  if (arguments.is_json) {
    auto& load = arguments.load;
    auto line = with_throughput({{"bench", "produce"},
                                 {"partitions", topic->partitions.size()},
                                 {"producers", load.producers},
                                 {"size", load.record_size_bytes},
                                 {"acks", load.producing.acks},
                                 {"rate", rounded(load.rate)}},
                                result);
    line["latency_ms"] = latency_json(result.latency);
    to.out << to_line(line);
  } else {
    to.out << throughput_text(result) << '\n' << "produce latency:    " << latency_text(result.latency) << '\n';
  }
  return finish(to, result);
}

int bench_consume(const bench_arguments& arguments, const streams& to, admin_client& client) {
  auto topic = client.await_topic(arguments.load.producing.topic);
  if (!topic)
    return report(to, topic.error());
  progress shown{to.err, arguments.shows_progress};
  auto result = measure_reading(client, arguments.load, [&](std::uint64_t records) {
    shown.show([&] { return operations::with_commas(records) + " records read"; });
  });
  if (arguments.is_json) {
    to.out << to_line(with_throughput({{"bench", "consume"}, {"partitions", topic->partitions.size()}}, result));
  } else {
    to.out << throughput_text(result) << '\n';
  }
  return finish(to, result);
}

int bench_latency(const bench_arguments& arguments, const streams& to, admin_client& client) {
  auto topic = ready_topic(client, arguments);
  if (!topic)
    return report(to, topic.error());
  bench_result sent;
  auto arrived = measure_arrivals(client, arguments.load, [&](std::int64_t start_ns) {
    std::atomic<std::uint64_t> acknowledged = 0;
    sent = run_producers(arguments, to, start_ns, acknowledged);
    return acknowledged.load();
  });
  if (arguments.is_json) {
    auto line = with_throughput({{"bench", "latency"},
                                 {"partitions", topic->partitions.size()},
                                 {"size", arguments.load.record_size_bytes},
                                 {"rate", rounded(arguments.load.rate)}},
                                sent);
    line.update({{"arrived", arrived.records},
                 {"acknowledged_ms", latency_json(sent.latency)},
                 {"arrived_ms", latency_json(arrived.latency)}});
    to.out << to_line(line);
  } else {
    to.out << throughput_text(sent) << '\n'
           << "produce latency:    " << latency_text(sent.latency) << '\n'
           << "end-to-end latency: " << latency_text(arrived.latency) << '\n';
  }
  if (sent.problem.empty())
    sent.problem = arrived.problem;
  return finish(to, sent);
}

/// For an option that is a number: neither a word nor one without a bound.
CLI::Validator between(double low, double high) {
  return CLI::Validator{[low, high](std::string& text) {
                          auto value = strings::to_number<double>(text);
                          return value && *value >= low && *value <= high
                                     ? std::string{}
                                     : "'" + text + "' is not a number from " + CLI::detail::to_string(low) + " to "
                                           + CLI::detail::to_string(high);
                        },
                        ""};
}

client_command<bench_arguments> add_bench(CLI::App& parent, invocation& chosen, const std::string& name,
                                          const std::string& description, const std::string& example,
                                          client_action<bench_arguments> action) {
  auto [app, arguments] = add_client_command(parent, chosen, name, description, example, action);
  auto& load = arguments->load;
  load.producing.topic = "bench";
  app->add_option("-t,--topic", arguments->load.producing.topic, "The topic [bench]")->type_name("NAME");
  app->add_option_function<double>(
         "--seconds", [&load](double seconds) { load.duration_ms = static_cast<std::int64_t>(seconds * 1000); },
         "How long to measure [10]")
      ->check(between(0.001, 1e6))
      ->type_name("S");
  add_json_flag(*app, arguments->is_json, "Print the result as one JSON object");
  add_progress_flag(*app, arguments->shows_progress);
  return {app, arguments};
}

void add_load_options(CLI::App& app, bench_arguments& arguments) {
  auto& load = arguments.load;
  app.add_option("--rate", load.rate, "Total records per second across all producers; 0 is unlimited")
      ->check(between(0, 1e9))
      ->type_name("N [" + std::to_string(static_cast<std::int64_t>(load.rate)) + "]");
  add_size(app, "--size", load.record_size_bytes, "Record value size", load.has_stamps ? std::int64_t{stamp_bytes} : 0);
  app.add_option("--partitions", load.partitions, "Number of partitions if the topic must be created [1]")
      ->check(CLI::Range(1, limits::partitions_per_topic_max))
      ->type_name("N");
  app.add_option("--producers", load.producers, "Number of producers, each with its own connections [1]")
      ->check(CLI::Range(1, 64))
      ->type_name("N");
  add_choice(app, "--acks", load.producing.acks, acks_by_name(), "all, 1 or 0 [all]")->type_name("ACKS");
  add_choice(app, "-z,--compression", load.producing.compression, compressions_by_name(),
             "none, gzip, snappy, lz4 or zstd [none]")
      ->type_name("CODEC");
  add_size(app, "--batch-size", load.producing.batch_max_bytes, "Maximum batch size before compression");
  add_duration(app, "--linger", load.producing.linger_ms, "How long a batch waits for more records");
  add_duration(app, "--warmup", load.warmup_ms, "Warm-up time, excluded from the results");
}

} // namespace

void add_bench_commands(CLI::App& app, invocation& chosen) {
  auto* bench =
      add_command(app, "bench",
                  "Benchmark a cluster. With --rate the load is open-loop: records are sent on a fixed schedule,\n"
                  "and latency is measured from the scheduled send time.",
                  "  troupe bench latency --rate 1000 --seconds 10\n");
  bench->require_subcommand(1);
  auto [produce, of_produce] =
      add_bench(*bench, chosen, "produce", "Measure produce throughput and latency.",
                "  troupe bench produce --size 1KiB --partitions 8 --producers 2\n", bench_produce);
  of_produce->load.producing.batch_max_bytes = 1000 * 1000;
  add_load_options(*produce, *of_produce);
  add_bench(*bench, chosen, "consume", "Measure the throughput of consuming a topic from beginning to end.",
            "  troupe bench consume --topic bench --json\n", bench_consume);
  auto [latency, of_latency] =
      add_bench(*bench, chosen, "latency",
                "Measure end-to-end latency, from a record's scheduled send time until it is consumed.",
                "  troupe bench latency --rate 20000 --size 100B\n", bench_latency);
  of_latency->load.rate = 1000;
  of_latency->load.has_stamps = true;
  of_latency->load.record_size_bytes = 100;
  of_latency->load.producing.linger_ms = 0;
  add_load_options(*latency, *of_latency);
}

} // namespace troupe::command
