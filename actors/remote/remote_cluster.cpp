#include <troupe/remote_cluster.hpp>

#include "actors/remote/cluster_connection.hpp"
#include "actors/remote/gateway.hpp"

#include <caf/io/middleman.hpp>

namespace troupe::remote {

client_system_config::client_system_config() {
  load<caf::io::middleman>();
  set("scheduler.policy", caf::atom("sharing"));
  use_nonblocking_clock(*this);
}

class remote_cluster::parts {
public:
  parts(caf::actor_system& system, remote_options options) {
    gateway_settings settings;
    if (auto good = check(options); !good)
      wrong_ = good.error();
    if (wrong_.code == errc::none) { // else it knows nobody, and only waits for its end
      for (auto& text : options.servers)
        settings.servers.push_back(*server_address::parse(text));
      settings.options = std::move(options);
    }
    settings.report = report_;
    connection_.emplace(system, std::move(settings));
  }

  result<void> wait(std::chrono::milliseconds timeout) {
    if (wrong_.code != errc::none)
      return std::unexpected<error>(wrong_);
    auto is_ready = report_->wait_until_ready(timeout);
    if (auto why = report_->rejection(); !why.empty())
      return fail(errc::authentication_failed, why);
    if (is_ready)
      return {};
    auto trouble = report_->trouble();
    return fail(errc::timed_out, trouble.empty() ? "the cluster is not responding" : trouble);
  }

  const cluster_access& access() const { return connection_->access(); }
  std::uint64_t reconnects() const { return report_->brokers_lost; }

private:
  error wrong_;
  std::shared_ptr<gateway_report> report_ = std::make_shared<gateway_report>();
  std::optional<cluster_connection> connection_;
};

remote_cluster::remote_cluster(caf::actor_system& system, remote_options options)
    : parts_(std::make_unique<parts>(system, std::move(options))) {}

remote_cluster::~remote_cluster() = default;

result<void> remote_cluster::wait(std::chrono::milliseconds timeout) { return parts_->wait(timeout); }

const cluster_access& remote_cluster::access() const { return parts_->access(); }

std::uint64_t remote_cluster::reconnects() const { return parts_->reconnects(); }

} // namespace troupe::remote
