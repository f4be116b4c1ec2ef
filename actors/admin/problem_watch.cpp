#include "actors/admin/problem_watch.hpp"

#include "actors/admin/console/cluster_stats.hpp"
#include "actors/admin/console/user_connection.hpp"
#include "actors/admin/v1_cluster.hpp"

#include <nlohmann/json.hpp>

namespace troupe::admin {

namespace {

/// Well below the timeout of a health probe.
constexpr std::chrono::milliseconds check_wait_max{250};
constexpr std::chrono::seconds check_pause_min{1};
constexpr std::chrono::seconds check_pause_max{5};
constexpr std::chrono::seconds scrape_check_pause{30};
constexpr std::chrono::minutes shown_check_age_max{1};
constexpr std::chrono::minutes scraped_check_age_max{10};
constexpr admin_client_options problem_check_options{.timeout_ms = 2'000, .retry_backoff_ms = 2'000};

operations::admin_status own_admin_status(const admin_environment& environment, const std::string& address) {
  operations::admin_status own{address, true, !environment.health->is_stale && !environment.health->isolated(),
                               environment.version};
  own.restarting = static_cast<std::int64_t>(environment.supervision->count().waiting);
  own.node = environment.self.value();
  if (auto sickness = environment.health->sickness())
    own.sickness = sickness_json(sickness).value("message", "");
  own.quorum_problem = environment.quorum_problem->get();
  const auto stats = merge_stats(fetch_pages(environment.console->relay, std::string{node_stats_target}), {});
  for (const auto& [id, node] : stats.nodes)
    own.add_report(id.value(), node.corruption, node.warnings);
  return own;
}

} // namespace

problem_watch::findings problem_watch::check(const admin_environment& environment) const {
  auto is_cancelled = [&] { return is_stopping_ || environment.phase->load() != node_phase::ready; };
  auto began = environment.clock->wall();
  auto own = own_admin_status(environment, address_);
  result<operations::cluster_status> status;
  if (!is_cancelled()) {
    const user_connection connection{*environment.console, security::principal::internal(), true}; // reads dead letters
    admin_client admin{connection.access(), problem_check_options};
    status = operations::read_cluster_status(admin, {false, is_cancelled});
  }
  if (is_cancelled())
    status = fail(errc::busy, "this node is stopping or restarting");
  if (!status)
    return {operations::list_problems(own, status.error()), own.warnings, began};
  status->admin = std::move(own);
  return {operations::list_problems(*status), operations::warnings_of(*status), began, status->waiting,
          status->with_dead_letters};
}

bool problem_watch::start(const admin_environment& environment, clock::duration pause_min) {
  const std::lock_guard lock{mutex_};
  if (!environment.console || !environment.own_thread || environment.phase->load() != node_phase::ready) {
    last_.reset();
    return false;
  }
  if (is_checking_ || clock::now() < ended_ + std::max(pause_, pause_min))
    return is_checking_;
  return is_checking_ = checker_.post([this, environment, began = clock::now()] {
    auto found = check(environment);
    const std::lock_guard publishing{mutex_};
    last_ = std::move(found);
    ended_ = clock::now();
    pause_ = std::clamp<clock::duration>(10 * (ended_ - began), check_pause_min, check_pause_max);
    is_checking_ = false;
    finished_.notify_all();
  });
}

void problem_watch::refresh(const admin_environment& environment, const std::function<void()>& then) {
  auto wait = [this, then, deadline = clock::now() + check_wait_max] {
    std::unique_lock lock{mutex_};
    finished_.wait_until(lock, deadline, [this] { return !is_checking_; });
    lock.unlock();
    then();
  };
  if (!start(environment, {}) || !waiters_.post(std::move(wait)))
    then();
}

nlohmann::json problem_watch::to_json(problem_access access) const {
  const std::lock_guard lock{mutex_};
  if (!last_ || clock::now() > ended_ + shown_check_age_max)
    return {{"problem_count", nullptr}};
  nlohmann::json out{{"problem_count", last_->problems.size()}, {"checked_at_ms", last_->checked_at.value()}};
  // Empty lists are public, so that a healthy node need not check a password to respond.
  if (access == problem_access::count && !(last_->problems.empty() && last_->warnings.empty()))
    return out;
  out["warnings"] = last_->warnings;
  if (!last_->waiting.empty())
    out["waiting"] = last_->waiting;
  auto& messages = out["problems"] = nlohmann::json::array();
  for (const auto& [kind, message] : last_->problems)
    messages.push_back(kind != operations::problem_kind::actor || access == problem_access::all
                           ? message
                           : "an actor has a problem; the details need DescribeConfigs on the cluster");
  return out;
}

std::set<std::string> problem_watch::with_dead_letters() const {
  const std::lock_guard lock{mutex_};
  if (!last_ || clock::now() > ended_ + shown_check_age_max)
    return {};
  return last_->with_dead_letters;
}

void problem_watch::collect(const admin_environment& environment, metrics::sink& to) {
  start(environment, scrape_check_pause);
  std::array<double, operations::problem_kind_names.size()> counts{};
  const std::lock_guard lock{mutex_};
  if (!last_ || clock::now() > ended_ + scraped_check_age_max)
    counts[static_cast<std::size_t>(operations::problem_kind::unchecked)] = 1;
  else
    for (const auto& problem : last_->problems)
      ++counts[static_cast<std::size_t>(problem.kind)];
  to.family("troupe_cluster_problems", metrics::family_kind::gauge,
            "Problems that troupe status and /health list, as of this node's last check.");
  for (std::size_t i = 0; i < counts.size(); ++i)
    to.sample({{"kind", operations::problem_kind_names[i]}}, counts[i]);
}

void problem_watch::stop() {
  is_stopping_ = true;
  waiters_.stop();
  checker_.stop();
}

} // namespace troupe::admin
