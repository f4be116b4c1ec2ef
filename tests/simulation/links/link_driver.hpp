// Lets a scenario be written as straight code: each call runs both clusters until it has its result.
#pragma once

#include "tests/simulation/links/link_faults.hpp"
#include "tests/simulation/transactions/sequential_client.hpp"

namespace troupe::simulation::cluster {

class link_driver;

/// A client whose requests block the scenario.
class blocking_client final : public sequential_client {
public:
  using sequential_client::coordinator_of;
  using sequential_client::destination;

  blocking_client(link_driver& driver, site& at, std::uint64_t seed);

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

  link_driver& driver_;
};

class link_driver {
public:
  link_driver(const link_plan& wanted, bool verbose, bool messages);
  ~link_driver() { world.shut_down(); }

  /// False if the time is up or the run has failed.
  bool run_until(const std::function<bool()>& is_done, std::int64_t limit_ms);
  void run_for(std::int64_t time_ms);
  /// Repeats `attempt` until it names nothing that is missing. Faults end if that takes long, and then it must succeed.
  void await(const std::string& what, const std::function<std::string()>& attempt,
             outcome otherwise = outcome::liveness);
  void heal();
  void resume_faults();

  blocking_client& client_at(const site& one) { return *clients_.at(&one == &first ? 0 : 1); }
  bool failed() const { return world.report.failed(); }
  std::int64_t draw(std::int64_t below) {
    return static_cast<std::int64_t>(world.random.below(static_cast<std::uint64_t>(below)));
  }

  const link_plan drawn;
  stage world;
  site& first;
  site& second;
  link_faults faults;

private:
  std::vector<blocking_client*> clients_;
  std::optional<std::int64_t> healed_at_ms_;
};

} // namespace troupe::simulation::cluster
