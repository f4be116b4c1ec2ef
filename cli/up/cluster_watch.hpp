// Looks at a cluster that is running, on a thread of its own: applies its file once it answers, then asks each second
// how it is.
#pragma once

#include "cli/cluster/cluster_view.hpp"
#include "cli/topology/startup_apply.hpp"
#include "config/cluster_options.hpp"

#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace troupe::command {

/// What has been found out so far.
struct watched_cluster {
  /// Nothing: no node answers at the moment.
  std::optional<operations::cluster_view> view;
  std::size_t topics_to_make = 0;
  /// The cluster has refused a topic or another resource.
  bool topic_refused = false;
};

class cluster_watch {
public:
  /// With no address nobody is asked. With `awaits_nodes`, the cluster is not contacted before await_brokers().
  cluster_watch(std::vector<config::address> servers, std::vector<config::topic_entry> topics,
                config::topology other_resources = {}, std::string command_config = {}, bool awaits_nodes = false);
  /// Waits for the question that is under way: a second or two.
  ~cluster_watch();
  cluster_watch(const cluster_watch&) = delete;
  cluster_watch& operator=(const cluster_watch&) = delete;

  /// Readable when there is something new.
  int descriptor() const noexcept { return descriptor_; }
  watched_cluster now() const;
  /// Sentences since the last time, each on something that has changed.
  std::vector<std::string> news();
  /// Reports "all nodes are ready" once these brokers are unfenced, which takes a moment after they have said so.
  void await_brokers(std::vector<std::int32_t> brokers);
  /// No further questions.
  void stop();

private:
  void run(bool awaits_nodes);
  void apply_file(admin_client& client);
  void look(admin_client& client);
  void announce_if_ready(const std::vector<std::int32_t>& brokers);
  std::optional<std::vector<std::int32_t>> awaited() const;
  void tell(std::string text);
  /// False when it is time to end.
  bool pause(std::int64_t duration_ms);

  std::vector<config::address> servers_;
  std::string command_config_;
  startup_apply startup_; ///< of the thread
  int descriptor_ = -1;
  int stop_descriptor_ = -1;
  mutable std::mutex mutex_;
  watched_cluster now_;                              ///< guarded
  std::vector<std::string> news_;                    ///< guarded
  std::optional<std::vector<std::int32_t>> awaited_; ///< guarded
  bool is_watching_ = false;                         ///< guarded
  bool has_announced_ = false;                       ///< of the thread, like the next two
  std::int64_t awaits_since_ms_ = 0;
  int failed_looks_ = 0;
  std::thread thread_;
};

/// What is worth a line between two looks at a cluster; nothing stands for one that does not answer.
std::vector<std::string> changes_between(const std::optional<operations::cluster_view>& before,
                                         const std::optional<operations::cluster_view>& after);

} // namespace troupe::command
