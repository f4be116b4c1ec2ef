// Runs the real `troupe link` commands. Each is repeated until the metadata show its effect.
#pragma once

#include "cli/link/link_actions.hpp"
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
  void pause() { run("pause", command::pause_link); }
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
  using subcommand = int (*)(const command::link_arguments&, const command::streams&, admin_client&);

  const metadata::metadata_image& image() const { return link_.mirror.image(); }
  /// Tells the checkers what it says that it discards.
  command_result run(const std::string& name, subcommand which);
  std::optional<links::link_status> status();
  std::string check_offers(const std::vector<metadata::topic_ptr>& promoted);
  std::string find_mirror() const;

  driver& driver_;
  link_checker& link_;
  bool has_lifted_rate_limit_ = false;
};

} // namespace troupe::simulation::cluster
