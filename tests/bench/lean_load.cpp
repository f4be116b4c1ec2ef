// A client that costs little more than its system calls, so that the broker is the limit. One thread drives all
// connections. It works with any Kafka broker or cluster, needs an existing topic and prints one JSON object.
//
//   compare-lean-load produce --broker HOST:PORT[,...] --topic T [--connections 16] [--in-flight 5] [--batches 1]
//                             [--records 16] [--size 1024] [--seconds 10 | --messages N] [--pid BROKER[,...]]
//                             [--schema-id N] [--rate REQUESTS_PER_S]
//   compare-lean-load consume --broker HOST:PORT[,...] --topic T [--readers 1] [--fetch-bytes 1048576]
//                             [--pid BROKER[,...]]
//
// produce: replays requests that were encoded at the start, with acks=all and without idempotence. A request has
//   --batches batches for different partitions, each with --records random values of --size bytes. Connections are
//   spread over the leaders and cycle through their leader's partitions, each with --in-flight requests unanswered.
//   With --schema-id, each value starts with that id.
// consume: reads every partition from offset 0 to its end --readers times at once, each time on its own connection.
//   The rate includes the framing of the records.
//
// Latency is per request. It is closed-loop, or with --rate counts from when the request was due. --pid adds the CPU
// time of those processes. Nothing is retried: an error code ends the run with status 1, any other failure with 2.

#include "runtime/base/clock.hpp"
#include "runtime/record/batch_view.hpp"
#include "runtime/record/builder.hpp"
#include "runtime/schema/framing.hpp"
#include "runtime/wire/error_code.hpp"
#include "runtime/wire/fetch.hpp"
#include "runtime/wire/list_offsets.hpp"
#include "runtime/wire/metadata.hpp"
#include "runtime/wire/produce.hpp"
#include "tests/bench/lean_connection.hpp"
#include "tests/bench/measure.hpp"

#include <random>

#include <sys/epoll.h>
#include <sys/resource.h>

