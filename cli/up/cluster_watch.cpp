#include "cli/up/cluster_watch.hpp"

#include <troupe/check.hpp>

#include <algorithm>

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

namespace troupe::command {

namespace {

constexpr std::int64_t look_interval_ms = 1000;
/// While topics wait for the brokers that their replicas need.
constexpr std::int64_t make_interval_ms = 200;
constexpr std::int64_t ready_interval_ms = 50;
constexpr std::int64_t unfence_timeout_ms = 30'000;
constexpr auto all_ready = "all nodes are ready";
constexpr std::int64_t question_timeout_ms = 1500;
constexpr std::int64_t apply_timeout_ms = 5000;

config::topology with_topics(config::topology file, std::vector<config::topic_entry> topics) {
  file.declares_resources |= !topics.empty();
  file.topics = std::move(topics);
  return file;
}

void wake(int descriptor) {
  std::uint64_t one = 1;
  [[maybe_unused]] auto written = ::write(descriptor, &one, sizeof one);
}

std::string partitions(std::int64_t count) {
  return std::to_string(count) + (count == 1 ? " partition" : " partitions");
}

} // namespace

std::vector<std::string> changes_between(const std::optional<operations::cluster_view>& before,
                                         const std::optional<operations::cluster_view>& after) {
  std::vector<std::string> changes;
  if (before.has_value() != after.has_value())
    changes.push_back(after ? "accepting Kafka clients" : "no broker is reachable");
  if (!after)
    return changes;
  static const operations::cluster_view nothing;
  auto& old = before ? *before : nothing;
  if (old.controller != after->controller)
    changes.push_back(after->controller < 0 ? "no controller" : "controller " + std::to_string(after->controller));
  if (old.leaderless.count != after->leaderless.count)
    changes.push_back(partitions(after->leaderless.count) + " without a leader");
  if (old.under_replicated.count != after->under_replicated.count)
    changes.push_back(partitions(after->under_replicated.count) + " under-replicated");
  return changes;
}

cluster_watch::cluster_watch(std::vector<config::address> servers, std::vector<config::topic_entry> topics,
                             config::topology other_resources, std::string command_config, bool awaits_nodes)
    : servers_(std::move(servers)), command_config_(std::move(command_config)),
      startup_(with_topics(std::move(other_resources), std::move(topics)), topology::plan_scope::additive,
               servers_.size(), [this](const std::string& text) { tell(text); }),
      descriptor_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      stop_descriptor_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  CHECK(descriptor_ >= 0 && stop_descriptor_ >= 0, "the kernel has eventfd");
  now_.topics_to_make = startup_.topics_left();
  is_watching_ = !servers_.empty();
  if (is_watching_)
    thread_ = std::thread{[this, awaits_nodes] { run(awaits_nodes); }};
}

cluster_watch::~cluster_watch() {
  stop();
  if (thread_.joinable())
    thread_.join();
  ::close(descriptor_);
  ::close(stop_descriptor_);
}

void cluster_watch::stop() { wake(stop_descriptor_); }

watched_cluster cluster_watch::now() const {
  std::lock_guard guard{mutex_};
  return now_;
}

std::vector<std::string> cluster_watch::news() {
  std::uint64_t count = 0;
  [[maybe_unused]] auto taken = ::read(descriptor_, &count, sizeof count);
  std::lock_guard guard{mutex_};
  return std::exchange(news_, {});
}

void cluster_watch::tell(std::string text) {
  {
    std::lock_guard guard{mutex_};
    news_.push_back(std::move(text));
  }
  wake(descriptor_);
}

void cluster_watch::await_brokers(std::vector<std::int32_t> brokers) {
  std::unique_lock lock{mutex_};
  awaited_ = std::move(brokers);
  auto is_watching = is_watching_;
  lock.unlock();
  if (!is_watching)
    tell(all_ready);
}

std::optional<std::vector<std::int32_t>> cluster_watch::awaited() const {
  std::lock_guard guard{mutex_};
  return awaited_;
}

/// Without access to the cluster, the nodes' own word has to do.
void cluster_watch::announce_if_ready(const std::vector<std::int32_t>& brokers) {
  auto view = now().view;
  if (awaits_since_ms_ == 0)
    awaits_since_ms_ = operations::monotonic_ms();
  auto is_active = [&](std::int32_t id) {
    return std::ranges::any_of(view->brokers,
                               [id](const operations::broker_row& row) { return row.id == id && !row.is_fenced; });
  };
  auto inactive = view ? std::ranges::find_if_not(brokers, is_active) : brokers.end();
  if (view ? inactive != brokers.end() && operations::monotonic_ms() - awaits_since_ms_ < unfence_timeout_ms
           : ++failed_looks_ < 2)
    return;
  has_announced_ = true;
  tell(inactive == brokers.end()
           ? all_ready
           : "all nodes are running, but broker " + std::to_string(*inactive) + " is fenced: see `troupe status`");
}

bool cluster_watch::pause(std::int64_t duration_ms) {
  pollfd stop{stop_descriptor_, POLLIN, 0};
  return ::poll(&stop, 1, static_cast<int>(duration_ms)) <= 0;
}

void cluster_watch::run(bool awaits_nodes) {
  connection_arguments connection{.timeout_ms = question_timeout_ms, .command_config = command_config_};
  for (const auto& server : servers_)
    connection.servers.push_back(to_string(server));
  auto connected = session::open(connection);
  if (!connected) {
    tell(connected.error().detail);
    std::unique_lock lock{mutex_};
    is_watching_ = false;
    auto is_awaited = awaited_.has_value();
    lock.unlock();
    return is_awaited ? tell(all_ready) : void();
  }
  startup_.use(**connected);
  // Until every node has opened its ports, another cluster may be the one that answers there.
  while (awaits_nodes && !awaited())
    if (!pause(ready_interval_ms))
      return;
  do {
    auto brokers = awaited(); // only a later look counts: an earlier one may show a broker's previous run
    look((*connected)->admin());
    if (brokers && !has_announced_)
      announce_if_ready(*brokers);
    if (now().view && !startup_.is_done())
      apply_file((*connected)->admin());
  } while (pause(!startup_.is_done() || !now().view ? make_interval_ms
                 : has_announced_                   ? look_interval_ms
                                                    : ready_interval_ms));
}

void cluster_watch::look(admin_client& client) {
  auto seen = operations::look_at_partitions(client);
  auto view = seen ? std::optional{std::move(*seen)} : std::nullopt;
  auto changes = changes_between(now().view, view);
  {
    std::lock_guard guard{mutex_};
    now_.view = std::move(view);
  }
  for (auto& change : changes)
    tell("cluster: " + change);
}

void cluster_watch::apply_file(admin_client& client) {
  admin_client patient{client.access(), {.timeout_ms = apply_timeout_ms}};
  startup_.attempt(patient);
  std::lock_guard guard{mutex_};
  now_.topic_refused = startup_.has_failed();
  now_.topics_to_make = startup_.topics_left();
}

} // namespace troupe::command
