#include <troupe/check.hpp>
#include <troupe/test_node.hpp>

#include "actors/node/node_front.hpp"
#include "actors/testing/simulated_process.hpp"
#include "actors/testing/test_reader.hpp"
#include "actors/testing/virtual_runtime.hpp"
#include "runtime/record/batch_view.hpp"
#include "runtime/record/builder.hpp"
#include "runtime/record/record_view.hpp"

#include <algorithm>

namespace troupe::testing {

namespace {

constexpr auto answer_time = std::chrono::seconds{60};
constexpr std::uint32_t read_size_bytes = 1 << 20;

std::optional<std::string> owned(const std::optional<std::string_view>& text) {
  return text ? std::optional<std::string>{*text} : std::nullopt;
}

} // namespace

class test_node::parts {
public:
  explicit parts(test_node_options options)
      : options_(std::move(options)), runtime_(options_.seed, options_.log_level), disk_(options_.seed),
        process_(runtime_.jobs, 0, nullptr), clients_(runtime_.system, options_.node),
        answers_(std::make_shared<test_answers>()), reader_(runtime_.system.spawn(test_reader, answers_)) {
    options_.node = on_small_disk(options_.node);
    clients_.access.clock = &runtime_.clock;
    clients_.access.run_until = std::bind_front(&parts::run_until, this);
    clients_.access.own_threads = false;
    clients_.access.seed = options_.seed;
    caf::anon_send(clients_.front, view_subscription{reader_});
  }

  ~parts() {
    crash(false);
    caf::anon_send_exit(reader_, caf::exit_reason::user_shutdown);
    clients_.close();
    runtime_.wind_down();
  }

  void advance(std::chrono::milliseconds time) { runtime_.advance(time); }
  void run() { runtime_.run(); }
  bool run_until(const std::function<bool()>& done, std::chrono::milliseconds limit) {
    return runtime_.run_until(done, limit);
  }

