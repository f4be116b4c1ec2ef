// Does with a link what an operator does with `troupe link`. Each step is repeated until the metadata show its effect.
#pragma once

#include "runtime/metadata/link_commands.hpp"
#include "runtime/wire/alter_link.hpp"
#include "tests/simulation/links/link_driver.hpp"

namespace troupe::simulation::cluster {

class link_operator {
public:
  link_operator(link_driver& driver, link_checker& link) : driver_(driver), link_(link) {}

  void create();
  /// Makes the old source's topics mirrors, after checking that it discards what `forward` has left behind.
  void fail_back(const link_checker& forward);
  void pause() { send(metadata::link_action::pause); }
  /// Resumes the link and repairs its failed partitions, once.
  void tend();
  /// Fails the run if the coordinator reports trouble that needs an operator.
  void check_status();
  /// The source's clients must have stopped.
  void promote();
  void fail_over();
  void remove();

private:
  const metadata::metadata_image& image() const { return *link_.mirror.faults.newest(); }
  /// Returns the response as text.
  std::string send(metadata::link_action action, std::vector<wire::restart_offer> restarts = {});
  /// The coordinator's last round, if that began after `since_ms`.
  std::optional<wire::link_sync_report> round_since(std::int64_t since_ms);
  std::string find_lag();
  std::string find_mirror() const;

  link_driver& driver_;
  link_checker& link_;
  std::int64_t checked_at_ms_ = 0;
  std::vector<wire::partition_ends> checked_ends_; ///< of the last round, if that found no lag
};

} // namespace troupe::simulation::cluster