namespace {

using namespace outside;
using namespace troupe;

// The newest versions that the null broker also has.
constexpr wire::api_version metadata_version = 2, list_offsets_version = 2, produce_version = 7, fetch_version = 11;

int32_t positive(const options& given, const std::string& key, int32_t fallback) {
  const auto value = given.number(key, fallback);
  if (value <= 0 || value > INT32_MAX)
    give_up("--" + key + " must be a number from 1 to " + std::to_string(INT32_MAX));
  return static_cast<int32_t>(value);
}

std::string error_name(int16_t code) { return wire::name(static_cast<wire::error_code>(code)); }

/// The leader of each partition.
std::vector<net::address> find_leaders(const options& given, const std::string& topic) {
  const auto brokers = net::parse_addresses(given.text("broker", ""));
  if (!brokers || brokers->empty())
    give_up("--broker must be HOST:PORT[,...]");
  const wire::metadata_request all_topics; // Naming the topic would create it.
  const auto found = lean_connection{brokers->front()}.call<wire::metadata_response>(all_topics, metadata_version);
  const auto described = std::ranges::find_if(found.topics, [&](const auto& one) { return one.name == topic; });
  if (described == found.topics.end() || described->partitions.empty())
    give_up("topic " + topic + " does not exist: create it first");
  std::vector<net::address> leaders(described->partitions.size());
  for (const auto& partition : described->partitions) {
    const auto leader = std::ranges::find(found.brokers, partition.leader_id,
                                          &wire::metadata_response::metadata_response_broker::node_id);
    if (leader == found.brokers.end())
      give_up("partition " + std::to_string(partition.partition_index) + " has no leader");
    leaders.at(partition.partition_index) = {leader->host, static_cast<uint16_t>(leader->port)};
  }
  return leaders;
}

/// Waits for the leader, which may learn of a new partition later than the broker that named it.
int64_t end_offset(lean_connection& leader, const std::string& topic, int32_t partition) {
  const wire::list_offsets_request request{.topics = {{topic, {{.partition_index = partition, .timestamp = -1}}}}};
  for (const auto give_up_us = now_us() + response_timeout_ms * 1000;; sleep_until_us(now_us() + 10'000)) {
    const auto found = leader.call<wire::list_offsets_response>(request, list_offsets_version);
    const auto& answer = found.topics.at(0).partitions.at(0);
    if (answer.error_code == 0)
      return answer.offset;
    if (!wire::is_retriable(static_cast<wire::error_code>(answer.error_code)) || now_us() > give_up_us)
      give_up("partition " + std::to_string(partition) + ": " + error_name(answer.error_code));
  }
}

struct session {
  lean_connection connection;
  int32_t partition = 0; ///< of the next request
  int64_t offset = 0, end_offset = 0;
  std::vector<char> fetch_frame = {};
  std::deque<int64_t> sent_at_us = {};
};

/// Keeps up to `in_flight` requests unanswered on each connection, until no connection has another one.
class load {
public:
  virtual ~load() = default;

  int run() {
    const net::unique_socket poller{::epoll_create1(0)};
    for (auto& one : sessions_) {
      epoll_event interest{EPOLLIN | EPOLLOUT | EPOLLET, {.ptr = &one}};
      if (::epoll_ctl(poller.get(), EPOLL_CTL_ADD, one.connection.descriptor(), &interest) != 0)
        give_up(std::string{"cannot watch a connection: "} + std::strerror(errno));
    }
    const auto broker_before = broker_cpu_seconds(), own_before = cpu_seconds("self");
    start_us_ = now_us();
    for (auto& one : sessions_)
      send(one);
    std::vector<epoll_event> events(sessions_.size());
    for (auto pause_us = send_due(); (unanswered_ > 0 || pause_us) && errors_.empty(); pause_us = send_due()) {
      const auto wait_us = pause_us.value_or(response_timeout_ms * 1000);
      const timespec wait{wait_us / 1'000'000, wait_us % 1'000'000 * 1000};
      const auto count = ::epoll_pwait2(poller.get(), events.data(), static_cast<int>(events.size()), &wait, nullptr);
      if (count == 0 && !pause_us)
        give_up(std::to_string(unanswered_) + " requests got no response in time");
      for (int i = 0; i < count; ++i)
        serve(*static_cast<session*>(events[i].data.ptr));
    }
    result_.seconds = static_cast<double>(now_us() - start_us_) / 1e6;
    result_.broker_cpu_s = broker_cpu_seconds() - broker_before;
    result_.client_cpu_s = cpu_seconds("self") - own_before;
    print(result_, &latency_us_, errors_);
    return errors_.empty() ? 0 : 1;
  }

protected:
  load(const char* mode, const options& given, size_t in_flight)
      : topic_(given.text("topic", "load")), leaders_(find_leaders(given, topic_)), result_{mode},
        pids_(given.text("pid", "")), in_flight_(in_flight), rate_(given.has("rate") ? positive(given, "rate", 0) : 0) {
  }

  /// Null if this connection has sent its last request.
  virtual const std::vector<char>* next_request(session& from) = 0;
  virtual void count_response(session& to, const bytes& frame) = 0;

  int32_t partitions() const { return static_cast<int32_t>(leaders_.size()); }

  void connect(int32_t partition) {
    auto& added = sessions_.emplace_back(session{lean_connection{leaders_[partition]}, partition});
    added.end_offset = end_offset(added.connection, topic_, partition);
  }

  bool succeeded(int16_t code) {
    if (code != 0)
      ++errors_[error_name(code)];
    return code == 0;
  }

  const std::string topic_;
  const std::vector<net::address> leaders_;
  std::deque<session> sessions_;
  outcome result_;
  int64_t start_us_ = 0;

private:
  void serve(session& one) {
    while (const auto frame = one.connection.receive()) {
      if (one.sent_at_us.empty())
        give_up("a response arrived without a request");
      latency_us_.push_back(static_cast<uint32_t>(now_us() - one.sent_at_us.front()));
      one.sent_at_us.pop_front();
      --unanswered_;
      count_response(one, *frame);
    }
    send(one);
  }

  bool has_room(const session& one) const { return one.sent_at_us.size() < in_flight_; }

  bool enqueue(session& one, int64_t at_us) {
    const auto* frame = next_request(one);
    if (!frame)
      return false;
    one.connection.enqueue(*frame);
    one.sent_at_us.push_back(at_us);
    ++unanswered_;
    return true;
  }

  void send(session& one) {
    while (rate_ == 0 && has_room(one) && enqueue(one, now_us())) {
    }
    one.connection.flush();
  }

  /// The connections take turns. Returns the time until the next request, unless only a response can be next.
  std::optional<int64_t> send_due() {
    for (; rate_ > 0; ++paced_) {
      auto& one = sessions_[static_cast<size_t>(paced_) % sessions_.size()];
      const auto due_us = start_us_ + paced_ * 1'000'000 / rate_;
      if (const auto pause_us = due_us - now_us(); pause_us > 0)
        return pause_us;
      if (!has_room(one) || !enqueue(one, due_us))
        break;
      one.connection.flush();
    }
    return std::nullopt;
  }

  double broker_cpu_seconds() const {
    std::istringstream list{pids_};
    double sum = 0;
    for (std::string pid; std::getline(list, pid, ',');)
      sum += cpu_seconds(pid);
    return sum;
  }

  const std::string pids_;
  const size_t in_flight_;
  const int64_t rate_; ///< 0: as fast as the responses arrive
  int64_t paced_ = 0;
  size_t unanswered_ = 0;
  std::vector<uint32_t> latency_us_;
  std::map<std::string, uint64_t> errors_;
};

class produce_load final : public load {
public:
  explicit produce_load(const options& given)
      : load("produce", given, positive(given, "in-flight", 5)), records_(positive(given, "records", 16)),
        value_bytes_(positive(given, "size", 1024)), duration_us_(positive(given, "seconds", 10) * int64_t{1'000'000}),
        wanted_records_(given.has("messages") ? positive(given, "messages", 0) : 0) {
    const auto batch = random_batch(given.has("schema-id") ? schema::frame(positive(given, "schema-id", 0), {}) : "");
    for (int32_t first = 0; first < partitions(); ++first)
      requests_.push_back(prepare(first, positive(given, "batches", 1), batch));
    for (int32_t number = 0; number < positive(given, "connections", 16); ++number)
      connect(number % partitions());
    for (int32_t unvisited = positive(given, "connections", 16); unvisited < partitions(); ++unvisited)
      wait_for_leader(unvisited);
  }

private:
  struct prepared_request {
    std::vector<char> frame;
    int64_t records = 0;
    int32_t next_partition = 0;
  };

  bytes random_batch(std::string_view prefix) const {
    std::minstd_rand random;
    std::string value(value_bytes_, 0);
    record::batch_builder builder;
    for (int32_t i = 0; i < records_; ++i) {
      std::ranges::generate(value, [&] { return static_cast<char>(random()); });
      prefix.copy(value.data(), value.size());
      if (!builder.add(system_clock{}.wall(), std::nullopt, value))
        give_up("--records times --size is too large for a batch");
    }
    return builder.build();
  }

  /// A request for up to `batches` partitions of one leader, from `first` on.
  prepared_request prepare(int32_t first, int32_t batches, const bytes& batch) const {
    wire::produce_request request;
    request.acks = -1;
    request.timeout_ms = response_timeout_ms;
    request.topic_data.emplace_back().name = topic_;
    auto& parts = request.topic_data[0].partition_data;
    auto partition = first;
    do {
      parts.push_back({partition, batch});
      do
        partition = (partition + 1) % partitions();
      while (leaders_[partition] != leaders_[first]);
    } while (std::ssize(parts) < batches && partition != first);
    return {encode_request(request, produce_version), std::ssize(parts) * records_, partition};
  }

  void wait_for_leader(int32_t partition) {
    for (auto& one : sessions_)
      if (leaders_[one.partition] == leaders_[partition]) {
        end_offset(one.connection, topic_, partition);
        return;
      }
    give_up("no connection goes to " + leaders_[partition].to_string() + ": raise --connections");
  }

  const std::vector<char>* next_request(session& from) override {
    if (wanted_records_ ? sent_records_ >= wanted_records_ : now_us() >= start_us_ + duration_us_)
      return nullptr;
    const auto& request = requests_[from.partition];
    from.partition = request.next_partition;
    sent_records_ += request.records;
    return &request.frame;
  }

  void count_response(session&, const bytes& frame) override {
    const auto response = decode_response<wire::produce_response>(frame, produce_version);
    for (const auto& partition : response.responses.at(0).partition_responses)
      if (succeeded(partition.error_code))
        result_.messages += records_;
    result_.bytes = result_.messages * value_bytes_;
  }

  const int32_t records_, value_bytes_;
  const int64_t duration_us_, wanted_records_;
  int64_t sent_records_ = 0;
  std::vector<prepared_request> requests_; ///< by first partition
};

class consume_load final : public load {
public:
  explicit consume_load(const options& given)
      : load("consume", given, 1), fetch_bytes_(positive(given, "fetch-bytes", 1 << 20)) {
    for (int32_t reader = 0; reader < positive(given, "readers", 1); ++reader)
      for (int32_t partition = 0; partition < partitions(); ++partition)
        connect(partition);
  }

private:
  const std::vector<char>* next_request(session& from) override {
    if (from.offset >= from.end_offset)
      return nullptr;
    wire::fetch_request request;
    request.max_wait_ms = 500;
    request.min_bytes = 1;
    request.topics.emplace_back().topic = topic_;
    auto& wanted = request.topics[0].partitions.emplace_back();
    wanted.partition = from.partition;
    wanted.fetch_offset = from.offset;
    wanted.partition_max_bytes = fetch_bytes_;
    from.fetch_frame = encode_request(request, fetch_version);
    return &from.fetch_frame;
  }

  void count_response(session& to, const bytes& frame) override {
    const auto response = decode_response<wire::fetch_response>(frame, fetch_version);
    if (!succeeded(response.error_code))
      return;
    const auto& partition = response.responses.at(0).partitions.at(0);
    const auto before = to.offset;
    if (succeeded(partition.error_code) && partition.records)
      for (const auto& slice : partition.records->slices)
        count_batches(to, slice.view());
    if (to.offset > before)
      progress_at_us_ = now_us();
    else if (now_us() > std::max(start_us_, progress_at_us_) + response_timeout_ms * 1000)
      give_up("partition " + std::to_string(to.partition) + " returns nothing at offset " + std::to_string(to.offset));
  }

  /// A broker may cut off the last batch, which the next request then gets.
  void count_batches(session& to, std::string_view rest) {
    while (const auto batch = record::batch_view::parse(rest)) {
      to.offset = batch->base_offset().value() + batch->last_offset_delta() + 1;
      result_.messages += batch->record_count();
      result_.bytes += batch->size();
      rest.remove_prefix(batch->size());
    }
  }

  const int32_t fetch_bytes_;
  int64_t progress_at_us_ = 0;
};

} // namespace

int main(int argc, char** argv) {
  const std::string mode = argc < 2 ? "" : argv[1];
  if (mode != "produce" && mode != "consume")
    give_up("usage: compare-lean-load produce|consume --broker HOST:PORT --topic T ... (see lean_load.cpp)");
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);
  const options given{argc, argv};
  return mode == "produce" ? produce_load{given}.run() : consume_load{given}.run();
}
