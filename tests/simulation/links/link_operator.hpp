// Runs the real operations of `troupe link`. Each is repeated until the metadata show its effect.
#pragma once

#include "actors/operations/link/link_change.hpp"
#include "tests/simulation/cluster/driver.hpp"
#include "tests/simulation/links/link_checker.hpp"

namespace troupe::simulation::cluster {

class link_operator {
public:
  link_operator(driver& runs, link_checker& link) : driver_(runs), link_(link) {}

  bool exists() const { return image().find_link(link_.name) != nullptr; }
  void create();
  /// Makes the old source's topics mirrors, after checking that it discards what `forward` has left behind.
  void fail_back(const link_checker& forward);
  void pause() { set_paused(true); }
  void resume();
  /// Tries once.
  void lift_rate_limit();
  /// What `link status` says, for a failure's message.
  std::string summary();
  /// Resumes the link and repairs its failed partitions, once.
  void tend();
  /// Fails the run if the link reports trouble that needs an operator.
  void check_status();
  /// The source's clients must have stopped.
  void promote();
  void fail_over();
  void delete_mirror(const std::string& topic);
  /// With its mirrors, if it has any.
  void remove();

private:
  bool reports_failure_of(const std::string& topic);
  /// Does what an error message says.
  void follow_advice(const std::string& text);

  const metadata::metadata_image& image() const { return link_.mirror.image(); }
  operations::link_selection whole() const { return {link_.name, {}}; }
  operations::link_poller poller(admin_client& admin) const { return {admin, whole(), 8'000}; }
  /// These return the error, if any.
  std::string run(const std::string& name, const std::function<result<void>(admin_client&)>& operation);
  std::string configure(metadata::link_action action);
  std::string set_paused(bool is_paused);
  /// Tells the checkers what the plan discards.
  std::string change(const std::string& name, metadata::link_action action);
  void accept(const operations::link_change& plan, const census& before);
  std::optional<mirror::link_status> status();
  std::string check_offers(const std::vector<metadata::topic_ptr>& promoted);
  std::string find_mirror() const;

  driver& driver_;
  link_checker& link_;
  bool has_lifted_rate_limit_ = false;
};

} // namespace troupe::simulation::cluster
