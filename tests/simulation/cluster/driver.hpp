// Lets a scenario be written as straight code: each call runs the clusters until it has its result.
#pragma once

#include "tests/simulation/cluster/run_plan.hpp"
#include "tests/simulation/disasters/census.hpp"
#include "tests/simulation/links/link_faults.hpp"
#include "tests/simulation/links/log_copy.hpp"
#include "tests/simulation/tiering/store_outages.hpp"
#include "tests/simulation/transactions/sequential_client.hpp"

#include <troupe/admin.hpp>

namespace troupe::simulation::cluster {

class driver;

/// A client whose requests block the scenario.
class blocking_client final : public sequential_client {
public:
  using sequential_client::coordinator_of;
  using sequential_client::destination;

  blocking_client(const world_parts& world, driver* runs, std::uint64_t seed)
      : sequential_client(world, "operator", seed), driver_(*runs) {}

  /// Repeats the request while `code_of` gives a retriable error. Nothing if that takes more than some seconds; the
  /// request may then still take effect.
  template <class Response, class Request>
  std::optional<Response> ask(
      const destination& to, const Request& request,
      std::function<std::int16_t(const Response&)> code_of = [](const Response&) { return std::int16_t{0}; }) {
    std::optional<Response> response;
    call<Response>(to, request, code_of, [this, &response](wire::error_code, const Response& last) {
      response = last;
      stop();
    });
    wait();
    return response;
  }

private:
  void wait();

  driver& driver_;
};

class driver {
public:
  driver(run_plan wanted, bool verbose, bool messages);
  ~driver() { world.shut_down(); }

  /// The primary cluster, and the standby of a run with a link; after a disaster their successors.
  site& first() { return *first_; }
  site& second() { return *second_; }
  site& add(plan wanted);
  /// Retires the cluster, and returns its successor. That has empty disks and no checks, and has not started yet.
  site& replace(site& struck);

  /// Runs one event. Returns the process whose job it was, if any.
  std::optional<int> turn();
  /// False if the time is up or the run has failed.
  bool run_until(const std::function<bool()>& is_done, std::int64_t limit_ms);
  void run_for(std::int64_t time_ms);
  /// Repeats `attempt` until it names nothing that is missing. Faults end if that takes long, and then it must succeed.
  void await(const std::string& what, const std::function<std::string()>& attempt,
             outcome otherwise = outcome::liveness);

  void heal();
  void resume_faults();

  blocking_client& client_at(site& one) { return static_cast<blocking_client&>(*one.clients.front()); }
  /// Connects the real admin client for one call.
  void with_admin(site& at, const std::function<void(admin_client&)>& call);
  /// As await(), for one call.
  void await_admin(site& at, const std::string& what, const std::function<result<void>(admin_client&)>& call);
  /// Runs what a command runs. Returns the error as await() takes it.
  std::string operate(site& at, const std::string& title, const std::function<result<void>(admin_client&)>& run);
  /// Both isolation levels, from the log start up to the end or to an open transaction. Without `replica`, the
  /// leader's.
  std::optional<log_copy> read_log(site& at, const place& where, std::optional<node_id> replica = {});

  /// Every copy of every record.
  census take_census();
  /// Fails the run if a record has lost its last copy.
  void check_copies(const std::string& when);
  /// Waits until all its topics can be read to their ends, and adds what read_committed consumers get.
  void read_everything(site& at, census& into);

  bool failed() const { return world.report.failed(); }
  void note(const std::string& line) { world.report.note(line); }
  std::int64_t draw(std::int64_t below) { return between(world.random, 0, below - 1); }

  const run_plan drawn;
  stage world;
  census_taker copies{world.store.bucket()};
  std::function<void()> on_delay; ///< a step of the operator, if await() takes long
  /// If set, it is asked while a command of operate() waits. Its requests in flight go on after a kill.
  std::function<bool()> is_command_killed;
  std::optional<link_faults> between_clusters;
  std::set<std::pair<std::int32_t, std::int64_t>> actor_resets; ///< the input partitions and offsets of every reset

private:
  std::optional<store_outages> store_faults_;
  site* first_ = nullptr;
  site* second_ = nullptr;
  std::optional<std::int64_t> healed_at_ms_;
};

} // namespace troupe::simulation::cluster