  result<void> start() {
    if (process_.root())
      return fail(errc::in_use, "this node is already running");
    node_ports ports{nullptr, &runtime_.clock, options_.seed * 1'000 + ++lives_};
    ports.object_store = runtime_.store.open();
    if (auto started = process_.start(options_.node, disk_, std::move(ports), events()); !started)
      return started;
    run_until([this] { return process_.access() || process_.end_reason(); }, answer_time);
    if (process_.access()) {
      await_stored_partitions();
      return {};
    }
    auto why = process_.end_reason().value_or("the node did not become ready");
    crash(false);
    return fail(errc::io_error, why);
  }

  /// After a start they look at the object store before they lead.
  void await_stored_partitions() {
    run();
    const auto image = answers_->view ? answers_->view->image : metadata::metadata_image::empty();
    auto deadline_ms = runtime_.clock.ms() + std::chrono::milliseconds{answer_time}.count();
    image->for_each_topic([&](const metadata::topic& topic) {
      for (std::int32_t i = 0; i < std::ssize(topic.partitions); ++i)
        while (topic.find_partition(partition_id{i})->tier && refuses_clients(topic.name, i)
               && runtime_.clock.ms() < deadline_ms)
          advance(std::chrono::milliseconds{1});
    });
  }

  bool refuses_clients(const std::string& topic, std::int32_t partition) {
    auto* actor = find(topic, partition);
    answers_->fetch.reset();
    if (actor)
      caf::anon_send(*actor, fetch_request{{}, no_offset, no_leader_epoch, 0, false, 0, reader_});
    run();
    return answers_->fetch && answers_->fetch->code == errc::not_leader;
  }

  result<void> stop() {
    process_.stop();
    auto in_time = run_until([this] { return !is_running(); }, answer_time);
    crash(false);
    return in_time ? result<void>{} : fail(errc::timed_out, "the node did not stop");
  }

  void crash(bool power_cut) {
    if (!process_.root())
      return;
    CHECK(process_.crash(power_cut ? &runtime_.random : nullptr), "actors that were told to end do so");
    caf::anon_send(clients_.front, node_detached{});
    run();
  }

  void kill_partition(const std::string& topic, std::int32_t partition) {
    run();
    if (auto* actor = find(topic, partition)) {
      caf::anon_send_exit(*actor, caf::exit_reason::kill);
      run();
    }
  }

  result<void> create_topic(const std::string& name, std::int32_t partitions) {
    metadata::create_topics what;
    what.topics.push_back({name, partitions, -1, {}, {}});
    answers_->controller.reset();
    caf::anon_send(clients_.front, controller_request{{}, std::move(what), reader_});
    if (!run_until([this] { return answers_->controller.has_value(); }, answer_time))
      return fail(errc::timed_out, "the controller did not respond");
    auto& reply = *answers_->controller;
    if (reply.code != errc::none)
      return fail(reply.code);
    auto& made = std::get<metadata::create_topics_reply>(reply.what).topics.at(0);
    if (made.what.code != errc::none)
      return std::unexpected<error>(made.what);
    run_until([&] { return answers_->view->image->version() >= reply.version && find(name, partitions - 1); },
              answer_time);
    return {};
  }

  result<offset> write(const std::string& topic, const std::vector<key_and_value>& records, std::int32_t partition) {
    CHECK(!records.empty(), "a batch has records");
    record::batch_builder builder;
    for (auto& [key, value] : records)
      if (auto added = builder.add(clock().wall(), key, value); !added)
        return fail(std::move(added));
    run();
    auto* actor = find(topic, partition);
    if (!actor)
      return fail(errc::unknown_topic_or_partition, topic);
    answers_->append.reset();
    caf::anon_send(*actor, append_request{{}, builder.build(), -1, true, reader_});
    if (!run_until([this] { return answers_->append.has_value(); }, answer_time))
      return fail(errc::timed_out, "the partition did not respond");
    auto& reply = *answers_->append;
    return reply.code == errc::none ? result<offset>{reply.base_offset} : fail(reply.code, reply.message);
  }

  std::vector<stored_record> records(const std::string& topic, std::int32_t partition) {
    std::vector<stored_record> found;
    offset next{0};
    run();
    while (auto* actor = find(topic, partition)) {
      answers_->fetch.reset();
      fetch_request request{{}, next, no_leader_epoch, read_size_bytes, true, 0, reader_};
      request.awaits_download = true;
      caf::anon_send(*actor, std::move(request));
      if (!run_until([this] { return answers_->fetch.has_value(); }, answer_time))
        break;
      auto& reply = *answers_->fetch;
      if (reply.code == errc::offset_out_of_range && next < reply.log_start) {
        next = reply.log_start;
        continue;
      }
      if (reply.code != errc::none || reply.batches.empty())
        break;
      for (auto& slice : reply.batches)
        collect(slice, next, found);
    }
    return found;
  }

  caf::actor_system& system() { return runtime_.system; }
  const cluster_access& access() const { return clients_.access; }
  const clock_port& clock() const { return runtime_.clock; }
  test::simulated_file_system& disk() { return disk_; }
  bool is_running() const { return process_.root() && !process_.end_reason(); }

private:
  node_events events() {
    node_events events;
    events.ready = [front = clients_.front](const node_access& node) { caf::anon_send(front, node_attached{node}); };
    events.restarting = [front = clients_.front](const std::string&) { caf::anon_send(front, node_detached{}); };
    events.ended = events.restarting;
    return events;
  }

  const partition_actor* find(const std::string& topic, std::int32_t partition) const {
    auto* known = answers_->view ? answers_->view->image->find_topic(topic) : nullptr;
    return known ? answers_->view->find(known->id, partition) : nullptr;
  }

  static void collect(const bytes& slice, offset& next, std::vector<stored_record>& into) {
    record::batch_cursor batches{slice.view()};
    while (auto batch = batches.next()) {
      record::decompression_budget budget;
      auto records = record::batch_records::open(*batch, budget);
      CHECK(records.has_value(), "a batch that was stored can be read");
      while (auto one = records->next())
        if (auto at = records->offset_of(*one); at >= next)
          into.push_back({at, records->timestamp_of(*one), owned(one->key), owned(one->value)});
      next = std::max(next, batch->next_offset());
    }
  }

  test_node_options options_;
  virtual_runtime runtime_;
  test::simulated_file_system disk_;
  simulated_process process_;
  node_clients clients_;
  std::shared_ptr<test_answers> answers_;
  test_reader_actor reader_;
  std::uint64_t lives_ = 0;
};

test_node::test_node(test_node_options options) : parts_(std::make_unique<parts>(std::move(options))) {
  auto started = parts_->start();
  CHECK(started.has_value(), "a node starts on an empty disk");
}

test_node::~test_node() = default;

caf::actor_system& test_node::system() { return parts_->system(); }
const cluster_access& test_node::access() const { return parts_->access(); }
const clock_port& test_node::clock() const { return parts_->clock(); }
test::simulated_file_system& test_node::disk() { return parts_->disk(); }
void test_node::run() { parts_->run(); }
void test_node::advance(std::chrono::milliseconds time) { parts_->advance(time); }
bool test_node::run_until(const std::function<bool()>& done, std::chrono::milliseconds limit) {
  return parts_->run_until(done, limit);
}
void test_node::crash() { parts_->crash(false); }
void test_node::power_cut() { parts_->crash(true); }
result<void> test_node::stop() { return parts_->stop(); }
result<void> test_node::start() { return parts_->start(); }
bool test_node::is_running() const { return parts_->is_running(); }
void test_node::kill_partition(const std::string& topic, std::int32_t partition) {
  parts_->kill_partition(topic, partition);
}
result<void> test_node::create_topic(const std::string& name, std::int32_t partitions) {
  return parts_->create_topic(name, partitions);
}
result<offset> test_node::write(const std::string& topic, const std::vector<key_and_value>& records,
                                std::int32_t partition) {
  return parts_->write(topic, records, partition);
}
std::vector<stored_record> test_node::records(const std::string& topic, std::int32_t partition) {
  return parts_->records(topic, partition);
}

} // namespace troupe::testing
